// A tile per metric, with its total and its change. A tile selects its metric.

import { ignoring } from "../api/http.js";
import { attributesOf, hasCount, holdsEveryKey, isApproximate, isLevel, keepsValues } from "../api/namespaces.js";
import { MAX_INCLUDED } from "../api/query.js";
import { describeComparison } from "../format/metadata.js";
import { count } from "../format/numbers.js";
import { formatCutoff } from "../format/times.js";
import { h as element } from "../preact.js";
import { filterName, filtersFor } from "../state/filters.js";
import { defaultStep } from "../state/period.js";
import { link } from "../state/url-state.js";
import { changeBadge, comparedCounts, hint } from "../ui/cells.js";

/** The first filter on a label that the metric lacks. */
const unsupportedFilter = (metric, { state, namespace }) =>
  state.where.find((filter) => filtersFor([filter], metric, namespace).length === 0);

const hasTotal = (metric, view) => (holdsEveryKey(metric) || view.state.key) && !unsupportedFilter(metric, view);

/** A period in progress is compared in complete buckets, and may have none yet. A series has the earlier counts even then. */
async function isTooEarly(view, metric, { end, as_of: asOf }) {
  const step = view.period.window ?? defaultStep(view.period);
  const series = Date.parse(end) > Date.parse(asOf)
    && await view.query({ metric, step, compare: view.compare }).catch(ignoring("WINDOW_NOT_RETAINED"));
  return Boolean(series) && series.points.some((point) => (point.compared_count ?? null) !== null);
}

/** Queries the totals of several metrics at once. */
async function loadTotals(view, [metric, ...include]) {
  const of = (totals, name) => (name === metric ? totals.total ?? totals.count ?? null : totals.included[name]);
  // A comparison cuts a period in progress at a bucket boundary, so the live total is another query.
  const [response, cut] = await Promise.all([
    view.query({ metric, include }),
    view.compare && view.query({ metric, include, compare: view.compare }).catch(ignoring("WINDOW_NOT_RETAINED")),
  ]);
  const isCut = cut?.end !== response.end;
  const isEarly = view.compare && !cut?.compared && await isTooEarly(view, metric, response);
  return {
    response,
    totals: [metric, ...include].map((name) => [name, {
      total: of(response, name),
      isEarly,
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
    return figures.isEarly ? "too early to compare: the earlier period is retained only in longer buckets" : view.compare && "the earlier period is not retained";
  }
  const { current, earlier, response } = figures.comparison;
  if (!hasCount(earlier, metric)) {
    return keepsValues(metric) ? "no earlier value" : "no earlier counts";
  }
  const cutoff = formatCutoff(response.end, view.now, view.zone);
  if (current === null) {
    return figures.total === null ? "no value in this period" : `no value ${cutoff}`;
  }
  return [changeBadge(current, earlier, metric), comparedCounts(current, earlier, figures.total)];
}

/** Metrics with different buckets may be compared up to different times. */
function comparedTimes({ totals }, { zone }) {
  const groups = Map.groupBy([...totals].filter(([, { comparison }]) => comparison),
    ([, { comparison }]) => describeComparison(comparison.response, zone));
  return [...groups].map(([text, members]) => hint(groups.size > 1 && `${members.map(([name]) => name).join(", ")}: `, text));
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
  render: (data, view) => [render(data, view), comparedTimes(data, view)],
  hasTotals: true,
  isShown: (view) => !view.isEmpty || view.namespace.metrics.length > 1,
  inputs: (view) => [view.compare],
};
