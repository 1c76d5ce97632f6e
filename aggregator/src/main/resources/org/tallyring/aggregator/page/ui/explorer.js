// Runs a page of panels: resolves the URL, loads the panels and keeps them current.
//
// Only a probe is polled every second. Panels query again when it has changed, each group at the pace that
// its cost allows.

import { demoProgress } from "../api/demo.js";
import { revokesData } from "../api/http.js";
import { isApproximate, keepsValues } from "../api/namespaces.js";
import { CACHE_MILLIS } from "../api/query.js";
import { describeResponse } from "../format/metadata.js";
import { addDays, formatTime } from "../format/times.js";
import { AlertFeed } from "../panels/threshold-events.js";
import { Component, h as element } from "../preact.js";
import { nearestRetained, NO_PERIOD } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { namespaceWithCounts, resolveView } from "../state/view.js";
import { Panel } from "./panel.js";
import { pause } from "./polling.js";
import { loadContext, main } from "./shell.js";

const PROBE_MILLIS = 1000;
const RETRY_MILLIS = 2000;
const TITLE = document.title;

const fingerprint = ({ probed }) => JSON.stringify([probed.total_count, probed.items]);

/** Only an exact sum changes with every increment, and the probe reads only the selected metric. */
const probeMissesChanges = ({ metric, state }) => keepsValues(metric) || isApproximate(metric) || state.sort || state.score;

function freshnessLine({ response, zone, failure }) {
  return element("p", { id: "freshness", role: "status" }, response && [
    element("span", { class: failure ? "dot broken" : response.final ? "dot" : "dot live" }),
    describeResponse(response, zone),
    // Screen readers would announce every refresh.
    response.as_of && element("span", { "aria-live": "off" }, ` · as of ${formatTime(response.as_of, zone, "seconds")}`),
  ]);
}

function offerRetainedPeriod(view) {
  const period = nearestRetained(view.scope, view.expiry.retainedFrom, view.zone);
  const days = period.start && [period.start, addDays(period.end, -1)].map((date) => formatTime(date, "UTC", "dateAndYear"));
  return ["Part of this period is no longer retained at this resolution. ",
    element("a", { href: link({ ...NO_PERIOD, step: "", ...period }) }, days ? `Show ${days.join(" – ")}` : "Show all time")];
}

/**
 * Its properties are:
 * - `groups`: lists of panel definitions that refresh together. The first panel with a response provides the freshness line.
 * - `adaptState(state)` removes URL parameters that the page does not use.
 * - `content(view, panel, freshness)` renders the page, in which `panel(definition)` renders a panel.
 * - Optionally `title(view)`, `defaultDays`, `showsAlerts`, and `prepare(view)`, which adds to a view before its panels load.
 */
export class Explorer extends Component {
  state = { isBusy: true };
  #panels = new Map(this.props.groups.flat().map((definition) => [definition, new Panel(definition)]));
  #groups = this.props.groups.map((group) => group.map((definition) => this.#panels.get(definition)));
  #alerts = new AlertFeed(() => this.#showAlerts());
  #controller;
  #view;
  #freshness;

  componentDidMount() {
    this.#run();
  }

  componentDidUpdate({ url }) {
    if (url !== this.props.url) {
      this.#run();
    }
  }

  componentWillUnmount() {
    this.#controller.abort();
    this.#clear();
  }

  render() {
    return main(this.state, this.state.content);
  }

  /** A superseded view is not drawn again, because that would reset the control that superseded it. */
  #draw(view) {
    if (view.signal.aborted) {
      return;
    }
    const { isLoading, expiry, failure } = view;
    view.response = !isLoading && !expiry && (this.#groups.flat().find((panel) => panel.response)?.response ?? view.probed);
    this.#freshness = (isLoading && this.#freshness) || freshnessLine(view);
    this.setState({
      warning: expiry ? offerRetainedPeriod(view) : failure ? `${failure.message} The numbers below may be stale. Retrying…` : view.progress,
      isSevere: Boolean(failure),
      content: this.props.content(view, (definition) => this.#panels.get(definition).render(view), this.#freshness),
    });
  }

  #clear() {
    this.#view = undefined;
    this.#freshness = undefined;
    this.#panels.forEach((panel) => panel.hide());
    this.#alerts.close();
    document.title = TITLE;
  }

  #showAlerts() {
    const view = this.#view;
    if (view && !view.signal.aborted) {
      this.#panels.forEach((panel) => panel.renderResult(view));
      this.#draw(view);
    }
  }

  async #show(signal, wasEmpty) {
    const { adaptState, prepare, title, showsAlerts, defaultDays = 28 } = this.props;
    const context = await loadContext(signal);
    const view = await resolveView({ ...context, state: adaptState(context.state) }, defaultDays, signal, wasEmpty);
    const namespace = view.isEmpty && await namespaceWithCounts(context, signal);
    if (namespace) {
      navigate(link({ namespace }), { replace: true });
    }
    await prepare?.(view);
    view.progress = await demoProgress(view);
    signal.throwIfAborted();
    if (showsAlerts) {
      this.#alerts.watch(view.namespace.name);
    }
    view.alerts = this.#alerts;
    this.#view = view;
    document.title = title?.(view) ?? TITLE;
    const loads = this.#groups.map((group) => Panel.show(group, view).then(() => this.#draw(view)));
    this.#draw(view);
    await Promise.all(loads);
    signal.throwIfAborted();
    const panels = this.#groups.flat();
    view.expiry = !panels[0].response && panels.find(({ failure }) => failure?.reason === "WINDOW_NOT_RETAINED")?.failure;
    if (view.expiry) {
      panels.forEach((panel) => panel.hide());
    }
    view.isLoading = false;
    this.#draw(view);
    this.setState({ isBusy: false });
    return view;
  }

  /** Returns when the view is superseded, or when its defaults may have changed. */
  async #keepCurrent(view) {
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
        view.failure = undefined;
        this.#draw(view);
        const progress = await demoProgress(view);
        await Promise.all(this.#groups.map((group) => Panel.refresh(group, view, changedAt, Boolean(view.progress)).then(() => this.#draw(view))));
        view.progress = progress;
      } catch (failure) {
        if (revokesData(failure)) {
          throw failure;
        }
        view.failure = failure;
      }
      this.#draw(view);
      await pause(PROBE_MILLIS);
    }
  }

  async #run() {
    this.#controller?.abort();
    this.#controller = new AbortController();
    const { signal } = this.#controller;
    this.setState({ isBusy: true });
    let wasEmpty = false;
    while (!signal.aborted) {
      try {
        const view = await this.#show(signal, wasEmpty);
        wasEmpty = view.isEmpty;
        await this.#keepCurrent(view);
      } catch (failure) {
        if (!signal.aborted) {
          this.#clear();
          this.setState({ content: undefined, warning: failure.message, isSevere: true, isBusy: false });
          await pause(RETRY_MILLIS);
        }
      }
    }
  }
}
