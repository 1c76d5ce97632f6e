// Memory and disk per namespace, metric and kind, and the rejected increments.

import { ignoring, namespacePath, prefixedUrl, request, url } from "../api/http.js";
import { fetchNames, fetchNamespaces } from "../api/namespaces.js";
import { canRead, fetchSession } from "../api/session.js";
import { bytes, count, fraction } from "../format/numbers.js";
import { h as element } from "../preact.js";
import { bar, hint, numberCell, numberHeading, placeholderRow, ruledTable, scrolling } from "../ui/cells.js";

/** The server's default limit on the namespaces of a report. */
const MAX_MATCHES = 20;

const sizeCells = (usage) => [usage.heap_bytes, usage.disk_bytes].map((size) => numberCell(size > 0 ? bytes(size) : "–"));

const gauge = (used, limit) => bar(fraction(used, limit), `${bytes(used)} of ${bytes(limit)}`);

function kindRow(usage, metrics) {
  const metric = usage.kind !== "labels" && metrics.find(({ name }) => name === usage.metric);
  return element("tr", { "data-namespace": usage.namespace, "data-metric": usage.metric, "data-kind": usage.kind },
    element("th", { scope: "row", class: "nested" }, usage.metric || "(shared)"),
    element("td", { class: "muted" }, usage.kind.replaceAll("_", " "), metric && ` (${metric.strategy})`),
    ["keys", "hits"].map((field) => numberCell(metric ? count(metric[field]) : "")), sizeCells(usage));
}

function namespaceRow(usage, attributes) {
  const { namespace, charged_bytes: charged, max_memory_bytes: limit } = usage;
  return element("tr", { class: "group", "data-namespace": namespace },
    element("th", { scope: "row" }, element("a", { href: prefixedUrl("/", { namespace }) }, namespace)),
    element("td", { colspan: 3 }, limit && gauge(charged, limit),
      attributes && element("small", { class: "prose" }, `Attributes: ${attributes.join(", ")}`)), sizeCells(usage));
}

export function rejectionCard({ rejections }) {
  const rejected = new Map();
  rejections.forEach(({ reason, increments }) => rejected.set(reason, (rejected.get(reason) ?? 0) + Number(increments)));

  return rejected.size > 0 && element("section", { id: "rejections", class: "card" },
    element("h2", {}, "Rejected increments"),
    element("ul", { class: "feed" }, [...rejected].map(([reason, sum]) => element("li", { key: reason }, element("code", {}, reason), count(sum)))),
    hint("Since each shard's start."));
}

async function usageOfMatches(filter, whole, signal) {
  const [session, names] = await Promise.all([fetchSession(signal), fetchNames(signal)]);
  const matches = names.filter((name) => name.includes(filter) && canRead(session, name)).sort((a, b) => a.length - b.length);
  const usage = matches.length === 0 ? { ...whole, namespaces: [] }
    : await request(url("/v1/usage", { namespace: matches.slice(0, MAX_MATCHES).join() }), { signal });
  return { ...usage, namespaces_omitted: Math.max(0, matches.length - MAX_MATCHES) };
}

/** @param filter a part of the names of the namespaces to show, or empty */
export async function loadStorage(filter, signal) {
  const whole = await request("/v1/usage", { signal });
  const usage = filter ? await usageOfMatches(filter, whole, signal) : whole;
  const metrics = new Map();
  // One at a time, since each request reaches every shard.
  for (const { namespace } of usage.namespaces) {
    const stats = await request(namespacePath(namespace, "metrics"), { signal }).catch(ignoring("NAMESPACE_NOT_FOUND"));
    metrics.set(namespace, stats?.metrics ?? []);
  }
  const definitions = metrics.size > 0 ? await fetchNamespaces([...metrics.keys()], signal) : [];
  return { rejections: whole.rejections, usage, metrics, definitions };
}

export function storageTable({ usage, metrics, definitions }) {
  const rows = usage.namespaces.map((each) => [
    namespaceRow(each, definitions.find(({ name }) => name === each.namespace)?.attributes),
    usage.kinds.filter(({ namespace }) => namespace === each.namespace).map((kind) => kindRow(kind, metrics.get(each.namespace))),
  ]);
  const missing = usage.ranges_total - usage.ranges_included;
  return [
    scrolling("Memory and disk",
      ruledTable("storage-rows", ["Namespace and metric", "Kind", ...["Keys", "Increments", "Heap", "Disk"].map(numberHeading)], rows,
        rows.length === 0 && placeholderRow("No namespace matches.", 6))),
    hint(usage.namespaces_omitted > 0 && `Namespaces omitted: ${count(usage.namespaces_omitted)}. Search to find them. `,
      "A bar shows the usage of max_memory. A namespace's disk size is one replica of its history files, and its estimated share of the journals and snapshots."),
    element("p", { class: "error" },
      missing > 0 && `Incomplete: ${missing} of ${usage.ranges_total} ranges are unavailable, so their keys are missing.`,
      usage.missing_shards.map((shard) => ` ${shard} did not report its usage.`)),
  ];
}
