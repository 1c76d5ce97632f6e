import { describe } from "./error.js";
import type { Query } from "./queries.js";

/** The GET routes of a metric. */
export type Route =
  "top-k" | "ranking" | "counts" | "ranks" | "series" | "total" | "trending" | "anomalies" | "cohorts";

type Scalar = string | number | boolean;
type Parameters = Record<string, Scalar | Scalar[] | undefined>;

/**
 * Converts dates to text and collections to arrays, and drops absent parameters.
 *
 * @throws TypeError for a value whose text would select something else, such as "[object Object]"
 */
export function normalize(query: Query): Parameters {
  const given = Object.entries(query as object).filter(([, value]) => value !== undefined && value !== null);
  return Object.fromEntries(
    given.map(([name, value]: [string, unknown]) => [
      name,
      typeof value === "object" && Symbol.iterator in (value as object) && !ArrayBuffer.isView(value)
        ? Array.from(value as Iterable<unknown>, (element) => scalar(name, element))
        : scalar(name, value),
    ]),
  );
}

function scalar(name: string, value: unknown): Scalar {
  if (typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)) {
    return value as Scalar;
  }
  if (typeof value === "bigint") {
    return String(value);
  }
  // A test may have replaced the class Date.
  if (Object.prototype.toString.call(value) === "[object Date]") {
    return (value as Date).toISOString();
  }
  throw new TypeError(`${name}: ${describe(value)} (expected: a string, a number, a Date, or a list of those)`);
}

/** The general query that equals a route, which has defaults of its own. */
export function general(route: Route, parameters: Parameters): Query {
  const { key, ...others } = parameters;
  const { by, step, window, last, start, compare } = parameters;
  const byLabel = String(by ?? "weekday")
    .split(",")
    .some((name) => name !== "weekday" && name !== "hour_of_day");
  const hasTime = (window ?? last ?? start) !== undefined || /^(week|month|quarter|year)$/.test(String(step));
  const defaults: Record<Route, Parameters> = {
    "top-k": { by: "key", k: key ? 1_000 : 10, key },
    ranking: { page_size: 100, key },
    counts: compare && !by ? { rank_of: key } : { key },
    ranks: { rank_of: key },
    series: { step: "auto", last: hasTime ? undefined : "1d", key },
    total: { k: byLabel ? 1_000 : undefined },
    trending: { trending: true },
    anomalies: { anomalies: true, key },
    cohorts: { cohorts: true, step: "month" },
  };
  return { ...defaults[route], ...others };
}
