// A key's rank, between the keys above and below it.

import { holdsEveryKey } from "../api/namespaces.js";
import { count, fraction } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { bar, numberCell, placeholderRow } from "../ui/cells.js";
import { keyLink } from "./key-link.js";

const NEIGHBORS = 3;

/** @type {(view: { state: Record<string, string> }) => string | undefined} */
export const orderOf = ({ state }) => ["asc", "desc"].find((order) => order === state.order);

async function load(view) {
  const { key, score } = view.state;
  return { response: await view.query({ key: "", rank_of: key, neighbors: NEIGHBORS, score, order: orderOf(view) }) };
}

const valueOf = (item) => item.score ?? item.count;

function render({ response }, view) {
  const isRanked = Number(response.rank) > 0;
  const items = isRanked ? [...response.above, response, ...response.below] : [];
  return element("table", { "aria-labelledby": "rank-title" }, element("tbody", { id: "rank-rows" }, items.map((item) =>
    element("tr", { key: item.id, "data-key": item.id, "data-count": item.count, "aria-current": item === response ? "true" : undefined },
      element("td", { class: "number muted" }, count(item.rank)),
      element("th", { scope: "row", class: "fill" }, bar(fraction(valueOf(item), Math.max(valueOf(items[0]), valueOf(items.at(-1)))), keyLink(item.id, view))),
      numberCell(count(valueOf(item))))),
  !isRanked && placeholderRow(`This key has no ${view.metric.name} in this period.`, 3)));
}

export const neighbors = {
  section: { id: "rank", class: "card" },
  head: (view, { response } = {}) =>
    element("h2", { id: "rank-title" }, Number(response?.rank) > 0 ? `Rank ${count(response.rank)} of ${count(response.total)}` : "Rank",
      view.state.score && ` by ${view.state.score}`),
  load,
  render,
  isShown: (view) => holdsEveryKey(view.metric),
  inputs: (view) => [orderOf(view), view.state.score],
};
