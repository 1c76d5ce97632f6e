// Draws which shard serves which part of the hash ring.

import { h as element } from "../preact.js";

const RADIUS = 40;

/** A shard keeps its color while the page is open. */
const colors = new Map();

function colorOf(shard) {
  if (!colors.has(shard)) {
    // The golden angle keeps consecutive hues far apart.
    colors.set(shard, `hsl(${(195 + colors.size * 137.5) % 360} 55% 52%)`);
  }
  return colors.get(shard);
}

export function ring({ ranges, shards }) {
  const arcs = ranges.map((range, index) => element("circle", {
    r: RADIUS,
    pathLength: ranges.length,
    stroke: range.serving ? colorOf(range.owner) : "var(--line)",
    "stroke-dasharray": `0.96 ${ranges.length - 0.96}`,
    "stroke-dashoffset": -index,
  }));
  return element("section", { class: "card" },
    element("h2", {}, "Hash ring"),
    element("svg", { id: "ring", viewBox: "-50 -50 100 100", role: "img", "aria-label": "The owner of each range, as in the table of ranges" }, arcs),
    element("ul", { id: "ring-legend" }, shards.map(({ id }) => element("li", { key: id, class: "swatch", style: { "--swatch": colorOf(id) } }, id))));
}
