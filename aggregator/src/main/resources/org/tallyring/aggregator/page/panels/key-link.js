// Links to the page of a key.

import { prefixedUrl } from "../api/http.js";
import { userText } from "../ui/cells.js";
import { element } from "../ui/dom.js";

/** The link keeps the metric, period, comparison and filters of a view. */
export function keyLink(key, { namespace, metric, period, state }) {
  const parameters = { namespace: namespace.name, metric: metric.name, key, ...period, compare: state.compare, where: state.where };
  return element("a", { href: prefixedUrl("/key", parameters) }, userText(key));
}
