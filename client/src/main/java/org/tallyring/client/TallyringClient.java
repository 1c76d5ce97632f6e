package org.tallyring.client;

import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.recording.CountedOutcome;
import org.tallyring.client.recording.Recorder;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.NameRules;
import org.tallyring.topology.window.WindowLevel;
import org.tallyring.transport.credential.ShownToken;

/**
 * A connection to a cluster. It records increments in one namespace exactly once, with batching and
 * retries, and reads counts and rankings. Thread-safe.
 *
 * <p>Create one client per process and namespace, and reuse it. It owns connections, threads, and
 * the producer sessions that make retries idempotent. It can be created before the cluster is up,
 * and reconnects after server restarts.
 *
 * <p>Concurrent small reads share one message, and each keeps its own deadline and error. That
 * applies to counts of up to 8 keys, and to ranks with up to 10 neighbors and without groups or
 * steps. An attempt to read times out after at most 10 seconds, and is retried until the deadline.
 * An attempt of a query with groups has the whole deadline.
 *
 * <p>The callbacks of futures run one at a time. Each blocked callback occupies a thread, so use
 * your own executor if many of them block. An exception from a callback or a listener is logged,
 * and does not stop the client.
 *
 * <p>On the module path, also require {@code jdk.unsupported}, or Netty avoids direct buffers.
 */
public final class TallyringClient implements AutoCloseable {

  /** The maximum number of keys in one {@link #count(String, List, WindowSelection)} call. */
  public static final int MAX_KEYS = 10_000;

  /** The maximum number of rows in a top-k result or a page. */
  public static final int MAX_K = Limits.RANKED_KEYS;

  /** Shorter than the usual timeout of a health probe. */
  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(1);

  private final ClientRuntime runtime;
  private final Recorder recorder;
  private final Reader reader;
  private final CountRequests requests;
  private final IncrementValidator validator;

  private TallyringClient(ClientRuntime runtime) {
    this.runtime = runtime;
    recorder = runtime.recorder();
    reader = runtime.reader();
    validator = new IncrementValidator(recorder::countRejected);
    requests = new CountRequests(reader.namespace());
  }

  /** Returns a new builder. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Adds 1 to a key's count, fire-and-forget. It never waits for the network, and blocks only while
   * the buffer is full, for at most {@link Builder#maxBlock}. A failure after it returns is
   * reported to {@link Builder#onFailure}.
   *
   * @throws TallyringException if the increment is invalid (BAD_KEY, BAD_NAME), or if the buffer
   *     stays full or the thread is interrupted while it is (OVERLOADED); the increment was not
   *     recorded
   * @throws IllegalStateException if the client is closed
   */
  public void record(String metric, String key) {
    recorder.record(validator.checked(metric, key));
  }

  /**
   * As {@link #record(String, String)}, for any increment.
   *
   * @throws TallyringException also if the delta is 0 (BAD_DELTA), the event time is outside the
   *     years 1 to 9999 (BAD_EVENT_TIME), or the event id is not 1 to 16 bytes (BAD_EVENT_ID)
   */
  public void record(Increment increment) {
    recorder.record(validator.checked(increment));
  }

  /** As {@link #record(String, String)}, but returns false at once if the buffer is full. */
  public boolean tryRecord(String metric, String key) {
    return recorder.tryRecord(validator.checked(metric, key));
  }

  /** As {@link #record(Increment)}, but returns false at once if the buffer is full. */
  public boolean tryRecord(Increment increment) {
    return recorder.tryRecord(validator.checked(increment));
  }

  /**
   * As {@link #record(Increment)}, but returns the outcome. The increment is sent immediately if no
   * batch is in flight to its shard, and otherwise with the next batch.
   *
   * @return a future that completes when the increment is durable and applied, or fails with a
   *     {@link TallyringException}; its callbacks run on a client thread, which is replaced if one
   *     blocks
   */
  public CompletableFuture<RecordResult> recordAsync(Increment increment) {
    return recorder.recordAsync(validator.checked(increment));
  }

  /**
   * As {@link #recordAsync}, and returns the key's all-time count right after the increment. A
   * retry returns the same count, also after a failover. An amount that rounds to 0 only reads the
   * count.
   *
   * @throws TallyringException also if the increment has several amounts (BAD_PARAMETER)
   */
  public CompletableFuture<RecordedCount> recordAndCount(Increment increment) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        increment.amounts().size() > 1
            ? "amounts: several (expected: one, to return a count)"
            : null);
    CountedOutcome outcome = recorder.recordAndCount(validator.checked(increment));
    return outcome.thenCompose(result ->
        outcome.hasCount()
            ? CompletableFuture.completedFuture(new RecordedCount(result, outcome.count()))
            : reader
                .sendAsync(requests.countOf(increment), reader.deadline())
                .thenApply(count -> new RecordedCount(result, count)));
  }

  /**
   * Adds 1, in the units of a quota, to a key's count unless that would exceed the quota. Blocks
   * for at most the quota's timeout. Without a decision by then, or if the server is full or the
   * client closed, the quota fails open or closed.
   *
   * @throws TallyringException if the metric, the key, the quota or the token is invalid
   */
  public Decision decide(String metric, String key, Quota quota) {
    return decide(one(metric, key, quota), quota);
  }

  /**
   * As {@link #decide(String, String, Quota)}, for a positive delta without an event time. A delta
   * of 0 only reads the quota.
   */
  public Decision decide(Increment increment, Quota quota) {
    return quotaCall(increment, quota).await();
  }

  /** As {@link #decide(String, String, Quota)}, without blocking. */
  public CompletableFuture<Decision> decideAsync(String metric, String key, Quota quota) {
    return decideAsync(one(metric, key, quota), quota);
  }

  /**
   * As {@link #decide(Increment, Quota)}, without blocking. Cancelling withdraws an unsent call.
   */
  public CompletableFuture<Decision> decideAsync(Increment increment, Quota quota) {
    return quotaCall(increment, quota).future();
  }

  private QuotaCall quotaCall(Increment increment, Quota quota) {
    return new QuotaCall(
        runtime, validator.checked(increment, /* hasQuota= */ true), increment.isZero(), quota);
  }

  private static Increment one(String metric, String key, Quota quota) {
    Increment.Builder one = Increment.builder(metric, key);
    return (quota.isDecimal() ? one.delta(BigDecimal.ONE) : one).build();
  }

  /** The number of quota calls that were allowed without a decision. */
  public long failedOpen() {
    return runtime.undecided(/* open= */ true).total();
  }

  /** The number of quota calls that were denied without a decision. */
  public long failedClosed() {
    return runtime.undecided(/* open= */ false).total();
  }

  /**
   * Blocks until every increment recorded so far is acknowledged or has failed, at the latest until
   * its deadline, and its callbacks have run. It waits at most 5 seconds for a blocked callback.
   *
   * @throws TallyringException if the client's thread is blocked beyond the deadline
   * @throws IllegalStateException if called from a client callback
   */
  public void flush() {
    runtime.flush(recorder);
  }

  /** See {@link #setAttributes(Iterable)}. */
  public AttributesResult setAttributes(Attributes... updates) {
    return setAttributes(List.of(updates));
  }

  /**
   * Sets attributes of keys, in order, and blocks until they are durable. It sends up to 10,000
   * updates per request, and retries each request until the deadline. Repeating the call is safe.
   *
   * @throws TallyringException if an attribute is not declared or a value is invalid
   *     (BAD_ATTRIBUTE), which rejects its whole request; if there is no room for a key or a value;
   *     or if no response arrives before the deadline. Earlier requests have applied
   */
  public AttributesResult setAttributes(Iterable<Attributes> updates) {
    return AttributeCalls.set(reader, updates);
  }

  /** The cumulative outcomes of this client's increments. */
  public RecordTotals totals() {
    return recorder.totals();
  }

  /** The size of the unacknowledged increments, in bytes. */
  public long bytesInFlight() {
    return recorder.bytesInFlight();
  }

  /**
   * Checks the cluster's health with one small call, and whether this client's writes are
   * acknowledged. Returns within 1 second, even if no server is reachable.
   *
   * @throws IllegalStateException if the client is closed
   */
  public ClusterHealth health() {
    return health(HEALTH_TIMEOUT);
  }

  /**
   * Checks the cluster's health.
   *
   * @param limit the timeout, after which the state is {@link ClusterHealth.State#DOWN}
   * @throws TallyringException if the timeout is not positive
   * @throws IllegalStateException if the client is closed
   */
  public ClusterHealth health(Duration limit) {
    Arguments.requirePositive("limit", limit);
    return HealthCheck.run(runtime, limit);
  }

  ClientRuntime runtime() {
    return runtime;
  }

  /**
   * As {@link #count(String, String)}, but in major units, as in REST. It is empty if the key has
   * no value of a {@code max}, {@code min} or {@code last} metric.
   */
  public Optional<BigDecimal> decimalCount(String metric, String key) {
    Counts counts = reader.send(requests.counts(metric, List.of(key), WindowSelection.allTime()));
    return Optional.ofNullable(counts.decimalsByKey().get(key));
  }

  /**
   * Returns the all-time count of a key, in minor units. It includes every increment acknowledged
   * before the call. A key without a value also returns 0, unlike in {@link #decimalCount}.
   *
   * @throws TallyringException if an argument is invalid, or no response arrives before the
   *     deadline
   */
  public long count(String metric, String key) {
    return count(metric, key, reader.deadline());
  }

  /** As {@link #count(String, String)}, with a timeout that replaces the deadline. */
  public long count(String metric, String key, Duration timeout) {
    return reader
        .send(requests.counts(metric, List.of(key), WindowSelection.allTime()), timeout)
        .byKey()
        .getOrDefault(key, 0L);
  }

  /**
   * Returns the counts of keys in a window or span.
   *
   * @param keys 1 to {@value #MAX_KEYS} keys
   * @throws TallyringException if an argument is invalid, or no response arrives before the
   *     deadline
   */
  public Counts count(String metric, List<String> keys, WindowSelection window) {
    return reader.send(requests.counts(metric, keys, window));
  }

  /**
   * Returns the counts of a key in consecutive buckets.
   *
   * @param step minute, hour, day or month; a minute requires a base resolution that divides it
   * @param start the start of the first bucket, or a time in it
   * @param end the exclusive end of the last bucket, or a time in it; at most 10,000 buckets
   * @throws TallyringException if an argument is invalid, the buckets have expired, or no response
   *     arrives before the deadline
   */
  public Series series(String metric, String key, WindowLevel step, Instant start, Instant end) {
    return reader.send(requests.series(metric, key, step, start, end));
  }

  /**
   * Returns the counts of a key at the metric's base resolution; see {@link Label#bucketLength}.
   *
   * @param start the start of the first bucket, or a time in it
   * @param end the exclusive end of the last bucket, or a time in it; at most 10,000 buckets
   * @throws TallyringException if an argument is invalid, the buckets have expired, or no response
   *     arrives before the deadline
   */
  public Series series(String metric, String key, Instant start, Instant end) {
    return reader.send(requests.series(metric, key, start, end));
  }

  /**
   * Returns the keys with the highest counts. At least one of the client's servers must be an
   * aggregator. Rankings of open windows lag counts by about 250 ms; {@link Label#asOf} gives their
   * age.
   *
   * @param k the number of keys, 1 to {@value #MAX_K}
   * @throws TallyringException if an argument is invalid, no server is an aggregator, or no
   *     response arrives before the deadline
   */
  public TopK topK(String metric, WindowSelection window, int k) {
    return reader.send(TopK.request(reader.namespace(), metric, window, k));
  }

  /**
   * Runs a query.
   *
   * @throws TallyringException if it is invalid, or no aggregator responds before the deadline
   */
  public QueryResult query(Query query) {
    return query(query, reader.deadline());
  }

  /** As {@link #query(Query)}, with a timeout that replaces the deadline. */
  public QueryResult query(Query query, Duration timeout) {
    return reader.send(new QueryCalls(reader.namespace(), query).once(), timeout);
  }

  /**
   * Delivers a query's result now and whenever it changes, also across server restarts. The
   * listener is called on a client thread, one call at a time; a slow one gets only the latest
   * result.
   */
  public QueryWatch watch(Query query, Consumer<QueryResult> listener) {
    return new QueryWatch(
        reader.watch(new QueryCalls(reader.namespace(), query).watch(), listener));
  }

  /** Returns the API for non-blocking reads. */
  public AsyncReads async() {
    return async(reader.deadline());
  }

  /** As {@link #async()}, with a timeout for each read that replaces the deadline. */
  public AsyncReads async(Duration timeout) {
    return new AsyncReads(reader, timeout);
  }

  /** Returns the API for managing namespaces and metrics. */
  public Namespaces namespaces() {
    return new Namespaces(reader);
  }

  /**
   * Opens a recorder for a replayable log, such as a Kafka topic or a file. Each increment counts
   * once, even if the log is reread or has several readers.
   *
   * @param source the log's name, 1-2,048 bytes of UTF-8 without control characters; every reader
   *     must use the same name
   * @throws TallyringException if the name is invalid, or no response arrives before the deadline
   */
  public SourceRecorder source(String source) {
    return SourceRecorder.open(source, false, runtime);
  }

  /**
   * As {@link #source(String)}, for a log that assigns event times, as Kafka does. A producer's
   * retry has a different time in such a log, so deduplication by event id does not compare times.
   */
  public SourceRecorder sourceWithAssignedTimes(String source) {
    return SourceRecorder.open(source, true, runtime);
  }

  /**
   * Starts to undo the increments that were counted from a {@linkplain #source(String) source}.
   *
   * @throws TallyringException if the name is invalid, or no response arrives before the deadline
   */
  public SourceUndo undo(String source) {
    return new SourceUndo(source, reader, source(source));
  }

  /**
   * Stops accepting increments, blocks until those in flight are acknowledged or reach their
   * deadline, and releases all resources. Increments that are still unacknowledged then fail.
   *
   * @throws TallyringException if the client's thread is blocked beyond the deadline
   * @throws IllegalStateException if called from a client callback
   */
  @Override
  public void close() {
    runtime.close();
  }

  /** Builds a {@link TallyringClient}. Not thread-safe. */
  public static final class Builder {

    private final ClientSettings settings = new ClientSettings();

    private Builder() {}

    /**
     * Sets the bootstrap servers as {@code host:port}: shards, aggregators or both. The client
     * discovers the other shards, so list only enough that one is likely to be up. Rankings and
     * queries need an aggregator in this list. An address may also be a comma-separated list, or a
     * URL; {@code https} turns TLS on.
     */
    public Builder servers(String... addresses) {
      return servers(List.of(addresses));
    }

    /** As {@link #servers(String...)}. */
    public Builder servers(List<String> addresses) {
      settings.setServers(addresses);
      return this;
    }

    /** Sets the namespace. The default is {@code default}. */
    public Builder namespace(String namespace) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
      settings.namespace = namespace;
      return this;
    }

    /**
     * Sets the timeout, including retries, of each increment and read. The default is 2 minutes. It
     * is accurate to 10% or 1 second, whichever is less.
     */
    public Builder deadline(Duration deadline) {
      Arguments.requirePositive("deadline", deadline);
      settings.deadline = deadline;
      return this;
    }

    /**
     * Sets the size of the buffer for unacknowledged increments: at least 64 KiB. The default is 32
     * MiB.
     */
    public Builder maxBytesInFlight(long bytes) {
      if (bytes < ClientSettings.MIN_BUFFER_BYTES) {
        Arguments.reject(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "maxBytesInFlight: "
                + bytes
                + " (expected: at least "
                + ClientSettings.MIN_BUFFER_BYTES
                + ")");
      }
      settings.maxBytesInFlight = bytes;
      return this;
    }

    /**
     * Sets how long recording blocks while the buffer is full (backpressure) before it throws; zero
     * throws at once. The default is the deadline, which suits a bulk load but not a request path.
     * A {@link SourceRecorder} always blocks until the deadline.
     */
    public Builder maxBlock(Duration maxBlock) {
      Arguments.requireNotNegative("maxBlock", maxBlock);
      settings.maxBlock = maxBlock;
      return this;
    }

    /**
     * Sets how long an unclosed client flushes when the JVM exits, before it reports the remaining
     * increments as failed. The default is 5 seconds.
     */
    public Builder exitTimeout(Duration timeout) {
      Arguments.requireNotNegative("exitTimeout", timeout);
      settings.exitTimeout = timeout;
      return this;
    }

    /**
     * Sets the listener for failed fire-and-forget increments. It is called on a client thread, one
     * call at a time. By default they are logged, rate-limited, to SLF4J or else to standard error.
     */
    public Builder onFailure(Consumer<RecordFailure> listener) {
      settings.onFailure = listener;
      return this;
    }

    /** Uses TLS, and verifies servers against the JDK's trust store. */
    public Builder tls() {
      settings.useTls = true;
      return this;
    }

    /**
     * Uses TLS, and verifies servers against the CA certificates in a file.
     *
     * @param authorities the CA certificates, in PEM
     */
    public Builder tls(Path authorities) {
      settings.authorities = authorities;
      return tls();
    }

    /**
     * Uses mutual TLS, and authenticates with a client certificate.
     *
     * @param certificate the certificate followed by any intermediate certificates, in PEM
     * @param key its private key, in PKCS #8
     */
    public Builder certificate(Path certificate, Path key) {
      settings.certificate = certificate;
      settings.key = key;
      return tls();
    }

    /**
     * Authenticates with a bearer token.
     *
     * @throws TallyringException if the token contains whitespace or other invalid characters
     */
    public Builder token(String token) {
      settings.token = ClientSettings.load(() -> ShownToken.of(token));
      return this;
    }

    /**
     * Authenticates with the bearer token in a file. The file is reloaded every 5 seconds.
     *
     * @throws TallyringException if the file cannot be read
     */
    public Builder tokenFile(Path file) {
      settings.token = ClientSettings.load(() -> ShownToken.in(file));
      return this;
    }

    /**
     * Builds the client, which connects in the background.
     *
     * @throws TallyringException if no servers are set, or a file is unreadable or invalid
     * @throws IllegalStateException if a library is missing or incompatible; it names the remedy
     */
    public TallyringClient build() {
      RequiredLibraries.check();
      settings.requireServers();
      return new TallyringClient(ClientRuntime.overNetwork(settings));
    }

    /** Builds a client with the given transport, clock and random source. */
    TallyringClient build(ShardChannels channels, EventLoop loop, RandomGenerator random) {
      settings.requireServers();
      return new TallyringClient(new ClientRuntime(settings, channels, loop, random));
    }
  }
}
