// Memory and disk per namespace and metric.

import { ignoring, namespacePath, request, url } from "../api/http.js";
import { fetchNamespaces } from "../api/namespaces.js";
import { describeGaps } from "../format/metadata.js";
import { bytes, count } from "../format/numbers.js";
import { numberCell } from "../ui/cells.js";
import { byId, element, patch } from "../ui/dom.js";

const sum = (metrics, field) => metrics.reduce((total, metric) => total + metric[field], 0);

/** A server of an earlier release does not report disk usage. */
const sizeCell = (size) => numberCell(Number.isFinite(size) ? bytes(size) : "–");

function rows({ name, metrics }) {
  return [
    element("tr", { class: "group", "data-namespace": name },
      element("th", { scope: "row", colspan: 3 }, element("a", { href: url("/", { namespace: name }) }, name)),
      numberCell(count(sum(metrics, "hits"))), sizeCell(sum(metrics, "bytes")), sizeCell(sum(metrics, "disk_bytes"))),
    metrics.map((metric) => element("tr", { "data-namespace": name, "data-metric": metric.name },
      element("th", { scope: "row", class: "nested" }, metric.name),
      element("td", { class: "muted" }, metric.strategy),
      numberCell(count(metric.keys)), numberCell(count(metric.hits)), sizeCell(metric.bytes), sizeCell(metric.disk_bytes))),
  ];
}

export async function showStorage() {
  const usage = [];
  // One at a time, since each request reaches every shard.
  for (const { name } of await fetchNamespaces()) {
    const stats = await request(namespacePath(name, "metrics")).catch(ignoring("NOT_PERMITTED", "NAMESPACE_NOT_FOUND"));
    if (stats) {
      usage.push({ name, ...stats });
    }
  }
  patch(byId("storage-rows"), usage.map(rows));
  patch(byId("storage-error"), usage.map(describeGaps).find(Boolean));
}
