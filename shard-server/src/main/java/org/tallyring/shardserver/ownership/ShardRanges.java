package org.tallyring.shardserver.ownership;

import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.ownership.memory.InFlightBudget;
import org.tallyring.shardserver.ownership.memory.StateMemory;
import org.tallyring.shardserver.ownership.quota.Quotas;
import org.tallyring.topology.range.RangeTable;

/**
 * The ranges that this shard holds, kept equal to what the assignment gives it.
 *
 * <p>It is a reconciliation, not a sequence of commands: each view of the cluster (and each loss,
 * and a timer after a failed open) compares what is assigned with what is held, opens what is
 * missing and releases what is too much. So a missed event, a burst of assignments or a restart
 * needs no special case. Two shards that both believe in an assignment do no harm, since the
 * journal admits only the one that opened it last.
 *
 * <p>A range that is assigned here and served by another live shard is not simply opened: it comes
 * by a {@link HandOff}. So an owner goes on serving what was assigned to another live shard until
 * that one asks for it.
 */
public final class ShardRanges {

  private static final Logger log = LoggerFactory.getLogger(ShardRanges.class);

  /**
   * While one is rebuilt the processor is busy, and what that delays is another one's last step,
   * for which its producers wait.
   */
  private static final int HAND_OFFS_AT_ONCE = 1;

  /** How long after a range found no memory it is tried again. */
  private static final long ROOM_DELAY_MILLIS = 5_000;

  private final String shardId;
  private final RangeTable table;
  private final RangeJournals journals;
  private final HandOffRequests requests;
  private final RangeLoops loops;
  private final RangeSettings settings;
  private final InstantSource clock;
  private final ScheduledExecutorService scheduler;
  private final ShardMeters meters;
  private final InFlightBudget budget;
  private final StateMemory memory;
  private final Quotas quotas = new Quotas(System::nanoTime);
  private final ChangeNotifier news = new ChangeNotifier(System::nanoTime);
  private final NamespaceCleaner namespaceEndings;
  private final RangeAudit audit;
  private final HistoryRepair repair;

  private final Map<Integer, OwnedRange> held = new ConcurrentHashMap<>();

  /** What other shards serve and are to hand off. */
  private final Map<Integer, HandOff> incoming = new ConcurrentHashMap<>();

  /** What is in the last step of its hand-off: held, and not served yet. */
  private final Set<OwnedRange> arriving = ConcurrentHashMap.newKeySet();

  /** What is released and has not closed its journal yet. */
  private final Map<OwnedRange, CompletableFuture<Optional<HandOffResult>>> leaving =
      new ConcurrentHashMap<>();

  private final LostRanges lost;

  private @Nullable ClusterView latest;
  private boolean closed;
  private boolean roomAwaited;

  /**
   * No ranges yet; {@link #reconcile} fetches them.
   *
   * @param scheduler runs retries
   */
  public ShardRanges(
      String shardId,
      RangeTable table,
      RangeJournals journals,
      HandOffRequests requests,
      NamespaceStore namespaces,
      RangeLoops loops,
      RangeSettings settings,
      InstantSource clock,
      ScheduledExecutorService scheduler,
      ShardMeters meters) {
    this(
        shardId,
        table,
        journals,
        requests,
        namespaces,
        loops,
        settings,
        clock,
        scheduler,
        meters,
        StateMemory.ofProcess());
  }

  /** With a budget of its own for states. */
  ShardRanges(
      String shardId,
      RangeTable table,
      RangeJournals journals,
      HandOffRequests requests,
      NamespaceStore namespaces,
      RangeLoops loops,
      RangeSettings settings,
      InstantSource clock,
      ScheduledExecutorService scheduler,
      ShardMeters meters,
      StateMemory memory) {
    this.shardId = shardId;
    this.table = table;
    this.journals = journals;
    this.requests = requests;
    this.loops = loops;
    this.settings = settings;
    this.clock = clock;
    this.scheduler = scheduler;
    this.meters = meters;
    this.memory = memory;
    this.budget = new InFlightBudget(settings.inFlightBytes(), memory);
    this.lost = new LostRanges(scheduler, this::reconcileAgain);
    this.namespaceEndings = new NamespaceCleaner(namespaces, this::all);
    this.audit = new RangeAudit(journals, loops.scanner(), scheduler, meters);
    this.repair = new HistoryRepair(journals, this::find);
    meters.ranges(this::countIn);
  }

  /** Opens what the view assigns to this shard and is not held, releases the rest. */
  public synchronized void reconcile(ClusterView view) {
    latest = view;
    if (closed) {
      return;
    }
    for (int rangeId = 0; rangeId < table.rangeCount(); rangeId++) {
      letGo(rangeId, view);
    }
    fetchMissing(view);
    namespaceEndings.compare(view);
    quotas.keep(view.namespaces().values());
    // A view that is behind does no harm here: an older revision changes nothing.
    all().forEach(range -> range.redefineNamespaces(view.namespaces().values()));
  }

  private static String assigned(ClusterView view, int rangeId) {
    List<String> owners = view.assignment().value().getOwnersList();
    return rangeId < owners.size() ? owners.get(rangeId) : "";
  }

  private void letGo(int rangeId, ClusterView view) {
    String assigned = assigned(view, rangeId);
    HandOff coming = incoming.get(rangeId);
    if (coming != null && !assigned.equals(shardId)) {
      incoming.remove(rangeId);
      leave(coming.range());
    }
    if (!assigned.equals(shardId)) {
      memory.notWanted(shardId, rangeId);
    }
    OwnedRange range = held.get(rangeId);
    if (range == null) {
      return;
    }
    boolean taken = isTaken(range, view.ranges().get(rangeId));
    if (taken) {
      log.info("range {}: taken over by {}", rangeId, view.ranges().get(rangeId).getOwner());
    }
    boolean awaited = range.state() == RangeState.SERVING && view.members().containsKey(assigned);
    if (taken || !(assigned.equals(shardId) || awaited)) {
      release(range);
    } else {
      range.tenure().expectHandOff(!assigned.equals(shardId));
    }
  }

  /**
   * By another tenure than its own, or, while what the tenure before had is still read from, by
   * another shard: the next tenure here takes it from that one.
   */
  private boolean isTaken(OwnedRange range, RangeRecord record) {
    long epoch = range.epoch();
    if (epoch != 0) {
      return record.getEpoch() > epoch;
    }
    return range.readEpoch() != 0
        && record.getEpoch() > range.readEpoch()
        && !record.getOwner().equals(shardId);
  }

  private void fetchMissing(ClusterView view) {
    for (int rangeId = 0; rangeId < table.rangeCount(); rangeId++) {
      if (assigned(view, rangeId).equals(shardId)
          && !held.containsKey(rangeId)
          && !lost.isResting(rangeId)) {
        fetch(rangeId, view);
      }
    }
  }

  /** Takes a range that nobody serves; of one that a live shard serves, begins the hand-off. */
  private void fetch(int rangeId, ClusterView view) {
    RangeRecord record = view.ranges().get(rangeId);
    String owner = record.getOwner();
    boolean elsewhere =
        record.getServing() && !owner.equals(shardId) && view.members().containsKey(owner);
    HandOff coming = incoming.get(rangeId);
    if (coming != null) {
      if (elsewhere) {
        coming.ownerIs(owner, record.getEpoch());
      } else {
        coming.ownerIsGone();
      }
    } else if (!elsewhere) {
      OwnedRange range = newRange(rangeId);
      if (hasRoom(range, record)) {
        held.put(rangeId, range);
        range.tenure().open(journals, repair.pending(rangeId)).thenRun(() -> opened(range));
      }
    } else if (incoming.size() + arriving.size() < HAND_OFFS_AT_ONCE) {
      OwnedRange range = newRange(rangeId);
      if (!hasRoom(range, record)) {
        return;
      }
      range.tenure().follow(journals);
      HandOff handOff =
          new HandOff(
              range,
              owner,
              record.getEpoch(),
              requests,
              loops.loopOf(rangeId),
              scheduler,
              meters,
              this::take);
      incoming.put(rangeId, handOff);
      handOff.begin();
    }
  }

  /**
   * Whether there is memory for a range's state. If not, nobody serves it, or its present owner
   * goes on, and it is tried again later.
   */
  private boolean hasRoom(OwnedRange range, RangeRecord record) {
    // Snapshots of storage formats 1 and 2 do not say. Their states take 0.7 times their bytes
    // when old, and more when young, which the check after the restore finds.
    SnapshotReference snapshot = record.getSnapshot();
    long needed = snapshot.getHeapBytes() > 0 ? snapshot.getHeapBytes() : snapshot.getByteSize();
    if (range.tenure().reserve(needed)) {
      return true;
    }
    if (!roomAwaited) {
      roomAwaited = true;
      scheduler.schedule(this::fetchWhatFits, ROOM_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }
    return false;
  }

  private synchronized void fetchWhatFits() {
    roomAwaited = false;
    fetchNext();
  }

  /** The thread for work that reads a whole range. */
  public Executor scanner() {
    return loops.scanner();
  }

  private OwnedRange newRange(int rangeId) {
    return new OwnedRange(
        rangeId,
        shardId,
        table,
        settings,
        clock,
        loops.loopOf(rangeId),
        loops.replayer(),
        loops.snapshotTurns(),
        budget,
        memory,
        quotas,
        meters,
        news,
        this::afterLoss);
  }

  /** Takes a range that was followed, unless it is not wanted any more. */
  private CompletableFuture<Void> take(HandOff handOff, Optional<HandOffResult> handedOff) {
    OwnedRange range = handOff.range();
    synchronized (this) {
      if (!incoming.remove(range.rangeId(), handOff)) {
        return CompletableFuture.completedFuture(null);
      }
      held.put(range.rangeId(), range);
      arriving.add(range);
    }
    return range.tenure().take(handedOff).thenRun(() -> opened(range)).thenRun(this::fetchNext);
  }

  /** There is room for another hand-off. */
  private synchronized void fetchNext() {
    if (latest != null && !closed) {
      fetchMissing(latest);
    }
  }

  private synchronized void opened(OwnedRange range) {
    arriving.remove(range);
    lost.opened();
    if (latest != null) {
      // Views that came while it was being opened found nobody to tell.
      namespaceEndings.compare(range, latest);
      range.redefineNamespaces(latest.namespaces().values());
    }
  }

  private CompletableFuture<Optional<HandOffResult>> release(OwnedRange range) {
    held.remove(range.rangeId(), range);
    arriving.remove(range);
    return leave(range);
  }

  private CompletableFuture<Optional<HandOffResult>> leave(OwnedRange range) {
    CompletableFuture<Optional<HandOffResult>> released = range.tenure().release();
    leaving.put(range, released);
    released.thenRun(() -> leaving.remove(range));
    return released;
  }

  /**
   * Gives a range up to the shard that it is assigned to.
   *
   * @param epoch this shard's, as the other one knows it
   * @param to the other shard
   * @return completes when the journal is closed, with what the other shard has to find; empty if
   *     this one does not serve the range. Fails with {@link HandOffRefusedException} if it goes on
   *     serving
   */
  public synchronized CompletableFuture<Optional<HandOffResult>> handOff(
      int rangeId, long epoch, String to) {
    OwnedRange range = held.get(rangeId);
    if (range == null) {
      return leaving.entrySet().stream()
          .filter(left -> left.getKey().rangeId() == rangeId)
          .findFirst()
          .map(Map.Entry::getValue)
          .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }
    String assigned = latest == null ? "" : assigned(latest, rangeId);
    if (range.state() != RangeState.SERVING || range.epoch() != epoch || !assigned.equals(to)) {
      return CompletableFuture.failedFuture(
          new HandOffRefusedException(
              "range: "
                  + rangeId
                  + ", assigned to "
                  + assigned
                  + ", "
                  + range.state()
                  + " at epoch "
                  + range.epoch()
                  + " (expected: assigned to "
                  + to
                  + ", SERVING at epoch "
                  + epoch
                  + ")"));
    }
    return release(range);
  }

  /**
   * A lost range that is still assigned here is opened again, after a while. One that can still be
   * read from stays held until then.
   */
  private synchronized void afterLoss(OwnedRange range) {
    if (range.tenure().queriesLeft() == null || closed) {
      held.remove(range.rangeId(), range);
    }
    incoming.values().removeIf(handOff -> handOff.range() == range);
    arriving.remove(range);
    if (!closed) {
      lost.add(range.rangeId(), range.state() == RangeState.FENCED);
    }
  }

  private synchronized void reconcileAgain() {
    lost.wake();
    if (latest != null) {
      reconcile(latest);
      all().forEach(this::reopen);
    }
  }

  /** Tries again to take increments for a range that is only read from. */
  private void reopen(OwnedRange range) {
    RangeQueries left = range.tenure().queriesLeft();
    if (left != null && !closed) {
      OwnedRange next = newRange(range.rangeId());
      held.put(range.rangeId(), next);
      next.tenure().reopen(journals, left).thenRun(() -> opened(next));
    }
  }

  /** Continues the background work of all ranges. To be called every few seconds. */
  public void maintain() {
    all().forEach(range -> range.tenure().maintain());
  }

  /** What happens in the ranges held here. */
  public ChangeNotifier news() {
    return news;
  }

  /** How many ranges there are in the cluster. */
  public int rangeCount() {
    return table.rangeCount();
  }

  /**
   * The range, if this shard holds it in whatever state. One that still finishes what is in flight
   * is held; one that another shard has not handed off yet is not.
   */
  public Optional<OwnedRange> find(int rangeId) {
    OwnedRange range = held.get(rangeId);
    if (range != null || leaving.isEmpty()) {
      return Optional.ofNullable(range);
    }
    return leaving.keySet().stream()
        .filter(left -> left.rangeId() == rangeId && left.state() == RangeState.HANDING_OFF)
        .findFirst();
  }

  /** All that are held. */
  public Collection<OwnedRange> all() {
    return List.copyOf(held.values());
  }

  /** What reads the journals of the ranges held here beside them. */
  public RangeAudit audit() {
    return audit;
  }

  /** Finds and discards damaged history. */
  public HistoryRepair repair() {
    return repair;
  }

  /** What namespaces ask of the shard. */
  public Quotas quotas() {
    return quotas;
  }

  private int countIn(RangeState state) {
    return (int)
        Stream.of(
                held.values().stream(),
                leaving.keySet().stream(),
                incoming.values().stream().map(HandOff::range))
            .flatMap(Function.identity())
            .filter(range -> range.state() == state)
            .count();
  }

  /** The namespaces in the latest view, by name. */
  synchronized Map<String, NamespaceDefinition> namespaces() {
    return latest == null ? Map.of() : latest.namespaces();
  }

  /** Releases everything and opens nothing any more; completes when all journals are closed. */
  public CompletableFuture<Void> close() {
    synchronized (this) {
      closed = true;
      incoming.values().forEach(handOff -> leave(handOff.range()));
      incoming.clear();
      all().forEach(this::release);
    }
    return CompletableFuture.allOf(leaving.values().toArray(CompletableFuture[]::new));
  }
}
