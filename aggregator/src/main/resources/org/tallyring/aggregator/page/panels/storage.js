// Memory and disk per namespace, metric and kind, and the rejected increments.

import { ignoring, namespacePath, prefixedUrl, request, url } from "../api/http.js";
import { bytes, count, fraction } from "../format/numbers.js";
import { bar, numberCell } from "../ui/cells.js";
import { byId, element, patch } from "../ui/dom.js";

const sizeCells = (usage) => [usage.heap_bytes, usage.disk_bytes].map((size) => numberCell(size > 0 ? bytes(size) : "–"));

const gauge = (used, limit) => bar(fraction(used, limit), `${bytes(used)} of ${bytes(limit)}`);

function kindRow(usage, metrics) {
  const metric = usage.kind !== "labels" && metrics.find(({ name }) => name === usage.metric);
  return element("tr", { "data-namespace": usage.namespace, "data-metric": usage.metric, "data-kind": usage.kind },
    element("th", { scope: "row", class: "nested" }, usage.metric || "(shared)"),
    element("td", { class: "muted" }, usage.kind.replaceAll("_", " "), metric && ` (${metric.strategy})`),
    ["keys", "hits"].map((field) => numberCell(metric ? count(metric[field]) : "")), sizeCells(usage));
}

function namespaceRow(usage) {
  const { namespace, charged_bytes: charged, max_memory_bytes: limit } = usage;
  return element("tr", { class: "group", "data-namespace": namespace },
    element("th", { scope: "row" }, element("a", { href: prefixedUrl("/", { namespace }) }, namespace)),
    element("td", { colspan: 3 }, limit && gauge(charged, limit)), sizeCells(usage));
}

function renderRejections({ rejections }) {
  const rejected = new Map();
  rejections.forEach(({ reason, increments }) => rejected.set(reason, (rejected.get(reason) ?? 0) + Number(increments)));

  byId("rejections").hidden = rejected.size === 0;
  patch(byId("rejection-list"), [...rejected].map(([reason, sum]) => element("li", {}, element("code", {}, reason), count(sum))));
}

export async function showStorage() {
  const filter = byId("storage-filter").value;
  const whole = await request("/v1/usage");
  renderRejections(whole);
  const usage = filter ? await request(url("/v1/usage", { namespace: filter })) : whole;

  const rows = [];
  // One at a time, since each request reaches every shard.
  for (const each of usage.namespaces) {
    const stats = await request(namespacePath(each.namespace, "metrics")).catch(ignoring("NAMESPACE_NOT_FOUND"));
    const kinds = usage.kinds.filter(({ namespace }) => namespace === each.namespace);
    rows.push(namespaceRow(each), kinds.map((kind) => kindRow(kind, stats?.metrics ?? [])));
  }
  if (filter === byId("storage-filter").value) {
    patch(byId("storage-rows"), rows);
    patch(byId("storage-omitted"), usage.namespaces_omitted > 0 && `Smaller namespaces omitted: ${count(usage.namespaces_omitted)}.`);
    const missing = usage.ranges_total - usage.ranges_included;
    patch(byId("storage-error"),
      missing > 0 && `Incomplete: ${missing} of ${usage.ranges_total} ranges are unavailable, so their keys are missing.`,
      usage.missing_shards.map((shard) => ` ${shard} did not report its usage.`));
  }
}
