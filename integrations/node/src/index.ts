export type { AttributesResult, AttributeUpdate } from "./attributes.js";
export { Client } from "./client.js";
export type { MetricOptions, NamespaceOptions, NamespaceUpdate } from "./definitions.js";
export { TallyringError } from "./error.js";
export type { Amount, Increment, IncrementOptions, Outcome } from "./increment.js";
export type { CallOptions, ClientOptions, FailureHandler } from "./options.js";
export type {
  Anomalies,
  Badge,
  Count,
  Counts,
  Item,
  Query,
  QueryParameters,
  Ranking,
  Ranks,
  Result,
  Row,
} from "./queries.js";
export type { Limit, Quota, QuotaDecision, QuotaResult, Quotas } from "./quota.js";
