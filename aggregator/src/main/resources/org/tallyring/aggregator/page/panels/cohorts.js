// Retention as a heat map: users by their first active step, and the share that was active in each later one.

import { count, fraction, percent } from "../format/numbers.js";
import { formatInterval, formatTime, isClipped, withEnds } from "../format/times.js";
import { h as element } from "../preact.js";
import { lengthInDays } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { hint, numberCell, numberHeading, placeholder, scrolling } from "../ui/cells.js";
import { select } from "../ui/controls.js";
import { activityMetrics } from "./funnel.js";

const STEPS = ["day", "week", "month"];

function stepOf({ state, period }) {
  const days = lengthInDays(period);
  return STEPS.includes(state.step) ? state.step : STEPS[[14, 125].findIndex((maxDays) => days <= maxDays)] ?? "month";
}

const head = (view) => element("div", { class: "card-head" },
  element("h2", {}, "Retention by cohort"),
  element("div", { class: "controls" },
    select({ id: "cohort-metric", "aria-label": "Activity metric" }, activityMetrics(view.namespace).map((name) => [name]), view.metric.name,
      (metric) => navigate(link({ metric }))),
    select({ id: "cohort-step", "aria-label": "Cohort length" }, STEPS.map((step) => [step, `By ${step}`]), stepOf(view),
      (step) => navigate(link({ step })))));

function render({ response }, view) {
  const step = stepOf(view);
  const now = Date.parse(response.as_of) || view.now;
  // The first step of a cohort has all of its users, and future steps have none.
  const laterSteps = (cohort) => cohort.periods.slice(1).filter(({ start }) => Date.parse(start) <= now);
  const shares = response.cohorts.map((cohort) => laterSteps(cohort).map(({ users }) => fraction(users, cohort.users)));
  const maxShare = shares.flat().reduce((max, share) => Math.max(max, share), 0);
  const name = (first) => (isClipped(first, view.zone, step) ? formatInterval(first, view.zone)
    : formatTime(first.start, view.zone, step === "month" ? "month" : "dateAndYear"));
  const row = (cohort, index) => element("tr", { key: cohort.start, "data-start": cohort.start },
    element("th", { scope: "row" }, name(withEnds(cohort.periods, response.end)[0])),
    numberCell(count(cohort.users)),
    laterSteps(cohort).map(({ users }, age) =>
      element("td", { class: "heat", "data-users": users, style: { "--share": fraction(shares[index][age], maxShare).toFixed(3) } },
        percent(shares[index][age]), element("small", {}, count(users)))));
  const table = response.cohorts.length === 0 ? placeholder("No user was first active in this period.")
    : element("table", {},
      element("thead", {}, element("tr", {},
        element("th", { scope: "col" }, `First ${step}`),
        numberHeading("Users"),
        shares[0].map((share, age) => element("th", { scope: "col", class: "heat" }, `${step} ${age + 1}`)))),
      element("tbody", {}, response.cohorts.map(row)));
  return [scrolling("Retention by cohort", table), response.wider && hint(response.note)];
}

export const cohorts = {
  section: { id: "cohorts", class: "card" },
  head,
  load: async (view) => ({ response: await view.query({ cohorts: true, step: stepOf(view) }) }),
  render,
  inputs: stepOf,
  minPauseMillis: 15_000,
};
