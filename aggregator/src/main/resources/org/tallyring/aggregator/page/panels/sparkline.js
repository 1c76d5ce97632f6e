// A small line of one key's counts over the period.

import { svgElement } from "../ui/dom.js";

const WIDTH = 80;
const HEIGHT = 22;

/** @param points of a series that is grouped by key */
export function sparkline(points, key) {
  const counts = points.map((point) => Math.max(0, point.items.find(({ id }) => id === key)?.count ?? 0));
  const max = Math.max(...counts) || 1;
  const x = (index) => (1 + (index * (WIDTH - 2)) / (counts.length - 1)).toFixed(1);
  const y = (count) => (HEIGHT - 1 - (count * (HEIGHT - 2)) / max).toFixed(1);
  return counts.length > 1 && svgElement("svg", { class: "sparkline", width: WIDTH, height: HEIGHT, "aria-hidden": "true" },
    svgElement("polyline", { points: counts.map((count, index) => `${x(index)},${y(count)}`).join(" ") }));
}
