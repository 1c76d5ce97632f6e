// Charts the write rate and latency, from the differences between successive statuses.

import { count } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { hint } from "../ui/cells.js";
import { LineChart } from "../ui/line-chart.js";

/** @import { ServerNode } from "./cluster-status.js" */

/** @typedef {{ nodes: ServerNode[], millis: number, time: string }} Sample */

const MAX_SAMPLES = 300;
export const STATUS_MILLIS = 3000;

/** A longer time between two samples was an outage, or the page was hidden. */
const MAX_INTERVAL_MILLIS = 5 * STATUS_MILLIS;

/**
 * @param {Sample[]} samples
 * @param {ServerNode[]} nodes
 */
export const addSample = (samples, nodes) => [
  ...samples.slice(1 - MAX_SAMPLES),
  { nodes, millis: performance.now(), time: new Date().toISOString() },
];

/**
 * @param {Sample} before
 * @param {Sample} after
 */
function measure(before, { nodes, millis, time }) {
  /**
   * Skips a node that has restarted, or is missing from either status.
   *
   * @param {"increments" | "batches" | "batch_micros"} total
   */
  const growth = (total) =>
    nodes
      .map((node) => (node[total] ?? 0) - (before.nodes.find(({ id }) => id === node.id)?.[total] ?? Infinity))
      .reduce((sum, difference) => sum + Math.max(0, difference), 0);
  return {
    time,
    rate: ((1000 * growth("increments")) / (millis - before.millis)).toFixed(0),
    latency: growth("batches") === 0 ? null : (growth("batch_micros") / growth("batches") / 1000).toFixed(1),
  };
}

/**
 * The chart spaces its points evenly, so a gap has one for each missed status.
 *
 * @param {Sample} before
 * @param {Sample} after
 * @returns {{ time: string, rate: string | null, latency: string | null }[]}
 */
function measurementsBetween(before, after) {
  const millis = after.millis - before.millis;
  const length = Math.min(MAX_SAMPLES, Math.round(millis / STATUS_MILLIS));
  const timeAt = (/** @type {number} */ index) => Date.parse(after.time) - (length - 1 - index) * STATUS_MILLIS;
  return millis <= MAX_INTERVAL_MILLIS
    ? [measure(before, after)]
    : Array.from({ length }, (_, index) => ({
        time: new Date(timeAt(index)).toISOString(),
        rate: null,
        latency: null,
      }));
}

/**
 * @param {ReturnType<typeof measurementsBetween>} measurements
 * @param {"rate" | "latency"} id the figure; its value null leaves a gap
 * @param {string} unit
 * @param {string} note
 */
function chartCard(measurements, id, unit, note) {
  const points = measurements.map((each) => ({ start: each.time, end: each.time, count: each[id], alerts: [] }));
  const last = points.at(-1);
  const isMeasured = last && measurements.at(-1)?.rate !== null;
  const latest = isMeasured && (last.count === null ? "no writes" : `${count(last.count)} ${unit}`);
  const series = { points, step: "second", zone: "UTC", metric: { name: unit } };
  const head = [element("h2", {}, `Write ${id}`), element("span", { id }, isMeasured ? latest : "measuring…")];
  return element(
    "section",
    { class: "card" },
    element("div", { class: "card-head" }, head),
    last && element(LineChart, { series: { ...series, now: Date.parse(last.end), end: last.end } }),
    hint(note),
  );
}

/** @param {Sample[]} samples */
export function writeCharts(samples) {
  const measurements = samples
    .slice(1)
    .flatMap((sample, index) => measurementsBetween(samples[index] ?? sample, sample))
    .slice(-MAX_SAMPLES);
  return element(
    "div",
    { class: "grid" },
    chartCard(measurements, "rate", "increments/s", "Each point covers a few seconds. Times are in UTC."),
    chartCard(measurements, "latency", "ms", "The mean per batch, from its arrival at a shard to its response."),
  );
}
