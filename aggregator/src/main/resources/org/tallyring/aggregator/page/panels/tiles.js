// A tile per metric, with its total and its change. A tile selects its metric.

import { ignoring } from "../api/http.js";
import { attributesOf, hasCount, holdsEveryKey, isApproximate, isLevel, keepsValues } from "../api/namespaces.js";
import { MAX_INCLUDED } from "../api/query.js";
import { count } from "../format/numbers.js";
import { formatCutoff, formatInterval } from "../format/times.js";
import { h as element } from "../preact.js";
import { filterName, filtersFor } from "../state/filters.js";
import { link } from "../state/url-state.js";
import { changeBadge } from "../ui/cells.js";

/** The first filter on a label that the metric lacks. */
const unsupportedFilter = (metric, { state, namespace }) =>
  state.where.find((filter) => filtersFor([filter], metric, namespace).length === 0);

const hasTotal = (metric, view) => (holdsEveryKey(metric) || view.state.key) && !unsupportedFilter(metric, view);

/** Queries the totals of several metrics at once. */
async function loadTotals(view, [metric, ...include]) {
  const of = (totals, name) => (name === metric ? totals.total ?? totals.count ?? null : totals.included[name]);
  // A comparison cuts a period in progress at a bucket boundary, so the live total is another query.
  const [response, cut] = await Promise.all([
    view.query({ metric, include }),
    view.compare && view.query({ metric, include, compare: view.compare }).catch(ignoring("WINDOW_NOT_RETAINED")),
  ]);
  const isCut = cut?.end !== response.end;
  return {
    response,
    totals: [metric, ...include].map((name) => [name, {
      total: of(response, name),
      comparison: cut?.compared && { current: of(isCut ? cut : response, name), earlier: of(cut.compared, name), response: cut },
    }]),
  };
}

/** One metric that has expired, such as a sliding window, fails the query of all. Then each has its own. */
async function loadRetained(view, names) {
  const result = await loadTotals(view, names).catch(ignoring("WINDOW_NOT_RETAINED"));
  if (result || names.length === 1) {
    return result ?? [];
  }
  return (await Promise.all(names.map((name) => loadRetained(view, [name])))).flat();
}

async function load(view) {
  const metrics = view.namespace.metrics.filter((metric) => hasTotal(metric, view));
  // A response is as approximate as its worst metric, and that of the selected one describes the page.
  // A tile shows the count in the period, as the chart does, which `include` lacks for a level.
  const isAlone = (metric) => isApproximate(metric) || isLevel(metric);
  const exact = metrics.filter((metric) => !isAlone(metric)).map(({ name }) => name);
  const batches = metrics.filter(isAlone).map(({ name }) => loadRetained(view, [name]));
  while (exact.length > 0) {
    batches.push(loadRetained(view, exact.splice(0, 1 + MAX_INCLUDED)));
  }
  const results = (await Promise.all(batches)).flat();
  const selected = results.find(({ totals }) => totals.some(([name]) => name === view.metric.name));
  return {
    response: selected?.response,
    totals: new Map(results.flatMap(({ totals }) => totals)),
  };
}

function footnote(metric, figures, view) {
  if (!figures) {
    const filter = unsupportedFilter(metric, view);
    if (filter) {
      return attributesOf(view.namespace).includes(filterName(filter)) ? "heavy hitters have no attribute filters" : `no label ${filterName(filter)}`;
    }
    return hasTotal(metric, view) ? "this period is not retained" : "heavy hitters have no total";
  }
  if (!figures.comparison) {
    return view.compare && "the earlier period is not retained";
  }
  const { current, earlier, response } = figures.comparison;
  if (!hasCount(earlier, metric)) {
    return keepsValues(metric) ? "no earlier value" : "no earlier counts";
  }
  const title = `${count(current)} in ${formatInterval(response, view.zone)}, compared with ${
    count(earlier)} in ${formatInterval(response.compared, view.zone)}`;
  const versus = [" vs. ", element("span", { class: "earlier" }, count(earlier))];
  const cutoff = formatCutoff(response.end, view.now, view.zone);
  if (current === null) {
    return figures.total === null ? "no value in this period" : `no value ${cutoff}`;
  }
  return [changeBadge(current, earlier, metric),
    element("span", { title }, current === figures.total ? versus : " vs. the earlier period")];
}

function render({ totals }, view) {
  return element("ul", { class: "tiles" }, view.namespace.metrics.map((metric) => {
    const figures = totals.get(metric.name);
    const where = filtersFor(view.state.where, metric, view.namespace);
    return element("li", { key: metric.name }, element("a", {
      href: link({ metric: metric.name, where, sort: "", order: "", score: "" }),
      "data-metric": metric.name,
      "aria-current": metric === view.metric ? "true" : undefined,
    },
    element("span", { class: "name" }, metric.name),
    element("strong", { class: figures?.total?.length > 13 && "long" },
      figures ? `${isApproximate(metric) ? "≈ " : ""}${count(figures.total)}` : "–"),
    element("small", {}, footnote(metric, figures, view))));
  }));
}

export const tiles = {
  section: { id: "tiles", "aria-label": "Totals" },
  load,
  render,
  hasTotals: true,
  isShown: (view) => !view.isEmpty || view.namespace.metrics.length > 1,
  inputs: (view) => [view.compare],
};
