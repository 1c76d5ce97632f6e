import type { Amount } from "./increment.js";

// Parameters and results have the names of the REST API; docs/reference/queries.md defines them.

/** A 64-bit integer or a decimal, as text so that it is never rounded. */
export type Count = string;

type List = string | readonly string[] | ReadonlySet<string>;
/** A number is epoch milliseconds. */
type Time = string | Date | number;
type Period = "hour" | "day" | "week" | "month" | "quarter" | "year";

/** The parameters of the query methods. The server rejects those that a query does not support. */
export interface QueryParameters {
  window?: Period | "all";
  last?: string;
  at?: Time;
  start?: Time;
  end?: Time;
  align?: "around";
  where?: List;
  prefix?: string;
  contains?: string;
  search?: string;
  /** The keys to exclude. */
  except?: List;
  filter_scope?: "all" | "metric";
  by?: List;
  step?: "auto" | "bucket" | "minute" | Period | `${number}${"ms" | "s" | "m" | "h" | "d"}`;
  top?: "overall";
  include?: List;
  /** The attributes to add to each key. */
  show?: List;
  /** An attribute. Adds to the rank of a key its ranks within its values. */
  within?: string;
  /** With `within`, also ranks a key within the ancestors of its values. */
  levels?: "all";
  score?: string;
  keys?: boolean;
  compare?: "period" | "week" | "year" | "previous";
  k?: number;
  order?: "asc" | "desc" | "sequence" | "any";
  zeros?: boolean;
  ties?: "equal" | "first";
  offset?: number;
  neighbors?: number;
  page_size?: number;
  page_token?: string | null | undefined;
  min_count?: Amount;
  baseline_hours?: number;
  expected?: boolean;
  min_score?: number;
  /** Omit ranges that do not respond, instead of retrying. See `ranges_included`. */
  allow_partial?: boolean;
  /** The default. `false` has no effect. */
  require_complete?: boolean;
}

/** The general query. Without `by` or `step` it returns a total. */
export interface Query extends QueryParameters {
  metric?: string;
  key?: List;
  rank_of?: string;
  ranks_of?: List;
  counts_of?: List;
  value?: string;
  trending?: boolean;
  anomalies?: boolean;
  cohorts?: boolean;
  steps?: List;
}

/** The rank of a key among the `total` ranked keys under one value of an attribute. */
export interface Badge {
  value: string;
  rank: number;
  total: number;
}

/** The values of a key or a group. Groups nest as label values, then time, then keys. */
export interface Row {
  /** The key. */
  id?: string;
  /** The label value. */
  value?: string;
  /** With several labels, the value of each. */
  values?: Record<string, string>;
  start?: string | null;
  /** Null for a key without a value. */
  count?: Count | null;
  rank?: number;
  /** The sum, as text; in a rank or a page, the number of ranked rows. */
  total?: Count | number;
  score?: number;
  included?: Record<string, Count>;
  /** The attributes in `show`. */
  attributes?: Record<string, string | string[] | null>;
  within?: Badge[];
  keys?: number;
  /** With `ties: "equal"`, true if `k` omits keys or label values that share the last rank. */
  ties_omitted?: boolean;
  compared?: Result;
  compared_count?: Count;
  baseline_count?: Count;
  baseline_mean?: number;
  /** For a sampled metric, the standard error of the count. */
  sampling_error?: Count;
  /** The usual count; null if there is too little history. */
  expected?: Count | null;
  low?: Count | null;
  high?: Count | null;
  change_percent?: number | null;
  by?: string;
  rows?: Row[];
  points?: Row[];
  items?: Item[];
  above?: Item[];
  below?: Item[];
}

/** A ranked key. */
export interface Item extends Row {
  id: string;
  count: Count;
}

/** A query's response, with its metadata on freshness, completeness and error bound. */
export interface Result extends Row {
  namespace?: string;
  metric?: string;
  window?: string;
  end?: string | null;
  bucket?: string;
  time_zone?: string;
  wider?: boolean;
  as_of?: string;
  final?: boolean;
  revision?: Count;
  exact?: boolean;
  max_error?: Count;
  standard_error?: number;
  scale?: number;
  since?: string;
  ranges_total?: number;
  ranges_included?: number;
  note?: string;
  unfiltered_metrics?: string[];
  total_count?: Count;
  others?: Count;
  unknown?: Count;
  previous_rank?: number;
  next_page_token?: string | null;
  baseline_hours?: number;
  baseline_weeks?: number;
  baseline_start?: string;
  cohorts?: { start: string; users: Count; periods: { start: string; users: Count }[] }[];
  resolution?: string;
  steps?: { metric: string; users: Count; uncertain?: Count }[];
}

/** The result of a ranking of keys that is not grouped. */
export interface Ranking extends Result {
  items: Item[];
}

/** The ranks of several keys, in the order of the request. A key that is not ranked has rank 0. */
export interface Ranks extends Omit<Result, "items"> {
  items: (Omit<Row, "id"> & { key: string; rank: number })[];
}

/** The counts of several keys, in the order of the request. */
export interface Counts extends Omit<Result, "items"> {
  items: (Pick<Row, "attributes" | "sampling_error"> & { key: string; count: Count | null })[];
}

/** The unusual hours or days. A drop has a negative score. */
export interface Anomalies extends Omit<Result, "items"> {
  items: { start: string; count: Count; expected: Count; score: number }[];
}
