// The users who reached each step of a funnel.

import { ignoring } from "../api/http.js";
import { count, fraction, percent } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { link, navigate } from "../state/url-state.js";
import { placeholder } from "../ui/cells.js";
import { select } from "../ui/controls.js";

const MIN_STEPS = 2;
const MAX_STEPS = 8;

/** The metrics whose counts say whether a user was active. */
export const activityMetrics = ({ metrics }) =>
  metrics.filter(({ strategy, sampled }) => !sampled && !["distinct", "heavy_hitters", "sliding_window", "max", "min", "last"].includes(strategy)).map(({ name }) => name);

/** Sets `view.steps` and the default metric from the metrics with counts in the period, because no user passes an empty step. */
export async function selectSteps(view) {
  const { state, namespace } = view;
  const topKey = (metric) => view.query({ metric, where: [], by: "key", k: 1 }).catch(ignoring("WINDOW_NOT_RETAINED"));
  const ifCounted = async (metric) => ((await topKey(metric))?.items.length > 0 ? [metric] : []);
  const counted = (await Promise.all(activityMetrics(namespace).map(ifCounted))).flat();
  view.steps = state.steps ? state.steps.split(",") : counted.slice(0, MAX_STEPS);
  if (!state.metric) {
    view.metric = namespace.metrics.find(({ name }) => name === counted[0]) ?? view.metric;
  }
}

/** A select per step, and an empty one that adds a step. */
function head({ steps, namespace, state }) {
  const metrics = activityMetrics(namespace);
  const selected = steps.length < Math.min(MAX_STEPS, metrics.length) ? [...steps, ""] : steps;
  const options = (step) => [
    ...(!step || steps.length > MIN_STEPS ? [["", step ? "Remove step" : "Add step"]] : []),
    ...metrics.map((name) => [name]),
  ];
  const onChange = ({ target }) => navigate(link({ any_order: target.checked ? "true" : "" }));
  return element("div", { class: "card-head" },
    element("h2", {}, "Funnel"),
    element("div", { id: "funnel-steps", class: "controls" }, metrics.length >= MIN_STEPS && selected.map((step, index) =>
      select({ "aria-label": `Step ${index + 1}` }, options(step), step,
        (metric) => navigate(link({ steps: selected.with(index, metric).filter(Boolean).join(",") }))))),
    element("label", { class: "controls" },
      element("input", { id: "funnel-any-order", type: "checkbox", checked: Boolean(state.any_order), onChange }), "Any order"));
}

async function load(view) {
  const { steps } = view;
  return steps.length < MIN_STEPS ? {} : { response: await view.query({ metric: "", steps, ...(view.state.any_order && { order: "any" }) }) };
}

function column(step, index, steps) {
  const share = fraction(step.users, steps[0].users);
  const before = steps[index - 1] ?? step;
  return element("li", { "data-metric": step.metric, "data-users": step.users },
    element("span", { class: "name" }, step.metric),
    element("strong", {}, count(step.users)),
    element("small", {}, index === 0 ? "users" : `${percent(fraction(step.users, before.users))} of ${before.metric}`),
    element("div", { class: "column", style: { "--share": share, "--before": fraction(before.users, steps[0].users) } }),
    element("small", {}, `${percent(share)} of all`),
    Number(step.uncertain) > 0 && element("small", { class: "down" }, `order uncertain for ${count(step.uncertain)}`));
}

function render({ response }) {
  return response
    ? [
      element("ol", { class: "funnel" }, response.steps.map(column)),
      element("p", { class: "hint" }, response.resolution
        ? `Users who reached the steps in order. Steps within one ${response.resolution} count as in order.`
        : "Users who took each step and all before it, in any order."),
    ]
    : placeholder("A funnel needs two metrics with counts.");
}

export const funnel = {
  section: { id: "funnel", class: "card" },
  head,
  load,
  render,
  inputs: (view) => [view.steps, view.state.any_order],
  minPauseMillis: 15_000,
};
