export { Client } from "./client.js";
export type { MetricOptions, NamespaceOptions } from "./definitions.js";
export { TallyringError } from "./error.js";
export type { Amount, Increment, IncrementOptions, Outcome } from "./increment.js";
export type { CallOptions, ClientOptions, FailureHandler } from "./options.js";
export type { Anomalies, Count, Item, Query, QueryParameters, Ranking, Ranks, Result, Row } from "./queries.js";
export type { Limit, Quota, QuotaDecision, QuotaResult, Quotas } from "./quota.js";
