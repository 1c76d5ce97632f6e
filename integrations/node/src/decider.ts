import { randomUUID } from "node:crypto";
import type { Batch, Entry } from "./batch.js";
import { CircuitBreaker } from "./breaker.js";
import { clock } from "./clock.js";
import { closedError, describe, TallyringError } from "./error.js";
import { hasExited } from "./exit.js";
import { FailureReporter } from "./failure-reporter.js";
import { type IncrementOptions, serialize } from "./increment.js";
import { type CallOptions, MAX_DEADLINE } from "./options.js";
import { decodeQuota, encodeQuota, type Quota, type QuotaDecision, type Quotas, type Usage } from "./quota.js";
import { Recorder, type RecorderSettings } from "./recorder.js";
import type { Transport } from "./transport.js";
import { wait } from "./wait.js";

/** The reasons for which a valid call gets no decision. */
const OUTAGES = [
  "DEADLINE",
  "CLIENT_CLOSED",
  "BUFFER_FULL",
  "TOO_MANY_KEYS",
  "NAMESPACE_FULL",
  "DISK_FULL",
  "INTERNAL",
];

/** No quota fails open for this many milliseconds after the server has shed one. It exceeds the retry delay. */
const FLOOD = 3_000;

const PROBE_TIMEOUT = 1_000;

/**
 * Sends the writes whose callers wait for a count or for the decision on a quota. It has its own
 * recorder, so that no backlog delays them.
 */
export class Decider {
  readonly reporter = new FailureReporter(undefined);
  readonly recorder: Recorder;
  readonly failed = { open: 0, closed: 0 };
  readonly #warned = new Set<string>();
  readonly #breaker = new CircuitBreaker();
  readonly #transport: Transport;
  readonly #path: string;
  closed = false;

  constructor(transport: Transport, settings: RecorderSettings) {
    this.#transport = transport;
    this.#path = settings.path;
    this.recorder = new Recorder(transport, this.reporter, { ...settings, deadline: MAX_DEADLINE, decides: true });
  }

  async acquire(
    metric: string,
    key: string,
    options: Partial<Quota & Quotas> & IncrementOptions & CallOptions,
  ): Promise<QuotaDecision> {
    const { maximum, per, last, start, end, limits, failOpen = false, signal, timeout = 1_000, ...fields } = options;
    const quota = encodeQuota({ maximum, per, last, start, end }, limits);
    const entry: Entry = { json: serialize(metric, key, fields, quota), increment: { metric, key }, field: "quotas" };
    const probe = (): Promise<boolean> => this.#isSilent(serialize(metric, key, { delta: 0 }, quota));
    const skipped = !this.closed && this.#breaker.rejects(probe);
    try {
      if (skipped) {
        signal?.throwIfAborted();
        throw new TallyringError(
          "DEADLINE",
          "not sent, because earlier calls have timed out and no server has responded since",
        );
      }
      await this.decide(entry, timeout, signal);
    } catch (failure) {
      if (!(failure instanceof TallyringError && (failure.inDoubt || OUTAGES.includes(failure.reason)))) {
        throw failure;
      }
      // A flood must not switch off the limiter that is there to stop it.
      const shed = clock.now() - this.recorder.shedAt <= FLOOD;
      const allowed = failOpen && !shed;
      const mode = allowed ? "open" : "closed";
      this.failed[mode]++;
      if (!skipped && (shed || failure.reason !== "DEADLINE" || this.#breaker.timedOut(probe))) {
        this.reporter.log(entry.increment, failure, "", `failed ${mode}`);
      }
      return { allowed, headers: {}, failure };
    }
    this.#breaker.decided();
    const usage = entry.returned as Usage;
    if (usage.warning && !this.#warned.has(metric)) {
      this.#warned.add(metric);
      console.error(`tallyring: quota of ${describe(metric)}: ${usage.warning}`);
    }
    return decodeQuota(!entry.denied, usage);
  }

  /** Sends a read once, without keeping the process alive. A rejection is a response too. */
  async #isSilent(json: string): Promise<boolean> {
    if (this.closed) {
      return false;
    }
    const request = { path: `${this.#path}/events`, body: json, requestId: randomUUID() };
    const { retryable, document } = await this.#transport.send(request, AbortSignal.timeout(PROBE_TIMEOUT));
    return retryable && document.limit !== "load";
  }

  /** Resolves when the entry has its `returned` element. */
  decide(entry: Entry, timeout: number, signal: AbortSignal | undefined): Promise<unknown> {
    let batch: Batch;
    const timedOut = (): TallyringError =>
      new TallyringError(
        "DEADLINE",
        `the call timed out after ${timeout} ms${this.recorder.cause()}`,
        batch.sent.includes(entry),
      );
    return wait(
      { signal, timeout },
      (resolve, reject) => {
        if (this.closed || hasExited()) {
          throw closedError();
        }
        if (this.recorder.isFull()) {
          throw this.recorder.bufferFull;
        }
        entry.waiter = { resolve, reject };
        batch = this.recorder.add(entry, timeout);
        return () => {
          this.recorder.withdraw(batch, entry);
        };
      },
      timedOut,
    );
  }
}
