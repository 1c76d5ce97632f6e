// A key's attributes, each with its badges: the key's ranks within its values and their ancestors.

import { holdsEveryKey } from "../api/namespaces.js";
import { count } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { underFilter } from "../state/filters.js";
import { NO_PERIOD } from "../state/period.js";
import { link, readState } from "../state/url-state.js";
import { ruledTable, userText } from "../ui/cells.js";
import { orderOf } from "./neighbors.js";

/**
 * @typedef {{ value: string, rank: number, total: number }} Badge
 * @typedef {{ name: string, values: string[], badges: Badge[] }} Row
 * @typedef {{ attributes: Record<string, string | string[] | null>, within: Badge[] }} Result
 * @typedef {{ namespace: { attributes?: string[] }, metric: { strategy: string }, state: Record<string, string>,
 *   query: (parameters: object) => Promise<Result> }} View
 */

/** @param {View} view */
async function load(view) {
  const { key, score } = view.state;
  const { attributes } = await view.query({ ...NO_PERIOD, where: [], show: view.namespace.attributes });
  const rows = Object.entries(attributes).map(async ([name, value]) => {
    const ranked =
      value !== null && holdsEveryKey(view.metric)
        ? await view.query({ key: "", rank_of: key, within: name, levels: "all", score, order: orderOf(view) })
        : undefined;
    // A value that no other ranked key has, such as a name, earns no badge.
    const badges = ranked?.within.filter(({ rank, total }) => rank > 0 && total > 1) ?? [];
    return { name, values: [value ?? []].flat(), badges };
  });
  return { rows: await Promise.all(rows) };
}

/** @param {Row} row */
function attributeRow({ name, values, badges }) {
  const ranks = badges.map(({ value, rank, total }) => {
    const where = [...new Set([...readState().where, underFilter(name, [value])])];
    const href = link({ key: "", from: "", where }, "/");
    return element("li", {}, element("a", { href }, `#${count(rank)} of ${count(total)} in `, userText(value)));
  });
  const items = values.map((value) => element("li", {}, userText(value)));
  return element(
    "tr",
    { key: name },
    element("th", { scope: "row" }, name),
    [items, ranks].map((list) => element("td", { class: "prose" }, list.length > 0 ? element("ul", {}, list) : "–")),
  );
}

export const keyAttributes = {
  section: { id: "attributes", class: "card" },
  head: () => element("h2", {}, "Attributes"),
  load,
  render: (/** @type {{ rows: Row[] }} */ { rows }) =>
    ruledTable("attribute-rows", ["Attribute", "Value", "Rank"], rows.map(attributeRow)),
  isShown: (/** @type {View} */ view) => Boolean(view.namespace.attributes?.length),
  inputs: (/** @type {View} */ { state }) => [state.score, state.order],
};
