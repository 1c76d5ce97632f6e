// A small line of one key's counts over the period.

import { keepsValues } from "../api/namespaces.js";
import { h as element } from "../preact.js";

const WIDTH = 80;
const HEIGHT = 22;

/** @param points of a series that is grouped by key */
export function sparkline(points, key, metric) {
  const absent = keepsValues(metric) ? null : 0;
  const counts = points.map((point) => point.items.find(({ id }) => id === key)?.count ?? absent);
  const scale = [...counts, absent].filter((count) => count !== null);
  const [min, max] = [Math.min(...scale), Math.max(...scale)];
  const flat = keepsValues(metric) ? 0.5 : 0;
  const x = (index) => (2 + (index * (WIDTH - 4)) / (counts.length - 1)).toFixed(1);
  const y = (count) => (HEIGHT - 2 - (max > min ? (count - min) / (max - min) : flat) * (HEIGHT - 4)).toFixed(1);
  // A step without a value is a gap. The short stroke after it keeps a single value visible.
  const path = counts.map((count, index) => count !== null
    && ((counts[index - 1] ?? null) === null ? `M${x(index)},${y(count)}m-1,0h2` : `L${x(index)},${y(count)}`));
  return counts.length > 1 && element("svg", { class: "sparkline", width: WIDTH, height: HEIGHT, "aria-hidden": "true" },
    element("path", { d: path.filter(Boolean).join(" ") }));
}
