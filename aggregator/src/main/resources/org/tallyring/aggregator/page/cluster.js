// The cluster page: the status, write charts, ranges, storage and the controller's decisions.

import { request } from "./api/http.js";
import { count } from "./format/numbers.js";
import { formatTime } from "./format/times.js";
import { renderStatus } from "./panels/cluster-status.js";
import { renderRing } from "./panels/ring.js";
import { showStorage } from "./panels/storage.js";
import { chartWrites } from "./panels/write-charts.js";
import { numberCell, placeholder } from "./ui/cells.js";
import { byId, element, patch } from "./ui/dom.js";
import { poll } from "./ui/polling.js";
import { renderHeader, showWarning } from "./ui/shell.js";

const TOPOLOGY_MILLIS = 2000;

/** These requests reach every shard. */
const STATUS_MILLIS = 3000;
const STATISTICS_MILLIS = 10_000;
const SHOWN_DECISIONS = 8;

let cluster;
let statistics = [];

const figure = (value) => numberCell(value === undefined ? "–" : count(value));

const isMoving = (range) => Boolean(range.assigned) && range.assigned !== range.owner;

function rangeRow(range) {
  const { keys, increments_per_second: rate, copies } = statistics.find((each) => each.range === range.range_id) ?? {};
  const state = range.serving ? (range.unwritable ? "read-only" : "serving") : "unavailable";
  return element("tr", {},
    element("th", { scope: "row" }, String(range.range_id)),
    element("td", {}, range.owner || "–"),
    element("td", { class: state !== "serving" && "down" }, state, isMoving(range) && `, moving to ${range.assigned}`),
    [range.epoch, keys, rate, copies, range.stored_replicas ?? undefined].map(figure));
}

function render() {
  patch(byId("cluster-name"), cluster.cluster);
  renderRing(cluster);
  patch(byId("range-rows"), cluster.ranges.map(rangeRow));
}

async function showTopology() {
  try {
    cluster = await request("/v1/cluster");
    showWarning(cluster.out_of_touch && "The shards are disconnected from ZooKeeper, so the ranges below show their last known state.");
    render();
  } catch (failure) {
    showWarning(`${failure.message} The state below may be stale. Retrying…`);
  }
}

async function showStatus() {
  const status = await request("/v1/status").catch((failure) => {
    patch(byId("verdict"), "The status is unknown");
    throw failure;
  });
  patch(byId("status-error"));
  byId("status-details").hidden = status.nodes.length === 0;
  renderStatus(status);
  chartWrites(status.nodes);
}

async function showRangeStatistics() {
  ({ ranges: statistics } = await request("/v1/ranges"));
  patch(byId("ranges-error"));
  if (cluster) {
    render();
  }
}

async function showDecisions() {
  const { decisions } = await request("/v1/decisions");
  patch(byId("decisions-error"));
  patch(byId("decisions"), decisions.slice(0, SHOWN_DECISIONS).map((decision) => element("li", {},
    decision.reason, element("small", {}, `${formatTime(decision.time, "UTC", "dateAndClock")} UTC, by ${decision.controller}`))),
  decisions.length === 0 && element("li", {}, placeholder("The controller has made no decision yet.")));
}

/** Returns a function that refreshes the section at once. */
function pollSection(show, errorId, pauseMillis = STATISTICS_MILLIS) {
  const refresh = () => show().catch((failure) => patch(byId(errorId),
    failure.reason === "NOT_PERMITTED" ? "These details need the role read:*." : failure.message));
  poll(refresh, pauseMillis);
  return refresh;
}

renderHeader();
poll(showTopology, TOPOLOGY_MILLIS);
pollSection(showStatus, "status-error", STATUS_MILLIS);
byId("storage-filter").addEventListener("change", pollSection(showStorage, "storage-error"));
pollSection(showRangeStatistics, "ranges-error");
pollSection(showDecisions, "decisions-error");
