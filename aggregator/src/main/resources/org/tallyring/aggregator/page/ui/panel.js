// Loads and refreshes the sections of a page.

import { h as element } from "../preact.js";

/** A panel pauses this many times as long as the queries of its group took, which bounds the load. */
const PAUSE_FACTOR = 10;
const MAX_PAUSE_MILLIS = 120_000;
const RETRY_MILLIS = 2000;

/** Changes that the probe cannot see, such as those of other metrics, appear after this long. */
const IDLE_REFRESH_MILLIS = 30_000;

export class Panel {
  #definition;
  #isShown = false;
  #loaded;

  /** The rendered data. It stays on screen, dimmed, while the next view loads. */
  #result;

  /**
   * @param definition `section` has the attributes of the element, `load(view)` queries, and `render(data, view)`
   *     renders the result. Optionally, `head(view, data)` renders controls that stay usable without a result,
   *     `isShown(view)` hides the section, `minPauseMillis` slows its refresh, and `inputs(view)` names the
   *     URL parameters that it reads besides the page's scope. `hasTotals` makes it query last in its group.
   */
  constructor(definition) {
    this.#definition = { isShown: (view) => !view.isEmpty, minPauseMillis: 1000, inputs: () => [], hasTotals: false, ...definition };
  }

  /** The latest response, if the panel shows one. */
  get response() {
    return this.#loaded?.data?.response;
  }

  /** Why the panel has no result. */
  get failure() {
    return this.#loaded?.data ? undefined : this.#loaded?.failure;
  }

  /** Shows a new view in a group of panels. Queries only if the view changes what they return. */
  static async show(group, view) {
    const outdated = [];
    for (const panel of group) {
      if (!panel.#definition.isShown(view)) {
        panel.hide();
      } else if (panel.#loaded?.data && panel.#loaded.inputs === panel.#inputs(view)) {
        // Its links contain the state.
        panel.renderResult(view);
      } else {
        panel.#loaded = undefined;
        panel.#isShown = true;
        outdated.push(panel);
      }
    }
    if (outdated.length > 0) {
      await Panel.#load([...outdated, ...group.filter((panel) => panel.#loaded && panel.#definition.hasTotals)], view);
    }
  }

  /** Queries a whole group again if the counts may have changed and a pause is over. */
  static async refresh(group, view, changedAt, skipsPause) {
    const shown = group.filter((panel) => panel.#loaded);
    if (skipsPause || shown.some((panel) => panel.#isDue(changedAt))) {
      await Panel.#load(shown, view);
    }
  }

  /** Stores all results at once. Totals are read last, so that growing rows do not exceed them. */
  static async #load(panels, view) {
    const startedAt = performance.now();
    const results = new Map();
    for (const hasTotals of [false, true]) {
      await Promise.all(panels.filter((panel) => panel.#definition.hasTotals === hasTotals).map(async (panel) =>
        results.set(panel, await panel.#definition.load(view).then((data) => ({ data }), (failure) => ({ failure })))));
    }
    const endedAt = performance.now();
    if (!view.signal.aborted) {
      results.forEach((result, panel) => panel.#store({ ...result, startedAt, endedAt }, view));
    }
  }

  #isDue(changedAt) {
    const { startedAt, endedAt, latency, failure } = this.#loaded;
    const budget = Math.max(this.#definition.minPauseMillis, Math.min(MAX_PAUSE_MILLIS, PAUSE_FACTOR * latency));
    const isTransient = failure && (failure.status === 0 || failure.status === 503 || failure.status === 429);
    const pause = isTransient ? RETRY_MILLIS
      : Math.max(budget, changedAt > startedAt ? 0 : IDLE_REFRESH_MILLIS);
    return performance.now() - endedAt >= pause;
  }

  hide() {
    this.#isShown = false;
    this.#result = undefined;
    this.#loaded = undefined;
  }

  #inputs(view) {
    return JSON.stringify([view.namespace, view.scope, this.#definition.inputs(view)]);
  }

  #store({ data = this.#loaded?.data, failure, startedAt, endedAt }, view) {
    // One slow query, as on a cold server, must not freeze the page.
    const latency = this.#loaded ? Math.min(endedAt - startedAt, this.#loaded.endedAt - this.#loaded.startedAt) : 0;
    this.#loaded = { data, failure, inputs: !failure && this.#inputs(view), startedAt, endedAt, latency };
    this.renderResult(view);
  }

  /** After a failed refresh the earlier result stays. That of another view would be wrong. */
  renderResult(view) {
    if (this.#loaded) {
      const { data } = this.#loaded;
      this.#result = data && element("div", { class: "result" }, this.#definition.render(data, view));
    }
  }

  render(view) {
    const { section, head } = this.#definition;
    const { data, failure } = this.#loaded ?? {};
    // With an earlier result on screen, the page's banner reports a lost connection.
    const isReported = failure?.status === 0 && data;
    return element("section", { ...section, hidden: !this.#isShown, "data-loading": this.#loaded ? undefined : "" }, this.#isShown && [
      head?.(view, data),
      this.#result,
      element("p", { class: "error", role: "alert" }, !isReported && failure?.message),
    ]);
  }
}
