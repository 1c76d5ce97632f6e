// The controls that apply to a whole page: period, dates, comparison and filters.

import { addDays, dateAt, isDate } from "../format/times.js";
import { h as element } from "../preact.js";
import { describeFilter } from "../state/filters.js";
import { comparisonsOf, NO_PERIOD, presetOf, PRESETS } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { userText } from "./cells.js";
import { follows, markEntered, select } from "./controls.js";

const COMPARISONS = { period: "vs. previous period", week: "vs. previous week", year: "vs. previous year", none: "No comparison" };
const CUSTOM = "Custom";

/** Whether the current history entry was made by typing a date, which further keystrokes then replace. */
let isTyping = false;

const showPeriod = (parameters, replace) => navigate(link({ ...NO_PERIOD, step: "", ...parameters }), { replace });

/** Lets the dates of the next period replace an invalid one that was never applied. */
function discardDates() {
  isTyping = false;
  for (const input of document.querySelectorAll(".dates input")) {
    markEntered(input, input.value);
    input.ariaInvalid = null;
  }
}

addEventListener("popstate", discardDates);

function showPreset(selected) {
  const preset = PRESETS.find(({ name }) => name === selected);
  if (preset) {
    discardDates();
    showPeriod(preset.period);
  }
}

function showDates({ currentTarget }) {
  const inputs = [...currentTarget.querySelectorAll("input")];
  const [from, to] = inputs.map(({ value }) => value);
  // A year that is being typed passes through 0002, 0020 and 0202.
  const isValid = [from, to].every((date) => isDate(date) && date >= "1000") && from <= to;
  inputs.forEach((input) => { input.ariaInvalid = String(!isValid && Boolean(from && to)); });
  if (isValid) {
    inputs.forEach((input) => markEntered(input, input.value));
    showPeriod({ start: from, end: addDays(to, 1) }, isTyping);
    isTyping = true;
  }
}

function chip([condition, value], changes) {
  const onClick = ({ target }) => target.closest("ul").focus({ preventScroll: true });
  return element("li", { key: condition + value }, element("a", { class: "chip", href: link(changes), onClick, "aria-label": `Remove filter: ${condition}${value}` },
    condition, userText(value), element("span", { "aria-hidden": "true" }, "×")));
}

export const filterChips = ({ state: { where, search, prefix } }) => element("ul", { id: "filters", tabindex: -1, "aria-label": "Filters" },
  where.map((filter) => chip(describeFilter(filter), { where: where.filter((other) => other !== filter) })),
  search && chip(["key contains ", search], { search: "" }),
  prefix && chip(["key starts with ", prefix], { prefix: "" }));

/** The first and the last day. Those of a relative period are unknown until the server has resolved it. */
function datesOf({ scope, response, zone }) {
  const days = ({ start, end }, timeZone) => (start === null ? ["", ""] : [dateAt(start, timeZone), dateAt(Date.parse(end) - 1, timeZone)]);
  if (isDate(scope.start) && isDate(scope.end)) {
    return days(scope, "UTC");
  }
  return response ? days(response, zone) : [];
}

export function periodControls(view, { compares = true } = {}) {
  const preset = presetOf(view.period)?.name;
  const comparisons = compares ? comparisonsOf(view.period) : [];
  const [from, to] = datesOf(view);
  const date = (label, value) => element("input", {
    type: "date", "aria-label": label, max: "9999-12-30", ref: follows(value), onFocus: () => { isTyping = false; },
  });
  return element("div", { id: "period", class: "controls" },
    select({ "aria-label": "Period" }, [...PRESETS.map(({ name }) => [name]), ...(preset ? [] : [[CUSTOM]])], preset ?? CUSTOM, showPreset),
    element("span", { class: "dates", onChange: showDates }, date("From", from), "–", date("To", to)),
    comparisons.length > 0 && select({ "aria-label": "Comparison" }, [...comparisons, "none"].map((value) => [value, COMPARISONS[value]]),
      view.compare ?? "none", (compare) => navigate(link({ compare }))),
    element("span", { class: "error", role: "alert" }, "From must not be after To. The page still shows the last valid dates."));
}
