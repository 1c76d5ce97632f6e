// Shows the server's diagnosis: the verdict, the problems, the key figures and the nodes.

import { bytes, count, fraction } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { bar, numberCell, numberHeading, ruledTable, scrolling } from "../ui/cells.js";

/**
 * @typedef {{ severity: string, code: string, nodes: string[], message: string, remedy: string }} Problem
 * @typedef {Record<"id" | "state" | "address" | "zone" | "version" | "stop_blocker", string>
 *   & Partial<Record<"ranges" | "heap_bytes" | "heap_limit_bytes" | "disk_free_bytes" | "disk_total_bytes"
 *     | "certificate_left_seconds" | "increments" | "batches" | "batch_micros", number>>
 *   & { can_stop: boolean }} ServerNode
 * @typedef {{ nodes: number, zones: string[] }} Survival
 * @typedef {{ verdict: string, problems: Problem[], nodes: ServerNode[], survives?: Survival }
 *   & Partial<Record<"storage_format" | "zookeeper_servers" | "zookeeper_serving" | "ranges_total" | "ranges_writable"
 *     | "ranges_to_move" | "stored_replicas" | "backup_age_seconds", number>>} Status
 */

/** @param {string} text with commands in backticks */
const withCommands = (text) =>
  text.split("`").map((part, index) => (index % 2 === 0 ? part : element("code", {}, part)));

/** @param {Problem} problem */
function problemItem({ severity, code, nodes, message, remedy }) {
  return element(
    "li",
    { "data-code": code },
    element("span", { class: `badge ${severity}` }, severity),
    element(
      "div",
      {},
      nodes.length > 0 && element("strong", {}, `${nodes.join(", ")}: `),
      withCommands(message),
      element("small", {}, withCommands(remedy)),
    ),
  );
}

function gaugeCell(used = 0, total = 0) {
  const share = fraction(used, total);
  return element("td", {}, total === 0 ? "–" : bar(share, `${count(Math.floor(100 * share))}% of ${bytes(total)}`));
}

/** @param {ServerNode} node */
function nodeRow(node) {
  const { disk_free_bytes: free = 0, disk_total_bytes: capacity = 0, certificate_left_seconds: left } = node;
  const certificate = left !== undefined && (left < 0 ? "expired" : `${count(Math.floor(left / 86_400))} days`);
  return element(
    "tr",
    { key: node.id },
    element("th", { scope: "row" }, node.id, element("small", {}, `${node.address} ${node.zone}`)),
    element("td", { class: ["down", "unreachable"].includes(node.state) && "down" }, node.state),
    element("td", {}, node.can_stop ? "yes" : "no", element("small", {}, node.stop_blocker)),
    numberCell(count(node.ranges)),
    gaugeCell(node.heap_bytes, node.heap_limit_bytes),
    gaugeCell(capacity - free, capacity),
    element("td", {}, node.version || "–"),
    element("td", {}, certificate || "–"),
  );
}

/** @param {Survival} survives */
function survival({ nodes, zones }) {
  const losses = [
    ...(nodes === 0 ? [] : [`any ${count(nodes)} ${nodes === 1 ? "node" : "nodes"}`]),
    ...(zones.length === 0 ? [] : [`zone ${zones.join(" or ")}`]),
  ];
  return losses.join("; ") || "no failure";
}

/** @param {Status} status */
function figures(status) {
  const age = status.backup_age_seconds;
  return [
    ["Ranges writable", `${count(status.ranges_writable)} of ${count(status.ranges_total)}`],
    ["ZooKeeper quorum", `${count(status.zookeeper_serving)} of ${count(status.zookeeper_servers)}`],
    ["Replicas", count(status.stored_replicas)],
    ["Survives", status.survives ? survival(status.survives) : "–"],
    ["Storage format", count(status.storage_format)],
    [
      "Last backup",
      age === undefined ? "never" : `${count(Math.floor(age / 3600))} h ${count(Math.floor(age / 60) % 60)} min ago`,
    ],
  ].map(([name, value]) =>
    element("li", {}, element("div", {}, element("span", { class: "name" }, name), element("strong", {}, value))),
  );
}

/**
 * @param {Status} status
 * @param {number} rebalanceSize the most ranges that the current rebalance had left while this page was open
 */
export function problems(status, rebalanceSize) {
  const moved = rebalanceSize - (status.ranges_to_move ?? 0);
  return [
    element("ul", { id: "problems", class: "feed" }, status.problems.map(problemItem)),
    rebalanceSize > 0 &&
      element(
        "label",
        { id: "rebalance" },
        `Rebalancing: ${count(moved)} of ${count(rebalanceSize)} ranges moved`,
        element("progress", { max: rebalanceSize, value: moved }),
      ),
  ];
}

/** @param {Status} status */
export function statusDetails(status) {
  const headings = [
    "Node",
    "State",
    "Can stop",
    numberHeading("Ranges"),
    "Heap budget",
    "Disk",
    "Version",
    "Certificate",
  ];
  const nodes = scrolling("Nodes", ruledTable("node-rows", headings, status.nodes.map(nodeRow)));
  return [
    element("div", { class: "card overview" }, element("ul", { id: "summary", class: "tiles" }, figures(status))),
    element("section", { class: "card" }, element("h2", {}, "Nodes"), nodes),
  ];
}
