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
 * Records the increments of one namespace: the way in to the lanes, of which there is one for each
 * range. Thread-safe.
 *
 * <p>A batch is sealed when it is full or has lingered. If a caller awaits one of its results, it
 * is also sealed as soon as no request to its shard is in flight and earlier results are delivered.
 * A lone caller therefore waits for no timer, and concurrent callers share the batches that collect
 * during a round trip.
 *
 * <p>Rows are taken as valid; they were checked before.
 */
public final class Recorder implements AutoCloseable {

  /** In place of an event time: the clock of the shard that accepts the increment. */
  public static final long UNTIMED = Columns.UNTIMED;

  /** In place of a user: nobody. */
  public static final byte[] NO_USER = {};

  /**
   * What a row takes besides its key and user: the other columns, and its part of the arrays'
   * slack.
   */
  private static final int ROW_BYTES = 32;

  /** What a future and its callbacks take. */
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

  /** The lanes in their order. They exist from the first picture of the cluster on. */
  private record Ring(RangeTable ranges, List<Lane> lanes) {}

  /**
   * A recorder; it listens to the feed, which somebody else starts and closes.
   *
   * @param callbacks runs what callers hang on futures, and their listener; one task at a time
   * @param random makes sessions, so it must be unpredictable enough never to repeat 16 bytes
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
   * Records without asking for the result; the failure listener is told if it fails. Waits while
   * there is no room.
   *
   * @param user {@link #NO_USER} for nobody
   * @param time event time in milliseconds since 1970-01-01T00:00:00Z, or {@link #UNTIMED}
   * @param eventId says which event this is; null for none
   * @throws TallyringException if there was no room, or no cluster, before the deadline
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
   * As {@link #record}, of an increment that was read at a place; one whose range has counted it is
   * not sent. When one fails that is not refused for a reason of its own, nothing that was read
   * behind it is sent to its range any more: the range would take it for counted.
   *
   * @param part the part of a source that it was read from
   * @param position where it was read there
   * @throws TallyringException as there, and once some increment has failed so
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
    requireUnbroken();
    append(metric, key, user, delta, time, eventId, labels, new Place(part, position), null);
  }

  /** Why increments that were read at places cannot be sent any more; null while they can. */
  public @Nullable TallyringException broken() {
    return results.broken();
  }

  private void requireUnbroken() {
    TallyringException broken = broken();
    if (broken != null) {
      throw broken;
    }
  }

  /** As {@link #record}, with the result. */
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
      @Nullable Place place,
      @Nullable CompletableFuture<RecordResult> future) {
    Ring to = ring;
    if (to == null) {
      to = awaitRing();
    }
    long keyHash = hash.get().hash(key);
    int range = to.ranges.rangeOf(keyHash);
    if (place != null && place.isCountedIn(range, metric)) {
      results.noteCounted();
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
    Intake.Taken taken;
    try {
      taken =
          lane.intake()
              .append(
                  metric, key, keyHash, user, delta, time, eventId, labels, bytes, place, future);
    } catch (IllegalStateException closed) {
      budget.release(bytes);
      throw closed;
    }
    switch (taken) {
      case FIRST -> armLinger();
      case FIRST_AWAITED -> awaited(lane);
      case REPEATED -> budget.release(bytes);
      case ADDED -> {}
    }
  }

  /** Without a picture of the cluster nobody knows how many ranges there are. */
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
      if (failure.getCause() instanceof TallyringException late) {
        throw late;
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
    Ring known = ring;
    if (known != null && known.lanes.stream().anyMatch(lane -> lane.intake().isAwaited())) {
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
    Ring known = ring;
    if (known != null && !results.isDelivering()) {
      known.lanes.forEach(Lane::sealIfAwaited);
    }
  }

  /** One timer serves all lanes; it runs only while somewhere a batch is being built. */
  private void armLinger() {
    if (!lingering.get() && lingering.compareAndSet(false, true)) {
      loop.schedule(this::linger, RecordingSettings.LINGER);
    }
  }

  /**
   * Seals what has waited long enough. Then something leaves in any case, so what other idle ranges
   * have goes along: a message costs more than the batches in it.
   */
  private void linger() {
    // Before the scan: a row that begins a batch behind its back finds the timer unarmed.
    lingering.set(false);
    Ring known = ring;
    if (known == null) {
      return;
    }
    long now = loop.nanoTime();

    boolean left = false;
    for (Lane lane : known.lanes) {

      if (!lane.isBackedUp()) {
        lane.intake().sealIfBegunBy(lane.isIdle() ? now : now - lane.lingerNanos());
      }
      left |= lane.intake().isBuilding();
    }

    if (left) {
      armLinger();
    }
  }

  /**
   * Waits until everything recorded so far has a definite answer or has failed, and callbacks have
   * been told. Must not be called by a callback, which would wait for itself.
   */
  public void flush() {
    Ring known = ring;
    if (known != null) {
      sendNow();
      settled(known).join();
    }
  }

  /** Lets no batch wait for more rows. */
  void sendNow() {
    Ring known = ring;
    if (known != null) {
      known.lanes.forEach(lane -> lane.intake().seal());
    }
  }

  private CompletableFuture<?> settled(Ring known) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // Behind the batches sealed just now, which are on their way to the lanes by the same queue.
    loop.execute(
        () -> {
          List<CompletableFuture<Void>> waits = new ArrayList<>();
          for (Lane lane : known.lanes) {
            lane.unsettled().forEach(batch -> waits.add(batch.settled));
          }
          CompletableFuture.allOf(waits.toArray(CompletableFuture<?>[]::new))
              // A batch that ended just before is not among them, but its listener may not know
              // yet.
              .thenRun(() -> results.whenHeard(() -> done.complete(null)));
        });
    return CompletableFuture.anyOf(done, ended);
  }

  /** How the increments have ended so far. */
  public RecordTotals totals() {
    return counts.totals();
  }

  /** How many increments were taken so far. */
  public long recorded() {
    Ring known = ring;
    return known == null
        ? 0
        : known.lanes.stream().mapToLong(lane -> lane.intake().increments()).sum();
  }

  /** How many of them have not ended. */
  public long waiting() {
    // In this order, or those that end in between would make it negative.
    RecordTotals ended = totals();
    return recorded() - ended.applied() - ended.duplicate() - ended.failed() - ended.inDoubt();
  }

  /** How many shards there is a connected stream to. */
  public int streams() {
    return streams.connections();
  }

  /** How often a batch was sent that had been sent before. */
  public long repeatedBatches() {
    return counts.repeatedBatches();
  }

  /**
   * Tells for each batch that counts from now on how long that took from its first increment, in
   * nanoseconds. The listener is called on the loop and must not block.
   */
  public void onDuration(LongConsumer listener) {
    counts.onDuration(listener);
  }

  /**
   * Tells of each reason for which increments were definitely not recorded, once, and of their
   * count, which goes on.
   */
  public void onNewReason(BiConsumer<ErrorReason, LongAdder> listener) {
    counts.onNewReason(listener);
  }

  /** An increment was refused before it was taken. */
  public void noteRefused(ErrorReason reason) {
    counts.refused(reason, 1);
  }

  /** The bytes of increments that wait for their answers. */
  public long bytesInFlight() {
    return budget.used();
  }

  /** Takes no more, flushes, and gives up what has no answer when the deadline ends. */
  @Override
  public void close() {
    if (!closing.compareAndSet(false, true)) {
      ended.join();
      return;
    }
    Ring known = refuseFromNowOn();
    budget.close();
    firstRing.completeExceptionally(new IllegalStateException("client: closed (expected: open)"));
    if (known != null) {
      known.lanes.forEach(lane -> lane.intake().close());
      settled(known).join();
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

  /** Hears of the cluster no more; after {@link #close}, for a recorder that ends before others. */
  public void detach() {
    feed.removeListener(listener);
  }

  /** From here on there is either a ring, whose intakes are closed next, or never one. */
  private synchronized @Nullable Ring refuseFromNowOn() {
    closed = true;
    return ring;
  }

  private synchronized boolean openUnlessClosed(Ring first) {
    if (!closed) {
      ring = first;
    }
    return !closed;
  }

  private void topologyChanged(ClusterTopology picture) {
    Ring known = ring;
    if (known != null) {
      known.lanes.forEach(lane -> lane.topologyChanged(picture));
      return;
    }
    List<Lane> lanes = new ArrayList<>();
    for (int range = 0; range < picture.rangeTable().rangeCount(); range++) {
      lanes.add(new Lane(range, settings, loop, streams, results, feed::current, counts, random));
    }
    Ring first = new Ring(picture.rangeTable(), List.copyOf(lanes));
    if (openUnlessClosed(first)) {
      firstRing.complete(first);
      loop.schedule(this::tick, settings.tick());
    }
  }

  private void tick() {
    Ring known = ring;
    if (known == null || ended.isDone()) {
      return;
    }
    budget.tick();
    boolean suspicious = false;
    for (Lane lane : known.lanes) {
      suspicious |= lane.tick();
    }
    if (suspicious) {
      feed.resubscribe();
    }
    loop.schedule(this::tick, settings.tick());
  }

  /** Brings what happens on the streams to the lanes. */
  private final class Dispatch implements ShardStream.Listener {

    private int nextFirst;

    @Override
    public void answered(ShardStream stream, RecordStreamResponse response) {
      Ring known = ring;
      int range = response.getRangeId();
      if (known != null && range >= 0 && range < known.lanes.size()) {
        known.lanes.get(range).answered(stream, response);
      }
    }

    @Override
    public void drained(ShardStream stream) {
      sealAwaited();
    }

    @Override
    public void ready(ShardStream stream) {
      Ring known = ring;
      if (known == null) {
        return;
      }
      // Another lane is the first each time; otherwise the lowest ranges would fill a slow stream.
      int lanes = known.lanes.size();
      int first = nextFirst++;
      for (int i = 0; i < lanes; i++) {
        known.lanes.get(Math.floorMod(first + i, lanes)).ready(stream);
      }
    }

    @Override
    public void lost(ShardStream stream, @Nullable Throwable failure) {
      Ring known = ring;
      if (known != null) {
        known.lanes.forEach(lane -> lane.lost(stream));
      }
    }
  }
}
