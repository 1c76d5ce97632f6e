import { TallyringError } from "./error.js";
import type { Increment, Outcome } from "./increment.js";
import type { RequestIdentity, RequestIds } from "./request-ids.js";
import type { Attempt } from "./transport.js";

/** The longest time between two increments of a batch, and so the error of its one `age_ms`. */
export const MAX_SPAN = 100;
/** Barriers and batches with values are sent one at a time, so each must cover a round trip. */
const MAX_VALUE_SPAN = 1_000;
const MAX_INCREMENTS = 5_000;
/** With one more event, a body stays below nginx's default limit of 1 MiB. */
const MAX_BYTES = 900_000;
/** Without this bound, splitting the batch of one hot key would take quadratic time. */
const MAX_SCANNED_PER_SENT = 100;

/** A buffered increment. */
export interface Entry {
  readonly increment: Increment;
  readonly json: string;
  /** For a decision, the response's array whose element the caller awaits as `returned`. */
  readonly field?: "counts" | "quotas";
  returned?: unknown;
  denied?: boolean;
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
 * A batch takes successive requests if a proxy rejects its size, or if one would lose its order.
 */
export class Batch {
  /** The entries of the request; empty until its first attempt. */
  sent: Entry[] = [];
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
  barrier = false;
  /**
   * The subtracted metrics that may have a minimum. Only its own responses rule one out, because a
   * metric can be recreated.
   */
  readonly bounded = new Set<string | null>();
  /** The time from which its age is measured. */
  origin: number;
  /** Replaces `origin` for a request with a gauge that has no time. */
  gaugeOrigin: number | undefined;
  firstAge: number | undefined;
  /** The shortest timeout of its callers. */
  timeout = Infinity;
  #bytes = 0;
  #maxSent = MAX_INCREMENTS;

  /** Times are from the monotonic clock. */
  constructor(
    readonly created: number,
    public notBefore: number,
  ) {
    this.origin = created;
  }

  /** Its size as a fraction of a full batch. */
  fill(): number {
    return Math.min(1, Math.max(this.sent.length / MAX_INCREMENTS, this.#bytes / MAX_BYTES));
  }

  isSealed(now: number): boolean {
    return (
      this.attempts > 0 ||
      now >= this.created + (this.hasValues || this.barrier ? MAX_VALUE_SPAN : MAX_SPAN) ||
      this.pending.size >= MAX_INCREMENTS ||
      this.#bytes >= MAX_BYTES
    );
  }

  add(entry: Entry): void {
    this.pending.add(entry);
    this.#bytes += Buffer.byteLength(entry.json);
  }

  /** `ordered` selects the increments that must count in order with others of their key. */
  startRequest(ids: RequestIds, ordered?: (increment: Increment) => boolean): RequestIdentity {
    this.sent = (ordered ? this.#inOrder(ordered) : [...this.pending]).slice(0, this.#maxSent);
    return (this.identity = ids.take());
  }

  /**
   * Defers each key from its first switch between increments with and without a time. A server
   * counts the two kinds of one request separately, in either order.
   */
  #inOrder(ordered: (increment: Increment) => boolean): Entry[] {
    const timed = new Map<string, boolean>();
    const deferred = new Set<string>();
    const ready: Entry[] = [];
    let scanned = 0;
    for (const entry of this.pending) {
      if (scanned++ > MAX_SCANNED_PER_SENT * ready.length) {
        break;
      }
      const { key, time } = entry.increment;
      if (!deferred.has(key) && ordered(entry.increment)) {
        if (timed.get(key) === (time === undefined)) {
          deferred.add(key);
        }
        timed.set(key, time !== undefined);
      }
      if (!deferred.has(key)) {
        ready.push(entry);
      }
    }
    return ready;
  }

  endRequest(ids: RequestIds): void {
    if (this.identity) {
      ids.release(this.identity);
    }
    this.identity = this.cluster = this.firstAge = undefined;
    this.sent = [];
  }

  mayHaveCounted(): boolean {
    return this.sent.some((entry) => entry.result ?? entry.inDoubt);
  }

  body(): string {
    return `[${this.sent.map((entry) => entry.json).join()}]`;
  }

  /** Sets the results that an attempt has made final. */
  update({ status, document, error, retryable, sent, cluster }: Attempt): void {
    const { applied, duplicate = 0, in_doubt = 0 } = document;
    const rows = new Map(Array.isArray(document.rows) ? document.rows.map((row) => [row.index, row]) : []);
    if (error && rows.size === 0) {
      const unknown = status === 0 ? sent : status >= 500 && (status !== 507 || retryable);
      const mayHaveCounted = applied === undefined ? unknown : applied + duplicate + in_doubt > 0;
      for (const entry of this.sent) {
        entry.inDoubt ||= mayHaveCounted;
      }
    } else {
      // An increment without a row has counted, but only if the response accounts for all of them.
      const notCounted = [...rows.values()].filter((row) => row.outcome !== "duplicate").length;
      const unlisted = (applied ?? 0) + duplicate + notCounted === this.sent.length ? "applied" : "in_doubt";
      this.sent.forEach((entry, index) => {
        const { outcome = unlisted, reason = "INTERNAL", message } = rows.get(index) ?? {};
        entry.rejection = undefined;
        const counted = outcome === "applied" || outcome === "duplicate";
        if (entry.field && (counted || reason === "ABOVE_MAXIMUM")) {
          entry.returned ??= document[entry.field]?.[index] ?? undefined;
          entry.denied ??= !counted;
          entry.result ??=
            entry.returned === undefined
              ? new TallyringError("INTERNAL", `the response has no ${entry.field}`, counted)
              : "applied";
        } else if (counted) {
          // An earlier attempt of this request also makes an increment a duplicate.
          entry.result ??= entry.inDoubt || !entry.increment.eventId ? "applied" : outcome;
        } else if (outcome === "rejected") {
          entry.rejection = new TallyringError(reason, message ?? `the server rejected the increment: ${reason}`);
          if (!error) {
            entry.result ??= entry.rejection;
          }
        } else if (outcome !== "left_out" && reason !== "DISK_FULL") {
          // On a full disk, only an earlier attempt may have counted, and the entry knows of those.
          entry.inDoubt = true;
        }
      });
    }
    // Smaller requests have other ids, so the server would not deduplicate them.
    if (status === 413 && this.sent.length > 1 && !this.mayHaveCounted()) {
      this.#maxSent = Math.ceil(this.sent.length / 2);
    } else if (!retryable) {
      this.fail(error?.reason ?? "INTERNAL", error?.message ?? "the response has no final outcome", this.sent);
    } else if (this.mayHaveCounted()) {
      this.cluster ??= cluster;
    }
  }

  /** Fails the increments that have no result. */
  fail(reason: string, message: string, entries: Iterable<Entry> = this.pending): void {
    const inFlight = new Set(this.inFlight?.sent ? this.sent : []);
    let failed: TallyringError | undefined, inDoubt: TallyringError | undefined;
    for (const entry of entries) {
      entry.result ??=
        entry.inDoubt || inFlight.has(entry)
          ? (inDoubt ??= new TallyringError(reason, `${message}; the increment may have counted`, true))
          : (entry.rejection ?? (failed ??= new TallyringError(reason, message)));
    }
  }
}
