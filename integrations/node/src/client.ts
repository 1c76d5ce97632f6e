import { setTimeout as sleep } from "node:timers/promises";
import { type Entry, MAX_SPAN } from "./batch.js";
import {
  countOf,
  type Decision,
  DECISION_ROUTE,
  decisionBody,
  type Quota,
  quotaOf,
  type QuotaResult,
} from "./decision.js";
import type { MetricOptions, NamespaceOptions } from "./definitions.js";
import { invalid, TallyringError } from "./error.js";
import { hasExited } from "./exit.js";
import { FailureReporter } from "./failure-reporter.js";
import { type IncrementOptions, type Outcome, serialize } from "./increment.js";
import { type CallOptions, type ClientOptions, inRange, MAX_TIMER } from "./options.js";
import type { Count, Query, QueryParameters, Result } from "./queries.js";
import { Recorder, type RecorderSettings } from "./recorder.js";
import { RequestIds } from "./request-ids.js";
import { backoff, type Request, Transport } from "./transport.js";
import { wait } from "./wait.js";

/** Half of the hour for which the server deduplicates a request id. */
const MAX_DEADLINE = 1_800_000;

type QueryOptions = QueryParameters & CallOptions;

/** Records and queries the counts of one namespace. Create one client and share it. */
export class Client {
  readonly #settings: RecorderSettings;
  readonly #transport: Transport;
  readonly #reporter: FailureReporter;
  readonly #recorder: Recorder;
  readonly #requestIds = new RequestIds();
  // Shared, because a stack trace for each dropped increment would slow the caller in an outage.
  readonly #bufferFull: TallyringError;
  #closed = false;

  /** Does no I/O, so it succeeds while the cluster is down. */
  constructor(options: ClientOptions = {}) {
    if (typeof options !== "object" || Array.isArray(options)) {
      throw invalid("BAD_PARAMETER", "options", options, 'an object such as { servers: "127.0.0.1:7070" }');
    }
    const {
      namespace = "default",
      deadline = 120_000,
      maxBuffered = 100_000,
      linger = 5,
      exitTimeout = 5_000,
    } = options;
    this.#settings = {
      path: `/v1/namespaces/${encodeURIComponent(namespace)}`,
      deadline: inRange("deadline", deadline, 1, MAX_DEADLINE),
      maxBuffered: inRange("maxBuffered", maxBuffered, 1, Number.MAX_SAFE_INTEGER),
      linger: inRange("linger", linger, 0, MAX_SPAN),
      exitTimeout: inRange("exitTimeout", exitTimeout, 0, MAX_TIMER),
    };
    this.#transport = new Transport(options);
    this.#reporter = new FailureReporter(options.onFailure);
    this.#recorder = new Recorder(this.#transport, this.#reporter, this.#settings);
    this.#bufferFull = new TallyringError(
      "BUFFER_FULL",
      `the buffer of ${maxBuffered} increments is full; check the cluster, or raise maxBuffered`,
    );
  }

  /** Records an increment in the background. Never blocks or throws; failures go to `onFailure`. */
  record(metric: string | null, key: string, options: IncrementOptions = {}): void {
    const entry = this.#add(metric, key, options);
    if (entry instanceof TallyringError) {
      this.#reporter.report({ ...options, metric, key }, entry);
    }
  }

  /** As `record`, but returns false and reports nothing if the buffer is full. */
  tryRecord(metric: string | null, key: string, options?: IncrementOptions): boolean {
    if (this.#recorder.isFull()) {
      return false;
    }
    this.record(metric, key, options);
    return true;
  }

  /**
   * Records an increment and resolves when it is durable. A signal or a timeout ends only the wait:
   * the increment stays buffered, and a later failure goes to `onFailure`.
   */
  recordAsync(metric: string | null, key: string, options: IncrementOptions & CallOptions = {}): Promise<Outcome> {
    // Options that are not an object must reach the validation unchanged.
    const [call, fields] = typeof options === "object" ? split({ ...options }) : [{}, options];
    return wait(
      call,
      (resolve, reject) => {
        const entry = this.#add(metric, key, fields, { resolve, reject });
        if (entry instanceof TallyringError) {
          throw entry;
        }
        return () => (entry.waiter = undefined);
      },
      () => new TallyringError("DEADLINE", "the timeout passed; the increment may still count", true),
    );
  }

  /** Records an increment at once, and returns the key's all-time count right after it. */
  async recordAndCount(metric: string, key: string, options: IncrementOptions & CallOptions = {}): Promise<Count> {
    const [call, fields] = split(options);
    const earlier = this.#recorder.needsOrder({ ...fields, metric, key }) ? this.#recorder.pendingValues() : undefined;
    return countOf(await this.#decide(serialize(metric, key, fields), undefined, call, earlier));
  }

  /**
   * Counts an increment only if the key stays within a quota. Without a decision within the timeout
   * (default: 1 s), the result has a `failure`. An invalid call, such as one with an unknown metric, rejects.
   */
  async tryAcquire(metric: string, key: string, options: Quota & IncrementOptions & CallOptions): Promise<QuotaResult> {
    const { maximum, per, last, failOpen = false, signal, timeout = 1_000, ...fields } = options;
    try {
      return quotaOf(await this.#decide(serialize(metric, key, fields), { maximum, per, last }, { signal, timeout }));
    } catch (failure) {
      if (!(failure instanceof TallyringError && failure.inDoubt)) {
        throw failure;
      }
      return { allowed: failOpen, failure };
    }
  }

  /** Resolves when every earlier increment is durable, or its failure has been reported. */
  flush(options: CallOptions = {}): Promise<void> {
    return wait(
      options,
      (resolve) => this.#recorder.flush(resolve),
      () => new TallyringError("DEADLINE", "the timeout of the flush passed; the increments stay buffered", true),
    );
  }

  /** Flushes until the signal or the timeout (default: `exitTimeout`), and reports the rest. */
  async close({ signal, timeout = this.#settings.exitTimeout }: CallOptions = {}): Promise<void> {
    this.#closed = true;
    await this.flush({ signal, timeout }).catch(() => {
      this.#recorder.abandon("the client was closed");
    });
    this.#transport.close();
    this.#reporter.summarize();
  }

  /** Runs any query. */
  query(query: Query & CallOptions): Promise<Result> {
    return this.#post(`${this.#settings.path}/query?numbers=text`, query);
  }

  /** Returns the top keys in `items`, or groups in `rows` or `points`. With `key`, it ranks only those. */
  topK(metric: string, options?: QueryOptions & Pick<Query, "key">): Promise<Result> {
    return this.#get(metric, "top-k", options);
  }

  /** Returns a key's `count`, which includes every acknowledged increment. */
  count(metric: string, key: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "counts", { ...options, key });
  }

  /** Returns a key's `rank`, with neighbors in `above` and `below`. */
  rank(metric: string, key: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "ranks", { ...options, key });
  }

  /** Returns a page of the ranking in `items`, and a `next_page_token` unless it is the last. */
  ranking(metric: string, options?: QueryOptions & Pick<Query, "key">): Promise<Result> {
    return this.#get(metric, "ranking", options);
  }

  /** Returns the `points` of a key, or of the total without one. */
  series(metric: string, options?: QueryOptions & { key?: string }): Promise<Result> {
    return this.#get(metric, "series", options);
  }

  /** Returns the `total` over keys, and with `by` its breakdown in `rows`. */
  total(metric: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "total", options);
  }

  /** Returns the fastest-growing keys in `items`. */
  trending(metric: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "trending", options);
  }

  /** Returns `cohorts`: users by their first and later active steps. */
  cohorts(metric: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "cohorts", options);
  }

  /** Returns `steps`: the users who reached each of the metrics in order. */
  funnel(steps: readonly string[], options?: QueryOptions): Promise<Result> {
    return this.query({ ...options, steps });
  }

  /** Creates a namespace. Succeeds if it exists with the same definition. */
  async createNamespace(name: string, options?: NamespaceOptions & CallOptions): Promise<void> {
    await this.#post("/v1/namespaces", { ...options, name });
  }

  /** Creates a metric in the client's namespace. Succeeds if it exists with the same definition. */
  async createMetric(name: string, options?: MetricOptions & CallOptions): Promise<void> {
    await this.#post(`${this.#settings.path}/metrics`, { ...options, name });
  }

  #add(
    metric: string | null,
    key: string,
    options: IncrementOptions,
    waiter?: Entry["waiter"],
  ): Entry | TallyringError {
    if (this.#closed || hasExited()) {
      return closedError();
    }
    if (this.#recorder.isFull()) {
      return this.#bufferFull;
    }
    try {
      const entry = { json: serialize(metric, key, options), increment: { ...options, metric, key }, waiter };
      this.#recorder.add(entry);
      return entry;
    } catch (cause) {
      return cause instanceof TallyringError
        ? cause
        : new TallyringError("BAD_PARAMETER", "cannot serialize the increment", false, { cause });
    }
  }

  async #decide(event: string, quota: Quota | undefined, call: CallOptions, after?: Promise<void>): Promise<Decision> {
    const identity = this.#requestIds.take();
    try {
      const path = `${this.#settings.path}${DECISION_ROUTE}&sequence=${identity.sequence}`;
      return await this.#call({ path, body: decisionBody(identity.requestId, event, quota) }, call, true, after);
    } finally {
      this.#requestIds.release(identity);
    }
  }

  async #get(metric: string, route: string, options: Query & CallOptions = {}): Promise<Result> {
    const [call, parameters] = split(options);
    const search = new URLSearchParams({ numbers: "text" });
    for (const [name, values] of Object.entries<Query[keyof Query]>(parameters)) {
      for (const value of [values ?? []].flat()) {
        search.append(name, value instanceof Date ? value.toISOString() : String(value));
      }
    }
    // The server reads a plus sign in `score` as itself, not as a space.
    const encoded = search.toString().replaceAll("+", "%20");
    return this.#call(
      { path: `${this.#settings.path}/metrics/${encodeURIComponent(metric)}/${route}?${encoded}` },
      call,
    );
  }

  async #post(path: string, options: CallOptions & (Query | { name: string })): Promise<Result> {
    const [call, fields] = split(options);
    const body = JSON.stringify(fields, (_, value: unknown) => (typeof value === "bigint" ? String(value) : value));
    // The server accepts a minimum only as a number literal, which it parses exactly.
    return this.#call({ path, body: body.replace(/"minimum":"(-?\d+(?:\.\d+)?)"/g, '"minimum":$1') }, call);
  }

  /** Sends an idempotent request until it succeeds, fails finally or times out. */
  #call<T = Result>(
    request: Request,
    { signal, timeout = this.#settings.deadline }: CallOptions,
    isWrite = false,
    after?: Promise<void>,
  ): Promise<T> {
    const cancellation = new AbortController();
    let lastError: TallyringError | undefined;
    const retry = async (): Promise<T> => {
      if (after) {
        await after;
        cancellation.signal.throwIfAborted();
      }
      for (let failures = 1; !this.#closed; failures++) {
        const attempt = await this.#transport.send(request, cancellation.signal);
        const { document, error, retryable, retryAfter } = attempt;
        request.cluster ??= attempt.sent ? attempt.cluster : undefined;
        if (!error) {
          return document as T;
        }
        if (!retryable) {
          throw error.reason === "SESSION_EXPIRED" ? new TallyringError(error.reason, error.message, isWrite) : error;
        }
        lastError = error;
        await sleep(Math.max(retryAfter, backoff(failures)), undefined, { signal: cancellation.signal });
      }
      throw closedError();
    };
    return wait(
      { signal, timeout },
      (resolve, reject) => {
        retry().then(resolve, reject);
        return () => {
          cancellation.abort();
        };
      },
      () => {
        const cause = lastError ? ` (last error: ${lastError.message})` : "";
        return new TallyringError("DEADLINE", `the call timed out after ${timeout} ms${cause}`, isWrite);
      },
    );
  }
}

function split<T extends CallOptions>({ signal, timeout, ...fields }: T): [CallOptions, Omit<T, keyof CallOptions>] {
  return [{ signal, timeout }, fields];
}

function closedError(): TallyringError {
  return new TallyringError("CLIENT_CLOSED", "the client is closed, or the process is exiting");
}
