// Retention as a heat map: users by their first active step, and the share that was active in each later one.

import { count, fraction, percent } from "../format/numbers.js";
import { formatTime } from "../format/times.js";
import { lengthInDays } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { numberCell, placeholder } from "../ui/cells.js";
import { byId, element, patch, setOptions } from "../ui/dom.js";
import { Panel } from "../ui/panel.js";
import { activityMetrics } from "./funnel.js";

const STEPS = ["day", "week", "month"];

function stepOf({ state, period }) {
  const days = lengthInDays(period);
  return STEPS.includes(state.step) ? state.step : STEPS[[14, 125].findIndex((maxDays) => days <= maxDays)] ?? "month";
}

byId("cohort-metric").addEventListener("change", ({ target }) => navigate(link({ metric: target.value })));
byId("cohort-step").addEventListener("change", ({ target }) => navigate(link({ step: target.value })));

export function renderCohortControls(view) {
  setOptions(byId("cohort-metric"), activityMetrics(view.namespace).map((name) => [name]), view.metric.name);
  setOptions(byId("cohort-step"), STEPS.map((step) => [step, `By ${step}`]), stepOf(view));
}

function render({ response }, view) {
  const step = stepOf(view);
  const now = Date.parse(response.as_of) || view.now;
  // The first step of a cohort has all of its users, and future steps have none.
  const laterSteps = (cohort) => cohort.periods.slice(1).filter(({ start }) => Date.parse(start) <= now);
  const shares = response.cohorts.map((cohort) => laterSteps(cohort).map(({ users }) => fraction(users, cohort.users)));
  const maxShare = shares.flat().reduce((max, share) => Math.max(max, share), 0);
  const heading = (text) => element("th", { scope: "col", class: "number" }, text);
  const row = (cohort, index) => element("tr", { "data-start": cohort.start },
    element("th", { scope: "row" }, formatTime(cohort.start, view.zone, step === "month" ? "month" : "dateAndYear")),
    numberCell(count(cohort.users)),
    laterSteps(cohort).map(({ users }, age) =>
      element("td", { class: "heat", "data-users": users, style: { "--share": fraction(shares[index][age], maxShare).toFixed(3) } },
        percent(shares[index][age]), element("small", {}, count(users)))));
  patch(byId("cohort-table"), response.cohorts.length === 0 ? placeholder("No user was first active in this period.")
    : element("table", {},
      element("thead", {}, element("tr", {},
        element("th", { scope: "col" }, `First ${step}`),
        heading("Users"),
        shares[0].map((share, age) => element("th", { scope: "col", class: "heat" }, `${step} ${age + 1}`)))),
      element("tbody", {}, response.cohorts.map(row))));
}

export const cohorts = new Panel("cohorts", {
  load: async (view) => ({ response: await view.query({ cohorts: true, step: stepOf(view) }) }),
  render,
  inputs: stepOf,
  minPauseMillis: 15_000,
});
