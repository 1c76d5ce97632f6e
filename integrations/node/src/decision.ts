import { TallyringError } from "./error.js";
import { type Amount, amountField } from "./increment.js";
import type { Count } from "./queries.js";
import type { Document } from "./transport.js";

// Writes whose caller waits for a count or for the decision on a quota.

/** A limit on a key's count. It needs one of `per` and `last`. */
export interface Quota {
  maximum: Amount;
  /** A calendar window in the namespace's time zone. */
  per?: "minute" | "hour" | "day" | "week" | "month" | "all" | undefined;
  /** A sliding span, such as "60s". */
  last?: string | undefined;
  /** Whether to allow the call if the cluster makes no decision. Default: false. */
  failOpen?: boolean | undefined;
}

export interface QuotaResult {
  /** Whether the increment counted, now or earlier under its event id. After a failure, `failOpen`. */
  allowed: boolean;
  count?: Count;
  remaining?: Count;
  /** The end of the window, or when the oldest increment leaves the span. */
  reset?: Date | undefined;
  /** Why the cluster made no decision in time. */
  failure?: TallyringError;
}

export interface Decision extends Document {
  counts?: (Count | null)[];
  quotas?: ({ count: Count; remaining: Count; reset: string | null } | null)[];
}

export const DECISION_ROUTE = "/events?partial=true&returning=count&numbers=text";

/** Adds a request id to an event, so that every retry returns the result of the first attempt. */
export function decisionBody(requestId: string, event: string, quota?: Quota): string {
  const limit = quota && { maximum: amountField("maximum", quota.maximum), per: quota.per, last: quota.last };
  return `${JSON.stringify({ request_id: requestId, ...limit }).slice(0, -1)},${event.slice(1)}`;
}

export function countOf(decision: Decision): Count {
  throwRejection(decision);
  return only(decision.counts, "counts");
}

export function quotaOf(decision: Decision): QuotaResult {
  const allowed = decision.rows?.[0]?.reason !== "ABOVE_MAXIMUM";
  if (allowed) {
    throwRejection(decision);
  }
  const { count, remaining, reset } = only(decision.quotas, "quotas");
  return { allowed, count, remaining, reset: reset === null ? undefined : new Date(reset) };
}

function throwRejection({ rows = [] }: Decision): void {
  for (const { outcome, reason = "INTERNAL", message = "the server rejected the increment" } of rows) {
    if (outcome !== "duplicate") {
      throw new TallyringError(reason, message);
    }
  }
}

function only<T>(results: (T | null)[] | undefined, field: string): T {
  const result = results?.[0];
  if (result === undefined || result === null) {
    throw new TallyringError("INTERNAL", `the response has no ${field}`, true);
  }
  return result;
}
