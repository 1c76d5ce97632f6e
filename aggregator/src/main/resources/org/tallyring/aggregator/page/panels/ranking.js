// The top keys, with the other metrics as sortable columns.

import { holdsEveryKey, isApproximate } from "../api/namespaces.js";
import { curlCommand } from "../api/query.js";
import { describeComparison } from "../format/metadata.js";
import { count, fraction } from "../format/numbers.js";
import { formatCutoff } from "../format/times.js";
import { h as element } from "../preact.js";
import { NO_PERIOD } from "../state/period.js";
import { link, navigate } from "../state/url-state.js";
import { bar, changeBadge, comparedCounts, hint, numberCell, placeholder, scrolling } from "../ui/cells.js";
import { CopyButton } from "../ui/clipboard.js";
import { follows, select } from "../ui/controls.js";
import { DownloadButton } from "./csv-download.js";
import { keyLink } from "./key-link.js";
import { loadRanking, rankingOptions, rankingParameters } from "./ranking-query.js";
import { sparkline } from "./sparkline.js";

const PAGE_SIZES = [10, 25, 100, 1000];

const columnName = (name, { namespace }) =>
  (isApproximate(namespace.metrics.find((metric) => metric.name === name)) ? `${name} ≈` : name);

function sortHeader(name, isSorted, ascending, changes) {
  const direction = ascending ? "ascending" : "descending";
  return element("th", { scope: "col", class: "number", "aria-sort": isSorted ? direction : undefined },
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

function row(item, { columns, sort, order, score }, { items, others, comparisons, points }, view) {
  const value = (each) => Number(score ? each.score : each.count);
  const metric = view.namespace.metrics.find(({ name }) => name === sort);
  const comparison = comparisons?.get(item.id);
  return element("tr", { key: item.id, "data-key": item.id, "data-count": item.count },
    element("td", { class: "number muted rank" }, count(item.rank)),
    element("th", { scope: "row", class: "fill" }, bar(fraction(value(item), Math.max(value(items[0]), value(items.at(-1)))),
      keyLink(item.id, view, { metric: sort, order }))),
    points && element("td", { class: "optional" }, sparkline(points, item.id, metric)),
    score && element("td", { class: "number sorted" }, count(item.score)),
    columns.map((name) => (name === sort
      ? [
        element("td", { class: score ? "number count" : "number count sorted" }, count(item.count)),
        comparisons && numberCell(comparison?.compared ? [changeBadge(comparison.count, comparison.compared.count, metric),
          element("small", {}, comparedCounts(comparison.count, comparison.compared.count, item.count))] : "–"),
      ]
      : element("td", { class: "number included" }, count(others?.get(item.id)?.included[name] ?? "–")))));
}

function explainEmptiness({ state, metric, period }, offset) {
  if (offset > 0) {
    return ["This page is past the end. ", element("a", { href: link({}) }, "Show the first page")];
  }
  if (state.where.length > 0 || state.search || state.prefix) {
    return ["No keys match. ", element("a", { href: link({ where: [], search: "", prefix: "" }) }, "Remove the filters")];
  }
  return [`No ${metric.name} in this period. `,
    period.window !== "all" && element("a", { href: link({ ...NO_PERIOD, window: "all" }) }, "Show all time")];
}

/** The focus stays on the pager, unless that scrolls out of view. */
function showFirstRow({ target }) {
  const section = target.closest("section");
  if (section.getBoundingClientRect().top < 0) {
    section.scrollIntoView();
    if (section.offsetHeight > innerHeight) {
      section.focus();
    }
  }
}

function pager({ offset, size }, { items, keys }) {
  const page = offset / size + 1;
  const hasNext = keys === undefined ? items.length === size : offset + size < keys;
  // A link without a target stays in place, so that paging does not move the focus.
  const pageLink = (name, target, exists) => element("a", {
    class: "button", role: "link", href: exists && link({ page: target > 1 && target }), "aria-disabled": exists ? undefined : "true",
    onClick: exists && showFirstRow,
  }, name);
  return element("div", { class: "card-foot" },
    select({ id: "page-size", "aria-label": "Rows per page" }, [...new Set([...PAGE_SIZES, size])].map((rows) => [String(rows), `${rows} rows`]),
      String(size), (k) => navigate(link({ k }))),
    element("div", { id: "pager", class: "controls" },
      element("span", { class: "muted" }, items.length > 0
        && `${count(offset + 1)}–${count(offset + items.length)}${keys === undefined ? "" : ` of ${count(keys)}`}`),
      pageLink("Previous", page - 1, page > 1),
      pageLink("Next", page + 1, hasNext)));
}

function render(ranking, view) {
  const options = rankingOptions(view);
  return [
    scrolling("Top keys", element("table", {},
      element("thead", { id: "ranking-head" }, header(options, ranking, view)),
      element("tbody", { id: "ranking-rows" }, ranking.items.map((item) => row(item, options, ranking, view))))),
    ranking.items.length === 0 && placeholder(explainEmptiness(view, options.offset)),
    ranking.comparison && hint(describeComparison(ranking.comparison, view.zone)),
    pager(options, ranking),
  ];
}

function applyScore(event) {
  event.preventDefault();
  navigate(link({ score: event.target.elements.score.value.replaceAll(" ", ""), sort: "", order: "" }));
}

function head(view) {
  const { columns, size, score = "" } = rankingOptions(view);
  const command = curlCommand(view.namespace.name, { ...view.scope, ...rankingParameters(view), k: size });
  return element("div", { class: "card-head" },
    element("h2", {}, "Top keys"),
    element("div", { class: "controls" },
      (columns.length > 1 || score) && element("form", { onSubmit: applyScore }, element("input", {
        id: "score", "aria-label": "Rank by score", autocomplete: "off", placeholder: `Score: ${columns.slice(0, 2).join("/")}`, ref: follows(score),
        title: "A ratio such as purchases/views, or a weighted sum such as 0.1*views+10*purchases. Press Enter to apply.",
      })),
      element(CopyButton, { text: command }, "Copy as curl"),
      element(DownloadButton, { view })));
}

export const ranking = {
  section: { id: "ranking", class: "card", tabindex: -1 },
  head,
  load: loadRanking,
  render,
  inputs: (view) => [view.compare, rankingOptions(view)],
};
