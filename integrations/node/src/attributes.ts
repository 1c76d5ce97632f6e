import { describe, TallyringError } from "./error.js";

const MAX_UPDATES = 10_000;
/** nginx limits a body to 1 MiB by default. */
const MAX_BYTES = 1_000_000;

/** A number must be an integer. Pass a decimal as a string. */
type Scalar = string | number | bigint | boolean;

/** New values of some attributes of a key. `null` removes one, and those that are absent or undefined stay. */
export interface AttributeUpdate {
  key: string;
  attributes: Readonly<Record<string, Scalar | readonly Scalar[] | ReadonlySet<Scalar> | null | undefined>>;
  /** Skips the update if the key has had a higher version. */
  version?: number | bigint | undefined;
}

export type AttributeUpdates = AttributeUpdate | Iterable<AttributeUpdate> | AsyncIterable<AttributeUpdate>;

/** The number of updates by outcome. */
export interface AttributesResult {
  applied: number;
  stale: number;
  rejected: number;
  /** With `partial`, the updates that did not apply. Only a rejected one has a `reason` and a `message`. */
  rows: { index: number; outcome: "stale" | "rejected"; reason?: string; message?: string }[];
}

/** Sends one request at a time, so that the updates apply in order. */
export async function sendUpdates(
  updates: AttributeUpdates,
  post: (body: string) => Promise<Partial<AttributesResult>>,
): Promise<AttributesResult> {
  const result: AttributesResult = { applied: 0, stale: 0, rejected: 0, rows: [] };
  let offset = 0;
  for await (const batch of batches(updates)) {
    const response = await post(`[${batch.join(",")}]`).catch((cause: unknown) => {
      if (!(cause instanceof TallyringError)) {
        throw cause;
      }
      const where = offset > 0 ? ` (in the request that follows the first ${offset} updates)` : "";
      const inDoubt = ["DEADLINE", "CLIENT_CLOSED"].includes(cause.reason);
      throw new TallyringError(cause.reason, cause.message + where, inDoubt);
    });
    for (const outcome of ["applied", "stale", "rejected"] as const) {
      result[outcome] += response[outcome] ?? 0;
    }
    result.rows.push(...(response.rows ?? []).map((row) => ({ ...row, index: row.index + offset })));
    offset += batch.length;
  }
  return result;
}

async function* batches(updates: AttributeUpdates): AsyncGenerator<string[]> {
  let batch: string[] = [];
  let size = 0;
  for await (const update of Symbol.iterator in updates || Symbol.asyncIterator in updates ? updates : [updates]) {
    // Inside an array, even an undefined update has a text, which the server rejects.
    const json = JSON.stringify([update], plain).slice(1, -1);
    const bytes = Buffer.byteLength(json) + 1;
    if (batch.length === MAX_UPDATES || (batch.length > 0 && size + bytes > MAX_BYTES)) {
      yield batch;
      [batch, size] = [[], 0];
    }
    batch.push(json);
    size += bytes;
  }
  if (batch.length > 0) {
    yield batch;
  }
}

/** Converts the types that JSON lacks. JSON would turn NaN and an invalid date into null, which removes a value. */
function plain(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const isInexact = typeof value === "number" && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER);
  if (isInexact || (value === null && this[name] !== null)) {
    throw new TypeError(`${name}: ${describe(this[name])} (expected: a string, an integer below 2^53, or a bigint)`);
  }
  if (typeof value === "bigint") {
    return String(value);
  }
  return value instanceof Set ? [...value] : value;
}
