// Draws a series, its comparison, its usual range and its alerts with uPlot.

import { keepsValues } from "../api/namespaces.js";
import { compact, count } from "../format/numbers.js";
import { formatStep, formatTime } from "../format/times.js";
import { Component, h as element, render } from "../preact.js";

const TICK_STYLES = { second: "seconds", minute: "clock", hour: "clock", day: "date", week: "date", month: "month" };
const TICK_STRIDES = [1, 2, 3, 4, 6, 7, 12, 14, 24, 30, 60, 120, 240, 480, 960, 1920, 3840];

/** A missing value is a gap in the line. */
const number = (text) => ((text ?? null) === null ? null : Number(text));

const COLOR_SCHEME = matchMedia("(prefers-color-scheme: dark)");

/**
 * The property `series` has `points` of the query API with their `step`, `zone` and `metric`, and the time `now`.
 * The x axis is the index of a point, so steps of unequal length are evenly spaced.
 */
export class LineChart extends Component {
  #tooltip = Object.assign(document.createElement("div"), { className: "tooltip", hidden: true });
  #resizes = new ResizeObserver(() => this.#plot.setSize(this.#size()));
  #redraw = () => this.#plot.redraw();
  #plot;

  componentDidMount() {
    this.#plot = new uPlot(this.#options(), this.#data(), this.base);
    this.#plot.over.append(this.#tooltip);
    this.#resizes.observe(this.base);
    COLOR_SCHEME.addEventListener("change", this.#redraw);
  }

  componentDidUpdate() {
    this.#plot.setData(this.#data());
  }

  componentWillUnmount() {
    COLOR_SCHEME.removeEventListener("change", this.#redraw);
    this.#resizes.disconnect();
    this.#plot.destroy();
  }

  render({ id }) {
    return element("div", { id, class: "chart", "aria-hidden": "true" });
  }

  get #series() {
    return this.props.series;
  }

  #data() {
    const { points, now, end } = this.#series;
    const begun = points.filter((point) => Date.parse(point.start) <= now).length;
    const isLastPartial = Date.parse(points[begun]?.start ?? end) > now;
    const complete = isLastPartial ? begun - 1 : begun;
    const counts = (from, to) => points.map((point, index) => (index >= from && index < to ? number(point.count) : null));
    return [
      points.map((point, index) => index),
      points.map((point) => number(point.compared_count)),
      counts(0, complete),
      counts(isLastPartial ? complete - 1 : begun, begun),
      points.map((point) => number(point.high)),
      points.map((point) => number(point.low)),
      points.map((point) => (point.alerts.length > 0 ? number(point.count) : null)),
    ];
  }

  #size() {
    return { width: this.base.clientWidth, height: this.base.clientHeight };
  }

  #color(name) {
    return () => getComputedStyle(this.base).getPropertyValue(name);
  }

  #tick(index) {
    const { points, step, zone } = this.#series;
    if (!points[index]) {
      return "";
    }
    const text = formatTime(points[index].start, zone, TICK_STYLES[step]);
    const spansDays = step === "hour" && points.length > 48;
    return text === "00:00" || spansDays ? formatTime(points[index].start, zone, "date") : text;
  }

  #options() {
    const axis = { stroke: this.#color("--muted"), font: `12px ${getComputedStyle(this.base).fontFamily}`, ticks: { show: false } };
    // Values have gaps, where an area would seem to drop to 0 and a line would hide a single point.
    const hasValues = () => keepsValues(this.#series.metric);
    const line = { stroke: this.#color("--accent"), width: 2, points: { size: 5, width: 2.5, show: (plot) => hasValues() || plot.data[0].length <= 3 } };
    // The wide range of a young metric would flatten the line, so it extends the scale by at most 50%.
    const bound = { stroke: "transparent", auto: false, points: { show: false } };
    return {
      ...this.#size(),
      // The last label is centered on the right edge.
      padding: [12, 34, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false } },
      scales: {
        x: { time: false, range: (plot, min, max) => (min === max ? [min - 1, max + 1] : [min, max]) },
        y: { range: (plot, min, max) => (hasValues() && min !== null
          ? uPlot.rangeNum(min, max, 0.1, true) : [Math.min(0, min), max > 0 ? 1.05 * Math.min(1.5 * max, Math.max(max, ...plot.data[4])) : 1]) },
      },
      axes: [
        { ...axis, size: 32, space: 70, incrs: TICK_STRIDES, grid: { show: false }, values: (plot, ticks) => ticks.map((index) => this.#tick(index)) },
        {
          ...axis, space: 44, grid: { stroke: this.#color("--line"), width: 1 },
          size: (plot, labels) => Math.max(52, ...(labels ?? []).map((label) => 8 * label.length + 8)),
          // Values may differ only in their last digits.
          values: (plot, ticks) => ticks.map(hasValues() ? count : compact),
        },
      ],
      series: [
        {},
        { ...line, stroke: this.#color("--earlier"), width: 1.5 },
        { ...line, fill: () => (hasValues() || this.#series.points.some((point) => point.high) ? null : this.#color("--area")()) },
        { ...line, dash: [4, 5] },
        bound,
        bound,
        { paths: () => null, points: { show: true, size: 9, stroke: this.#color("--down"), fill: this.#color("--down") } },
      ],
      bands: [{ series: [4, 5], fill: this.#color("--area") }],
      hooks: { setCursor: [(plot) => this.#showTooltip(plot.cursor)] },
    };
  }

  #showTooltip({ idx, left }) {
    const { points, step, zone, metric } = this.#series;
    const point = points[idx];
    this.#tooltip.hidden = !point;
    if (point) {
      render([
        element("strong", {}, formatStep(point, zone, step)),
        element("div", { class: "swatch" }, `${count(point.count)} ${metric.name}`),
        point.compared_count !== undefined && element("div", { class: "swatch earlier" }, `${count(point.compared_count)} earlier`),
        point.high && element("div", { class: "swatch usual" }, `usually ${count(point.low)} to ${count(point.high)}`),
        point.alerts.length > 0 && element("div", { class: "swatch alert" }, point.alerts.join(", ")),
      ], this.#tooltip);
      const fitsRight = left < this.#plot.over.clientWidth / 2;
      this.#tooltip.style.left = `${fitsRight ? left + 12 : left - 12 - this.#tooltip.offsetWidth}px`;
    }
  }
}
