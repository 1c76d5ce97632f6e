// The cluster page: health, storage, shards, ranges and the controller's decisions.

import { request } from "./api/http.js";
import { count } from "./format/numbers.js";
import { formatTime } from "./format/times.js";
import { describeOutages, isMoving, isServed, renderSummary } from "./panels/cluster-health.js";
import { renderRing } from "./panels/ring.js";
import { showStorage } from "./panels/storage.js";
import { numberCell, placeholder } from "./ui/cells.js";
import { byId, element, patch } from "./ui/dom.js";
import { poll } from "./ui/polling.js";
import { renderHeader, showWarning } from "./ui/shell.js";

const TOPOLOGY_MILLIS = 2000;

/** These requests reach every shard. */
const STATISTICS_MILLIS = 10_000;
const SHOWN_DECISIONS = 8;

let cluster;
let statistics = [];

const figure = (value) => numberCell(value === undefined ? "–" : count(value));

function shardRow(shard) {
  const owned = statistics.filter(({ owner }) => owner === shard.id);
  const sum = (field) => (owned.length > 0 ? owned.reduce((total, range) => total + range[field], 0) : undefined);
  return element("tr", {},
    element("th", { scope: "row" }, shard.id),
    [shard.state.toLowerCase(), shard.address, shard.zone || "–"].map((text) => element("td", {}, text)),
    [cluster.ranges.filter(({ owner }) => owner === shard.id).length, sum("keys"), sum("increments_per_second")].map(figure));
}

function rangeRow(range) {
  const { keys, increments_per_second: rate, copies } = statistics.find((each) => each.range === range.range_id) ?? {};
  const state = isServed(range, cluster) ? (range.unwritable ? "read-only" : "serving") : "unavailable";
  return element("tr", {},
    element("th", { scope: "row" }, String(range.range_id)),
    element("td", {}, range.owner || "–"),
    element("td", { class: state !== "serving" && "down" }, state, isMoving(range) && `, moving to ${range.assigned}`),
    [range.epoch, keys, rate, copies, range.stored_replicas ?? undefined].map(figure));
}

function render() {
  patch(byId("cluster-name"), cluster.cluster);
  renderSummary(cluster, statistics);
  renderRing(cluster);
  patch(byId("shard-rows"), cluster.shards.map(shardRow));
  patch(byId("range-rows"), cluster.ranges.map(rangeRow));
}

async function showTopology() {
  try {
    cluster = await request("/v1/cluster");
    showWarning(describeOutages(cluster, statistics).map((outage) => element("p", {}, outage)));
    render();
  } catch (failure) {
    showWarning(`${failure.message} The state below may be stale. Retrying…`);
  }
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
function pollSection(show, errorId) {
  const refresh = () => show().catch((failure) => patch(byId(errorId),
    failure.reason === "NOT_PERMITTED" ? "These details need the role read:*." : failure.message));
  poll(refresh, STATISTICS_MILLIS);
  return refresh;
}

renderHeader();
poll(showTopology, TOPOLOGY_MILLIS);
byId("storage-filter").addEventListener("change", pollSection(showStorage, "storage-error"));
pollSection(showRangeStatistics, "ranges-error");
pollSection(showDecisions, "decisions-error");
