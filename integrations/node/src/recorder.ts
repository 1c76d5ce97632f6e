import { Batch, type Entry, MAX_SPAN } from "./batch.js";
import { clock } from "./clock.js";
import { closedError, describe, TallyringError } from "./error.js";
import { type ExitHook, hasExited, listenForExit, setExitHook } from "./exit.js";
import type { FailureReporter } from "./failure-reporter.js";
import type { Increment } from "./increment.js";
import { RequestIds } from "./request-ids.js";
import { type Attempt, backoff, type Transport } from "./transport.js";
import { wait } from "./wait.js";

/** A batch covers 100 ms, so a backlog grows at any rate once a request takes this many times as long. */
const MAX_IN_FLIGHT = 32;
/** The limit on the total size in flight, in full batches. */
const MAX_FILL_IN_FLIGHT = 8;
/** A batch of decisions is sent at once unless more than this many are pending. */
const PIPELINE = 2;

export interface RecorderSettings {
  /** The namespace's route. */
  path: string;
  deadline: number;
  maxBuffered: number;
  linger: number;
  exitTimeout: number;
  ordered: boolean;
  /** Whether its callers wait for decisions. Their timeouts then limit the batches in flight. */
  decides?: boolean;
}

/**
 * Buffers increments in batches, and sends each batch until its increments have a result.
 *
 * All sending starts from one unreferenced timer, so `add` does no I/O. If the server as a whole
 * fails, sending pauses, and then one batch probes it. If only some ranges fail, only the batch
 * backs off.
 *
 * Batches with gauges are sent one at a time. A batch counts at its arrival minus its age, which is
 * late by its time in transit, so the next one measures its age from no earlier than that.
 *
 * Additions commute. A batch with a subtraction is a barrier: it is the only one in flight.
 */
export class Recorder implements ExitHook {
  /** Shared, because a stack trace for each dropped increment would slow the caller in an outage. */
  readonly bufferFull: TallyringError;
  /** When the server last rejected a batch because of the namespace's load. */
  shedAt = -Infinity;
  readonly #transport: Transport;
  readonly #reporter: FailureReporter;
  readonly #settings: RecorderSettings;
  /** The batches with undelivered results, oldest first. */
  readonly #batches = new Set<Batch>();
  /** For each waiting flush, the batches that it still waits for. */
  readonly #flushes = new Map<() => void, Set<Batch>>();
  readonly #requestIds = new RequestIds();
  readonly #isGauge = new Map<string | null, boolean>();
  #newest: Batch | undefined;
  #buffered = 0;
  readonly #inFlight = new Set<Batch>();
  #timer: NodeJS.Timeout | undefined;
  #wakeAt = Infinity;
  /** Consecutive failures of the server as a whole. */
  #failures = 0;
  #pausedUntil = 0;
  #valuesUntil = 0;
  #lastError: TallyringError | undefined;
  #exitTimer: NodeJS.Timeout | undefined;
  /** Prevents endless flushing at exit if the failure handler records. */
  #exitFlushFailed = false;

  constructor(transport: Transport, reporter: FailureReporter, settings: RecorderSettings) {
    this.#transport = transport;
    this.#reporter = reporter;
    this.#settings = settings;
    this.bufferFull = new TallyringError(
      "BUFFER_FULL",
      `the buffer of ${settings.maxBuffered} increments is full; check the cluster, or raise maxBuffered`,
    );
    listenForExit();
  }

  isFull(): boolean {
    return this.#buffered >= this.#settings.maxBuffered;
  }

  /** Buffers an increment. The caller has checked that the buffer is not full. */
  add(entry: Entry, timeout = Infinity): Batch {
    const now = clock.now();
    let batch = this.#newest;
    if (batch === undefined || batch.isSealed(now)) {
      batch = this.#newest = new Batch(now, now + this.#settings.linger);
      this.#batches.add(batch);
      setExitHook(this, true);
    }
    batch.add(entry);
    if (this.#isBarrier(entry.increment)) {
      batch.barrier = true;
      for (const metric of subtractedMetrics(entry.increment)) {
        batch.bounded.add(metric);
      }
    }
    if (this.#needsOrder(entry.increment)) {
      batch.hasValues = true;
      batch.origin = now;
    }
    this.#buffered++;
    if (batch.pending.size === 1 || (entry.waiter && batch.notBefore > now) || timeout < batch.timeout) {
      batch.timeout = Math.min(batch.timeout, timeout);
      batch.notBefore = entry.waiter ? now : batch.notBefore;
      this.#wake(batch.notBefore);
    }
    return batch;
  }

  /** Drops an entry. After the first attempt, the retries for the others still carry it. */
  withdraw(batch: Batch, entry: Entry): void {
    if (batch.pending.delete(entry)) {
      this.#buffered--;
      if (batch.pending.size === 0) {
        this.#deliver(batch);
      }
    }
  }

  /** Names the last retryable error, as the end of a message. */
  cause(): string {
    return this.#lastError ? ` (last error: ${this.#lastError.message})` : "";
  }

  /** Calls `done` when the results of all earlier increments are delivered. Returns a cancel function. */
  flush(done: () => void, batches = new Set(this.#batches)): () => void {
    if (batches.size === 0) {
      done();
    } else {
      this.#flushes.set(done, batches);
      this.#sendNow();
    }
    return () => this.#flushes.delete(done);
  }

  /** The batches that must count before an increment that is sent at once. */
  earlier(increment: Increment): Set<Batch> {
    const [barrier, gauge] = [this.#isBarrier(increment), this.#needsOrder(increment)];
    return new Set([...this.#batches].filter((batch) => barrier || batch.barrier || (gauge && batch.hasValues)));
  }

  #isBarrier(increment: Increment): boolean {
    return !this.#settings.decides && (this.#settings.ordered || subtractedMetrics(increment).length > 0);
  }

  /** Selects the increments whose order within a batch matters, if there are any. */
  #orderedIn(batch: Batch): ((increment: Increment) => boolean) | undefined {
    if (batch.barrier && this.#settings.ordered) {
      return () => true;
    }
    return batch.bounded.size === 0
      ? undefined
      : ({ metric, amounts }) => (amounts ? Object.keys(amounts) : [metric]).some((name) => batch.bounded.has(name));
  }

  /** Whether an increment may set a `last` metric, as far as responses have shown. */
  #needsOrder({ metric, value, amounts }: Increment): boolean {
    return amounts
      ? Object.keys(amounts).some((name) => this.#isGauge.get(name) ?? true)
      : value !== undefined && (this.#isGauge.get(metric) ?? true);
  }

  /** Fails every buffered increment, synchronously. */
  abandon(event: string): void {
    for (const batch of [...this.#batches]) {
      this.#fail(batch, "CLIENT_CLOSED", event);
    }
  }

  beforeExit(): void {
    if (!this.#exitFlushFailed) {
      this.#exitTimer ??= clock.setTimeout(() => {
        this.#exitTimer = undefined;
        this.#exitFlushFailed = true;
        this.abandon("the exit timeout passed");
      }, this.#settings.exitTimeout);
      this.#sendNow();
    }
  }

  beforeKill(): Promise<void> {
    return wait({ timeout: this.#settings.exitTimeout }, (resolve) => this.flush(resolve), closedError);
  }

  exit(): void {
    this.abandon("the process exited");
  }

  #sendNow(): void {
    if (this.#newest?.attempts === 0) {
      this.#newest.notBefore = 0;
    }
    this.#wake(0);
  }

  #wake(time: number): void {
    if (time < this.#wakeAt) {
      this.#wakeAt = time;
      clock.clearTimeout(this.#timer);
      const delay = Math.max(0, Math.ceil(time - clock.now()));
      const dispatch = (): void => {
        this.#wakeAt = Infinity;
        try {
          this.#dispatch();
        } catch (bug) {
          // No timer is left that would send or expire them.
          this.#failUnexpectedly([...this.#batches], bug);
        }
      };
      // A timer waits for at least 1 ms.
      if (delay === 0 && this.#settings.decides) {
        clock.setImmediate(dispatch);
      } else {
        this.#timer = clock.setTimeout(dispatch, delay).unref();
      }
    }
  }

  /** Expires and sends the batches that are due, and sets the timer for the next one. */
  #dispatch(): void {
    const { deadline, decides } = this.#settings;
    let next = Infinity;
    let earlierValues = false;
    let earlierBatches = 0;
    let barrier = false;
    for (const batch of [...this.#batches]) {
      const now = clock.now();
      if (now >= batch.created + deadline) {
        this.#fail(batch, "DEADLINE", `the deadline of ${deadline} ms passed`);
        continue;
      }
      next = Math.min(next, batch.created + deadline);
      barrier ||= batch.barrier;
      const waits = (batch.hasValues && earlierValues) || (barrier && earlierBatches > 0);
      earlierBatches++;
      earlierValues ||= batch.hasValues;
      if (waits || batch.inFlight || (!decides && this.#isSaturated())) {
        continue;
      }
      // While a request is in flight, an open batch continues to fill.
      const filling = (decides ? this.#batches.size > PIPELINE : this.#inFlight.size > 0) && !batch.isSealed(now);
      const filled = batch.created + Math.min(MAX_SPAN, batch.timeout / 10);
      const due = Math.max(this.#pausedUntil, filling ? filled : batch.notBefore);
      if (due <= now) {
        this.#send(batch, now).catch((bug: unknown) => {
          this.#inFlight.delete(batch);
          this.#failUnexpectedly([batch], bug);
        });
      } else {
        next = Math.min(next, due);
      }
    }
    this.#wake(next);
  }

  #isSaturated(): boolean {
    return (
      this.#inFlight.size >= (this.#failures > 0 ? 1 : MAX_IN_FLIGHT) ||
      [...this.#inFlight].reduce((sum, batch) => sum + batch.fill(), 0) > MAX_FILL_IN_FLIGHT - 1
    );
  }

  async #send(batch: Batch, now: number): Promise<void> {
    const inFlight = (batch.inFlight = { cancellation: new AbortController(), sent: false as boolean });
    const { signal } = inFlight.cancellation;
    batch.attempts++;
    this.#inFlight.add(batch);
    const { decides } = this.#settings;
    const first = !batch.identity;
    const { requestId, sequence } = batch.identity ?? batch.startRequest(this.#requestIds, this.#orderedIn(batch));
    if (batch.hasValues && first) {
      const gauge = batch.sent.some(({ increment }) => increment.time === undefined && this.#needsOrder(increment));
      batch.gaugeOrigin = gauge ? Math.max(batch.origin, this.#valuesUntil) : undefined;
    }
    const age = Math.floor(now - (batch.gaugeOrigin ?? batch.origin));
    const firstAge = (batch.firstAge ??= age);
    const query = decides ? "returning=count&numbers=text" : `age_ms=${age}`;
    const path = `${this.#settings.path}/events?partial=true&sequence=${sequence}&${query}`;
    // An unavailable range must not hold back the decisions of the others.
    const timeout =
      decides && first && batch.sent.length > 1 ? Math.max(1, Math.floor((batch.timeout - age) * 0.75)) : undefined;
    const request = { path, body: batch.body(), requestId, timeout, onSent: () => (inFlight.sent = true) };
    const attempt = await this.#transport.send({ ...request, cluster: batch.cluster }, signal);
    this.#inFlight.delete(batch);
    batch.inFlight = undefined;
    this.#wake(0);
    if (signal.aborted) {
      return;
    }
    for (const [metric, isGauge] of flags(attempt.gauges)) {
      this.#isGauge.set(metric, isGauge);
    }
    for (const [metric, hasMinimum] of flags(attempt.minimums)) {
      if (!hasMinimum) {
        batch.bounded.delete(metric);
      }
    }
    const { applied = 0, duplicate = 0 } = attempt.document;
    if (batch.gaugeOrigin !== undefined && applied + duplicate > 0) {
      // Any attempt may have counted a duplicate, and the first had the lowest age.
      this.#valuesUntil = Math.max(this.#valuesUntil, clock.now() - (duplicate > 0 ? firstAge : age));
    }
    this.#scheduleRetry(batch, attempt);
    batch.update(attempt);
    if (!attempt.retryable || (decides && first && !attempt.sent)) {
      batch.endRequest(this.#requestIds);
    }
    this.#deliver(batch);
  }

  #scheduleRetry(batch: Batch, { status, document, error, retryable, retryAfter }: Attempt): void {
    const now = clock.now();
    this.#lastError = retryable ? error : undefined;
    if (document.limit === "load") {
      this.shedAt = now;
    }
    this.#exitFlushFailed &&= error !== undefined;
    const onlyThisBatch = status === 500 || (status !== 429 && document.rows !== undefined);
    if (!retryable || onlyThisBatch || this.#settings.decides) {
      this.#failures = 0;
      batch.notBefore = retryable ? now + Math.max(retryAfter, backoff(batch.attempts)) : now;
    } else {
      // Concurrent attempts that fail together count as one failure.
      this.#failures += now >= this.#pausedUntil ? 1 : 0;
      this.#pausedUntil = Math.max(this.#pausedUntil, now + Math.max(retryAfter, backoff(this.#failures)));
    }
  }

  #failUnexpectedly(batches: Batch[], bug: unknown): void {
    const cause = bug instanceof Error ? String(bug) : describe(bug);
    for (const batch of batches) {
      for (const entry of batch.sent) {
        entry.inDoubt = true;
      }
      this.#fail(batch, "INTERNAL", `the client failed unexpectedly (${cause})`);
    }
    if (this.#batches.size > 0) {
      this.#wake(0);
    }
  }

  #fail(batch: Batch, reason: string, event: string): void {
    batch.fail(reason, `${event} before the server acknowledged the increment${this.cause()}`);
    this.#deliver(batch);
  }

  /** Delivers each result once. The failure handler can call the client, or exit the process. */
  #deliver(batch: Batch): void {
    if (this.#newest === batch) {
      this.#newest = undefined;
    }
    for (const entry of batch.pending) {
      const { increment, result, waiter } = entry;
      if (result === undefined) {
        continue;
      }
      batch.pending.delete(entry);
      this.#buffered--;
      if (typeof result === "string") {
        waiter?.resolve(result);
      } else if (waiter && !hasExited()) {
        waiter.reject(result);
      } else {
        this.#reporter.report(increment, result);
      }
    }
    if (batch.pending.size === 0) {
      this.#remove(batch);
    }
  }

  #remove(batch: Batch): void {
    this.#batches.delete(batch);
    batch.inFlight?.cancellation.abort();
    batch.endRequest(this.#requestIds);
    for (const [done, batches] of this.#flushes) {
      if (batches.delete(batch) && batches.size === 0) {
        this.#flushes.delete(done);
        // Runs after the continuations of the awaited increments.
        clock.setImmediate(done);
      }
    }
    if (this.#batches.size === 0) {
      clock.clearTimeout(this.#exitTimer);
      this.#exitTimer = undefined;
      setExitHook(this, false);
    }
  }
}

function subtractedMetrics({ metric, delta = 1, amounts }: Increment): (string | null)[] {
  if (amounts) {
    return Object.keys(amounts).filter((name) => Number(amounts[name]) < 0);
  }
  return Number(delta) < 0 ? [metric] : [];
}

/** Parses a header such as `level=true,bytes=false`. */
function flags(header: string | undefined): [string, boolean][] {
  return (header?.split(",") ?? []).map((pair) => {
    const [metric = "", flag] = pair.split("=");
    return [metric, flag !== "false"];
  });
}
