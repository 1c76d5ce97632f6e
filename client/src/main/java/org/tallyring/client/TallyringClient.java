package org.tallyring.client;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.client.recording.Labels;
import org.tallyring.client.recording.Recorder;
import org.tallyring.client.recording.RecordingSettings;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.credential.ShownToken;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.NameRules;
import org.tallyring.topology.window.WindowLevel;

/**
 * A connection to a cluster. It records increments in one namespace exactly once, with batching and
 * retries, and reads counts and rankings. Thread-safe.
 *
 * <p>Create one client per process and namespace, and reuse it. It owns connections, two threads,
 * and the producer sessions that make retries idempotent. It can be created before the cluster is
 * up, and reconnects after server restarts.
 */
public final class TallyringClient implements AutoCloseable {

  /** The maximum number of keys in one {@link #count(String, List, WindowSelection)} call. */
  public static final int MAX_KEYS = 10_000;

  /** The maximum number of rows in a top-k result or a page. */
  public static final int MAX_K = Limits.RANKED_KEYS;

  /** Shorter than the usual timeout of a health probe. */
  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(1);

  private final ShardChannels channels;
  private final EventLoop loop;
  private final CallbackThread callbacks;
  private final TopologyFeed feed;
  private final Recorder recorder;
  private final Reader reader;
  private final CountRequests requests;
  private final RecordingSettings settings;
  private final RandomGenerator random;

  /** The open source recorders. */
  private final Set<SourceRecorder> sources = ConcurrentHashMap.newKeySet();

  /** The last metric name that passed validation. The data race is benign: every value is valid. */
  private String validMetric = "";

  private final LabelValidator labelValidator = new LabelValidator();

  /** Creates a client that owns the given channels, loop and callback thread, and closes them. */
  TallyringClient(
      Builder builder,
      ShardChannels channels,
      EventLoop loop,
      CallbackThread callbacks,
      RandomGenerator random) {
    String namespace = builder.namespace;
    this.channels = channels;
    this.loop = loop;
    this.callbacks = callbacks;
    feed = new TopologyFeed(builder.servers, channels, loop, random);
    this.random = random;
    settings =
        new RecordingSettings(
            namespace, builder.deadline, builder.maxBytesInFlight, builder.onFailure);
    recorder = new Recorder(settings, feed, channels, loop, callbacks, random);
    reader =
        new Reader(
            namespace, builder.servers, builder.deadline, feed, channels, loop, callbacks, random);
    requests = new CountRequests(namespace);
    feed.start();
  }

  /** Returns a new builder. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Adds 1 to a key's count, fire-and-forget. The increment waits a few milliseconds so that
   * batches fill. The call blocks while {@code maxBytesInFlight} are unacknowledged (backpressure).
   * A failure after it returns is reported to {@code onFailure}.
   *
   * @throws TallyringException if the increment is invalid (BAD_KEY, BAD_NAME), or if the deadline
   *     passes while the buffer is full (OVERLOADED) or the cluster is unreachable (NOT_READY); the
   *     increment was not recorded
   * @throws IllegalStateException if the client is closed
   */
  public void record(String metric, String key) {
    try {
      byte[] bytes = Increment.utf8(key);
      check(metric, bytes);
      recorder.record(metric, bytes, Recorder.NO_USER, 1, Recorder.UNTIMED, null);
    } catch (TallyringException rejected) {
      recorder.noteRefused(rejected.reason());
      throw rejected;
    }
  }

  /**
   * Records an increment, fire-and-forget, like {@link #record(String, String)}.
   *
   * @throws TallyringException as in that method, and if the delta is 0 (BAD_DELTA), the event time
   *     is outside the years 1 to 9999 (BAD_EVENT_TIME), or the event id is not 1 to 16 bytes
   *     (BAD_EVENT_ID)
   * @throws IllegalStateException if the client is closed
   */
  public void record(Increment increment) {
    try {
      Labels labels = checkedLabels(increment);
      recorder.record(
          increment.metric(),
          increment.sharedKey(),
          increment.sharedUser(),
          increment.delta(),
          timeOf(increment),
          increment.sharedEventId(),
          labels);
    } catch (TallyringException rejected) {
      recorder.noteRefused(rejected.reason());
      throw rejected;
    }
  }

  /**
   * Records an increment and returns its outcome as a future. The increment is sent immediately if
   * no batch is in flight to its shard, and otherwise with the next batch. The call blocks while
   * {@code maxBytesInFlight} are unacknowledged (backpressure).
   *
   * @return a future that completes when the increment is durable and applied, or fails with a
   *     {@link TallyringException}; its callbacks run one at a time on a client thread
   * @throws TallyringException as in {@link #record(Increment)}
   * @throws IllegalStateException if the client is closed
   */
  public CompletableFuture<RecordResult> recordAsync(Increment increment) {
    try {
      Labels labels = checkedLabels(increment);
      return recorder.recordAsync(
          increment.metric(),
          increment.sharedKey(),
          increment.sharedUser(),
          increment.delta(),
          timeOf(increment),
          increment.sharedEventId(),
          labels);
    } catch (TallyringException rejected) {
      recorder.noteRefused(rejected.reason());
      throw rejected;
    }
  }

  /**
   * Blocks until every increment recorded so far is acknowledged or has failed, at the latest until
   * its deadline.
   *
   * @throws IllegalStateException if called from a client callback, which would deadlock
   */
  public void flush() {
    callbacks.requireOtherThread("flush");
    recorder.flush();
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
   * Checks the cluster's health with one small call. Returns within 1 second, even if no server is
   * reachable.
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
    requirePositive("limit", limit);
    return HealthCheck.run(reader, limit);
  }

  /** For {@link TallyringMetrics}. */
  Recorder recorder() {
    return recorder;
  }

  /** For {@link TallyringMetrics}. */
  Reader reader() {
    return reader;
  }

  /**
   * Returns the all-time count of a key. It includes every increment acknowledged before the call.
   *
   * @throws TallyringException if an argument is invalid, or no response arrives before the
   *     deadline
   */
  public long count(String metric, String key) {
    return reader
        .ask(requests.counts(metric, List.of(key), WindowSelection.allTime(), true))
        .byKey()
        .getOrDefault(key, 0L);
  }

  /**
   * Returns the counts of keys in a window or span. Keys whose range has no owner are omitted; see
   * {@link Label#isComplete}.
   *
   * @param keys 1 to {@value #MAX_KEYS} keys
   * @throws TallyringException if an argument is invalid, or no response arrives before the
   *     deadline
   */
  public Counts count(String metric, List<String> keys, WindowSelection window) {
    return reader.ask(requests.counts(metric, keys, window, false));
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
    return reader.ask(requests.series(metric, key, step, start, end));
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
    return reader.ask(requests.series(metric, key, start, end));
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
    return rankings().top(TopKQuery.of(metric, window).k(k));
  }

  /**
   * Runs a query.
   *
   * @throws TallyringException if it is invalid, or no aggregator responds before the deadline
   */
  public QueryResult query(Query query) {
    return reader.ask(new QueryCalls(reader.namespace(), query).once());
  }

  /** Delivers a query's result now and whenever it changes, as {@link Rankings#watch} does. */
  public QueryWatch watch(Query query, Consumer<QueryResult> listener) {
    return new QueryWatch(
        reader.watch(new QueryCalls(reader.namespace(), query).watch(), listener));
  }

  /** Returns the API for rankings: scores, conditions, ranks, pages, trending and watches. */
  public Rankings rankings() {
    return new Rankings(reader);
  }

  /** Returns the API for non-blocking reads. */
  public AsyncReads async() {
    return new AsyncReads(reader);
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
    return source(source, false);
  }

  /**
   * As {@link #source(String)}, for a log that assigns event times, as Kafka does. A producer's
   * retry has a different time in such a log, so deduplication by event id does not compare times.
   */
  public SourceRecorder sourceWithAssignedTimes(String source) {
    return source(source, true);
  }

  /**
   * Starts to undo the increments that were counted from a {@linkplain #source(String) source}.
   *
   * @throws TallyringException if the name is invalid, or no response arrives before the deadline
   */
  public SourceUndo undo(String source) {
    return new SourceUndo(source, reader, source(source));
  }

  private SourceRecorder source(String source, boolean assignedTimes) {
    return SourceRecorder.open(
        source,
        assignedTimes,
        reader,
        () -> new Recorder(settings, feed, channels, loop, callbacks, random),
        this::checkedLabels,
        callbacks,
        sources);
  }

  /**
   * Stops accepting increments, blocks until those in flight are acknowledged or reach their
   * deadline, and releases all resources. Increments that are still unacknowledged then fail.
   *
   * @throws IllegalStateException if called from a client callback, which would deadlock
   */
  @Override
  public void close() {
    callbacks.requireOtherThread("close");
    reader.stopAccepting();
    sources.forEach(SourceRecorder::close);
    recorder.close();
    reader.close();
    feed.close();
    callbacks.close();
    channels.close();
    loop.close();
  }

  private void check(String metric, byte[] key) {
    // Usually the same string instance as in the previous increment.
    if (!metric.equals(validMetric)) {
      Refusals.checkMetric(metric);
      validMetric = metric;
    }
    Refusals.refuse(ErrorReason.ERROR_REASON_BAD_KEY, KeyRules.violation(key, 0, key.length));
  }

  /** Validates an increment and returns its labels. */
  private Labels checkedLabels(Increment increment) {
    check(increment.metric(), increment.sharedKey());
    byte[] user = increment.sharedUser();
    if (user.length > 0) {
      Refusals.refuse(
          ErrorReason.ERROR_REASON_BAD_USER, KeyRules.violation("user", user, 0, user.length));
    }
    checkEventId(increment.sharedEventId());
    if (increment.delta() == 0) {
      Refusals.refuse(ErrorReason.ERROR_REASON_BAD_DELTA, "delta: 0 (expected: any other number)");
    }
    if (increment.isTimed()) {
      long time = increment.sharedTime();
      if (time < WindowLevel.MIN_TIME_MILLIS || time >= WindowLevel.MAX_TIME_MILLIS) {
        String unit = EpochUnits.mistaken(time);
        Refusals.refuse(
            ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
            "event_time_millis: "
                + time
                + (unit == null ? "" : " " + unit)
                + " (expected: in the years 1 to 9999)");
      }
    }
    return labelValidator.checked(increment.sharedLabels());
  }

  private static void checkEventId(byte @Nullable [] eventId) {
    if (eventId != null) {
      Refusals.refuse(
          ErrorReason.ERROR_REASON_BAD_EVENT_ID, EventIdRules.violation(eventId.length));
    }
  }

  private static void requirePositive(String name, Duration duration) {
    if (duration.isNegative() || duration.isZero()) {
      Refusals.refuse(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, name + ": " + duration + " (expected: positive)");
    }
  }

  static long timeOf(Increment increment) {
    return increment.isTimed() ? increment.sharedTime() : Recorder.UNTIMED;
  }

  /** Builds a {@link TallyringClient}. Not thread-safe. */
  public static final class Builder {

    private static final long MIN_BUFFER_BYTES = 64 << 10;

    private List<String> servers = List.of();
    private String namespace = "default";
    private Duration deadline = Duration.ofMinutes(2);
    private long maxBytesInFlight = 32 << 20;
    private @Nullable Consumer<RecordFailure> onFailure;
    private boolean useTls;
    private @Nullable Path authorities;
    private @Nullable Path certificate;
    private @Nullable Path key;
    private @Nullable ShownToken token;

    private Builder() {}

    /**
     * Sets the bootstrap servers as {@code host:port}: shards, aggregators or both. The client
     * discovers the other shards, so list only enough that one is likely to be up. Rankings and
     * queries need an aggregator in this list.
     */
    public Builder servers(String... addresses) {
      return servers(List.of(addresses));
    }

    /** As {@link #servers(String...)}. */
    public Builder servers(List<String> addresses) {
      for (String address : addresses) {
        checkAddress(address);
      }
      servers = List.copyOf(addresses);
      return this;
    }

    /** Sets the namespace. The default is {@code default}. */
    public Builder namespace(String namespace) {
      Refusals.refuse(
          ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
      this.namespace = namespace;
      return this;
    }

    /**
     * Sets the timeout, including retries, of each increment and read, and of blocking on a full
     * buffer. The default is 2 minutes. It is accurate to 10% or 1 second, whichever is less.
     */
    public Builder deadline(Duration deadline) {
      requirePositive("deadline", deadline);
      this.deadline = deadline;
      return this;
    }

    /**
     * Sets the size of the buffer for unacknowledged increments: at least 64 KiB. The default is 32
     * MiB. Recording blocks while the buffer is full (backpressure).
     */
    public Builder maxBytesInFlight(long bytes) {
      if (bytes < MIN_BUFFER_BYTES) {
        Refusals.refuse(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "maxBytesInFlight: " + bytes + " (expected: at least " + MIN_BUFFER_BYTES + ")");
      }
      maxBytesInFlight = bytes;
      return this;
    }

    /**
     * Sets the listener for failed fire-and-forget increments. It is called on a client thread, one
     * call at a time. By default the client logs a warning for each batch with failures.
     */
    public Builder onFailure(Consumer<RecordFailure> listener) {
      onFailure = listener;
      return this;
    }

    /** Uses TLS, and verifies servers against the JDK's trust store. */
    public Builder tls() {
      useTls = true;
      return this;
    }

    /**
     * Uses TLS, and verifies servers against the CA certificates in a file.
     *
     * @param authorities the CA certificates, in PEM
     */
    public Builder tls(Path authorities) {
      this.authorities = authorities;
      return tls();
    }

    /**
     * Uses mutual TLS, and authenticates with a client certificate.
     *
     * @param certificate the certificate followed by any intermediate certificates, in PEM
     * @param key its private key, in PKCS #8
     */
    public Builder certificate(Path certificate, Path key) {
      this.certificate = certificate;
      this.key = key;
      return tls();
    }

    /**
     * Authenticates with a bearer token.
     *
     * @throws TallyringException if the token contains whitespace or other invalid characters
     */
    public Builder token(String token) {
      this.token = loadSetting(() -> ShownToken.of(token));
      return this;
    }

    /**
     * Authenticates with the bearer token in a file. The file is reloaded every 5 seconds.
     *
     * @throws TallyringException if the file cannot be read
     */
    public Builder tokenFile(Path file) {
      token = loadSetting(() -> ShownToken.in(file));
      return this;
    }

    /**
     * Builds the client, which connects in the background.
     *
     * @throws TallyringException if no servers are set, or a file is unreadable or invalid
     */
    public TallyringClient build() {
      requireServers();
      Credentials credentials = credentials();
      NetworkLoop loop = NetworkLoop.start("tallyring-client");
      scheduleReload(credentials, loop);
      return build(ShardChannels.on(loop, credentials), loop, new SecureRandom());
    }

    private Credentials credentials() {
      return Credentials.of(
          useTls ? loadSetting(() -> CertificateFiles.open(certificate, key, authorities)) : null,
          token);
    }

    /** Reports an invalid file or token as BAD_PARAMETER, like any other setting. */
    private static <T> T loadSetting(Supplier<T> read) {
      try {
        return read.get();
      } catch (IllegalArgumentException e) {
        throw TallyringException.definite(
            ErrorReason.ERROR_REASON_BAD_PARAMETER, String.valueOf(e.getMessage()), e);
      }
    }

    private static void scheduleReload(Credentials credentials, EventLoop loop) {
      if (credentials.isFromFiles()) {
        loop.schedule(
            () -> {
              credentials.readAgain();
              scheduleReload(credentials, loop);
            },
            Credentials.READ_EVERY);
      }
    }

    /** Builds a client with the given transport, clock and random source. */
    TallyringClient build(ShardChannels channels, EventLoop loop, RandomGenerator random) {
      requireServers();
      return new TallyringClient(this, channels, loop, new CallbackThread(), random);
    }

    private void requireServers() {
      if (servers.isEmpty()) {
        Refusals.refuse(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "servers: none (expected: at least one host:port)");
      }
    }

    private static void checkAddress(String address) {
      int colon = address.lastIndexOf(':');
      boolean valid = colon > 0 && colon < address.length() - 1 && address.length() - colon <= 6;
      // gRPC would try to resolve an HTTP URL or a comma-separated list as a host until the
      // deadline. Its own schemes are valid: dns:///shards:7070.
      valid = valid && !address.matches("https?://.*|.*[\\s,].*");
      for (int i = colon + 1; valid && i < address.length(); i++) {
        valid = address.charAt(i) >= '0' && address.charAt(i) <= '9';
      }
      int port = valid ? Integer.parseInt(address.substring(colon + 1)) : 0;
      valid = port > 0 && port <= 65_535;
      if (!valid) {
        Refusals.refuse(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "servers: " + address + " (expected: host:port)");
      }
    }
  }
}
