import { types } from "node:util";
import { invalid } from "./error.js";

/** An amount in major units. Use a bigint or a string for more digits than a number holds. */
export type Amount = number | bigint | string;

export interface IncrementOptions {
  /** The amount to add. Default: 1. */
  delta?: Amount | undefined;
  /** The value, for a `max`, `min` or `last` metric. */
  value?: Amount | undefined;
  /** Amounts by metric, which count atomically. The `metric` argument is then `null`. */
  amounts?: Readonly<Record<string, Amount>> | undefined;
  /** The event time: a date, ISO-8601, or milliseconds since 1970. Default: the time of the call. */
  time?: Date | string | number | undefined;
  /** Deduplicates the increment across processes and restarts. */
  eventId?: string | undefined;
  /** The number of events that this one stands for, in a sampled metric. Default: 1. */
  sampleWeight?: number | undefined;
  /** The user, for a `distinct` metric. */
  user?: string | undefined;
  labels?: Readonly<Record<string, string | number | boolean | undefined>> | undefined;
}

export interface Increment extends IncrementOptions {
  metric: string | null;
  key: string;
}

/** `duplicate` means that an earlier increment had the same event id. */
export type Outcome = "applied" | "duplicate";

const MAX_KEY_LENGTH = 2048;
const MAX_EVENT_LENGTH = 32_768;

/**
 * Serializes an increment as a REST event. The server validates events one by one, so this rejects
 * only what JSON would change silently (NaN becomes null) or what could fail a whole request.
 */
export function serialize(metric: unknown, key: unknown, options: unknown, quota?: object): string {
  if (typeof options !== "object" || options === null) {
    throw invalid("BAD_PARAMETER", "options", options, "an object such as { delta: 3 }");
  }
  const fields = options as Record<string, unknown>;
  const { delta, value, amounts, sampleWeight, time, eventId, user, labels, ...others } = fields;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    throw invalid(
      "BAD_PARAMETER",
      "option",
      unknown,
      "delta, value, amounts, sampleWeight, time, eventId, user or labels",
    );
  }
  if (typeof metric !== "string" && !(metric === null && amounts !== undefined)) {
    throw invalid("BAD_NAME", "metric", metric, "a string");
  }
  if (typeof key !== "string" || key.length > MAX_KEY_LENGTH) {
    throw invalid("BAD_KEY", "key", key, "a string of up to 2,048 bytes");
  }
  const json = JSON.stringify({
    metric: metric ?? undefined,
    key,
    delta: amountField("delta", delta),
    value: amountField("value", value),
    amounts: amountsField(amounts),
    sample_weight: amountField("sampleWeight", sampleWeight),
    time: timeField(time),
    event_id: stringField("BAD_EVENT_ID", "eventId", eventId),
    user: stringField("BAD_USER", "user", user),
    labels: labelsField(labels),
    ...quota,
  });
  if (json.length > MAX_EVENT_LENGTH) {
    throw invalid("MESSAGE_TOO_LARGE", "increment", json, "up to 32,768 characters of JSON");
  }
  return json;
}

export function amountField(name: string, amount: unknown): string | undefined {
  if (amount === undefined) {
    return undefined;
  }
  if (
    typeof amount === "bigint" ||
    (typeof amount === "string" && amount !== "") ||
    (typeof amount === "number" && Math.abs(amount) <= Number.MAX_SAFE_INTEGER)
  ) {
    return String(amount);
  }
  throw invalid("BAD_DELTA", name, amount, "a number below 2^53, a bigint or a decimal string");
}

function amountsField(amounts: unknown): unknown {
  if (amounts === undefined) {
    return undefined;
  }
  if (typeof amounts !== "object" || amounts === null || Symbol.iterator in amounts) {
    throw invalid("BAD_DELTA", "amounts", amounts, "an object such as { input: 320, output: 80 }");
  }
  return Object.fromEntries(Object.entries(amounts).map(([metric, amount]) => [metric, amountField(metric, amount)]));
}

function timeField(time: unknown): unknown {
  if (time === undefined || typeof time === "string" || Number.isFinite(types.isDate(time) ? time.getTime() : time)) {
    return time;
  }
  throw invalid("BAD_EVENT_TIME", "time", time, "a valid Date, ISO-8601, or milliseconds since 1970");
}

function stringField(reason: string, name: string, value: unknown): string | undefined {
  if (value === undefined || value === null || typeof value === "string") {
    return value ?? undefined;
  }
  throw invalid(reason, name, value, "a string");
}

function labelsField(labels: unknown): unknown {
  if (labels === undefined) {
    return undefined;
  }
  if (typeof labels !== "object" || labels === null || Symbol.iterator in labels) {
    throw invalid("BAD_LABEL", "labels", labels, 'an object such as { country: "DE" }');
  }
  const copy: Record<string, unknown> = { ...labels };
  for (const name in copy) {
    if (typeof copy[name] !== "boolean" && !Number.isFinite(copy[name])) {
      stringField("BAD_LABEL", `labels.${name}`, copy[name]);
    }
  }
  return copy;
}
