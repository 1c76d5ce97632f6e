// Charts the write rate and latency, from the differences between successive statuses.

import { count } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { hint } from "../ui/cells.js";
import { LineChart } from "../ui/line-chart.js";

/** @import { ServerNode } from "./cluster-status.js" */

/** @typedef {{ nodes: ServerNode[], millis: number, time: string }} Sample */

const MAX_SAMPLES = 300;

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
 * @param {ReturnType<typeof measure>[]} measurements
 * @param {"rate" | "latency"} id the figure; its value null leaves a gap
 * @param {string} unit
 * @param {string} note
 */
function chartCard(measurements, id, unit, note) {
  const points = measurements.map((each) => ({ start: each.time, end: each.time, count: each[id], alerts: [] }));
  const last = points.at(-1);
  const latest = last && (last.count === null ? "no writes" : `${count(last.count)} ${unit}`);
  const series = { points, step: "second", zone: "UTC", metric: { name: unit } };
  const head = [element("h2", {}, `Write ${id}`), element("span", { id }, latest ?? "measuring…")];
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
  const measurements = samples.slice(1).map((sample, index) => measure(samples[index] ?? sample, sample));
  return element(
    "div",
    { class: "grid" },
    chartCard(measurements, "rate", "increments/s", "Each point covers a few seconds. Times are in UTC."),
    chartCard(measurements, "latency", "ms", "The mean per batch, from its arrival at a shard to its response."),
  );
}
