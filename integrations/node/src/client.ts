import { type AttributesResult, type AttributeUpdates, sendUpdates } from "./attributes.js";
import { type Batch, type Entry, MAX_SPAN } from "./batch.js";
import { clock } from "./clock.js";
import { Decider } from "./decider.js";
import type { MetricOptions, NamespaceOptions, NamespaceUpdate } from "./definitions.js";
import { closedError, invalid, TallyringError } from "./error.js";
import { hasExited } from "./exit.js";
import { FailureReporter } from "./failure-reporter.js";
import { type IncrementOptions, type Outcome, serialize } from "./increment.js";
import { type CallOptions, type ClientOptions, inRange, MAX_DEADLINE, MAX_TIMER } from "./options.js";
import { general, normalize, type Route } from "./parameters.js";
import type { Anomalies, Count, Counts, Query, QueryParameters, Ranking, Ranks, Result } from "./queries.js";
import type { Quota, QuotaDecision, Quotas } from "./quota.js";
import { Recorder, type RecorderSettings } from "./recorder.js";
import { type Fetched, SharedResults } from "./shared-results.js";
import { backoff, type Request, Transport } from "./transport.js";
import { wait } from "./wait.js";

/** A longer query is sent in a body. nginx limits a URI to 8 KiB by default. */
const MAX_QUERY_IN_URI = 6_000;
/** The retry budget of the queries that a server sheds: 100 retries, and one more per 10 successes. */
const [MAX_RETRIES, RETRIES_PER_SUCCESS] = [100, 0.1];

type QueryOptions = QueryParameters & CallOptions;
type RankingOptions = QueryOptions & Pick<Query, "key">;
type Ungrouped<T> = T & { by?: never; step?: never };

/** Records and queries the counts of one namespace. Create one client and share it. */
export class Client {
  readonly #settings: RecorderSettings;
  readonly #transport: Transport;
  readonly #reporter: FailureReporter;
  readonly #recorder: Recorder;
  readonly #decider: Decider;
  readonly #shared = new SharedResults<Result>();
  #retries = MAX_RETRIES;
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
      ordered: options.ordered ?? false,
      exitTimeout: inRange("exitTimeout", exitTimeout, 0, MAX_TIMER),
    };
    this.#transport = new Transport(options);
    this.#reporter = new FailureReporter(options.onFailure);
    this.#recorder = new Recorder(this.#transport, this.#reporter, this.#settings);
    this.#decider = new Decider(this.#transport, this.#settings);
  }

  /** The number of quota checks that were allowed without a decision. */
  get failedOpen(): number {
    return this.#decider.failed.open;
  }

  /** The number of quota checks that were denied without a decision. */
  get failedClosed(): number {
    return this.#decider.failed.closed;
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
    const { signal, timeout = this.#settings.deadline, ...fields } = options;
    const entry: Entry = { json: serialize(metric, key, fields), increment: { metric, key }, field: "counts" };
    if (Object.keys(fields.amounts ?? {}).length > 1) {
      throw new TallyringError("BAD_PARAMETER", "amounts: several (expected: one, to return a count)");
    }
    let remaining = timeout;
    const earlier = this.#recorder.earlier({ ...fields, metric, key });
    if (earlier.size > 0) {
      const start = clock.now();
      await this.#awaitEarlier(earlier, { signal, timeout });
      remaining = Math.max(0, timeout - Math.floor(clock.now() - start));
    }
    await this.#decider.decide(entry, remaining, signal);
    return entry.returned as Count;
  }

  /**
   * Counts an increment only if the key stays within a quota. Without a decision within the timeout
   * (default: 1 s), the result has a `failure`. An invalid call, such as one with an unknown metric, rejects.
   */
  tryAcquire(
    metric: string,
    key: string,
    options: (Quota | Quotas) & IncrementOptions & CallOptions,
  ): Promise<QuotaDecision> {
    return this.#decider.acquire(metric, key, options);
  }

  /**
   * Sets attributes of any number of keys, in order, and resolves when they are durable. The timeout is per request.
   * A rejected update fails the call, and earlier requests stay applied. With `partial`, `rows` reports it instead.
   */
  setAttributes(
    updates: AttributeUpdates,
    { partial = false, ...call }: { partial?: boolean } & CallOptions = {},
  ): Promise<AttributesResult> {
    const path = `${this.#settings.path}/attributes${partial ? "?partial=true" : ""}`;
    return sendUpdates(updates, (body) => this.#call({ path, body }, call) as Promise<Partial<AttributesResult>>);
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
    this.#closed = this.#decider.closed = true;
    const drain = (recorder: Recorder): Promise<void> =>
      wait({ signal, timeout }, (resolve) => recorder.flush(resolve), closedError);
    await Promise.all([drain(this.#recorder), drain(this.#decider.recorder)]).catch(() => {
      this.#recorder.abandon("the client was closed");
      this.#decider.recorder.abandon("the client was closed");
    });
    this.#transport.close();
    this.#reporter.summarize();
    this.#decider.reporter.summarize();
  }

  /** Runs any query. */
  async query(query: Query & CallOptions): Promise<Result> {
    const [call, parameters] = split(query);
    return this.#post(`${this.#settings.path}/query?numbers=text`, call, normalize(parameters));
  }

  /** Returns the top keys in `items`, or groups in `rows` or `points`. With `key`, it ranks only those. */
  topK(metric: string, options?: Ungrouped<RankingOptions>): Promise<Ranking>;
  topK(metric: string, options?: RankingOptions): Promise<Result>;
  topK(metric: string, options?: RankingOptions): Promise<Result> {
    return this.#get(metric, "top-k", options);
  }

  /** Returns a key's `count`, which includes every acknowledged increment. */
  count(metric: string, key: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "counts", { ...options, key });
  }

  /** Returns up to 1,000 keys in `items`, in the given order, each with its `count`. */
  counts(metric: string, keys: readonly string[], options?: QueryOptions): Promise<Counts>;
  async counts(metric: string, keys: readonly string[], options?: QueryOptions): Promise<Omit<Result, "items">> {
    const none: Counts = { items: [] };
    return keys.length === 0 ? none : this.query({ ...options, metric, counts_of: keys });
  }

  /** Returns a key's `rank`, with neighbors in `above` and `below`. */
  rank(metric: string, key: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "ranks", { ...options, key });
  }

  /** Returns the `rank` of a value of a label among its other values, with neighbors in `above` and `below`. */
  rankOfValue(metric: string, label: string, value: string, options?: QueryOptions): Promise<Result> {
    return this.query({ ...options, metric, by: label, value });
  }

  /** Returns up to 1,000 keys in `items`, in the given order, each with its `rank` among all keys. */
  ranks(metric: string, keys: readonly string[], options?: QueryOptions): Promise<Ranks>;
  async ranks(metric: string, keys: readonly string[], options?: QueryOptions): Promise<Omit<Result, "items">> {
    const none: Ranks = { items: [] };
    return keys.length === 0 ? none : this.query({ ...options, metric, ranks_of: keys });
  }

  /** Returns a page of the ranking in `items`, and a `next_page_token` unless it is the last. */
  ranking(metric: string, options?: Ungrouped<RankingOptions>): Promise<Ranking>;
  ranking(metric: string, options?: RankingOptions): Promise<Result>;
  ranking(metric: string, options?: RankingOptions): Promise<Result> {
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
  trending(metric: string, options?: Ungrouped<QueryOptions>): Promise<Ranking>;
  trending(metric: string, options?: QueryOptions): Promise<Result>;
  trending(metric: string, options?: QueryOptions): Promise<Result> {
    return this.#get(metric, "trending", options);
  }

  /** Returns the unusual hours or days of a key, or of the total without one, in `items`. */
  anomalies(metric: string, options?: QueryOptions & { key?: string }): Promise<Anomalies>;
  anomalies(metric: string, options?: QueryOptions): Promise<Omit<Result, "items">> {
    return this.#get(metric, "anomalies", options);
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
    await this.#post("/v1/namespaces", ...split({ ...options, name }));
  }

  /** Changes the settings of a namespace, or declares more `attributes`. */
  async updateNamespace(name: string, options: NamespaceUpdate & CallOptions): Promise<void> {
    const [call, fields] = split(options);
    const path = `/v1/namespaces/${encodeURIComponent(name)}`;
    await this.#call({ path, method: "PATCH", body: JSON.stringify(fields) }, call);
  }

  /** Creates a metric in the client's namespace. Succeeds if it exists with the same definition. */
  async createMetric(name: string, options?: MetricOptions & CallOptions): Promise<void> {
    await this.#post(`${this.#settings.path}/metrics`, ...split({ ...options, name }));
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
      return this.#recorder.bufferFull;
    }
    try {
      const entry = { json: serialize(metric, key, options), increment: { ...options, metric, key }, waiter };
      // The caller may reuse its object before the batch is sent.
      entry.increment.amounts &&= { ...entry.increment.amounts };
      this.#recorder.add(entry);
      return entry;
    } catch (cause) {
      return cause instanceof TallyringError
        ? cause
        : new TallyringError("BAD_PARAMETER", "cannot serialize the increment", false, { cause });
    }
  }

  #awaitEarlier(batches: Set<Batch>, call: CallOptions): Promise<void> {
    const late = (): TallyringError =>
      new TallyringError("DEADLINE", "earlier increments were not acknowledged in time");
    return wait(call, (resolve) => this.#recorder.flush(resolve, batches), late);
  }

  async #get(metric: string, route: Route, options: Query & CallOptions = {}): Promise<Result> {
    const [call, given] = split(options);
    const parameters = normalize(given);
    if (Array.isArray(parameters.key) && parameters.key.length === 0) {
      if (!["top-k", "ranking"].includes(route) || parameters.by || parameters.step) {
        throw new TallyringError("BAD_PARAMETER", "key: [] (expected: at least one key)");
      }
      return { items: [], next_page_token: null };
    }
    const search = new URLSearchParams({ numbers: "text" });
    for (const [name, values] of Object.entries(parameters)) {
      for (const value of [values].flat()) {
        search.append(name, String(value));
      }
    }
    // The server reads a plus sign in `score` as itself, not as a space.
    const encoded = search.toString().replaceAll("+", "%20");
    if (encoded.length > MAX_QUERY_IN_URI) {
      return this.query({ ...general(route, parameters), ...call, metric });
    }
    return this.#call(
      { path: `${this.#settings.path}/metrics/${encodeURIComponent(metric)}/${route}?${encoded}` },
      call,
    );
  }

  async #post(path: string, call: CallOptions, fields: object): Promise<Result> {
    const body = JSON.stringify(fields, (_, value: unknown) => (typeof value === "bigint" ? String(value) : value));
    // The server accepts a minimum only as a number literal, which it parses exactly.
    return this.#call({ path, body: body.replace(/"minimum":"(-?\d+(?:\.\d+)?)"/g, '"minimum":$1') }, call);
  }

  /** Sends an idempotent request until it succeeds, fails finally or times out. */
  #call(request: Request, { signal, timeout = this.#settings.deadline }: CallOptions): Promise<Result> {
    const cancellation = new AbortController();
    let lastError: TallyringError | undefined;
    const retry = async (): Promise<Fetched<Result>> => {
      for (let failures = 1; !this.#closed; failures++) {
        const attempt = await this.#transport.send(request, cancellation.signal);
        const { document, error, retryable, retryAfter } = attempt;
        if (!error) {
          this.#retries = Math.min(MAX_RETRIES, this.#retries + RETRIES_PER_SUCCESS);
          return [document as Result, attempt.cacheControl];
        }
        const shed = document.limit === "load";
        if (!retryable || (shed && this.#retries < 1)) {
          throw error;
        }
        this.#retries -= shed ? 1 : 0;
        lastError = error;
        await clock.sleep(Math.max(retryAfter, backoff(failures)), undefined, { signal: cancellation.signal });
      }
      throw closedError();
    };
    return wait(
      { signal, timeout },
      (resolve, reject) => {
        const query = `${request.path} ${request.body ?? ""}`;
        (this.#closed ? Promise.reject(closedError()) : this.#shared.get(query, retry)).then(resolve, reject);
        return () => {
          cancellation.abort();
        };
      },
      () => {
        const cause = lastError ? ` (last error: ${lastError.message})` : "";
        return new TallyringError("DEADLINE", `the call timed out after ${timeout} ms${cause}`);
      },
    );
  }
}

function split<T extends CallOptions>({ signal, timeout, ...fields }: T): [CallOptions, Omit<T, keyof CallOptions>] {
  return [{ signal, timeout }, fields];
}
