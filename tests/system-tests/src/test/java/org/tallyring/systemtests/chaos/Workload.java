package org.tallyring.systemtests.chaos;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Sends increments at a steady rate from two clients, like two instances of a service, and reads
 * the keys back concurrently.
 *
 * <p>Every tenth increment has an event id and is sent by both clients. Call the methods from one
 * thread.
 */
public final class Workload implements AutoCloseable {

  private static final int READ_MILLIS = 100;
  private static final int BURST_MILLIS = 500;

  /** Reads go to this many of the hottest keys. */
  private static final int READ_KEYS = 50;

  /** Longer than any fault, so that every increment gets a definite outcome. */
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  /** Reads may fail while a range has no owner; they must not pile up. */
  private static final Duration READ_DEADLINE = Duration.ofSeconds(2);

  private final SentJournal journal;
  private final List<TallyringClient> clients;
  private final TallyringClient reader;
  private final Traffic traffic;
  private final Random readRandom;
  private final int tickMillis;
  private final int perTick;
  private final int[] rangeOfKey;
  private final WriteGaps gaps;
  private final long origin = System.nanoTime();

  private final ReadCheck readCheck;
  private final RankingCheck rankingCheck;
  private final ShardReads shardReads;
  private final CombinedReads combinedReads;

  /** The number of acknowledged increments per range. */
  private final AtomicLongArray acknowledgedByRange;

  private final AtomicLong successfulReads = new AtomicLong();
  private final AtomicLong failedReads = new AtomicLong();
  private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledExecutorService reads = Executors.newSingleThreadScheduledExecutor();

  /** Separate from {@link #reads}, which blocks while a range has no owner. */
  private final ScheduledExecutorService directReads = Executors.newSingleThreadScheduledExecutor();

  private final ScheduledExecutorService bursts = Executors.newSingleThreadScheduledExecutor();

  private final List<ScheduledFuture<?>> running = new ArrayList<>();
  private final Map<String, Long> unexpectedRejections = new ConcurrentHashMap<>();
  private volatile boolean disksMayBeFull;
  private long nextId = 1;

  /**
   * Creates a load that is not yet started.
   *
   * @param namespace must have the traffic's metrics
   * @param perSecond increments per second
   */
  Workload(
      Target target,
      String namespace,
      SentJournal journal,
      Traffic traffic,
      long seed,
      int perSecond) {
    this.journal = journal;
    this.traffic = traffic;

    int ranges = target.ranges();
    clients = List.of(client(target, namespace, DEADLINE), client(target, namespace, DEADLINE));
    reader = client(target, namespace, READ_DEADLINE);
    readRandom = new Random(seed);
    tickMillis = tickMillis(perSecond);
    perTick = perSecond * tickMillis / 1_000;
    gaps = new WriteGaps(ranges);
    acknowledgedByRange = new AtomicLongArray(ranges);
    RangeTable table = new RangeTable(ranges);
    KeyHash hash = new KeyHash(namespace);
    rangeOfKey =
        traffic.keys().stream()
            .mapToInt(key -> table.rangeOf(hash.hash(key.getBytes(StandardCharsets.UTF_8))))
            .toArray();
    readCheck = new ReadCheck(rangeOfKey.length * traffic.metrics().size());
    rankingCheck = new RankingCheck(traffic.metrics().get(0), System::currentTimeMillis);
    shardReads =
        new ShardReads(
            target.possibleShards(),
            target.credentials(),
            namespace,
            traffic.keys().subList(0, READ_KEYS),
            traffic.metrics(),
            readCheck);
    combinedReads =
        new CombinedReads(
            reader,
            traffic.keys().subList(0, READ_KEYS),
            key -> key * traffic.metrics().size(),
            readCheck,
            rankingCheck,
            seed);
  }

  /** A light load comes in bursts: batches cost the CPU time that a restarted server needs. */
  private static int tickMillis(int perSecond) {
    if (perSecond <= 200) {
      return 500;
    }
    return perSecond <= 500 ? 100 : 10;
  }

  /** Creates the namespace and starts the load. */
  public static Workload on(
      ProcessCluster cluster,
      String namespace,
      SentJournal journal,
      Traffic traffic,
      long seed,
      int perSecond) {
    createNamespace(cluster.api(), namespace, traffic);
    Workload load = new Workload(Target.of(cluster), namespace, journal, traffic, seed, perSecond);
    load.start();
    return load;
  }

  /** Creates a namespace with the traffic's metrics. */
  static void createNamespace(ClusterApi api, String namespace, Traffic traffic) {
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setName(namespace);
    traffic
        .metrics()
        .forEach(metric -> definition.addMetrics(MetricDefinition.newBuilder().setName(metric)));
    api.createNamespace(definition);
  }

  static TallyringClient client(Target target, String namespace, Duration deadline) {
    return target
        .clients()
        .get()
        .servers(target.servers())
        .namespace(namespace)
        .deadline(deadline)
        .build();
  }

  /** Starts or resumes the load. */
  public void start() {
    int readMillis = Math.max(READ_MILLIS, tickMillis);
    running.add(ticks.scheduleAtFixedRate(this::tick, 0, tickMillis, TimeUnit.MILLISECONDS));
    running.add(reads.scheduleWithFixedDelay(this::read, 0, readMillis, TimeUnit.MILLISECONDS));
    running.add(
        directReads.scheduleWithFixedDelay(
            shardReads::queryAll, 0, readMillis, TimeUnit.MILLISECONDS));
  }

  /** Pauses the load and waits for all increments in flight. */
  public void settle() {
    running.forEach(task -> task.cancel(false));
    running.clear();
    // The executors are single-threaded, so an empty task waits for the one in progress.
    CompletableFuture.runAsync(() -> {}, ticks).join();
    CompletableFuture.runAsync(() -> {}, reads).join();
    clients.forEach(TallyringClient::flush);
    journal.flush();
  }

  private void tick() {
    List<Sent> batch = new ArrayList<>();
    int[] cells = new int[perTick];
    for (int i = 0; i < perTick; i++) {
      Traffic.Step step = traffic.next();
      cells[i] = step.key() * traffic.metrics().size() + step.metric();
      Sent sent =
          new Sent(
              nextId++,
              traffic.metrics().get(step.metric()),
              traffic.keys().get(step.key()),
              step.delta(),
              step.timeMillis());
      batch.add(sent);
      journal.sending(sent);
    }
    journal.flush();
    for (int i = 0; i < perTick; i++) {
      send(batch.get(i), cells[i]);
    }
  }

  private void send(Sent sent, int cell) {
    readCheck.sending(cell, sent.delta());
    rankingCheck.sending(sent);
    boolean byBoth = sent.id() % 10 == 0;
    Increment.Builder increment =
        Increment.builder(sent.metric(), sent.key())
            .delta(sent.delta())
            .eventTimeMillis(sent.timeMillis());
    if (byBoth) {
      increment.eventId(Long.toString(sent.id()).getBytes(StandardCharsets.UTF_8));
    }
    Increment built = increment.build();
    Outcomes outcomes = new Outcomes(sent, cell, System.nanoTime() - origin);
    if (byBoth) {
      clients.forEach(client -> send(client, built, outcomes));
    } else {
      send(clients.get((int) (sent.id() % clients.size())), built, outcomes);
    }
  }

  private static void send(TallyringClient client, Increment increment, Outcomes outcomes) {
    try {
      client.recordAsync(increment).whenComplete((result, failure) -> outcomes.add(failure));
    } catch (TallyringException notSent) {
      outcomes.add(notSent);
    }
  }

  /** Records the outcomes of one increment: two if both clients send it. */
  private final class Outcomes {
    private final Sent sent;
    private final int cell;
    private final long sentAt;
    private boolean counted;

    Outcomes(Sent sent, int cell, long sentAt) {
      this.sent = sent;
      this.cell = cell;
      this.sentAt = sentAt;
    }

    synchronized void add(@Nullable Throwable failure) {
      if (failure == null) {
        journal.counted(sent.id());
        int range = rangeOfKey[cell / traffic.metrics().size()];
        gaps.acknowledged(range, sentAt, System.nanoTime() - origin);
        if (!counted) {
          counted = true;
          acknowledgedByRange.incrementAndGet(range);
          readCheck.acknowledged(cell, sent.delta());
          rankingCheck.acknowledged(sent);
        }
        return;
      }
      Throwable cause =
          failure instanceof CompletionException wrapped && wrapped.getCause() != null
              ? wrapped.getCause()
              : failure;
      if (cause instanceof TallyringException definite && !definite.isInDoubt()) {
        journal.rejected(sent.id(), definite.reason() + ": " + definite.getMessage());
        if (!disksMayBeFull || definite.reason() != ErrorReason.ERROR_REASON_DISK_FULL) {
          unexpectedRejections.merge(String.valueOf(definite.reason()), 1L, Long::sum);
        }
      } else {
        journal.inDoubt(sent.id(), cause.toString());
      }
    }
  }

  /** Reads one key through a client. */
  private void read() {
    int metrics = traffic.metrics().size();
    int cell = readRandom.nextInt(READ_KEYS * metrics);
    String key = traffic.keys().get(cell / metrics);
    String metric = traffic.metrics().get(cell % metrics);
    long atLeast = readCheck.atLeast(cell);
    long count;
    try {
      count = reader.count(metric, key);
    } catch (TallyringException failure) {
      failedReads.incrementAndGet();
      return;
    }
    successfulReads.incrementAndGet();
    readCheck.verify(metric + ", " + key, cell, atLeast, count);
  }

  /**
   * Adds bursts of concurrent counts and ranks, which continue until the load is closed.
   *
   * @param severalKeys whether the client and all servers support the ranks of several keys
   */
  @SuppressWarnings("FutureReturnValueIgnored") // The callers check that reads have succeeded.
  void startCombinedReads(boolean severalKeys) {
    bursts.scheduleWithFixedDelay(
        () -> combinedReads.read(severalKeys), 0, BURST_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Starts to read the rankings of the first metric. The caller closes the result. */
  RankingReads readRankings(long seed) {
    return new RankingReads(reader, rankingCheck, traffic.keys(), seed);
  }

  /** Sets whether rejections for full disks are correct. */
  void expectFullDisks(boolean expected) {
    disksMayBeFull = expected;
  }

  /** Returns and resets the number of other rejections, by reason. The load must have settled. */
  Map<String, Long> takeUnexpectedRejections() {
    Map<String, Long> taken = Map.copyOf(unexpectedRejections);
    unexpectedRejections.clear();
    return taken;
  }

  long acknowledged() {
    return acknowledgedIn(IntStream.range(0, acknowledgedByRange.length()));
  }

  /** The number of acknowledged increments in the given ranges. */
  long acknowledgedIn(IntStream ranges) {
    return ranges.mapToLong(acknowledgedByRange::get).sum();
  }

  /** The load's clock, in nanoseconds since its creation. */
  long now() {
    return System.nanoTime() - origin;
  }

  WriteGaps gaps() {
    return gaps;
  }

  long successfulReads() {
    return successfulReads.get();
  }

  /** The number of reads that failed or exceeded their deadline. */
  long failedReads() {
    return failedReads.get();
  }

  /** The number of direct shard queries that got a response. */
  long successfulShardReads() {
    return shardReads.responses();
  }

  long successfulCombinedReads() {
    return combinedReads.responses();
  }

  /** The number of reads that missed an acknowledged increment. */
  long staleReads() {
    return readCheck.stale();
  }

  /** Describes the first wrong reads. */
  List<String> wrongReads() {
    List<String> wrong = new ArrayList<>(readCheck.descriptions());
    wrong.addAll(combinedReads.differences());
    return wrong;
  }

  /** A client for querying the namespace. */
  public TallyringClient client() {
    return clients.get(0);
  }

  @Override
  public void close() {
    ticks.shutdownNow();
    reads.shutdownNow();
    directReads.shutdownNow();
    bursts.shutdownNow();
    combinedReads.close();
    // Closes asynchronously: after an aborted run, some increments never complete.
    clients.forEach(client -> CompletableFuture.runAsync(client::close));
    reader.close();
    shardReads.close();
  }
}
