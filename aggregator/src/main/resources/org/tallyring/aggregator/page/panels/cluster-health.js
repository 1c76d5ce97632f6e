// Summarizes the topology, and explains outages.

import { count } from "../format/numbers.js";
import { byId, element, patch } from "../ui/dom.js";

export function isServed(range, { shards }) {
  return range.serving && shards.some(({ id }) => id === range.owner);
}

export const isMoving = (range) => Boolean(range.assigned) && range.assigned !== range.owner;

/** One sentence or two for each kind of outage. */
export function describeOutages(cluster, statistics) {
  const share = (ranges) => `${ranges.length} of ${cluster.range_count} ranges`;
  const unserved = cluster.ranges.filter((range) => !isServed(range, cluster));
  const unwritable = cluster.ranges.filter((range) => range.unwritable && isServed(range, cluster));
  const degraded = statistics.filter((range) => range.degraded);
  return [
    unwritable.length > 0 && `Write outage: ${share(unwritable)} reject writes. Reads work, and clients retry their increments.`
      + " Check that enough bookies are up and have free disk space, and that the shards are not overloaded.",
    unserved.length > 0 && `Outage: ${share(unserved)} have no serving shard, so their keys cannot be read or written.`,
    cluster.out_of_touch && "The shards are disconnected from ZooKeeper. Results may be stale, and ranges cannot fail over.",
    degraded.length > 0 && `${share(degraded)} write fewer replicas than configured. Check the bookies.`,
    cluster.under_replicated_ledgers > 0 && `Stored data is under-replicated, in ${count(cluster.under_replicated_ledgers)} of its ledgers.`
      + " Start the missing bookies, or wait until the others have copied their data.",
    cluster.replica_count_failed && "The replicas of stored data cannot be counted, so some may be missing. Check the controller's log.",
  ].filter(Boolean);
}

export function renderSummary(cluster, statistics) {
  const draining = cluster.shards.filter(({ state }) => state === "DRAINING").length;
  const dead = new Set(cluster.ranges.map(({ owner }) => owner).filter((owner) => owner && !cluster.shards.some(({ id }) => id === owner)));
  const served = cluster.ranges.filter((range) => isServed(range, cluster));
  const rate = statistics.reduce((total, range) => total + range.increments_per_second, 0);
  const figures = [
    ["Shards", `${cluster.shards.length - draining} live`, `${draining} draining, ${dead.size} dead`],
    ["Ranges served", `${served.length} of ${cluster.range_count}`, `${cluster.ranges.filter(isMoving).length} moving`],
    ["Ranges writable", `${served.filter((range) => !range.unwritable).length} of ${cluster.range_count}`, ""],
    ["Increments/s", statistics.length > 0 ? count(rate) : "–", "average of the last minute"],
  ];
  patch(byId("summary"), figures.map(([name, value, detail]) =>
    element("li", {}, element("div", {}, element("span", { class: "name" }, name), element("strong", {}, value), element("small", {}, detail)))));
}
