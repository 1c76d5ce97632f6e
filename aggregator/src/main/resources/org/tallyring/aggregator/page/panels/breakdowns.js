// A card per label with its top values. A value is a link that filters the whole page.

import { keepsValues, labelsOf } from "../api/namespaces.js";
import { MAX_ROWS } from "../api/query.js";
import { count, fraction, percent } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { labelFilter } from "../state/filters.js";
import { link } from "../state/url-state.js";
import { bar, numberCell, placeholderRow, userText } from "../ui/cells.js";

const TOP_VALUES = 5;
const regionNames = new Intl.DisplayNames("en", { type: "region", fallback: "none" });

async function load(view) {
  const responses = await Promise.all(labelsOf(view.metric).map((by) =>
    view.query({ by, k: by === view.state.expand ? MAX_ROWS : TOP_VALUES })));
  return { response: responses[0], responses };
}

function valueLink(label, value, { where }) {
  const region = label === "country" && /^[A-Z]{2}$/.test(value) && regionNames.of(value);
  return element("a", { href: link({ where: [...new Set([...where, labelFilter(label, [value])])] }) },
    userText(value), region && element("span", { class: "muted" }, region));
}

function card({ by: label, rows, others, total }, { state, metric }) {
  const figures = (value) => [numberCell(count(value)), element("td", { class: "number muted" }, !keepsValues(metric) && percent(fraction(value, total)))];
  const isExpanded = state.expand === label;
  const hasOthers = Number(others ?? 0) !== 0;
  return element("section", { key: label, class: "card", "data-label": label },
    element("div", { class: "card-head" },
      element("h2", {}, `By ${label}`),
      (isExpanded || ((hasOthers || keepsValues(metric)) && rows.length === TOP_VALUES))
        && element("a", { href: link({ expand: isExpanded ? "" : label, page: state.page }) }, isExpanded ? "Show fewer" : "Show all")),
    element("table", { "aria-label": `${metric.name} by ${label}` }, element("tbody", {},
      rows.map((row) => element("tr", { key: row.value, "data-value": row.value, "data-count": row.count },
        element("th", { scope: "row", class: "fill" }, bar(fraction(row.count, Math.max(rows[0].count, rows.at(-1).count)), valueLink(label, row.value, state))),
        figures(row.count))),
      hasOthers && element("tr", {}, element("th", { scope: "row", class: "fill muted" }, bar(0, "Others")), figures(others)),
      rows.length === 0 && !hasOthers && placeholderRow("No counts", 3))));
}

export const breakdowns = {
  section: { id: "breakdowns", "aria-label": "Breakdowns" },
  load,
  render: ({ responses }, view) => element("div", { class: "grid" }, responses.map((response) => card(response, view))),
  isShown: (view) => !view.isEmpty && labelsOf(view.metric).length > 0,
  inputs: (view) => [view.state.expand],
};
