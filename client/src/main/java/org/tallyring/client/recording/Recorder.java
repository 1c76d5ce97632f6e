package org.tallyring.client.recording;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.TallyringException;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Records the increments of one namespace by routing them to one {@link Lane} per range.
 * Thread-safe.
 *
 * <p>A batch is sealed when it is full or has lingered. If a caller awaits one of its results, it
 * is also sealed as soon as no request to its shard is in flight and earlier results are delivered.
 * A lone caller therefore waits for no timer, and concurrent callers share the batches that collect
 * during a round trip.
 *
 * <p>The caller must have validated the rows.
 */
public final class Recorder implements AutoCloseable {

  /** Sentinel for a missing event time. The accepting shard then uses its own clock. */
  public static final long UNTIMED = Columns.UNTIMED;

  /** Sentinel for a missing user. */
  public static final byte[] NO_USER = {};

  /**
   * The estimated overhead of a row: the fixed-size columns and its share of spare array capacity.
   */
  private static final int ROW_BYTES = 32;

  /** The estimated size of a future and its callbacks. */
  private static final int FUTURE_BYTES = 96;

  private final RecordingSettings settings;
  private final TopologyFeed feed;
  private final EventLoop loop;
  private final RandomGenerator random;
  private final ByteBudget budget;
  private final RecordingCounts counts = new RecordingCounts();
  private final Results results;
  private final ShardStreams streams;
  private final ThreadLocal<KeyHash> hash;
  private final Consumer<ClusterTopology> listener = this::topologyChanged;

  private final AtomicBoolean lingering = new AtomicBoolean();
  private final AtomicBoolean sealingAwaited = new AtomicBoolean();
  private final AtomicBoolean closing = new AtomicBoolean();
  private final CompletableFuture<Ring> firstRing = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile @Nullable Ring ring;
  private boolean closed;

  /** The lanes, indexed by range. They are created from the first topology snapshot. */
  private record Ring(RangeTable ranges, List<Lane> lanes) {}

  /**
   * Creates a recorder that listens to the feed. The caller starts and closes the feed.
   *
   * @param callbacks runs future callbacks and the failure listener, one task at a time
   * @param random generates the 16-byte session ids, which must never collide
   */
  public Recorder(
      RecordingSettings settings,
      TopologyFeed feed,
      ShardChannels channels,
      EventLoop loop,
      Executor callbacks,
      RandomGenerator random) {
    this.settings = settings;
    this.feed = feed;
    this.loop = loop;
    this.random = random;
    budget =
        new ByteBudget(settings.maxBytesInFlight(), settings.deadline().toNanos(), loop::nanoTime);
    results = new Results(callbacks, budget, settings.onFailure(), counts, this::delivered);
    streams = new ShardStreams(channels, loop, new Dispatch());
    hash = ThreadLocal.withInitial(() -> new KeyHash(settings.namespace()));
    feed.addListener(listener);
  }

  /**
   * Records an increment, fire-and-forget. Failures go to the failure listener. Blocks while the
   * buffer is full.
   *
   * @param user {@link #NO_USER} for none
   * @param time event time in milliseconds since 1970-01-01T00:00:00Z, or {@link #UNTIMED}
   * @param eventId null for none
   * @throws TallyringException if the buffer stays full, or the cluster unreachable, until the
   *     deadline
   * @throws IllegalStateException if the recorder is closed
   */
  public void record(
      String metric, byte[] key, byte[] user, long delta, long time, byte @Nullable [] eventId) {
    append(metric, key, user, delta, time, eventId, Labels.NONE, null, null);
  }

  /**
   * As {@link #record(String, byte[], byte[], long, long, byte[])}, with labels.
   *
   * @param labels {@link Labels#NONE} for none
   */
  public void record(
      String metric,
      byte[] key,
      byte[] user,
      long delta,
      long time,
      byte @Nullable [] eventId,
      Labels labels) {
    append(metric, key, user, delta, time, eventId, labels, null, null);
  }

  /**
   * As {@link #record}, for an increment from a source. It is not sent if its range has already
   * counted it. If an increment fails, other than by the rejection of its own row, no later
   * increment is sent to its range, because the range would then treat the failed one as counted.
   *
   * @param part the part of the source that it was read from
   * @param position its position in the part
   * @throws TallyringException as in {@link #record}, and after such a failure
   */
  public void recordFrom(
      SourceSection part,
      long position,
      String metric,
      byte[] key,
      byte[] user,
      long delta,
      long time,
      byte @Nullable [] eventId,
      Labels labels) {
    requireRunning();
    append(
        metric, key, user, delta, time, eventId, labels, new SourceLocation(part, position), null);
  }

  /** The failure that stopped recording from a source; null if there is none. */
  public @Nullable TallyringException broken() {
    return results.broken();
  }

  private void requireRunning() {
    TallyringException broken = broken();
    if (broken != null) {
      throw broken;
    }
  }

  /** As {@link #record}, but returns the outcome as a future. */
  public CompletableFuture<RecordResult> recordAsync(
      String metric,
      byte[] key,
      byte[] user,
      long delta,
      long time,
      byte @Nullable [] eventId,
      Labels labels) {
    CompletableFuture<RecordResult> future = new CompletableFuture<>();
    append(metric, key, user, delta, time, eventId, labels, null, future);
    return future;
  }

  private void append(
      String metric,
      byte[] key,
      byte[] user,
      long delta,
      long time,
      byte @Nullable [] eventId,
      Labels labels,
      @Nullable SourceLocation location,
      @Nullable CompletableFuture<RecordResult> future) {
    Ring to = ring;
    if (to == null) {
      to = awaitRing();
    }
    long keyHash = hash.get().hash(key);
    int range = to.ranges.rangeOf(keyHash);
    if (location != null && location.isCountedIn(range, metric)) {
      results.countSkippedDuplicate();
      return;
    }
    int bytes =
        key.length
            + user.length
            + (eventId == null ? 0 : eventId.length)
            + labels.bytes()
            + (future == null ? ROW_BYTES : ROW_BYTES + FUTURE_BYTES);
    budget.acquire(bytes);
    Lane lane = to.lanes.get(range);
    Intake.AppendResult outcome;
    try {
      outcome =
          lane.intake()
              .append(
                  metric, key, keyHash, user, delta, time, eventId, labels, bytes, location,
                  future);
    } catch (IllegalStateException closed) {
      budget.release(bytes);
      throw closed;
    }
    switch (outcome) {
      case FIRST -> armLinger();
      case FIRST_AWAITED -> awaited(lane);
      case REPEATED -> budget.release(bytes);
      case ADDED -> {}
    }
  }

  /**
   * Blocks until the first topology snapshot arrives, because the number of ranges is unknown
   * before.
   */
  private Ring awaitRing() {
    CompletableFuture<Ring> arrival = firstRing.copy();
    loop.schedule(
        () -> {
          String trouble = feed.trouble();
          arrival.completeExceptionally(
              TallyringException.definite(
                  ErrorReason.ERROR_REASON_NOT_READY,
                  "no server returned the topology within "
                      + settings.deadline()
                      + (trouble == null ? "" : "; " + trouble)
                      + ". Check that servers has the address of a live shard or aggregator"));
        },
        settings.deadline());
    try {
      return arrival.join();
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof TallyringException timeout) {
        throw timeout;
      }
      throw new IllegalStateException("client: closed (expected: open)", failure);
    }
  }

  /**
   * A busy lane needs no wake-up, because its stream reports when it has drained. Nor does one
   * during a delivery, which ends in {@link #delivered}. The timer bounds both waits.
   */
  private void awaited(Lane lane) {
    if (lane.isIdle() && !results.isDelivering()) {
      sealAwaitedSoon();
    }
    armLinger();
  }

  private void delivered() {
    Ring current = ring;
    if (current != null && current.lanes.stream().anyMatch(lane -> lane.intake().isAwaited())) {
      sealAwaitedSoon();
    }
  }

  private void sealAwaitedSoon() {
    if (!sealingAwaited.get() && sealingAwaited.compareAndSet(false, true)) {
      loop.execute(
          () -> {
            // Before the scan, so that a row that the scan misses requests another one.
            sealingAwaited.set(false);
            sealAwaited();
          });
    }
  }

  /** Callers that are being woken are about to record again, and can share the next batch. */
  private void sealAwaited() {
    Ring current = ring;
    if (current != null && !results.isDelivering()) {
      current.lanes.forEach(Lane::sealIfAwaited);
    }
  }

  /** One timer serves all lanes. It runs only while a batch is open. */
  private void armLinger() {
    if (!lingering.get() && lingering.compareAndSet(false, true)) {
      loop.schedule(this::linger, RecordingSettings.LINGER);
    }
  }

  /**
   * Seals the batches whose linger time is over. The batches of idle lanes are sealed early to
   * share the messages, because a message costs more than its batches.
   */
  private void linger() {
    // Before the scan, so that a batch that the scan misses arms the timer again.
    lingering.set(false);
    Ring current = ring;
    if (current == null) {
      return;
    }
    long now = loop.nanoTime();

    boolean anyOpen = false;
    for (Lane lane : current.lanes) {

      if (!lane.isBackedUp()) {
        lane.intake().sealIfStartedBy(lane.isIdle() ? now : now - lane.lingerNanos());
      }
      anyOpen |= lane.intake().isBuilding();
    }

    if (anyOpen) {
      armLinger();
    }
  }

  /**
   * Blocks until everything recorded so far is acknowledged or has failed, and its callbacks have
   * run. Calling it from a callback would deadlock.
   */
  public void flush() {
    Ring current = ring;
    if (current != null) {
      sendNow();
      settled(current).join();
    }
  }

  /** Seals all open batches without lingering. */
  void sendNow() {
    Ring current = ring;
    if (current != null) {
      current.lanes.forEach(lane -> lane.intake().seal());
    }
  }

  private CompletableFuture<?> settled(Ring current) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // Runs after the batches that were just sealed reach their lanes, because they use the same
    // queue.
    loop.execute(
        () -> {
          List<CompletableFuture<Void>> waits = new ArrayList<>();
          for (Lane lane : current.lanes) {
            lane.unsettled().forEach(batch -> waits.add(batch.settled));
          }
          CompletableFuture.allOf(waits.toArray(CompletableFuture<?>[]::new))
              // A batch that settled just before is not included, but its callbacks may still be
              // queued.
              .thenRun(() -> results.afterCallbacks(() -> done.complete(null)));
        });
    return CompletableFuture.anyOf(done, ended);
  }

  /** The cumulative outcomes of the increments. */
  public RecordTotals totals() {
    return counts.totals();
  }

  /** The number of increments accepted so far. */
  public long recorded() {
    Ring current = ring;
    return current == null
        ? 0
        : current.lanes.stream().mapToLong(lane -> lane.intake().increments()).sum();
  }

  /** The number of accepted increments without an outcome. */
  public long waiting() {
    // Read the outcomes first; otherwise concurrent increments could make the result negative.
    RecordTotals ended = totals();
    return recorded() - ended.applied() - ended.duplicate() - ended.failed() - ended.inDoubt();
  }

  /** The number of connected shard streams. */
  public int streams() {
    return streams.connections();
  }

  /** The number of batch retries. */
  public long repeatedBatches() {
    return counts.repeatedBatches();
  }

  /**
   * Adds a listener for the latency of each acknowledged batch, in nanoseconds since its first
   * increment. It is called on the loop and must not block.
   */
  public void onDuration(LongConsumer listener) {
    counts.onDuration(listener);
  }

  /**
   * Adds a listener that is called once per reason of definite failures, with that reason's live
   * counter.
   */
  public void onNewReason(BiConsumer<ErrorReason, LongAdder> listener) {
    counts.onNewReason(listener);
  }

  /** Counts an increment that was rejected before it was buffered. */
  public void noteRefused(ErrorReason reason) {
    counts.refused(reason, 1);
  }

  /** The size of the unacknowledged increments, in bytes. */
  public long bytesInFlight() {
    return budget.used();
  }

  /**
   * Stops accepting increments, flushes, and fails those that are unacknowledged at their deadline.
   */
  @Override
  public void close() {
    if (!closing.compareAndSet(false, true)) {
      ended.join();
      return;
    }
    Ring current = markClosed();
    budget.close();
    firstRing.completeExceptionally(new IllegalStateException("client: closed (expected: open)"));
    if (current != null) {
      current.lanes.forEach(lane -> lane.intake().close());
      settled(current).join();
    }
    loop.execute(
        () -> {
          Ring last = ring;
          if (last != null) {
            last.lanes.forEach(Lane::close);
          }
          streams.close();
          ended.complete(null);
        });
    ended.join();
  }

  /**
   * Unsubscribes from the topology feed. Call it after {@link #close} if the feed outlives this
   * recorder.
   */
  public void detach() {
    feed.removeListener(listener);
  }

  /**
   * After this, either the ring exists and the caller closes its intakes, or it is never created.
   */
  private synchronized @Nullable Ring markClosed() {
    closed = true;
    return ring;
  }

  private synchronized boolean openUnlessClosed(Ring first) {
    if (!closed) {
      ring = first;
    }
    return !closed;
  }

  private void topologyChanged(ClusterTopology topology) {
    Ring current = ring;
    if (current != null) {
      current.lanes.forEach(lane -> lane.topologyChanged(topology));
      return;
    }
    List<Lane> lanes = new ArrayList<>();
    for (int range = 0; range < topology.rangeTable().rangeCount(); range++) {
      lanes.add(new Lane(range, settings, loop, streams, results, feed::current, counts, random));
    }
    Ring first = new Ring(topology.rangeTable(), List.copyOf(lanes));
    if (openUnlessClosed(first)) {
      firstRing.complete(first);
      loop.schedule(this::tick, settings.tick());
    }
  }

  private void tick() {
    Ring current = ring;
    if (current == null || ended.isDone()) {
      return;
    }
    budget.tick();
    boolean topologyMayBeStale = false;
    for (Lane lane : current.lanes) {
      topologyMayBeStale |= lane.tick();
    }
    if (topologyMayBeStale) {
      feed.resubscribe();
    }
    loop.schedule(this::tick, settings.tick());
  }

  /** Dispatches stream events to the lanes. */
  private final class Dispatch implements ShardStream.Listener {

    private int nextFirst;

    @Override
    public void onResponse(ShardStream stream, RecordStreamResponse response) {
      Ring current = ring;
      int range = response.getRangeId();
      if (current != null && range >= 0 && range < current.lanes.size()) {
        current.lanes.get(range).onResponse(stream, response);
      }
    }

    @Override
    public void drained(ShardStream stream) {
      sealAwaited();
    }

    @Override
    public void ready(ShardStream stream) {
      Ring current = ring;
      if (current == null) {
        return;
      }
      // Rotate the first lane, so that the lowest ranges cannot monopolize a slow stream.
      int lanes = current.lanes.size();
      int first = nextFirst++;
      for (int i = 0; i < lanes; i++) {
        current.lanes.get(Math.floorMod(first + i, lanes)).ready(stream);
      }
    }

    @Override
    public void lost(ShardStream stream, @Nullable Throwable failure) {
      Ring current = ring;
      if (current != null) {
        current.lanes.forEach(lane -> lane.lost(stream));
      }
    }
  }
}
