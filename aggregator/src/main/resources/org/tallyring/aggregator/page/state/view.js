// Resolves the URL to what a page shows: namespace, metric, period and filters, with their defaults.

import { ApiError, ignoring, namespacePath, request } from "../api/http.js";
import { hasCount, holdsEveryKey } from "../api/namespaces.js";
import { probe, query } from "../api/query.js";
import { addDays, dateAt } from "../format/times.js";
import { comparisonsOf, periodOf, timeParameters } from "./period.js";

class View {
  /** The latest probe of the metric. */
  probed;

  period;

  /** A message while the demo's history is loading. */
  progress;

  /** Whether the metric has increments, although every key's count of all time is 0. */
  netsToZero = false;

  isLoading = true;

  /** The response that describes the period and the freshness, once the panels have loaded. */
  response;

  /** The error of the latest refresh. */
  failure;

  /** The error that says that the period is no longer retained. */
  expiry;

  /** The namespace's `AlertFeed`. */
  alerts;

  constructor({ state, session, namespaces, namespace }, metric, signal) {
    Object.assign(this, { state, session, namespaces, namespace, metric, signal });
    this.zone = namespace.time_zone ?? "UTC";
  }

  /** The server's clock, since the browser's may be wrong. */
  get now() {
    return Date.parse(this.probed.as_of) || Date.now();
  }

  /** Whether the metric has no counts at all. */
  get isEmpty() {
    return this.probed.items.length === 0 && !this.netsToZero;
  }

  /** The value of `compare`, if there is a comparison. */
  get compare() {
    const allowed = this.state.compare === "none" ? [] : comparisonsOf(this.period);
    return allowed.includes(this.state.compare) ? this.state.compare : allowed[0];
  }

  /** The parameters that all queries of the page share. */
  get scope() {
    const { where, search, prefix, key } = this.state;
    return { metric: this.metric.name, ...timeParameters(this.period, this.zone, this.now), where, search, prefix, key };
  }

  /** Runs a query in the page's scope. It is aborted when the state changes. */
  query(parameters) {
    return query(this.namespace.name, { ...this.scope, ...parameters }, this.signal);
  }

  async probe() {
    this.probed = await probe(this.namespace.name, this.metric.name, this.signal);
  }
}

/** The metric that the URL names, or else the first one with counts. */
async function selectMetric(context, signal) {
  const { state, namespace } = context;
  const views = namespace.metrics.filter(({ name }) => !state.metric || name === state.metric)
    .map((metric) => new View(context, metric, signal));
  if (views.length === 0) {
    throw new ApiError(`The namespace ${namespace.name} has no metric ${state.metric}.`, 404, "METRIC_NOT_FOUND");
  }
  for (const view of views) {
    await view.probe();
    if (!view.isEmpty) {
      return view;
    }
  }
  return views[0];
}

/** The first other namespace with counts, for a page whose URL names none. */
export async function namespaceWithCounts({ state, namespaces, namespace: empty, ...context }, signal) {
  const candidates = state.namespace || state.metric ? [] : namespaces.filter((other) => other !== empty && other.metrics.length > 0);
  for (const namespace of candidates) {
    if (!(await selectMetric({ ...context, state, namespaces, namespace }, signal)).isEmpty) {
      return namespace.name;
    }
  }
  return undefined;
}

/** The last days up to today, or up to the last day with counts if those are empty. */
async function defaultPeriod(view, days) {
  const recent = { days: String(days) };
  if (!holdsEveryKey(view.metric)) {
    return { window: "all" };
  }
  if (view.isEmpty) {
    return recent;
  }
  const run = (parameters) => query(view.namespace.name, { metric: view.metric.name, ...parameters }, view.signal)
    .catch(ignoring("WINDOW_NOT_RETAINED"));
  const hasCounts = (key) => run({ ...timeParameters(recent, view.zone, view.now), key })
    .then((response) => hasCount(response?.count ?? response?.total, view.metric));
  const { key } = view.state;
  const probedKey = key ?? view.probed.items[0]?.id;
  // One key is far cheaper to read than the total, and the top key usually decides.
  if (await hasCounts(probedKey) || (!key && await hasCounts())) {
    return recent;
  }
  const last = (await run({ step: "day", key }))?.points.findLast((point) => hasCount(point.count, view.metric));
  if (!last) {
    return { window: "all" };
  }
  const end = addDays(dateAt(last.start, view.zone), 1);
  const range = { start: addDays(end, -days), end };
  return await run({ ...range, key: probedKey }) ? range : { window: "all" };
}

/** A metric with ranked keys does not count: its first increment may not have reached the probe yet. */
async function netsToZero({ namespace, metric, signal }) {
  const { metrics } = await request(namespacePath(namespace.name, "metrics"), { signal });
  return metrics.some(({ name, hits, keys }) => name === metric.name && hits > 0 && keys === 0);
}

/**
 * @param context the state, session and namespaces of the page
 * @param defaultDays the length of the period if the URL names none
 * @param wasEmpty whether the page is waiting for its first counts. The statistics are too slow to poll.
 */
export async function resolveView(context, defaultDays, signal, wasEmpty) {
  const view = await selectMetric(context, signal);
  view.netsToZero = view.isEmpty && !wasEmpty && await netsToZero(view);
  view.period = periodOf(context.state) ?? await defaultPeriod(view, defaultDays);
  return view;
}
