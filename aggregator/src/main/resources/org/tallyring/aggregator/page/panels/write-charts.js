// Charts the write rate and latency, from the differences between successive statuses.

import { count } from "../format/numbers.js";
import { byId, patch } from "../ui/dom.js";
import { LineChart } from "../ui/line-chart.js";

/** @import { ServerNode } from "./cluster-status.js" */

const MAX_POINTS = 300;

/**
 * Returns a function that appends a value to a chart. Null leaves a gap.
 *
 * @param {string} id
 * @param {string} unit
 * @returns {(value: string | null) => void}
 */
function liveChart(id, unit) {
  const chart = new LineChart(byId(`${id}-chart`));
  /** @type {object[]} */
  let points = [];
  return (value) => {
    const now = new Date();
    points = [...points.slice(1 - MAX_POINTS), { start: now.toISOString(), count: value, alerts: [] }];
    chart.draw({
      points,
      now: now.getTime(),
      end: now.toISOString(),
      step: "second",
      zone: "UTC",
      metric: { name: unit },
    });
    patch(byId(id), value === null ? "no writes" : `${count(value)} ${unit}`);
  };
}

const addRate = liveChart("rate", "increments/s");
const addLatency = liveChart("latency", "ms");

/** @type {{ nodes: ServerNode[], millis: number } | undefined} */
let previous;

/** @param {ServerNode[]} nodes */
export function chartWrites(nodes) {
  const before = previous;
  previous = { nodes, millis: performance.now() };
  if (before) {
    /**
     * Skips a node that has restarted, or is missing from either status.
     *
     * @param {"increments" | "batches" | "batch_micros"} total
     */
    const growth = (total) =>
      nodes
        .map((node) => (node[total] ?? 0) - (before.nodes.find(({ id }) => id === node.id)?.[total] ?? Infinity))
        .reduce((sum, difference) => sum + Math.max(0, difference), 0);
    addRate(((1000 * growth("increments")) / (previous.millis - before.millis)).toFixed(0));
    addLatency(growth("batches") === 0 ? null : (growth("batch_micros") / growth("batches") / 1000).toFixed(1));
  }
}
