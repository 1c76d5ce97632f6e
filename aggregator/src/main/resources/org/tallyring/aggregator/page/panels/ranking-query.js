// The queries behind the ranking: one scan for the rows, then lookups of their keys.

import { ignoring } from "../api/http.js";
import { hasHistory, holdsEveryKey } from "../api/namespaces.js";
import { MAX_INCLUDED, MAX_ROWS } from "../api/query.js";
import { isClipped, withEnds } from "../format/times.js";
import { filtersFor } from "../state/filters.js";
import { defaultStep } from "../state/period.js";

const DEFAULT_PAGE_SIZE = 10;

/** Larger pages have no sparklines, which would take a number per key and step. */
const MAX_SPARKLINES = 25;

/** Turns the parameters of a search into those of a lookup in the whole ranking. */
export const UNSEARCHED = { search: "", by: "" };

const positive = (text, fallback) => (/^[1-9]\d{0,8}$/.test(text) ? Number(text) : fallback);

/** The columns, the order and the page that the URL selects. */
export function rankingOptions({ state, namespace, metric }) {
  const canShow = (other) => other !== metric && holdsEveryKey(other) && hasHistory(other)
    && filtersFor(state.where, other, namespace).length === state.where.length;
  const others = holdsEveryKey(metric) ? namespace.metrics.filter(canShow).slice(0, MAX_INCLUDED) : [];
  const columns = [metric, ...others].map(({ name }) => name);
  const size = Math.min(MAX_ROWS, positive(state.k, DEFAULT_PAGE_SIZE));
  const sort = columns.includes(state.sort) && !state.score ? state.sort : metric.name;
  const isMinimum = !state.score && namespace.metrics.find(({ name }) => name === sort).strategy === "min";
  const order = state.order === (isMinimum ? "desc" : "asc") && state.order;
  return {
    columns,
    sort,
    order,
    ascending: order ? order === "asc" : isMinimum,
    score: state.score,
    size,
    offset: (positive(state.page, 1) - 1) * size,
  };
}

/** The parameters of the whole ranking, without a limit. */
export function rankingParameters(view) {
  const { columns, sort, order, score } = rankingOptions(view);
  return { metric: sort, by: "key", include: columns.filter((name) => name !== sort), order, score };
}

async function loadRows(view, { offset, size }) {
  // A scan would read every key of every included metric.
  const parameters = { ...rankingParameters(view), include: [] };
  if (offset + size <= MAX_ROWS) {
    const response = await view.query({ ...parameters, k: offset + size, keys: holdsEveryKey(view.metric) });
    return { response, items: response.items.slice(offset), keys: response.keys };
  }
  const response = await view.query({ ...parameters, offset, page_size: size });
  return { response, items: response.items, keys: response.total };
}

/** The ranks of the matches of a search among all keys. Heavy hitters have no ranks beyond their top keys. */
async function loadRanks(view, keys) {
  const lookup = holdsEveryKey(view.metric) ? { ...UNSEARCHED, ranks_of: keys } : { search: "", k: MAX_ROWS };
  const { items } = await view.query({ ...rankingParameters(view), include: [], ...lookup });
  return new Map(items.map((item) => [item.key ?? item.id, item.rank]));
}

const byKey = ({ items }) => new Map(items.map((item) => [item.id, item]));

/** A clipped step, or the one in progress, would start or end every line in a drop. */
const completeSteps = ({ points, end, as_of: asOf }, { zone, period }) =>
  withEnds(points, end).filter((point) => Date.parse(point.end) <= Date.parse(asOf) && !isClipped(point, zone, defaultStep(period)));

export async function loadRanking(view) {
  const options = rankingOptions(view);
  const page = await loadRows(view, options);
  const key = page.items.map(({ id }) => id);
  const lookUp = (parameters) => key.length > 0 && holdsEveryKey(view.metric)
    && view.query({ metric: options.sort, key, by: "key", k: key.length, ...parameters })
      .catch(ignoring("WINDOW_NOT_RETAINED", "QUERY_LIMIT"));
  const { include, score } = rankingParameters(view);
  const [others, comparison, series, ranks] = await Promise.all([
    include.length > 0 && lookUp({ include, score }),
    view.compare && lookUp({ compare: view.compare }),
    key.length <= MAX_SPARKLINES && lookUp({ step: defaultStep(view.period) }),
    key.length > 0 && view.state.search && loadRanks(view, key),
  ]);
  return {
    ...page,
    items: ranks ? page.items.map((item) => ({ ...item, rank: ranks.get(item.id) })) : page.items,
    others: others ? byKey(others) : undefined,
    comparisons: comparison?.compared && byKey(comparison),
    comparison: comparison?.compared && comparison,
    cutoff: comparison?.compared && comparison.end !== page.response.end && comparison.end,
    points: series && completeSteps(series, view),
  };
}
