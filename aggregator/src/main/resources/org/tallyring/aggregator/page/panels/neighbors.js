// A key's rank, between the keys above and below it.

import { holdsEveryKey } from "../api/namespaces.js";
import { count, fraction } from "../format/numbers.js";
import { bar, numberCell, placeholderRow } from "../ui/cells.js";
import { byId, element, patch } from "../ui/dom.js";
import { Panel } from "../ui/panel.js";
import { keyLink } from "./key-link.js";

const NEIGHBORS = 3;

const load = async (view) => ({ response: await view.query({ key: "", rank_of: view.state.key, neighbors: NEIGHBORS }) });

function render({ response }, view) {
  const isRanked = Number(response.rank) > 0;
  const items = isRanked ? [...response.above, response, ...response.below] : [];
  patch(byId("rank-title"), isRanked ? `Rank ${count(response.rank)} of ${count(response.total)}` : "Rank");
  patch(byId("rank-rows"), items.map((item) =>
    element("tr", { "data-key": item.id, "data-count": item.count, "aria-current": item === response && "true" },
      element("td", { class: "number muted" }, count(item.rank)),
      element("th", { scope: "row", class: "fill" }, bar(fraction(item.count, Math.max(items[0].count, items.at(-1).count)), keyLink(item.id, view))),
      numberCell(count(item.count)))),
  !isRanked && placeholderRow(`This key has no ${view.metric.name} in this period.`, 3));
}

export const neighbors = new Panel("rank", {
  load,
  render,
  isShown: (view) => holdsEveryKey(view.metric),
});
