// A card per label, and one for the selected attribute, with the top values. A value is a link that filters the whole page.

import { attributesOf, holdsEveryKey, keepsValues, labelsOf } from "../api/namespaces.js";
import { MAX_ROWS } from "../api/query.js";
import { count, fraction, percent } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { labelFilter, underFilter } from "../state/filters.js";
import { link, navigate } from "../state/url-state.js";
import { bar, hint, numberCell, placeholderRow, userText } from "../ui/cells.js";
import { select } from "../ui/controls.js";

const TOP_VALUES = 5;
const MAX_LEVEL = 9;
const regionNames = new Intl.DisplayNames("en", { type: "region", fallback: "none" });

/** The labels, and one attribute or level of its paths: each grouping is a scan. A single key has nothing to group by attribute. */
function groupings({ metric, namespace, state }) {
  const attributes = holdsEveryKey(metric) && !state.key ? attributesOf(namespace) : [];
  const isValid = attributes.includes(state.by?.replace(/:[1-9]$/, ""));
  return [...labelsOf(metric), ...(isValid ? [state.by] : attributes.slice(0, 1))];
}

async function load(view) {
  const responses = await Promise.all(groupings(view).map((by) =>
    view.query({ by, k: by === view.state.expand ? MAX_ROWS : TOP_VALUES })));
  return { response: responses[0], responses };
}

const depthOf = (path) => path.split("/").length;

/** A group at a level leads to its subtree, grouped by the next level. The group of a shorter path has only that path. */
function valueLink(by, value, { where }) {
  const [label, level] = by.split(":");
  const isSubtree = depthOf(value) === Number(level) && value !== "none";
  const filter = isSubtree ? underFilter(label, [value]) : labelFilter(label, [value]);
  const next = isSubtree && level < MAX_LEVEL && { by: `${label}:${Number(level) + 1}` };
  const region = label === "country" && /^[A-Z]{2}$/.test(value) && regionNames.of(value);
  return element("a", { href: link({ where: [...new Set([...where, filter])], ...next }) },
    userText(value), region && element("span", { class: "muted" }, region));
}

function attributeControls(by, rows, { namespace, state }) {
  const [attribute, level] = by.split(":");
  const deepest = Math.max(1, ...rows.map(({ value }) => depthOf(value)));
  const levels = Array.from({ length: Math.min(MAX_LEVEL, level ? Math.max(level, deepest + 1) : deepest - 1) },
    (unused, index) => [`${attribute}:${index + 1}`, `Level ${index + 1}`]);
  const groupBy = (selected) => navigate(link({ by: selected, page: state.page }));
  return element("div", { class: "controls" },
    select({ "aria-label": "Group by attribute" }, attributesOf(namespace).map((name) => [name]), attribute, groupBy),
    levels.length > 0 && select({ "aria-label": "Level of the path" }, [[attribute, "Whole path"], ...levels], by, groupBy));
}

function card({ by: label, rows, others, total, note }, view) {
  const { state, metric } = view;
  const isAttribute = !labelsOf(metric).includes(label);
  const hasShares = !keepsValues(metric) && total > 0;
  const figures = (value) => [numberCell(count(value)), element("td", { class: "number muted" }, hasShares && percent(value / total))];
  const isExpanded = state.expand === label;
  const hasOthers = Number(others ?? 0) !== 0;
  return element("section", { key: isAttribute ? "" : label, class: "card", "data-label": label },
    element("div", { class: "card-head" },
      element("h2", {}, isAttribute ? "By attribute" : `By ${label}`),
      isAttribute && attributeControls(label, rows, view),
      (isExpanded || ((hasOthers || keepsValues(metric)) && rows.length === TOP_VALUES))
        && element("a", { href: link({ expand: isExpanded ? "" : label, page: state.page }) }, isExpanded ? "Show fewer" : "Show all")),
    element("table", { "aria-label": `${metric.name} by ${label}` }, element("tbody", {},
      rows.map((row) => element("tr", { key: row.value, "data-value": row.value, "data-count": row.count },
        element("th", { scope: "row", class: "fill" }, bar(fraction(row.count, Math.max(rows[0].count, rows.at(-1).count)), valueLink(label, row.value, state))),
        figures(row.count))),
      hasOthers && element("tr", {}, element("th", { scope: "row", class: "fill muted" }, bar(0, "Others")), figures(others)),
      rows.length === 0 && !hasOthers && placeholderRow("No counts", 3))),
    isAttribute && rows.length > 0 && hint(note));
}

export const breakdowns = {
  section: { id: "breakdowns", "aria-label": "Breakdowns" },
  load,
  render: ({ responses }, view) => element("div", { class: "grid" }, responses.map((response) => card(response, view))),
  isShown: (view) => !view.isEmpty && groupings(view).length > 0,
  inputs: (view) => [view.state.expand, groupings(view)],
};
