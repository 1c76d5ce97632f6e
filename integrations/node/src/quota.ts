import { TallyringError } from "./error.js";
import { type Amount, amountField } from "./increment.js";
import type { Count } from "./queries.js";

/** The largest integer of an HTTP structured field. */
const MAX_HEADER_INTEGER = 999_999_999_999_999;

/** A limit on a key's count, in major units. It needs `per`, `last`, or `start` and `end`. */
export interface Limit {
  maximum: Amount;
  /** A calendar window in the namespace's time zone. */
  per?: "minute" | "hour" | "day" | "week" | "month" | "all" | undefined;
  /** A sliding span, such as "60s". */
  last?: string | undefined;
  /** The first day of a period that includes today, such as "2026-12-17", in the namespace's time zone. */
  start?: string | undefined;
  /** The day on which that period resets. */
  end?: string | undefined;
}

export interface Quota extends Limit {
  /** Whether to allow the call if the cluster makes no decision. Default: false. */
  failOpen?: boolean | undefined;
}

/** Several limits, which pass together or not at all. */
export interface Quotas extends Pick<Quota, "failOpen"> {
  limits: readonly Limit[];
}

export interface QuotaResult {
  /** Whether the increment counted, now or earlier under its event id. After a failure, `failOpen`. */
  allowed: boolean;
  /** The index of the limit that `count`, `remaining` and `reset` describe. */
  tightest?: number;
  count?: Count;
  remaining?: Count;
  /** The end of the window, or when the oldest increment leaves the span. */
  reset?: Date | undefined;
  /** The milliseconds until a denied increment can pass; undefined if it never can. */
  retryAfter?: number | undefined;
  /** Why the cluster made no decision. */
  failure?: TallyringError;
}

/** The result of `tryAcquire`. */
export interface QuotaDecision extends QuotaResult {
  /** The HTTP response headers `RateLimit` and `Retry-After`; none after a failure. */
  headers: Record<string, string>;
}

/** An element of a response's `quotas`. */
export interface Usage {
  count: Count;
  remaining: Count;
  reset: string | null;
  retry_after_ms?: number | string | null;
  tightest?: number;
  warning?: string;
}

/** Returns the fields of an event. */
export function encodeQuota(single: Partial<Limit>, limits: readonly Limit[] | undefined): object {
  const fields = (limits ?? [single]).map(({ maximum, per, last, start, end }) => ({
    maximum: amountField("maximum", maximum),
    per,
    last,
    start,
    end,
  }));
  if (
    fields[0]?.maximum === undefined ||
    (limits && (single.maximum ?? single.per ?? single.last ?? single.start ?? single.end) !== undefined)
  ) {
    throw new TallyringError("BAD_QUOTA", "pass either a maximum with its period, or limits");
  }
  return limits ? { limits: fields } : fields[0];
}

export function decodeQuota(allowed: boolean, usage: Usage): QuotaDecision {
  const reset = usage.reset === null ? undefined : new Date(usage.reset);
  const untilReset = reset ? Math.max(0, reset.getTime() - Date.now()) : null;
  const { count, remaining, tightest = 0, retry_after_ms: delay = null } = usage;
  const retryAfter = delay === null ? undefined : Number(delay);
  const wait = retryAfter ?? untilReset;
  const seconds = wait === null ? "" : String(Math.ceil(wait / 1_000));
  const units = Math.min(Number.parseInt(remaining, 10), MAX_HEADER_INTEGER);
  const limit = `"default";r=${String(units)}${seconds && ";t="}${seconds}`;
  const headers: QuotaDecision["headers"] = retryAfter
    ? { RateLimit: limit, "Retry-After": seconds }
    : { RateLimit: limit };
  return { allowed, tightest, count, remaining, reset, retryAfter, headers };
}
