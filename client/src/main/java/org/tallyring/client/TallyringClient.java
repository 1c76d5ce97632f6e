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
 * A connection to a cluster: records increments of one namespace exactly once, and reads counts and
 * rankings.
 *
 * <p>Make one per process and namespace and keep it: it holds connections, two threads, and the
 * sessions that make repeats count once. It may be made before the cluster is up, and outlives
 * restarts of any or all of its servers. Thread-safe.
 */
public final class TallyringClient implements AutoCloseable {

  /** The most keys that one {@link #count(String, List, WindowSelection)} can ask for. */
  public static final int MAX_KEYS = 10_000;

  /** The most rows that a ranking can have. */
  public static final int MAX_K = Limits.RANKED_KEYS;

  /** Less than those wait who ask a service how it is. */
  private static final Duration HEALTH_LIMIT = Duration.ofSeconds(1);

  private final ShardChannels channels;
  private final EventLoop loop;
  private final CallbackThread callbacks;
  private final TopologyFeed feed;
  private final Recorder recorder;
  private final Reader reader;
  private final CountQuestions questions;
  private final RecordingSettings settings;
  private final RandomGenerator random;

  /** Those that are open. */
  private final Set<SourceRecorder> sources = ConcurrentHashMap.newKeySet();

  /** The last metric found valid. Threads may see another's or an older one; each is valid. */
  private String validMetric = "";

  private final KnownLabels knownLabels = new KnownLabels();

  /** A client on parts that it closes with itself. */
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
    questions = new CountQuestions(namespace);
    feed.start();
  }

  /** Begins a client. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Adds 1 to a metric of a key, now, without asking for the result. Waits while {@code
   * maxBytesInFlight} are on their way; a failure after that goes to {@code onFailure}.
   *
   * @throws TallyringException if the increment is not valid (BAD_KEY, BAD_NAME), or there was no
   *     room (OVERLOADED) or no cluster (NOT_READY) before the deadline; it was not recorded
   * @throws IllegalStateException if the client is closed
   */
  public void record(String metric, String key) {
    try {
      byte[] bytes = Increment.utf8(key);
      check(metric, bytes);
      recorder.record(metric, bytes, Recorder.NO_USER, 1, Recorder.UNTIMED, null);
    } catch (TallyringException refused) {
      recorder.noteRefused(refused.reason());
      throw refused;
    }
  }

  /**
   * Records an increment without asking for the result, as {@link #record(String, String)}.
   *
   * @throws TallyringException as there, and if the delta is 0 (BAD_DELTA) or the event time is
   *     outside of the years 1 to 9999 (BAD_EVENT_TIME), or the event id has not 1 to 16 bytes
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
    } catch (TallyringException refused) {
      recorder.noteRefused(refused.reason());
      throw refused;
    }
  }

  /**
   * Records an increment. Waits while {@code maxBytesInFlight} are on their way.
   *
   * @return completes when the increment is durable and applied, or exceptionally with a {@link
   *     TallyringException}; callbacks run on a thread of the client, one at a time
   * @throws TallyringException as {@link #record(Increment)}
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
    } catch (TallyringException refused) {
      recorder.noteRefused(refused.reason());
      throw refused;
    }
  }

  /**
   * Waits until everything recorded so far has a definite answer or has failed, which is at the end
   * of its deadline at the latest.
   *
   * @throws IllegalStateException if a callback calls it, which would wait for itself
   */
  public void flush() {
    callbacks.refuse("flush");
    recorder.flush();
  }

  /** How the increments have ended so far. */
  public RecordTotals totals() {
    return recorder.totals();
  }

  /** The bytes of increments that wait for their answers. */
  public long bytesInFlight() {
    return recorder.bytesInFlight();
  }

  /**
   * How the cluster is, by one small call. Answers within a second, also when nobody listens.
   *
   * @throws IllegalStateException if the client is closed
   */
  public ClusterHealth health() {
    return health(HEALTH_LIMIT);
  }

  /**
   * How the cluster is.
   *
   * @param limit how long a server may take to answer; after that the state is {@link
   *     ClusterHealth.State#DOWN}
   * @throws TallyringException if the limit is not positive
   * @throws IllegalStateException if the client is closed
   */
  public ClusterHealth health(Duration limit) {
    requirePositive("limit", limit);
    return HealthCheck.ask(reader, limit);
  }

  /** What {@link TallyringMetrics} counts of recording. */
  Recorder recorder() {
    return recorder;
  }

  /** What {@link TallyringMetrics} counts of reading. */
  Reader reader() {
    return reader;
  }

  /**
   * The count of a key over all time. It includes everything acknowledged before the call.
   *
   * @throws TallyringException if the arguments are not valid, or there is no answer before the
   *     deadline
   */
  public long count(String metric, String key) {
    return reader
        .ask(questions.counts(metric, List.of(key), WindowSelection.allTime(), true))
        .byKey()
        .getOrDefault(key, 0L);
  }

  /**
   * The counts of keys in a window or span. Keys of ranges that have no owner at the moment are
   * left out, as the label says.
   *
   * @param keys 1 to {@value #MAX_KEYS}
   * @throws TallyringException if the arguments are not valid, or there is no answer before the
   *     deadline
   */
  public Counts count(String metric, List<String> keys, WindowSelection window) {
    return reader.ask(questions.counts(metric, keys, window, false));
  }

  /**
   * The counts of a key in the consecutive buckets of a period.
   *
   * @param step the kind of bucket: a minute, which the metric's finest buckets must divide, hour,
   *     day or month
   * @param start the start of the first bucket, or a time in it
   * @param end the end, exclusive, of the last bucket, or a time in it; at most 10,000 buckets
   * @throws TallyringException if the arguments are not valid, the buckets are not kept any more,
   *     or there is no answer before the deadline
   */
  public Series series(String metric, String key, WindowLevel step, Instant start, Instant end) {
    return reader.ask(questions.series(metric, key, step, start, end));
  }

  /**
   * The counts of a key in the consecutive finest buckets that the metric keeps, see {@link
   * Label#bucketLength}.
   *
   * @param start the start of the first bucket, or a time in it
   * @param end the end, exclusive, of the last bucket, or a time in it; at most 10,000 buckets
   * @throws TallyringException as the other series
   */
  public Series series(String metric, String key, Instant start, Instant end) {
    return reader.ask(questions.series(metric, key, start, end));
  }

  /**
   * The keys with the highest counts. One of the servers this client was given must be an
   * aggregator. What was recorded is in rankings a moment after it is in counts, about a quarter of
   * a second; {@link Label#asOf} says as of when they are.
   *
   * @param k how many, 1 to {@value #MAX_K}
   * @throws TallyringException if the arguments are not valid, no server is an aggregator, or there
   *     is no answer before the deadline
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

  /** All questions about rankings: scores and conditions, ranks, pages, trending, watches. */
  public Rankings rankings() {
    return new Rankings(reader);
  }

  /** Reads without waiting. */
  public AsyncReads async() {
    return new AsyncReads(reader);
  }

  /** Creates namespaces and metrics. */
  public Namespaces namespaces() {
    return new Namespaces(reader);
  }

  /**
   * Records what is read from a log that can be read again, such as a Kafka topic or a file: each
   * increment counts once, however often and by how many it is read.
   *
   * @param source a name for the log, 1-2,048 bytes of UTF-8 without control characters; who reads
   *     it again must give the same
   * @throws TallyringException if the name is not valid, or there is no answer before the deadline
   */
  public SourceRecorder source(String source) {
    return source(source, false);
  }

  /**
   * As {@link #source(String)}, for a log that assigns the event times, as Kafka does. A producer's
   * retry of an event has another time there, so the time is not compared when an event id repeats.
   */
  public SourceRecorder sourceWithAssignedTimes(String source) {
    return source(source, true);
  }

  /**
   * Starts to take back what was counted from a {@linkplain #source(String) source}.
   *
   * @throws TallyringException if the name is not valid, or there is no response before the
   *     deadline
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
   * Takes no more increments, waits until those recorded have their answers or their deadlines end,
   * and releases everything. Increments that are still unanswered then have failed.
   *
   * @throws IllegalStateException if a callback calls it, which would wait for itself
   */
  @Override
  public void close() {
    callbacks.refuse("close");
    reader.takeNoMore();
    sources.forEach(SourceRecorder::close);
    recorder.close();
    reader.close();
    feed.close();
    callbacks.close();
    channels.close();
    loop.close();
  }

  private void check(String metric, byte[] key) {
    // Most often the very string of the increment before.
    if (!metric.equals(validMetric)) {
      Refusals.checkMetric(metric);
      validMetric = metric;
    }
    Refusals.refuse(ErrorReason.ERROR_REASON_BAD_KEY, KeyRules.violation(key, 0, key.length));
  }

  /** Refuses an increment that is not valid; returns its labels. */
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
    return knownLabels.checked(increment.sharedLabels());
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

  /** Sets up a {@link TallyringClient}. Not thread-safe. */
  public static final class Builder {

    private static final long SMALLEST_MAX_BYTES = 64 << 10;

    private List<String> servers = List.of();
    private String namespace = "default";
    private Duration deadline = Duration.ofMinutes(2);
    private long maxBytesInFlight = 32 << 20;
    private @Nullable Consumer<RecordFailure> onFailure;
    private boolean encrypted;
    private @Nullable Path authorities;
    private @Nullable Path certificate;
    private @Nullable Path key;
    private @Nullable ShownToken token;

    private Builder() {}

    /**
     * Where to learn the topology: shards, aggregators or both, {@code host:port}. A few that are
     * seldom down together are enough; only {@link #topK} needs an aggregator among them.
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

    /** The namespace; {@code default} unless set. */
    public Builder namespace(String namespace) {
      Refusals.refuse(
          ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
      this.namespace = namespace;
      return this;
    }

    /**
     * How long an increment or a read may wait for its answer, and a caller for room; 2 minutes
     * unless set. It is kept to a tenth, or a second if that is less.
     */
    public Builder deadline(Duration deadline) {
      requirePositive("deadline", deadline);
      this.deadline = deadline;
      return this;
    }

    /** How many bytes of increments may wait for their answers; 32 MiB unless set. */
    public Builder maxBytesInFlight(long bytes) {
      if (bytes < SMALLEST_MAX_BYTES) {
        Refusals.refuse(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "maxBytesInFlight: " + bytes + " (expected: at least " + SMALLEST_MAX_BYTES + ")");
      }
      maxBytesInFlight = bytes;
      return this;
    }

    /**
     * Told of each increment recorded without a future that failed. Called on a thread of the
     * client, one call at a time. Unless set, a warning is logged for each batch with failures.
     */
    public Builder onFailure(Consumer<RecordFailure> listener) {
      onFailure = listener;
      return this;
    }

    /** Encrypts connections, and trusts servers whose certificates the JDK's authorities signed. */
    public Builder tls() {
      encrypted = true;
      return this;
    }

    /**
     * Encrypts connections, and trusts servers by the authorities in a file.
     *
     * @param authorities their certificates, in PEM
     */
    public Builder tls(Path authorities) {
      this.authorities = authorities;
      return tls();
    }

    /**
     * Shows a certificate to servers, by which they may know the caller.
     *
     * @param certificate in PEM, with those between it and its authority
     * @param key its private key, in PKCS #8
     */
    public Builder certificate(Path certificate, Path key) {
      this.certificate = certificate;
      this.key = key;
      return tls();
    }

    /**
     * Shows a token to servers, by which they know the caller.
     *
     * @throws TallyringException if it has blanks or other signs that a token cannot have
     */
    public Builder token(String token) {
      this.token = usable(() -> ShownToken.of(token));
      return this;
    }

    /**
     * Shows the token in a file, and follows the file: a new token is used within seconds.
     *
     * @throws TallyringException if the file cannot be read
     */
    public Builder tokenFile(Path file) {
      token = usable(() -> ShownToken.in(file));
      return this;
    }

    /**
     * The client. It connects in the background.
     *
     * @throws TallyringException if no servers are set, or a file cannot be used
     */
    public TallyringClient build() {
      requireServers();
      Credentials credentials = credentials();
      NetworkLoop loop = NetworkLoop.start("tallyring-client");
      follow(credentials, loop);
      return build(ShardChannels.on(loop, credentials), loop, new SecureRandom());
    }

    private Credentials credentials() {
      return Credentials.of(
          encrypted ? usable(() -> CertificateFiles.open(certificate, key, authorities)) : null,
          token);
    }

    /** What is wrong with a file is told as for any other setting. */
    private static <T> T usable(Supplier<T> read) {
      try {
        return read.get();
      } catch (IllegalArgumentException e) {
        throw TallyringException.definite(
            ErrorReason.ERROR_REASON_BAD_PARAMETER, String.valueOf(e.getMessage()), e);
      }
    }

    private static void follow(Credentials credentials, EventLoop loop) {
      if (credentials.isFromFiles()) {
        loop.schedule(
            () -> {
              credentials.readAgain();
              follow(credentials, loop);
            },
            Credentials.READ_EVERY);
      }
    }

    /** A client on another transport, clock and source of chance. */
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
      // Of the address of the pages, or of a list in one text, gRPC would look for the host until
      // the deadline. Its own schemes are fine: dns:///shards:7070.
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
