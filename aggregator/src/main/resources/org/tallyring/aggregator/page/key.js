import { showBreakdowns } from "./breakdowns.js";
import { address, ask, copy, curl, metricPath } from "./questions.js";
import { repeat } from "./state.js";
import { element, incompleteness, number, quality, time, write } from "./texts.js";

const SPANS = { minute: "2h", hour: "2d", day: "60d" };
const WINDOWS = ["hour", "day", "month", "all"];

const given = new URLSearchParams(location.search);
const namespace = given.get("namespace") ?? "default";
const metric = given.get("metric") ?? "clicks";
const key = given.get("key") ?? "";
const step = document.getElementById("step");
const warning = document.getElementById("warning");

let chart;

function countCell(of, window) {
  const path = metricPath(namespace, of, "counts");
  const question = { key, window, at: window === "all" ? "" : "current" };
  const button = element("button", "…", { type: "button", title: "copy as curl" });
  button.addEventListener("click", () => copy(curl(path, question), button));
  return { cell: element("td", button, { class: "number" }), button, path, question };
}

async function showCount({ button, path, question }) {
  const answer = await ask(path, question).catch((refusal) => ({ refusal }));
  write(button, answer.refusal ? "–" : number(answer.count, answer.scale));
  button.title = answer.refusal ? answer.refusal.message : "copy as curl";
}

async function showRank() {
  const answer = await ask(metricPath(namespace, metric, "ranks"), { key, neighbors: "3" });
  const own = { id: key, rank: answer.rank, count: answer.count };
  const rows = [...answer.above, ...(answer.rank > 0 ? [own] : []), ...answer.below].map((item) =>
    element("tr", [
      element("td", number(item.rank), { class: "number" }),
      element("td", element("a", element("bdi", item.id), {
        href: address("/key", { namespace, metric, key: item.id }),
      })),
      element("td", number(item.count, answer.scale), { class: "number" }),
    ], item === own ? { "aria-current": "true" } : {}));
  document.querySelector("#rank tbody").replaceChildren(...rows);
  write(document.getElementById("truth"), quality(answer));
  write(warning, incompleteness(answer));
}

/** Midnights are days, the rest hours and minutes. */
const clock = (shown) => {
  const pair = (one, separator, other) => [one, other].map((part) => `${part}`.padStart(2, "0")).join(separator);
  return shown.getHours() + shown.getMinutes() === 0
    ? pair(shown.getMonth() + 1, "-", shown.getDate()) : pair(shown.getHours(), ":", shown.getMinutes());
};

function drawSeries({ points, time_zone: zone = "Etc/UTC" }) {
  const shown = (seconds) => uPlot.tzDate(new Date(seconds * 1000), zone);
  const target = document.getElementById("chart");
  const style = getComputedStyle(document.documentElement);
  const colour = (name) => style.getPropertyValue(name).trim();
  const axis = { stroke: colour("--soft"), grid: { stroke: colour("--line"), width: 1 } };
  chart?.destroy();
  chart = new uPlot({
    width: target.clientWidth,
    height: target.clientHeight,
    tzDate: shown,
    legend: { show: false },
    axes: [{ ...axis, values: (chart, times) => times.map((seconds) => clock(shown(seconds))) }, { ...axis, size: 70 }],
    series: [{}, {
      stroke: colour("--mark"),
      fill: colour("--bar"),
      paths: uPlot.paths.bars({ size: [0.8, 40] }),
      points: { show: false },
    }],
  }, [points.map((point) => Date.parse(point.start) / 1000), points.map((point) => point.count)], target);
}

async function showSeries() {
  const answer = await ask(metricPath(namespace, metric, "series"), {
    key, step: step.value, last: SPANS[step.value],
  });
  drawSeries(answer);
  document.querySelector("#series tbody").replaceChildren(...answer.points.toReversed().map((point) =>
    element("tr", [element("td", time(point.start)), element("td", number(point.count, answer.scale), { class: "number" })])));
}

const orWarn = (task) => () => task().catch((refusal) => write(warning, refusal.message));

document.getElementById("key").textContent = key;
document.title = `${key} · Tallyring`;
document.getElementById("back").href = address("/", { namespace, metric });

const known = await ask("/v1/namespaces").catch(() => ({ namespaces: [] }));
const { metrics = [{ name: metric }], time_zone: zone = "UTC" } =
  known.namespaces.find((each) => each.name === namespace) ?? {};
document.querySelectorAll(".zone").forEach((place) => write(place, zone));
const cells = metrics.flatMap((each) => {
  const counts = WINDOWS.map((window) => countCell(each.name, window));
  document.querySelector("#counts tbody").append(
    element("tr", [element("th", each.name, { scope: "row" }), ...counts.map(({ cell }) => cell)]));
  return counts;
});
step.addEventListener("change", orWarn(showSeries));
addEventListener("resize", orWarn(showSeries));
repeat(() => cells.forEach(showCount), 5000);
repeat(orWarn(showRank), 5000);
repeat(() => showBreakdowns(
  document.getElementById("labels"),
  metricPath(namespace, metric, "counts"),
  metrics.find((each) => each.name === metric)?.labels ?? [],
  { key },
  (where) => address("/", { namespace, metric, where }),
), 5000);
repeat(orWarn(showSeries), 30_000);
