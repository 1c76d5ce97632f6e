package org.tallyring.aggregator.collect;

import com.google.common.collect.Maps;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RankingFloor;
import org.tallyring.proto.internal.v1.RankingId;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.transport.call.Tasks;

/*
 * At most one call per shard is in flight. Its timeout is shorter than the period, and a hung shard
 * delays only its own ranges.
 *
 * With a fixed timeout, a slightly slower shard would never be collected. So each timeout doubles
 * the next one, up to MAX_TIMEOUT, which CollectedRankings.MAX_AGE bounds. A response resets it.
 * The first call starts at MAX_TIMEOUT, because it may have to connect and its response is full.
 *
 * A shard that had no changes is long-polled for LONG_POLL_WAIT. An idle cluster thus gets few
 * requests, and the first increment after an idle period is seen at once.
 *
 * A collection makes every busy range rank its keys. So an aggregator without queries polls only
 * every UNREAD_PERIOD, and only to learn that the ranges are readable, which its health reports.
 * The next query waits for a collection, and is as fresh as any other.
 */

/**
 * Polls the shards for their published rankings, and stores them in {@link CollectedRankings}.
 * Thread-safe.
 */
public final class Collector implements AutoCloseable {

  /** The polling interval. */
  static final Duration PERIOD = Duration.ofMillis(250);

  /**
   * The interval without queries. It leaves time for retries within {@link
   * CollectedRankings#MAX_AGE}.
   */
  static final Duration UNREAD_PERIOD = Duration.ofSeconds(2);

  private static final Duration TIMEOUT = Duration.ofMillis(200);
  private static final Duration MAX_TIMEOUT = Duration.ofMillis(1_600);

  /**
   * How long a shard may hold a long poll. If the response is lost, this leaves time for another
   * request within {@link CollectedRankings#MAX_AGE}.
   */
  static final Duration LONG_POLL_WAIT = Duration.ofSeconds(3);

  /** A merge visits every range, so only this many of a round's last responses trigger one. */
  private static final int MERGES_PER_ROUND = 3;

  private static final Logger logger = LoggerFactory.getLogger(Collector.class);

  private final Cluster cluster;
  private final ShardCalls calls;
  private final CollectedRankings collected;
  private final OpenRankings rankings;
  private final CollectorMetrics metrics;
  private final EventLoop loop;
  private final Map<String, ShardPoller> pollers = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> complete = new CompletableFuture<>();

  /** The calls in flight, except for long polls. */
  private final AtomicInteger awaited = new AtomicInteger();

  /** When all shards were last due. Confined to the loop. */
  private long roundAtNanos;

  private volatile long nextRoundAtNanos;

  private Cluster.@Nullable Watch watch;
  private volatile boolean closed;

  public Collector(
      Cluster cluster,
      ShardCalls calls,
      CollectedRankings collected,
      OpenRankings rankings,
      CollectorMetrics metrics,
      EventLoop loop) {
    this.cluster = cluster;
    this.calls = calls;
    this.collected = collected;
    this.rankings = rankings;
    this.metrics = metrics;
    this.loop = loop;
  }

  /** Starts polling immediately. Call it once. */
  public synchronized void start() {
    watch =
        cluster.watch(topology -> {
          Set<String> changed = topology.ownersChangedSince(collected.topology());
          collected.observe(topology);
          pollers.keySet().removeIf(shardId -> !topology.isLive(shardId));
          // Each move changes the topology, so polling all shards would not scale.
          collect(shardId -> changed.contains(shardId) || !pollers.containsKey(shardId));
        });
    nextRoundAtNanos = loop.nanoTime() + PERIOD.toNanos();
    loop.schedule(this::round, PERIOD);
  }

  private void round() {
    if (!closed) {
      long nextNanos = loop.nanoTime() + PERIOD.toNanos();
      loop.schedule(this::round, PERIOD);
      collectDue();
      // Only now, when this round's calls are in flight.
      nextRoundAtNanos = nextNanos;
    }
  }

  /**
   * Returns the time in which no response will change the collected rankings. It is 0 while a call
   * is in flight, such as a long poll, and negative if a query must first {@link #catchUp}.
   */
  public long quietNanos() {
    long nanos = Math.max(0, nextRoundAtNanos - loop.nanoTime());
    for (ShardPoller poller : pollers.values()) {
      if (!poller.caughtUp.isDone()) {
        return -1;
      }
      nanos = poller.inFlight.get() ? 0 : nanos;
    }
    return nanos;
  }

  private void collectDue() {
    if (collected.demand().isAbsent()
        && loop.nanoTime() - roundAtNanos < UNREAD_PERIOD.toNanos()
        && collected.coverage().isComplete()) {
      collect(shardId -> !isBehind(shardId));
    } else {
      roundAtNanos = loop.nanoTime();
      collect();
    }
  }

  private boolean isBehind(String shardId) {
    ShardPoller poller = pollers.get(shardId);
    return poller != null && !poller.caughtUp.isDone();
  }

  /**
   * Announces a query. Completes when the polls that were skipped are made up for, or have failed.
   */
  public CompletableFuture<Void> catchUp() {
    collected.demand().markActive();
    CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
    for (ShardPoller poller : pollers.values()) {
      all = poller.caughtUp.isDone() ? all : CompletableFuture.allOf(all, poller.caughtUp);
    }
    if (!all.isDone()) {
      CompletableFuture<Void> pending = all;
      // A shard that has just left the topology is not polled again.
      loop.schedule(() -> pending.complete(null), MAX_TIMEOUT);
      // On the loop, or the calls would be cancelled with the query.
      loop.execute(() -> collect(this::isBehind));
    }
    return all;
  }

  /** Completes when a collection has covered every range for the first time. */
  public CompletableFuture<Void> complete() {
    return complete.copy();
  }

  /** Polls every live shard that has no call in flight. */
  void collect() {
    collect(shardId -> true);
  }

  private void collect(Predicate<String> shardIds) {
    if (closed) {
      return;
    }
    Map<String, String> addresses =
        Maps.filterKeys(collected.topology().addresses(), shardIds::test);
    if (addresses.keySet().stream().allMatch(this::hasCallInFlight)) {
      return;
    }
    List<RankingFloor> floors = rankings.floors();
    Set<RankingKey> selected = collected.demand().select();
    addresses.forEach((shardId, address) ->
        pollers.computeIfAbsent(shardId, ShardPoller::new).collect(address, floors, selected));
  }

  private static RankingId toProto(RankingKey key) {
    return RankingId.newBuilder()
        .setNamespaceUid(key.namespaceUid())
        .setMetric(key.metric())
        .setWindow(Windows.window(key.level()))
        .build();
  }

  private boolean hasCallInFlight(String shardId) {
    ShardPoller poller = pollers.get(shardId);
    return poller != null && poller.inFlight.get();
  }

  /** Stops polling, without waiting for calls in flight. */
  @Override
  public synchronized void close() {
    closed = true;
    if (watch != null) {
      watch.close();
    }
  }

  /** The polling state of one shard. */
  private final class ShardPoller {

    private final String shardId;
    private final AtomicBoolean inFlight = new AtomicBoolean();

    /** Incomplete from an unread poll until the end of the next collection. */
    private volatile CompletableFuture<Void> caughtUp = CompletableFuture.completedFuture(null);

    // Accessed only by the call in flight; `inFlight` orders successive calls.
    private Duration timeout = MAX_TIMEOUT;
    private Duration longPollWait = Duration.ZERO;
    private boolean unread;
    private @Nullable Long failingSinceNanos;
    private boolean warned;

    ShardPoller(String shardId) {
      this.shardId = shardId;
    }

    void collect(String address, List<RankingFloor> floors, Set<RankingKey> selected) {
      if (!inFlight.compareAndSet(false, true)) {
        return;
      }
      Tasks.run(() -> call(address, floors, selected), failure -> abandon(address, failure));
    }

    private void call(String address, List<RankingFloor> floors, Set<RankingKey> selected) {
      // No query should have to wait for a shard that fails.
      unread = collected.demand().isAbsent() && failingSinceNanos == null;
      if (unread) {
        longPollWait = Duration.ZERO;
        caughtUp = caughtUp.isDone() ? new CompletableFuture<>() : caughtUp;
      }
      List<RangeVersion> known = collected.known(shardId);
      long sentAt = loop.nanoTime();
      CollectorMetrics.Sample sample = metrics.begin();
      int weight = longPollWait.isZero() ? 1 : 0;
      CompletableFuture<CollectTopKResponse> call =
          calls.to(
              address,
              RangeServiceGrpc.getCollectTopKMethod(),
              CollectTopKRequest.newBuilder()
                  .addAllKnown(known)
                  .addAllFloors(floors)
                  .setSelective(true)
                  .setUnread(unread)
                  .addAllSelected(selected.stream().map(Collector::toProto).toList())
                  .setPatienceMillis(Math.toIntExact(longPollWait.toMillis()))
                  .build(),
              (caughtUp.isDone() ? timeout : MAX_TIMEOUT).plus(longPollWait));
      awaited.addAndGet(weight);
      var _ =
          call.whenComplete(
              Tasks.guarded(
                  (response, failure) -> {
                    awaited.addAndGet(-weight);
                    if (failure == null) {
                      // A long poll is not timed, because it mostly measures idle time.
                      if (longPollWait.isZero()) {
                        sample.end(CollectorMetrics.Outcome.OK);
                      }
                      onResponse(address, known, selected, response);
                    } else {
                      onFailure(address, failure);
                      sample.end(CollectorMetrics.Outcome.FAILED);
                    }
                    boolean hasWaited = loop.nanoTime() - sentAt >= LONG_POLL_WAIT.toNanos();
                    boolean isIdle = !longPollWait.isZero();
                    release();
                    if (hasWaited && isIdle) {
                      // The shard paces long polls. Polling again at once keeps its rankings fresh.
                      Collector.this.collect(id -> !isBehind(id));
                    }
                  },
                  failure -> abandon(address, failure)));
    }

    private void abandon(String address, Throwable failure) {
      recordFailure(failure.toString(), address);
      release();
    }

    private void release() {
      CompletableFuture<Void> awaitedByQueries = caughtUp;
      boolean behind = unread && failingSinceNanos == null;
      inFlight.set(false);
      if (!behind) {
        awaitedByQueries.complete(null);
      } else if (!collected.demand().isAbsent()) {
        loop.execute(() -> Collector.this.collect(shardId::equals));
      }
    }

    private void onResponse(
        String address,
        List<RangeVersion> known,
        Set<RankingKey> selected,
        CollectTopKResponse response) {
      timeout = TIMEOUT;
      longPollWait = unread || hasChanges(known, response) ? Duration.ZERO : LONG_POLL_WAIT;
      List<String> errors = collected.accept(shardId, known, selected, response);
      if (!unread && awaited.get() < MERGES_PER_ROUND) {
        rankings.refresh();
      }
      if (!errors.isEmpty()) {
        recordFailure("sent invalid rankings: " + errors, address);
      } else {
        failingSinceNanos = null;
        if (warned) {
          warned = false;
          logger.info("Collection from {} at {} has resumed", shardId, address);
        }
      }
      if (!complete.isDone() && collected.coverage().isComplete()) {
        complete.complete(null);
      }
    }

    private static boolean hasChanges(List<RangeVersion> known, CollectTopKResponse response) {
      Set<RangeVersion> held = Set.copyOf(known);
      return response.getRangesCount() != held.size()
          || !response.getRangesList().stream()
              .allMatch(range -> held.contains(range.getVersion()));
    }

    private void onFailure(String address, Throwable failure) {
      longPollWait = Duration.ZERO;
      Status status = Status.fromThrowable(failure);
      if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
        Duration doubled = timeout.multipliedBy(2);
        timeout = doubled.compareTo(MAX_TIMEOUT) < 0 ? doubled : MAX_TIMEOUT;
      }
      recordFailure(status.getCode() + ": " + status.getDescription(), address);
      if (status.getCode() == Status.Code.UNAVAILABLE) {
        cluster.doubt();
      }
    }

    /** Logs a warning once the failures have lasted for MAX_AGE, when the ranges go missing. */
    private void recordFailure(String reason, String address) {
      long now = loop.nanoTime();
      if (failingSinceNanos == null) {
        failingSinceNanos = now;
      }
      if (!warned && !closed && now - failingSinceNanos >= CollectedRankings.MAX_AGE.toNanos()) {
        warned = true;
        logger.warn(
            "Cannot collect rankings from {} at {}, so its ranges are missing or stale in results: {}",
            shardId,
            address,
            reason);
      }
    }
  }
}
