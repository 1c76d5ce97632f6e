// Links to the page of a key.

import { prefixedUrl, url } from "../api/http.js";
import { h as element } from "../preact.js";
import { userText } from "../ui/cells.js";

/**
 * The link keeps the metric, score, order, period, comparison and filters of a view. In `from`, it carries the state of
 * the dashboard, to which the key's page leads back.
 *
 * @param shown the `metric`, `score`, `order` or `period` of the link's row, where it is not that of the view
 */
export function keyLink(key, view, shown) {
  const { namespace: { name: namespace }, state } = view;
  const { metric = view.metric.name, score = state.score, order = state.order, period = view.period } = shown ?? {};
  const from = state.key ? state.from : url("", { ...state, namespace }).slice(1);
  const parameters = { namespace, metric, key, score, order, ...period, compare: state.compare, where: state.where, from };
  return element("a", { href: prefixedUrl("/key", parameters) }, userText(key));
}
