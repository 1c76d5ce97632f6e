package org.tallyring.shardserver.ownership;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.memory.InFlightBudget;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.ChangeNotifier;
import org.tallyring.shardserver.ownership.term.HandOffRequests;
import org.tallyring.shardserver.ownership.term.HandOffResult;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeQueries;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.shardserver.ownership.term.WriteBudgets;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Reconciles the ranges that this shard holds with its assignment.
 *
 * <p>Each cluster view, loss or retry timer compares the assigned ranges with those held, opens the
 * missing ones and releases the rest. So missed events, bursts of assignments and restarts need no
 * special handling. Two shards with conflicting assignments do no harm, because the journal accepts
 * only the one that opened it last.
 *
 * <p>A range that another live shard serves arrives through a {@link HandOff}. So an owner keeps
 * serving a range assigned to another shard until that shard requests it.
 */
public final class ShardRanges {

  private static final Logger log = LoggerFactory.getLogger(ShardRanges.class);

  /**
   * Rebuilding a range is CPU-intensive, and would delay the last step of another hand-off while
   * its producers wait. An unwritable range is exempt, because its producers already wait.
   */
  private static final int MAX_CONCURRENT_HAND_OFFS = 1;

  /** The retry delay for a range that did not fit in memory. */
  private static final long MEMORY_RETRY_MILLIS = 5_000;

  /** How long a hand-off's target may take to raise the epoch. It needs one ZooKeeper write. */
  private static final long CLAIM_TIMEOUT_MILLIS = 2_000;

  private final ShardContext shard;
  private final String shardId;
  private final RangeJournals journals;
  private final HandOffRequests requests;
  private final RangeLoops loops;
  private final ScheduledExecutorService scheduler;
  private final StateMemory memory;
  private final WriteBudgets budgets;
  private final NamespaceCleaner namespaceCleaner;
  private final RangeAudit audit;
  private final Map<Integer, List<JournalEntry>> pendingDiscards = new ConcurrentHashMap<>();
  private final Standbys standbys;

  private final Map<Integer, RangeHandle> held = new ConcurrentHashMap<>();

  /** Ranges that other shards still serve and will hand off. */
  private final Map<Integer, HandOff> incoming = new ConcurrentHashMap<>();

  /** Ranges in the last step of a hand-off: held, but not serving yet. */
  private final Set<RangeHandle> arriving = ConcurrentHashMap.newKeySet();

  private final LeavingRanges leaving = new LeavingRanges();

  /** Ranges that are opening again after an abandoned hand-off, although they are not assigned. */
  private final Set<RangeHandle> reclaimed = new HashSet<>();

  private final LostRanges lost;

  /** Why assigned ranges did not open at their last attempt. */
  private final ConcurrentSkipListMap<Integer, String> openFailures = new ConcurrentSkipListMap<>();

  private @Nullable ClusterView latest;
  private boolean closed;
  private boolean memoryRetryScheduled;

  /**
   * Starts without ranges; {@link #reconcile} opens them.
   *
   * @param scheduler runs retries
   */
  public ShardRanges(
      ShardContext shard,
      RangeJournals journals,
      HandOffRequests requests,
      NamespaceStore namespaces,
      RangeLoops loops,
      ScheduledExecutorService scheduler) {
    this.shard = shard;
    this.shardId = shard.id();
    this.journals = journals;
    this.requests = requests;
    this.loops = loops;
    this.scheduler = scheduler;
    Environment environment = shard.environment();
    this.memory = environment.memory();
    Quotas quotas = new Quotas(environment::nanos, environment.random().nextLong());
    this.budgets =
        new WriteBudgets(new InFlightBudget(shard.settings().inFlightBytes(), memory), quotas);
    this.lost = new LostRanges(scheduler, this::reconcileAgain);
    this.namespaceCleaner = new NamespaceCleaner(namespaces, this::all, quotas);
    this.audit = new RangeAudit(journals, loops.scanner(), scheduler, shard.meters());

    this.standbys =
        new Standbys(
            shard, journals, this::newRange, this::isRecovering, loops.replayer(), scheduler);
    shard.meters().ranges(this::countIn);
    // Asynchronous, because the caller is a metadata thread that must not wait for this lock.
    journals.onBookiesAvailable(() -> environment.timer().execute(this::retryEarly));
  }

  /** Opens what the view assigns to this shard and is not held, releases the rest. */
  public synchronized void reconcile(ClusterView view) {
    latest = view;
    if (closed) {
      return;
    }
    for (int rangeId = 0; rangeId < rangeCount(); rangeId++) {
      releaseIfUnwanted(rangeId, view);
    }
    fetchMissing(view);
    if (shard.settings().standbys()) {
      standbys.reconcile(view);
    }
    namespaceCleaner.compare(view);
  }

  private void releaseIfUnwanted(int rangeId, ClusterView view) {
    String assigned = view.assigned(rangeId);
    HandOff pendingHandOff = incoming.get(rangeId);
    if (pendingHandOff != null && !assigned.equals(shardId)) {
      incoming.remove(rangeId);
      leaving.release(pendingHandOff.range());
    }
    if (!assigned.equals(shardId)) {
      memory.notWanted(shardId, rangeId);
      openFailures.remove(rangeId);
    }
    RangeHandle range = held.get(rangeId);
    if (range == null) {
      return;
    }
    boolean taken = isTaken(range, view.ranges().get(rangeId));
    if (taken) {
      log.info("range {}: taken over by {}", rangeId, view.ranges().get(rangeId).getOwner());
    }
    // Also if the target has died: a release would stop writes until another shard has recovered
    // the range.
    boolean awaited =
        (range.state() == RangeState.SERVING || reclaimed.contains(range)) && !assigned.isEmpty();
    if (taken || !(assigned.equals(shardId) || awaited)) {
      release(range);
    } else {
      range.term().expectHandOff(!assigned.equals(shardId));
    }
  }

  /**
   * Whether a newer epoch has taken the range. While reads use the previous term's state, only
   * another shard counts, because the next local term also raises the epoch.
   */
  private boolean isTaken(RangeHandle range, RangeRecord record) {
    long epoch = range.epoch();
    if (epoch != 0) {
      return record.getEpoch() > epoch;
    }
    return range.readEpoch() != 0
        && record.getEpoch() > range.readEpoch()
        && !record.getOwner().equals(shardId);
  }

  private void fetchMissing(ClusterView view) {
    for (int rangeId = 0; rangeId < rangeCount(); rangeId++) {
      if (view.assigned(rangeId).equals(shardId)
          && !held.containsKey(rangeId)
          && !lost.isBackingOff(rangeId)) {
        fetch(rangeId, view);
      }
    }
  }

  /** Opens a range that no live shard serves, or starts its hand-off. */
  private void fetch(int rangeId, ClusterView view) {
    RangeRecord record = view.ranges().get(rangeId);
    String owner = record.getOwner();
    boolean elsewhere =
        record.getServing() && !owner.equals(shardId) && view.members().containsKey(owner);
    HandOff pendingHandOff = incoming.get(rangeId);
    if (pendingHandOff != null) {
      if (elsewhere) {
        pendingHandOff.ownerIs(owner, record.getEpoch());
      } else {
        pendingHandOff.ownerIsGone();
      }
    } else if (!elsewhere) {
      RangeHandle range = reserve(rangeId, record);
      if (range != null) {
        hold(range);
      }
    } else if (incoming.size() + arriving.size() < MAX_CONCURRENT_HAND_OFFS
        || requireNonNull(view.members().get(owner)).getUnwritableRangesList().contains(rangeId)) {
      RangeHandle range = reserve(rangeId, record);
      if (range == null) {
        return;
      }
      if (range.state() != RangeState.FOLLOWING) {
        range.term().follow(journals);
      }
      HandOff handOff =
          new HandOff(
              range,
              owner,
              record.getEpoch(),
              requests,
              loops.loopOf(rangeId),
              scheduler,
              shard.meters(),
              this::take);
      incoming.put(rangeId, handOff);
      handOff.begin();
    }
  }

  /**
   * After a pause or a partition, the latest view still assigns this shard the ranges that have
   * failed over. Opening them would fence their new owners.
   */
  private void requireCurrentView(RangeHandle range) {
    range.term().setKnownEpoch(requireNonNull(latest).ranges().get(range.rangeId()).getEpoch());
  }

  private void hold(RangeHandle range) {
    requireCurrentView(range);
    held.put(range.rangeId(), range);
    var _ = open(range).thenRun(() -> opened(range));
  }

  private CompletableFuture<Void> open(RangeHandle range) {
    if (range.state() != RangeState.FOLLOWING) {
      return range.term().open(journals, pendingDiscards.getOrDefault(range.rangeId(), List.of()));
    }
    log.info("range {}: taking over from its standby", range.rangeId());
    return CompletableFuture.completedFuture(range.term())
        .thenComposeAsync(term -> term.take(Optional.empty()), loops.loopOf(range.rangeId()));
  }

  /**
   * Returns the range's standby, which is following, or else a new range. Without enough memory,
   * returns null and schedules a retry; meanwhile the range stays unserved or with its owner.
   */
  private @Nullable RangeHandle reserve(int rangeId, RangeRecord record) {
    // A repair applies its discards to the snapshot, before the replay.
    Optional<RangeHandle> standby =
        pendingDiscards.containsKey(rangeId) ? Optional.empty() : standbys.take(rangeId, record);
    RangeHandle range = standby.orElseGet(() -> newRange(rangeId));
    if (range.term().reserve(JournalLayout.heapBytes(record.getSnapshot()))) {
      return range;
    }
    if (standby.isPresent()) {
      var _ = range.term().release();
    }
    if (!memoryRetryScheduled) {
      memoryRetryScheduled = true;
      scheduler.schedule(
          this::retryAfterMemoryShortage, MEMORY_RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
    return null;
  }

  private synchronized void retryAfterMemoryShortage() {
    memoryRetryScheduled = false;
    fetchNext();
    memory.logShortage();
  }

  /** The thread for work that reads a whole range. */
  public Executor scanner() {
    return loops.scanner();
  }

  private boolean isRecovering(int rangeId) {
    RangeHandle range = held.get(rangeId);
    return range != null && range.state() == RangeState.RECOVERING;
  }

  private RangeHandle newRange(int rangeId) {
    return new RangeHandle(rangeId, shard, loops.executorsOf(rangeId), budgets, this::afterLoss);
  }

  /** Takes over a followed range, unless it is no longer wanted. */
  private CompletableFuture<Void> take(HandOff handOff, Optional<HandOffResult> handedOff) {
    RangeHandle range = handOff.range();
    synchronized (this) {
      if (!incoming.remove(range.rangeId(), handOff)) {
        return CompletableFuture.completedFuture(null);
      }
      requireCurrentView(range);
      held.put(range.rangeId(), range);
      arriving.add(range);
    }
    return range.term().take(handedOff).thenRun(() -> opened(range)).thenRun(this::fetchNext);
  }

  /** Acquires more assigned ranges, now that a hand-off slot or memory may be free. */
  private synchronized void fetchNext() {
    if (latest != null && !closed) {
      fetchMissing(latest);
    }
  }

  private synchronized void opened(RangeHandle range) {
    arriving.remove(range);
    reclaimed.remove(range);
    lost.opened();
    openFailures.remove(range.rangeId());
    standbys.maintain();
    if (latest != null) {
      // The range missed the views that arrived while it was opening.
      namespaceCleaner.compare(range, latest);
    }
  }

  private CompletableFuture<Optional<HandOffResult>> release(RangeHandle range) {
    held.remove(range.rangeId(), range);
    arriving.remove(range);
    reclaimed.remove(range);
    return leaving.release(range);
  }

  /**
   * Hands off a range to the shard that it is assigned to.
   *
   * @param epoch this shard's epoch, as the requester knows it
   * @param to the requesting shard
   * @return completes when the journal is closed, with the state that the requester must match;
   *     empty if this shard does not serve the range. Fails with {@link HandOffRefusedException} if
   *     it keeps serving
   */
  public synchronized CompletableFuture<Optional<HandOffResult>> handOff(
      int rangeId, long epoch, String to) {
    RangeHandle range = held.get(rangeId);
    if (range == null) {
      return leaving.whenReleased(rangeId);
    }
    if (latest != null && latest.outdated().contains(to)) {
      // Only an outdated controller assigns a range to such a shard.
      return CompletableFuture.failedFuture(
          new HandOffRefusedException(
              "cannot hand off range " + rangeId + ": the release of " + to + " is too old"));
    }
    String assigned = latest == null ? "" : latest.assigned(rangeId);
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
    CompletableFuture<Optional<HandOffResult>> released = release(range);
    var _ = released.thenRun(() -> scheduleReclaim(rangeId, epoch));
    return released;
  }

  private void scheduleReclaim(int rangeId, long epoch) {
    var _ =
        scheduler.schedule(
            () -> reclaim(rangeId, epoch), CLAIM_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  /**
   * Serves a range again if the target of its hand-off has not raised the epoch. A target that has
   * lost ZooKeeper would otherwise block the range until its session expires.
   */
  private synchronized void reclaim(int rangeId, long epoch) {
    RangeRecord record = requireNonNull(latest).ranges().get(rangeId);
    if (closed || record.getEpoch() != epoch || held.containsKey(rangeId)) {
      return;
    }
    RangeHandle range = incoming.containsKey(rangeId) ? null : reserve(rangeId, record);
    if (range != null) {
      log.warn("range {}: the target of its hand-off has not taken it; reopening it", rangeId);
      reclaimed.add(range);
      hold(range);
    }
  }

  /** Schedules the reopening of a lost range. One that is still readable stays held until then. */
  private synchronized void afterLoss(RangeHandle range) {
    boolean wasIncoming = incoming.values().removeIf(handOff -> handOff.range() == range);
    String failure = range.term().openFailure();
    if (failure != null && (wasIncoming || held.get(range.rangeId()) == range)) {
      // One failed hand-off is normal when the owner stops meanwhile.
      if (openFailures.put(range.rangeId(), failure) != null && wasIncoming) {
        log.warn(
            "range {}: cannot read its journal for a hand-off, and retries; see `tally status` ({})",
            range.rangeId(),
            failure);
      }
    }
    if (range.term().remainingQueries() == null || closed) {
      held.remove(range.rangeId(), range);
    }
    arriving.remove(range);
    reclaimed.remove(range);
    if (!closed) {
      lost.add(range.rangeId(), range.state() == RangeState.FENCED);
    }
  }

  private synchronized void retryEarly() {
    if (!closed) {
      lost.restartBackoff();
    }
  }

  private synchronized void reconcileAgain() {
    lost.endBackoff();
    if (latest != null) {
      reconcile(latest);
      all().forEach(this::reopen);
    }
  }

  /** Tries to make a read-only range writable again. */
  private void reopen(RangeHandle range) {
    RangeQueries left = range.term().remainingQueries();
    if (left != null && !closed) {
      RangeHandle next = newRange(range.rangeId());
      requireCurrentView(next);
      // Before the term is visible, or a query in between would miss the range.
      CompletableFuture<Void> reopened = next.term().reopen(journals, left);
      held.put(range.rangeId(), next);
      reopened.thenRun(() -> opened(next));
    }
  }

  /** Continues the background work of all ranges. To be called every few seconds. */
  public void maintain() {
    all().forEach(range -> range.term().maintain());
    standbys.maintain();
    namespaceCleaner.maintain();
  }

  /** Describes the assigned ranges that did not open at their last attempt, if there are any. */
  public Optional<String> openFailure() {
    return Optional.ofNullable(openFailures.firstEntry())
        .map(first ->
            "%s of its ranges cannot open; range %s: %s"
                .formatted(openFailures.size(), first.getKey(), first.getValue()));
  }

  /** Signals changes in this shard's ranges. */
  public ChangeNotifier notifier() {
    return shard.notifier();
  }

  /** The number of ranges in the cluster. */
  public int rangeCount() {
    return shard.table().rangeCount();
  }

  /**
   * The range, if this shard holds it in any state. Includes a range that is finishing its writes
   * in flight, but not one that another shard has yet to hand off.
   */
  public Optional<RangeHandle> find(int rangeId) {
    RangeHandle range = held.get(rangeId);
    if (range != null || leaving.isEmpty()) {
      return Optional.ofNullable(range);
    }
    return leaving.findHandingOff(rangeId);
  }

  public Collection<RangeHandle> all() {
    return List.copyOf(held.values());
  }

  public RangeAudit audit() {
    return audit;
  }

  /**
   * By range, the discards of damaged history that a repair has not journaled yet. A range applies
   * them before its replay, which may need the damaged files. Thread-safe.
   */
  public Map<Integer, List<JournalEntry>> pendingDiscards() {
    return pendingDiscards;
  }

  public Quotas quotas() {
    return budgets.quotas();
  }

  private int countIn(RangeState state) {
    return (int)
        Stream.of(
                held.values().stream(),
                leaving.ranges(),
                incoming.values().stream().map(HandOff::range))
            .flatMap(Function.identity())
            .filter(range -> range.state() == state)
            .count();
  }

  /** The namespaces in the latest view, by name. */
  synchronized NamespaceCatalog namespaces() {
    return latest == null ? NamespaceCatalog.EMPTY : latest.namespaces();
  }

  /** Releases all ranges and opens no more. Completes when all journals are closed. */
  public CompletableFuture<Void> close() {
    synchronized (this) {
      closed = true;
      standbys.close();
      incoming.values().forEach(handOff -> leaving.release(handOff.range()));
      incoming.clear();
      all().forEach(this::release);
    }
    return leaving.whenAllReleased();
  }

  /** The history files of all ranges. */
  public HistoryStore history() {
    return journals.history();
  }
}
