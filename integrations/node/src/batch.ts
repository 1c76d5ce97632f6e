import { TallyringError } from "./error.js";
import type { Increment, Outcome } from "./increment.js";
import type { RequestIdentity } from "./request-ids.js";
import type { Attempt } from "./transport.js";

/** The longest time between two increments of a batch, and so the error of its one `age_ms`. */
export const MAX_SPAN = 100;
/** Batches with values are sent one at a time, so each must cover a round trip. */
const MAX_VALUE_SPAN = 1_000;
const MAX_INCREMENTS = 5_000;
/** At 3 bytes per character, this stays below the server's limit of 4 MiB. */
const MAX_CHARACTERS = 1_000_000;

/** A buffered increment. */
export interface Entry {
  readonly increment: Increment;
  readonly json: string;
  /** Present while a caller awaits the outcome. */
  waiter?: { resolve: (outcome: Outcome) => void; reject: (error: TallyringError) => void } | undefined;
  /** Whether an attempt may have counted the increment. */
  inDoubt?: boolean;
  /** The latest attempt's rejection. It is final only once the whole request has succeeded. */
  rejection?: TallyringError | undefined;
  result?: Outcome | TallyringError;
}

/**
 * The increments of one request, and what its attempts have established about each. Every attempt
 * has the same identity and body, including the increments that already have a result.
 */
export class Batch {
  readonly entries: Entry[] = [];
  /** The entries whose result has not been delivered. */
  readonly pending = new Set<Entry>();
  /** The attempt in flight, and whether its request can have reached the server. */
  inFlight: { cancellation: AbortController; sent: boolean } | undefined;
  /** Assigned for the first attempt. */
  identity: RequestIdentity | undefined;
  /** The only cluster that can deduplicate a retry; absent while nothing can have counted. */
  cluster: string | undefined;
  attempts = 0;
  hasValues = false;
  /** The time from which its age is measured. */
  origin: number;
  firstAge: number | undefined;
  #characters = 0;

  /** Times are from the monotonic clock. */
  constructor(
    readonly created: number,
    public notBefore: number,
  ) {
    this.origin = created;
  }

  isSealed(now: number): boolean {
    return (
      this.attempts > 0 ||
      now >= this.created + (this.hasValues ? MAX_VALUE_SPAN : MAX_SPAN) ||
      this.entries.length >= MAX_INCREMENTS ||
      this.#characters >= MAX_CHARACTERS
    );
  }

  add(entry: Entry): void {
    this.entries.push(entry);
    this.pending.add(entry);
    this.#characters += entry.json.length;
  }

  body(): string {
    return `[${this.entries.map((entry) => entry.json).join()}]`;
  }

  /** Sets the results that an attempt has made final. */
  update({ status, document, error, retryable, sent, cluster }: Attempt): void {
    const { applied, duplicate = 0, in_doubt = 0 } = document;
    const rows = new Map(Array.isArray(document.rows) ? document.rows.map((row) => [row.index, row]) : []);
    if (error && rows.size === 0) {
      const unknown = status === 0 ? sent : status >= 500 && status !== 507;
      const mayHaveCounted = applied === undefined ? unknown : applied + duplicate + in_doubt > 0;
      for (const entry of this.pending) {
        entry.inDoubt ||= mayHaveCounted;
      }
    } else {
      // An increment without a row has counted, but only if the response accounts for all of them.
      const notCounted = [...rows.values()].filter((row) => row.outcome !== "duplicate").length;
      const unlisted = (applied ?? 0) + duplicate + notCounted === this.entries.length ? "applied" : "in_doubt";
      this.entries.forEach((entry, index) => {
        const { outcome = unlisted, reason = "INTERNAL", message } = rows.get(index) ?? {};
        entry.rejection = undefined;
        if (outcome === "applied" || outcome === "duplicate") {
          // An earlier attempt of this request also makes an increment a duplicate.
          entry.result ??= entry.inDoubt || !entry.increment.eventId ? "applied" : outcome;
        } else if (outcome === "rejected") {
          entry.rejection = new TallyringError(reason, message ?? `the server rejected the increment: ${reason}`);
          if (!error) {
            entry.result ??= entry.rejection;
          }
        } else if (outcome !== "left_out") {
          entry.inDoubt = true;
        }
      });
    }
    if (!retryable) {
      this.fail(error?.reason ?? "INTERNAL", error?.message ?? "the response has no final outcome");
    } else if (this.entries.some((entry) => entry.result ?? entry.inDoubt)) {
      this.cluster ??= cluster;
    }
  }

  /** Fails the increments that have no result, and cancels the attempt in flight. */
  fail(reason: string, message: string): void {
    const failed = new TallyringError(reason, message);
    const inDoubt = new TallyringError(reason, `${message}; the increment may have counted`, true);
    for (const entry of this.pending) {
      entry.result ??= entry.inDoubt || this.inFlight?.sent ? inDoubt : (entry.rejection ?? failed);
    }
    this.inFlight?.cancellation.abort();
  }
}
