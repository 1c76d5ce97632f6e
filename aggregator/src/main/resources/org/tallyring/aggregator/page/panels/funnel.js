// The users who reached each step of a funnel.

import { count, fraction, percent } from "../format/numbers.js";
import { link, navigate } from "../state/url-state.js";
import { placeholder } from "../ui/cells.js";
import { byId, element, patch } from "../ui/dom.js";
import { Panel } from "../ui/panel.js";

const MIN_STEPS = 2;
const MAX_STEPS = 8;

/** The metrics whose counts say whether a user was active. */
export const activityMetrics = ({ metrics }) =>
  metrics.filter(({ strategy, sampled }) => !sampled && !["distinct", "heavy_hitters", "sliding_window", "max", "min", "last"].includes(strategy)).map(({ name }) => name);

const stepsOf = ({ state, namespace }) => (state.steps ? state.steps.split(",") : activityMetrics(namespace).slice(0, MAX_STEPS));

const controls = byId("funnel-steps");
controls.addEventListener("change", () => navigate(link({
  steps: [...controls.querySelectorAll("select")].map(({ value }) => value).filter(Boolean).join(","),
})));

const anyOrder = byId("funnel-any-order");
anyOrder.addEventListener("change", () => navigate(link({ any_order: anyOrder.checked ? "true" : "" })));

/** A select per step, and an empty one that adds a step. */
export function renderFunnelControls(view) {
  const steps = stepsOf(view);
  const metrics = activityMetrics(view.namespace);
  const selected = steps.length < Math.min(MAX_STEPS, metrics.length) ? [...steps, ""] : steps;
  patch(controls, metrics.length >= MIN_STEPS && selected.map((step, index) =>
    element("select", { "aria-label": `Step ${index + 1}` },
      (!step || steps.length > MIN_STEPS) && element("option", { value: "" }, step ? "Remove step" : "Add step"),
      metrics.map((name) => element("option", { value: name }, name)))));
  controls.querySelectorAll("select").forEach((select, index) => { select.value = selected[index]; });
  anyOrder.checked = Boolean(view.state.any_order);
}

async function load(view) {
  const steps = stepsOf(view);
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
  patch(byId("funnel-chart"), response
    ? [
      element("ol", { class: "funnel" }, response.steps.map(column)),
      element("p", { class: "hint" }, response.resolution
        ? `Users who reached the steps in order. Steps within one ${response.resolution} count as in order.`
        : "Users who took each step and all before it, in any order."),
    ]
    : placeholder("A funnel needs two metrics."));
}

export const funnel = new Panel("funnel", { load, render, inputs: (view) => [stepsOf(view), view.state.any_order], minPauseMillis: 15_000 });
