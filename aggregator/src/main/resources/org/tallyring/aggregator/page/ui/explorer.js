// Runs a page of panels: resolves the URL, loads the panels and keeps them current.
//
// Only a probe is polled every second. Panels query again when it has changed, each group at the pace that
// its cost allows.

import { demoProgress } from "../api/demo.js";
import { isApproximate, keepsValues } from "../api/namespaces.js";
import { CACHE_MILLIS } from "../api/query.js";
import { describeResponse } from "../format/metadata.js";
import { addDays, formatTime } from "../format/times.js";
import { nearestRetained, NO_PERIOD } from "../state/period.js";
import { link, navigate, onStateChange } from "../state/url-state.js";
import { namespaceWithCounts, resolveView } from "../state/view.js";
import { byId, element, patch } from "./dom.js";
import { Panel } from "./panel.js";
import { pause } from "./polling.js";
import { loadContext, renderHeader, showWarning } from "./shell.js";
import { renderToolbar } from "./toolbar.js";

const PROBE_MILLIS = 1000;
const RETRY_MILLIS = 2000;

const fingerprint = ({ probed }) => JSON.stringify([probed.total_count, probed.items]);

/** Only an exact sum changes with every increment, and the probe reads only the selected metric. */
const probeMissesChanges = ({ metric, state }) => keepsValues(metric) || isApproximate(metric) || state.sort || state.score;

/** Returns the response that the freshness line describes. */
function renderStatus(view, panels, failure) {
  const response = panels.map((panel) => panel.response).find(Boolean) ?? view.probed;
  const asOf = response.as_of && formatTime(response.as_of, view.zone, "seconds");
  const problem = failure && `${failure.message} The numbers below may be stale. Retrying…`;
  showWarning(problem || view.progress, Boolean(failure));
  patch(byId("freshness"),
    element("span", { class: problem ? "dot broken" : response.final ? "dot" : "dot live" }),
    describeResponse(response, view.zone),
    // Screen readers would announce every refresh.
    asOf && element("span", { "aria-live": "off" }, ` · as of ${asOf}`));
  return response;
}

function offerRetainedPeriod(view, { retainedFrom }) {
  const period = nearestRetained(view.scope, retainedFrom, view.zone);
  const days = period.start && [period.start, addDays(period.end, -1)].map((date) => formatTime(date, "UTC", "dateAndYear"));
  patch(byId("freshness"));
  showWarning(["Part of this period is no longer retained at this resolution. ",
    element("a", { href: link({ ...NO_PERIOD, step: "", ...period }) }, days ? `Show ${days.join(" – ")}` : "Show all time")]);
}

/** Returns when the view is superseded, or when its defaults may have changed. */
async function keepCurrent(view, groups) {
  const panels = groups.flat();
  const wasEmpty = view.isEmpty;
  let changedAt = 0;
  await pause(PROBE_MILLIS);
  while (!view.signal.aborted) {
    try {
      const before = fingerprint(view);
      await view.probe();
      // An import into an empty namespace may create metrics, and fill any period.
      if (wasEmpty || view.isEmpty) {
        return;
      }
      if (fingerprint(view) !== before || probeMissesChanges(view)) {
        changedAt = performance.now() + CACHE_MILLIS;
      }
      // During an outage the panels may take seconds to fail.
      renderStatus(view, panels);
      const progress = await demoProgress(view);
      await Promise.all(groups.map((group) => Panel.refresh(group, view, changedAt, Boolean(view.progress))));
      view.signal.throwIfAborted();
      view.progress = progress;
      renderStatus(view, panels);
    } catch (failure) {
      if (!view.signal.aborted) {
        renderStatus(view, panels, failure);
      }
    }
    await pause(PROBE_MILLIS);
  }
}

/**
 * @param groups lists of panels that refresh together; the first panel with a response provides the freshness line
 * @param onView called with each view before its panels load
 * @param adaptState removes URL parameters that the page does not use
 */
export function explore({ groups, onView, adaptState, defaultDays = 28 }) {
  const main = document.querySelector("main");
  const panels = groups.flat();
  let controller;

  async function show(signal) {
    const context = await loadContext(signal);
    const view = await resolveView({ ...context, state: adaptState(context.state) }, defaultDays, signal);
    const namespace = view.isEmpty && await namespaceWithCounts(context, signal);
    if (namespace) {
      navigate(link({ namespace }), { replace: true });
      signal.throwIfAborted();
    }
    view.progress = await demoProgress(view);
    showWarning(view.progress);
    renderToolbar(view);
    onView(view);
    await Promise.all(groups.map((group) => Panel.show(group, view)));
    signal.throwIfAborted();
    main.ariaBusy = "false";
    const isExpired = ({ failure }) => failure?.reason === "WINDOW_NOT_RETAINED";
    if (panels.some(isExpired) && !panels[0].response) {
      offerRetainedPeriod(view, panels.find(isExpired).failure);
      panels.forEach((panel) => panel.hide());
      return undefined;
    }
    renderToolbar(view, renderStatus(view, panels));
    return view;
  }

  async function run() {
    controller?.abort();
    controller = new AbortController();
    const { signal } = controller;
    main.ariaBusy = "true";
    while (!signal.aborted) {
      try {
        const view = await show(signal);
        if (!view) {
          return;
        }
        await keepCurrent(view, groups);
      } catch (failure) {
        if (signal.aborted) {
          return;
        }
        showWarning(failure.message, true);
        patch(byId("freshness"));
        panels.forEach((panel) => panel.hide());
        main.ariaBusy = "false";
        if (failure.status === 401) {
          return;
        }
        await pause(RETRY_MILLIS);
      }
    }
  }

  renderHeader();
  onStateChange(run);
  run();
}
