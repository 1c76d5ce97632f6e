// Draws which shard serves which part of the hash ring.

import { byId, element, patch, svgElement } from "../ui/dom.js";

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

export function renderRing({ ranges, shards }) {
  patch(byId("ring"), ranges.map((range, index) => svgElement("circle", {
    r: RADIUS,
    pathLength: ranges.length,
    stroke: range.serving ? colorOf(range.owner) : "var(--line)",
    "stroke-dasharray": `0.96 ${ranges.length - 0.96}`,
    "stroke-dashoffset": -index,
  })));
  patch(byId("ring-legend"), shards.map(({ id }) => element("li", { class: "swatch", style: { "--swatch": colorOf(id) } }, id)));
}
