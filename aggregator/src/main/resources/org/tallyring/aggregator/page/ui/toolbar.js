// The controls that apply to a whole page: period, dates, comparison and filters.

import { addDays, dateAt, isDate } from "../format/times.js";
import { describeFilter } from "../state/filters.js";
import { comparisonsOf, NO_PERIOD, presetOf, PRESETS } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { userText } from "./cells.js";
import { byId, element, patch, setOptions } from "./dom.js";

const COMPARISONS = { period: "vs. previous period", week: "vs. previous week", year: "vs. previous year", none: "No comparison" };
const CUSTOM = "Custom";

const period = element("select", { "aria-label": "Period" });
const from = element("input", { type: "date", "aria-label": "From", max: "9999-12-30" });
const to = element("input", { type: "date", "aria-label": "To", max: "9999-12-30" });
const compare = element("select", { "aria-label": "Comparison" });

const showPeriod = (parameters) => navigate(link({ ...NO_PERIOD, step: "", ...parameters }));

period.addEventListener("change", () => {
  const preset = PRESETS.find(({ name }) => name === period.value);
  if (preset) {
    showPeriod(preset.period);
  }
});
compare.addEventListener("change", () => navigate(link({ compare: compare.value })));
for (const input of [from, to]) {
  input.addEventListener("change", () => {
    // A year that is being typed passes through 0002, 0020 and 0202.
    const isValid = [from, to].every(({ value }) => isDate(value) && value >= "1000") && from.value <= to.value;
    input.ariaInvalid = String(!isValid && Boolean(from.value && to.value));
    if (isValid) {
      showPeriod({ start: from.value, end: addDays(to.value, 1) });
    }
  });
}

function chip([condition, value], changes) {
  return element("li", {}, element("a", { class: "chip", href: link(changes), "aria-label": `Remove filter: ${condition}${value}` },
    condition, userText(value), element("span", { "aria-hidden": "true" }, "×")));
}

function renderFilters({ where, contains, prefix }) {
  patch(byId("filters"),
    where.map((filter) => chip(describeFilter(filter), { where: where.filter((other) => other !== filter) })),
    contains && chip(["key contains ", contains], { contains: "" }),
    prefix && chip(["key starts with ", prefix], { prefix: "" }));
}

function renderDates({ start, end }, zone) {
  const dates = start === null ? ["", ""] : [dateAt(start, zone), dateAt(Date.parse(end) - 1, zone)];
  [from, to].forEach((input, index) => {
    input.ariaInvalid = "false";
    // Setting a value would interrupt typing.
    if (input.value !== dates[index]) {
      input.value = dates[index];
    }
  });
}

/** @param response has the interval that the server resolved the period to, once that is known */
export function renderToolbar(view, response) {
  const controls = byId("period");
  if (!period.isConnected) {
    controls.append(period, element("span", { class: "dates" }, from, "–", to), compare);
  }
  const preset = presetOf(view.period)?.name;
  setOptions(period, [...PRESETS.map(({ name }) => [name]), ...(preset ? [] : [[CUSTOM]])], preset ?? CUSTOM);
  const comparisons = "compares" in controls.dataset ? comparisonsOf(view.period) : [];
  compare.hidden = comparisons.length === 0;
  setOptions(compare, [...comparisons, "none"].map((value) => [value, COMPARISONS[value]]), view.compare ?? "none");
  renderFilters(view.state);
  const { start, end } = view.scope;
  if (isDate(start) && isDate(end)) {
    renderDates({ start, end }, "UTC");
  } else if (response) {
    renderDates(response, view.zone);
  }
}
