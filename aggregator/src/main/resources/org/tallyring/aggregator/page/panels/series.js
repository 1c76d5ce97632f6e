// The selected metric over time, with the comparison as a second line, the usual range and the alerts.

import { ignoring } from "../api/http.js";
import { hasCount, hasHistory, holdsEveryKey, isApproximate, keepsValues } from "../api/namespaces.js";
import { count } from "../format/numbers.js";
import { formatInterval, formatStep, withEnds } from "../format/times.js";
import { h as element } from "../preact.js";
import { defaultStep, lengthInDays, STEPS } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { hint, numberCell, numberHeading, ruledTable, scrolling } from "../ui/cells.js";
import { select } from "../ui/controls.js";
import { LineChart } from "../ui/line-chart.js";

/** All time is shown by day if it has no more months than this. */
const MAX_MONTHS_BY_DAY = 4;
const MAX_POINTS = 1500;
const POINTS_PER_DAY = { minute: 1440, hour: 24, day: 1, week: 1 / 7, month: 1 / 30 };

/** Falls back to coarser steps where the buckets of a step have expired. */
async function loadRetained(view, step) {
  // Weeks of history take too long to read for sketches, and for filters that visit every key.
  const { metric, state: { search, prefix, where } } = view;
  const isCheap = !isApproximate(metric) && !search && !prefix && !where.some((filter) => /[<>]/.test(filter));
  const hasUsual = isCheap && ["hour", "day"].includes(step) && hasHistory(metric) && !keepsValues(metric);
  const result = view.query({ step, compare: view.compare, expected: hasUsual || undefined });
  const coarser = STEPS[STEPS.indexOf(step) + 1];
  const response = await (coarser ? result.catch(ignoring("WINDOW_NOT_RETAINED")) : result);
  return response ? { response, step } : loadRetained(view, coarser);
}

async function load(view) {
  if (STEPS.includes(view.state.step)) {
    return loadRetained(view, view.state.step);
  }
  const series = await loadRetained(view, defaultStep(view.period));
  const isShortHistory = view.period.window === "all" && series.response.points.length <= MAX_MONTHS_BY_DAY;
  return isShortHistory ? loadRetained(view, "day") : series;
}

function offeredSteps(period, selected) {
  const days = lengthInDays(period);
  return STEPS.filter((step) => {
    const points = days * POINTS_PER_DAY[step];
    return step === selected || (Number.isNaN(days) ? POINTS_PER_DAY[step] <= 1 : points >= 2 && points <= MAX_POINTS);
  });
}

/** Gives each point the names of the rules that fired in its step. */
function withAlerts({ points, end }, view) {
  const alerts = view.alerts.of(view.metric.name, view.state.key).map(({ rule, event_time: time }) => ({ rule, time: Date.parse(time) }));
  return withEnds(points, end).map((point) => {
    const [from, to] = [point.start, point.end].map(Date.parse);
    return { ...point, alerts: [...new Set(alerts.filter(({ time }) => time >= from && time < to).map(({ rule }) => rule))] };
  });
}

function head({ state, period }, data) {
  const selected = data?.step ?? (STEPS.includes(state.step) ? state.step : defaultStep(period));
  return select({ id: "step", "aria-label": "Step" }, offeredSteps(period, selected).map((step) => [step, `By ${step}`]), selected,
    (step) => navigate(link({ step })));
}

function render({ response, step }, view) {
  const { end, note } = response;
  const { zone, metric } = view;
  const points = withAlerts(response, view);
  const isCompared = points.some((point) => point.compared_count !== undefined);
  const legend = element("p", { id: "legend" },
    element("span", { class: "swatch" }, metric.name),
    isCompared && element("span", { class: "swatch earlier" }, `previous ${view.compare}`,
      // The tile compares only the elapsed part of a period in progress, and the line all of it.
      response.compared && ` (${formatInterval(response.compared, zone)})`),
    points.some((point) => point.high) && element("span", { class: "swatch usual" }, "usual range"),
    points.some((point) => point.alerts.length > 0) && element("span", { class: "swatch alert" }, "alert"));
  // A note says that earlier steps have expired. That about filters without a match is meant for API users.
  const hasCounts = points.some((point) => hasCount(point.count, metric));
  const rows = points.map((point) => element("tr", { key: point.start },
    element("th", { scope: "row" }, formatStep(point, zone, step)),
    numberCell(count(point.count)),
    numberCell(point.compared_count === undefined ? "–" : count(point.compared_count)),
    numberCell(count(point.expected)),
    element("td", { class: "prose" }, point.alerts.join(", "))));
  return [
    legend,
    element(LineChart, { id: "chart", series: { points, end, step, zone, metric, now: Date.parse(response.as_of) || view.now } }),
    hint((hasCounts || response.wider || view.state.where.length === 0) && note),
    element("details", {},
      element("summary", {}, "Show as a table"),
      scrolling("Counts over time", ruledTable("points", ["Time", ...["Count", "Earlier", "Usual"].map(numberHeading), "Alerts"], rows))),
  ];
}

export const series = {
  section: { id: "series", "aria-label": "Counts over time" },
  head,
  load,
  render,
  isShown: (view) => !view.isEmpty && Boolean(holdsEveryKey(view.metric) || view.state.key)
    && (hasHistory(view.metric) || view.period.window !== "all"),
  inputs: (view) => [view.compare, view.state.step],
};
