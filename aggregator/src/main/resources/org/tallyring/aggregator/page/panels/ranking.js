// The top keys, with the other metrics as sortable columns.

import { holdsEveryKey, isApproximate } from "../api/namespaces.js";
import { curlCommand } from "../api/query.js";
import { count, fraction } from "../format/numbers.js";
import { formatCutoff } from "../format/times.js";
import { NO_PERIOD } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { bar, changeBadge, numberCell, placeholder } from "../ui/cells.js";
import { copy } from "../ui/clipboard.js";
import { byId, element, patch, setOptions } from "../ui/dom.js";
import { Panel } from "../ui/panel.js";
import { downloadCsv } from "./csv-download.js";
import { keyLink } from "./key-link.js";
import { loadRanking, rankingOptions, rankingParameters } from "./ranking-query.js";
import { sparkline } from "./sparkline.js";

const PAGE_SIZES = [10, 25, 100, 1000];

let shownView;

const columnName = (name, { namespace }) =>
  (isApproximate(namespace.metrics.find((metric) => metric.name === name)) ? `${name} ≈` : name);

function sortHeader(name, isSorted, ascending, changes) {
  return element("th", { scope: "col", class: "number", "aria-sort": isSorted && (ascending ? "ascending" : "descending") },
    changes ? element("a", { href: link({ ...changes, order: isSorted && (ascending ? "desc" : "asc") }) }, name) : name);
}

function header({ columns, sort, ascending, score }, { comparisons, cutoff, points }, view) {
  return element("tr", {},
    element("th", { scope: "col", class: "number" }, "#"),
    element("th", { scope: "col", class: "fill" }, "Key"),
    points && element("th", { scope: "col", class: "optional" }, "Trend"),
    score && sortHeader("Score", true, ascending, {}),
    columns.map((name) => [
      sortHeader(columnName(name, view), name === sort && !score, ascending, holdsEveryKey(view.metric) && { sort: name, score: "" }),
      name === sort && comparisons && element("th", { scope: "col", class: "number" }, "Change",
        cutoff && element("small", {}, ` ${formatCutoff(cutoff, view.now, view.zone)}`)),
    ]));
}

function row(item, { columns, sort, score }, { items, others, comparisons, points }, view) {
  const value = (each) => Number(score ? each.score : each.count);
  const metric = view.namespace.metrics.find(({ name }) => name === sort);
  const comparison = comparisons?.get(item.id);
  return element("tr", { "data-key": item.id, "data-count": item.count },
    element("td", { class: "number muted" }, count(item.rank)),
    element("th", { scope: "row", class: "fill" }, bar(fraction(value(item), Math.max(value(items[0]), value(items.at(-1)))), keyLink(item.id, view))),
    points && element("td", { class: "optional" }, sparkline(points, item.id, metric)),
    score && numberCell(count(item.score)),
    columns.map((name) => (name === sort
      ? [
        element("td", { class: "number count" }, count(item.count)),
        comparisons && numberCell(comparison?.compared ? changeBadge(comparison.count, comparison.compared.count, metric) : "–"),
      ]
      : element("td", { class: "number included" }, count(others?.get(item.id)?.included[name] ?? "–")))));
}

function explainEmptiness({ state, metric, period }, offset) {
  if (offset > 0) {
    return ["This page is past the end. ", element("a", { href: link({}) }, "Show the first page")];
  }
  if (state.where.length > 0 || state.contains || state.prefix) {
    return ["No keys match. ", element("a", { href: link({ where: [], contains: "", prefix: "" }) }, "Remove the filters")];
  }
  return [`No ${metric.name} in this period. `,
    period.window !== "all" && element("a", { href: link({ ...NO_PERIOD, window: "all" }) }, "Show all time")];
}

function renderPager({ offset, size }, { items, keys }) {
  const page = offset / size + 1;
  const hasNext = keys === undefined ? items.length === size : offset + size < keys;
  // A link without a target stays in place, so that paging does not move the focus.
  const pageLink = (name, target, exists) => element("a", {
    class: "button", role: "link", href: exists && link({ page: target > 1 && target }), "aria-disabled": !exists && "true",
  }, name);
  patch(byId("pager"),
    element("span", { class: "muted" }, items.length > 0
      && `${count(offset + 1)}–${count(offset + items.length)}${keys === undefined ? "" : ` of ${count(keys)}`}`),
    pageLink("Previous", page - 1, page > 1),
    pageLink("Next", page + 1, hasNext));
  setOptions(byId("page-size"), [...new Set([...PAGE_SIZES, size])].map((rows) => [rows, `${rows} rows`]), size);
}

function render(ranking, view) {
  shownView = view;
  const options = rankingOptions(view);
  patch(byId("ranking-head"), header(options, ranking, view));
  patch(byId("ranking-rows"), ranking.items.map((item) => row(item, options, ranking, view)));
  patch(byId("ranking-empty"), ranking.items.length === 0 && placeholder(explainEmptiness(view, options.offset)));
  renderPager(options, ranking);
}

/** Updates the controls, which stay usable if the query fails. */
export function renderRankingControls(view) {
  shownView = view;
  byId("score").value = view.state.score ?? "";
  const { columns } = rankingOptions(view);
  byId("score").placeholder = `Score: ${columns.slice(0, 2).join("/")}`;
  byId("score").form.hidden = columns.length === 1 && !view.state.score;
  patch(byId("ranking-notice"));
}

byId("page-size").addEventListener("change", ({ target }) => navigate(link({ k: target.value })));
byId("score").form.addEventListener("submit", (event) => {
  event.preventDefault();
  navigate(link({ score: byId("score").value.replaceAll(" ", ""), sort: "", order: "" }));
});
byId("copy").addEventListener("click", ({ target }) => copy(curlCommand(shownView.namespace.name,
  { ...shownView.scope, ...rankingParameters(shownView), k: rankingOptions(shownView).size }), target));
byId("download").addEventListener("click", async ({ target }) => {
  target.disabled = true;
  patch(byId("ranking-notice"), await downloadCsv(shownView).catch((error) => `The download failed. ${error.message}`));
  target.disabled = false;
});

export const ranking = new Panel("ranking", { load: loadRanking, render, inputs: (view) => [view.compare, rankingOptions(view)] });
