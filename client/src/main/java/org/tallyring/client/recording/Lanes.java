package org.tallyring.client.recording;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Routes rows to one {@link Lane} per range, and decides when their batches are sealed. Appending
 * and sealing are thread-safe; everything else runs on the loop.
 *
 * <p>A batch is sealed when it is full or has lingered. If a caller awaits one of its results, it
 * is also sealed as soon as no request to its shard is in flight and earlier results are delivered.
 * A lone caller therefore waits for no timer, and concurrent callers share the batches that collect
 * during a {@link Round}.
 */
final class Lanes implements ShardStream.Listener {

  /** The estimated size of a batch without rows. An outage can queue many small batches. */
  static final int BATCH_BYTES = 512;

  /** The lanes of one cluster, by range. */
  private record Ring(RangeTable ranges, List<Lane> lanes) {}

  private final EventLoop loop;
  private final ByteBudget budget;
  private final Results results;
  private final ShardStreams streams;
  private final String namespace;

  /** Weak, or each thread that has recorded would retain the client's class loader. */
  @SuppressWarnings("ThreadLocalUsage") // Each namespace has its own hasher.
  private final ThreadLocal<WeakReference<KeyHash>> hasher = new ThreadLocal<>();

  private final IntFunction<Lane> newLane;
  private final AtomicBoolean lingering = new AtomicBoolean();
  private final AtomicBoolean sealingAwaited = new AtomicBoolean();

  /** The increments that no current intake has counted, except those from the backlog. */
  private final LongAdder unsent = new LongAdder();

  private volatile Ring ring;
  private volatile boolean fromSource;
  private ClusterTopology topology;
  private boolean intakesClosed;
  private int nextFirst;

  /** When the batches that no caller awaits were last sealed. */
  private long lingeringSince;

  Lanes(
      ClusterTopology topology,
      RecordingSettings settings,
      TopologyFeed feed,
      ShardChannels channels,
      EventLoop loop,
      ByteBudget budget,
      Results results,
      RecordingCounts counts,
      RandomGenerator random) {
    this.topology = topology;
    this.loop = loop;
    this.budget = budget;
    this.results = results;
    streams = new ShardStreams(feed, channels, loop, this);
    namespace = settings.namespace();
    newLane =
        range -> new Lane(range, settings, loop, streams, results, feed::current, counts, random);
    lingeringSince = loop.nanoTime();
    ring = newRing(topology.rangeTable());
  }

  private Ring newRing(RangeTable ranges) {
    return new Ring(ranges, IntStream.range(0, ranges.rangeCount()).mapToObj(newLane).toList());
  }

  /** Adds a row whose bytes are acquired; see {@link Intake#append}. */
  void append(
      Row row,
      int bytes,
      @Nullable SourceLocation location,
      @Nullable CompletableFuture<RecordResult> future,
      long recordedAt) {
    if (location != null && !fromSource) {
      fromSource = true;
    }
    long keyHash = hash(row.key());
    Ring current = ring;
    int range = current.ranges.rangeOf(keyHash);
    boolean isEmpty = row.kind() == Row.Kind.SKIPPED;
    if (isEmpty || (location != null && location.isCountedIn(range, current.lanes.size(), row))) {
      unsent.add(recordedAt == Intake.NOW ? 1 : 0);
      budget.release(bytes);
      results.skip(isEmpty ? RecordResult.APPLIED : RecordResult.DUPLICATE, future);
      return;
    }
    Lane lane = current.lanes.get(range);
    switch (lane.intake().append(row, keyHash, bytes, location, future, recordedAt)) {
      case FIRST -> armLinger();
      case FIRST_AWAITED -> awaited(lane);
      case REPEATED -> budget.release(bytes);
      case ADDED -> {}
    }
  }

  private long hash(byte[] key) {
    WeakReference<KeyHash> cached = hasher.get();
    KeyHash own = cached == null ? null : cached.get();
    if (own == null) {
      own = new KeyHash(namespace);
      hasher.set(new WeakReference<>(own));
    }
    return own.hash(key);
  }

  /**
   * A busy shard needs no wake-up, because its stream reports when it has drained. Nor does one
   * during a delivery, which ends in {@link #delivered}. The timer bounds both waits.
   */
  private void awaited(Lane lane) {
    if (lane.isShardIdle() && !results.isDelivering()) {
      sealAwaitedSoon();
    }
    armLinger();
  }

  /** Called when the futures of all acknowledged batches are completed. */
  void delivered() {
    for (Lane lane : ring.lanes) {
      if (lane.intake().isAwaited() && lane.isShardIdle()) {
        sealAwaitedSoon();
        return;
      }
    }
  }

  private void sealAwaitedSoon() {
    if (!sealingAwaited.get() && sealingAwaited.compareAndSet(false, true)) {
      loop.execute(() -> {
        // Before the scan, so that a row that the scan misses requests another one.
        sealingAwaited.set(false);
        sealAwaited();
      });
    }
  }

  /** Callers that are being woken are about to record again, and can share the next batch. */
  private void sealAwaited() {
    if (!results.isDelivering()) {
      long now = loop.nanoTime();
      for (Lane lane : ring.lanes) {
        lane.sealIfAwaited(now);
      }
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
   * share the messages, because a message costs more than its batches. Batches that no caller
   * awaits linger longer if there are many, so that their number per second does not grow with the
   * ranges.
   */
  private void linger() {
    // Before the scan, so that a batch that the scan misses arms the timer again.
    lingering.set(false);
    long now = loop.nanoTime();
    long tooOld = now - RecordingSettings.TIME_PRECISION.minus(RecordingSettings.LINGER).toNanos();
    boolean delivering = results.isDelivering();
    int open = 0;
    // Held batches leave together. One by one, each would start a round that holds all the others.
    boolean released = false;
    for (Lane lane : ring.lanes) {
      open += lane.intake().isBuilding() ? 1 : 0;
      released |= lane.isHeldTooLong(now, delivering);
    }
    boolean due = now - lingeringSince >= RecordingSettings.lingerNanos(open) || budget.isTight();
    if (due) {
      lingeringSince = now;
    }
    boolean anyOpen = false;
    for (Lane lane : ring.lanes) {
      if (!lane.intake().isBuilding()) {
        continue;
      }
      if (!lane.isBackedUp()) {
        if (due || lane.intake().isAwaited()) {
          lane.sealIfLingered(now, delivering, released);
        } else {
          lane.intake().sealIfStartedBy(tooOld);
        }
      } else if (lane.intake().sealUntimedIfStartedBy(tooOld, BATCH_BYTES)) {
        budget.charge(BATCH_BYTES);
      }
      anyOpen |= lane.intake().isBuilding();
    }
    if (anyOpen) {
      armLinger();
    }
  }

  /** Seals all open batches without lingering. */
  void seal() {
    ring.lanes.forEach(lane -> lane.intake().seal());
  }

  /** Seals all open batches, and completes when every row added so far has an outcome. */
  CompletableFuture<Void> flush() {
    seal();
    // The sealed batches reach their lanes first, because they use the same queue.
    return CompletableFuture.supplyAsync(
            () ->
                ring.lanes.stream()
                    .flatMap(lane -> lane.unsettled().stream())
                    .map(batch -> batch.settled)
                    .toArray(CompletableFuture<?>[]::new),
            loop)
        .thenCompose(CompletableFuture::allOf);
  }

  /** The number of increments added so far, except those from the backlog. */
  long increments() {
    return unsent.sum() + ring.lanes.stream().mapToLong(lane -> lane.intake().increments()).sum();
  }

  int connections() {
    return streams.connections();
  }

  void topologyChanged(ClusterTopology next) {
    ClusterTopology previous = topology;
    topology = next;
    if (previous.isOtherCluster(next.message())) {
      results.stopSource(LaneFailures.restored());
      replaceRing(newRing(next.rangeTable()));
    }
    ring.lanes.forEach(lane -> lane.topologyChanged(next));
  }

  /** Moves the rows that cannot have counted to new lanes, before callers can add later rows. */
  private synchronized void replaceRing(Ring next) {
    streams.close();
    List<Batch> moved = new ArrayList<>();
    ring.lanes.forEach(lane -> moved.addAll(lane.retire()));
    moved.sort(Comparator.comparingLong(batch -> batch.startedAt));
    moved.forEach(batch -> move(batch, next));
    ring.lanes.forEach(lane -> unsent.add(lane.intake().increments()));
    if (intakesClosed || fromSource) {
      next.lanes.forEach(lane -> lane.intake().close());
    }
    ring = next;
    moved.forEach(results::release);
    loop.supervise(flush().thenRun(() -> moved.forEach(batch -> batch.settled.complete(null))));
  }

  private void move(Batch batch, Ring next) {
    if (batch.columns.hasSourcePositions()) {
      results.fail(batch, LaneFailures.restored());
      return;
    }
    List<Row> rows = batch.columns.toRows();
    for (int i = 0; i < rows.size(); i++) {
      Row row = rows.get(i);
      long keyHash = hash(row.key());
      Intake intake = next.lanes.get(next.ranges.rangeOf(keyHash)).intake();
      var future = batch.futures == null || i >= batch.futures.length ? null : batch.futures[i];
      for (int left = batch.columns.increments(i); left > 0; left--) {
        var result = intake.append(row, keyHash, row.bytes(), null, future, batch.startedAt);
        budget.charge(result == Intake.AppendResult.REPEATED ? 0 : row.bytes());
      }
    }
  }

  /** See {@link LaneFailures#expire}. */
  void expire(long startedBy, String limit) {
    ring.lanes.forEach(lane -> lane.expire(startedBy, limit));
  }

  /** Checks the timeouts of the lanes, and returns whether the topology may be stale. */
  boolean tick() {
    streams.leaveRelays();
    boolean topologyMayBeStale = false;
    for (Lane lane : ring.lanes) {
      topologyMayBeStale |= lane.tick();
    }
    return topologyMayBeStale;
  }

  /** The ids of the ranges whose lanes are stalled. */
  List<Integer> stalledRanges() {
    long now = loop.nanoTime();
    List<Lane> lanes = ring.lanes;
    return IntStream.range(0, lanes.size())
        .filter(range -> lanes.get(range).isStalled(now))
        .boxed()
        .toList();
  }

  /** Rejects further rows. */
  synchronized void closeIntakes() {
    intakesClosed = true;
    ring.lanes.forEach(lane -> lane.intake().close());
  }

  /** Fails the remaining batches, and closes the streams. */
  void close() {
    ring.lanes.forEach(Lane::close);
    streams.close();
  }

  @Override
  public void onResponse(ShardStream stream, RecordStreamResponse response) {
    int range = response.getRangeId();
    if (range >= 0 && range < ring.lanes.size()) {
      ring.lanes.get(range).onResponse(stream, response);
    }
  }

  @Override
  public void drained(ShardStream stream) {
    sealAwaited();
  }

  @Override
  public void ready(ShardStream stream) {
    // Rotate the first lane, so that the lowest ranges cannot monopolize a slow stream.
    int first = nextFirst++;
    for (int i = 0; i < ring.lanes.size(); i++) {
      ring.lanes.get(Math.floorMod(first + i, ring.lanes.size())).ready(stream);
    }
  }

  @Override
  public void lost(ShardStream stream, @Nullable Throwable failure) {
    ring.lanes.forEach(lane -> lane.lost(stream));
  }
}
