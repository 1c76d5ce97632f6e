package org.tallyring.shardserver.view;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.query.scan.RangeCounts;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.scan.ScanLimits;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.query.RangeView;
import org.tallyring.shardserver.engine.query.ScanReads;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.transport.round.Rounds;

/**
 * The execution of one scan request on one shard.
 *
 * <p>A range's writer only freezes what is read, and the pool evaluates it. A request has at most
 * one range per thread in progress, so concurrent scans take turns and few frozen ranges are held
 * at once.
 */
final class ScanRun {

  private static final Logger log = LoggerFactory.getLogger(ScanRun.class);

  private static final Duration TIME_LIMIT = Duration.ofSeconds(8);
  private static final Duration SLOW = Duration.ofSeconds(1);
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  /** A flush may delete a file that a frozen range names. The next one names its replacement. */
  private static final int ATTEMPTS = 3;

  /** Selecting this many rows of a range costs less than passing the work to the pool. */
  private static final int MAX_INLINE_ROWS = 16;

  /** A probe without neighbors is only a binary search. */
  private static final int MAX_INLINE_PROBES = Rounds.MAX_CALLS;

  /** Passing each range to the pool alone would cost more than selecting a category from it. */
  private static final Duration TURN = Duration.ofMillis(1);

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private final RangeScans shard;
  private final NamespaceDefinition namespace;
  private final long uid;
  private final ScanRequest request;
  private final BooleanSupplier cancelled;
  private final Scan scan;

  /**
   * The scan that a view holds: without the attribute filters, if they can select from its rows.
   */
  private final Scan viewed;

  /** The keys that are looked up or probed. */
  private final Map<Integer, Set<ByteString>> keysByRange = new HashMap<>();

  private final ScanMerge merge;
  private final long startNanos = System.nanoTime();
  private final AtomicLong workNanos = new AtomicLong();
  private final AtomicLong cpuNanos = new AtomicLong();
  private final AtomicInteger scanned = new AtomicInteger();
  private final Queue<Supplier<CompletableFuture<?>>> pending = new ConcurrentLinkedQueue<>();

  /** The work that needs no writer. Each task of the pool does it for one {@link #TURN}. */
  private final Queue<Runnable> selections = new ConcurrentLinkedQueue<>();

  private volatile boolean hasStarted;

  ScanRun(
      RangeScans shard,
      NamespaceDefinition namespace,
      ScanRequest request,
      BooleanSupplier cancelled) {
    this.shard = shard;
    this.namespace = namespace;
    this.request = request;
    this.cancelled = cancelled;
    uid = namespace.getUid();
    scan = new Scan(request.getPlan(), Namespaces.calendar(namespace));
    merge = new ScanMerge(request);
    viewed =
        Scan.filtersMaintainable(request.getPlan()) && hasMaintainedMetric()
            ? scan.ofAllKeys()
            : scan;
    KeyHash hash = new KeyHash(namespace.getName());
    for (ByteString key :
        request.getRowOnly() ? request.getPlan().getKeysList() : probedKeys(request.getRows())) {
      int range = shard.table.rangeOf(hash.hash(key.toByteArray()));
      keysByRange.computeIfAbsent(range, absent -> new HashSet<>()).add(key);
    }
  }

  private static List<ByteString> probedKeys(RowSelection rows) {
    return rows.hasWithin()
        ? Lists.transform(rows.getWithin().getRowsList(), KeyRow::getKey)
        : Lists.transform(rows.getProbesList(), probe -> probe.getRow().getKey());
  }

  CompletableFuture<ScanResponse> start() {
    Set<Integer> wanted = Set.copyOf(request.getRangesList());
    IntPredicate isWanted = id -> wanted.isEmpty() || wanted.contains(id);
    long now = shard.clock.millis();
    if (request.getPinned()) {
      shard.views.pinned(uid, request.getPinId(), now).stream()
          .filter(moment -> isWanted.test(moment.range().getRangeId()))
          .forEach(this::plan);
      for (ScanResponse groups : shard.views.pinnedGroups(uid, request.getPinId(), now)) {
        if (groups.getRangesList().stream().allMatch(range -> isWanted.test(range.getRangeId()))) {
          selections.add(() -> deliver(groups));
        }
      }
    } else if (request.getRowOnly()) {
      planLookups(isWanted);
    } else {
      Views.View view = view(now);
      for (RangeHandle range : shard.ranges.all()) {
        if (isWanted.test(range.rangeId())) {
          plan(range, view, now);
        }
      }
    }
    workNanos.addAndGet(System.nanoTime() - startNanos);
    if (!pending.isEmpty() || !selections.isEmpty()) {
      admit();
    }
    // Most selections end within one turn, for which waking more threads would not pay off.
    return (pending.isEmpty() && !selections.isEmpty()
            ? selectOnPool().thenCompose(done -> inLanes())
            : inLanes())
        .whenComplete((done, failure) -> account())
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(classified(failure)))
        .thenApply(done -> finish());
  }

  private CompletableFuture<Void> inLanes() {
    CompletableFuture<?>[] lanes =
        new CompletableFuture<?>[Math.min(pending.size() + selections.size(), RangeScans.THREADS)];
    Arrays.setAll(lanes, lane -> next());
    return CompletableFuture.allOf(lanes);
  }

  /** A scan that mostly waited, for a range, a bookie or a thread, may succeed on a retry. */
  private Throwable classified(Throwable failure) {
    return Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_DEADLINE
            && cpuNanos.get() >= SLOW.toNanos()
        ? ScanLimits.exceeded(TIME_LIMIT.toSeconds() + " s")
        : failure;
  }

  /** Every range can have every label value, so their groups are pinned after the merge. */
  private ScanResponse finish() {
    ScanResponse result = merge.result();
    if (request.getPinId() != 0
        && !request.getPinned()
        && !scan.isOneRanking()
        && result.getRangesCount() > 0) {
      shard.views.pinGroups(uid, request.getPinId(), result, shard.clock.millis());
    }
    return result;
  }

  /** Pages that have begun continue, and so do the checks of rules, which alone name no epochs. */
  private void admit() {
    if (!request.getPinned() && request.getMinEpochsCount() > 0) {
      shard.scheduler.admit(namespace);
    }
  }

  private Views.@Nullable View view(long now) {
    if (!scan.isOneRanking() || scan.plan().getKeysCount() > 0) {
      return null;
    }
    boolean ofRanksOrPages = request.getReuse() || hasProbesOrPins();
    return ofRanksOrPages || isMaintained()
        ? shard.views.demand(namespace, viewed, ofRanksOrPages, now)
        : null;
  }

  private boolean hasProbesOrPins() {
    return request.getPinId() != 0 || request.getRows().getProbesCount() > 0;
  }

  private boolean isMaintained() {
    return viewed.isMaintainable() && hasMaintainedMetric();
  }

  private boolean filtersView() {
    return scan.plan().getAttributeFiltersCount() > viewed.plan().getAttributeFiltersCount();
  }

  private boolean hasMaintainedMetric() {
    return Namespaces.metric(namespace, scan.plan().getColumns(0).getMetric())
        .filter(metric ->
            Values.areKeptBy(metric)
                || metric.hasFixedWindow()
                || metric.getStrategyCase() == MetricDefinition.StrategyCase.STRATEGY_NOT_SET)
        .isPresent();
  }

  private void plan(RangeHandle range, Views.@Nullable View view, long now) {
    Views.Part part = view == null ? null : reusable(range, view);
    if (part != null && part.isFresh(now) && filtersView()) {
      selections.add(() -> selectFiltered(part.moment()));
    } else if (part != null && part.isFresh(now)) {
      plan(part.moment());
    } else if (view != null) {
      pending.add(() -> refresh(range, view, part));
    } else {
      pending.add(() -> evaluate(range, null, 1));
    }
  }

  private void plan(Views.Moment moment) {
    RowSelection rows = request.getRows();
    if (moment.ranking().isIndexed()
        && !rows.hasWithin()
        && rows.getSkip() == 0
        && rows.getProbesCount() <= MAX_INLINE_PROBES
        && rows.getK() + rows.getProbesCount() * 2L * rows.getNeighbors() <= MAX_INLINE_ROWS) {
      select(moment);
    } else {
      selections.add(() -> select(moment));
    }
  }

  private Views.@Nullable Part reusable(RangeHandle range, Views.View view) {
    long epoch = range.readEpoch();
    Views.Part part =
        request.getReuse() && !isReplaced(range.rangeId(), epoch)
            ? view.part(range.rangeId(), epoch)
            : null;
    return part != null && part.view().scan().intervals().equals(scan.intervals()) ? part : null;
  }

  private boolean isReplaced(int rangeId, long epoch) {
    return rangeId < request.getMinEpochsCount() && epoch < request.getMinEpochs(rangeId);
  }

  private CompletableFuture<Void> next() {
    // A loop, because thousands of steps that complete at once would overflow the stack.
    while (true) {
      Supplier<CompletableFuture<?>> step = pending.poll();
      if (step == null && selections.isEmpty()) {
        return CompletableFuture.completedFuture(null);
      }
      CompletableFuture<?> running = step == null ? selectOnPool() : step.get();
      if (running.state() != Future.State.SUCCESS) {
        return running
            .whenComplete((done, failure) -> {
              if (failure != null) {
                pending.clear();
                selections.clear();
              }
            })
            .thenCompose(done -> next());
      }
    }
  }

  /** Concurrent requests share one refresh of a range. */
  private CompletableFuture<Void> refresh(
      RangeHandle range, Views.View view, Views.@Nullable Part stale) {
    Views.Part part = reusable(range, view);
    if (part != null && !part.equals(stale)) {
      selections.add(() -> selectFiltered(part.moment()));
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Boolean> own = new CompletableFuture<>();
    CompletableFuture<Boolean> other = view.refreshes.putIfAbsent(range.rangeId(), own);
    if (other == null) {
      return evaluate(range, view, 1)
          .whenComplete((done, failure) -> {
            view.refreshes.remove(range.rangeId());
            own.complete(failure != null && cancelled.getAsBoolean());
          });
    }
    return other.thenComposeAsync(
        abandoned -> {
          checkpoint();
          Views.Part refreshed = reusable(range, view);
          return abandoned || (refreshed != null && !refreshed.equals(stale))
              ? refresh(range, view, stale)
              : evaluate(range, view, 1);
        },
        this::onPool);
  }

  private void planLookups(IntPredicate isWanted) {
    ScanPlan.Builder ranking = scan.plan().toBuilder().clearKeys();
    if (Scan.filtersMaintainable(ranking)) {
      ranking.clearAttributeFilters();
    }
    Views.View view = shard.views.find(namespace, ranking.build());
    for (RangeHandle range : shard.ranges.all()) {
      if (isWanted.test(range.rangeId())) {
        pending.add(() -> view == null ? evaluate(range, null, 1) : lookUp(range, view));
      }
    }
  }

  /** Reads the present rows of keys from a view and its changes, without freezing any bucket. */
  private CompletableFuture<?> lookUp(RangeHandle range, Views.View view) {
    List<ByteString> keys = List.copyOf(keysOf(range.rangeId()));
    Function<RangeEngine, Optional<ScanResponse>> read =
        engine -> {
          Views.Part part = reusable(range, view);
          ScanReads reads = engine.reads().scans();
          List<KeyRow> rows =
              part == null || reads.lacking(uid, scan).isPresent()
                  ? null
                  : reads
                      .view(uid, part.view().scan(), this::checkpoint)
                      .rows(part.view(), reads.passing(uid, scan, keys));
          return Optional.ofNullable(rows)
              .map(found ->
                  ScanResponse.newBuilder()
                      .addRanges(version(range))
                      .setAsOfMillis(shard.clock.millis())
                      .addGroups(ScanGroup.newBuilder().addAllRows(found))
                      .build());
        };
    return Loop.inlineIfIdle(() -> range.read(read))
        .thenCompose(found -> {
          if (found != null && found.isEmpty()) {
            return evaluate(range, null, 1);
          }
          if (found != null) {
            deliver(found.orElseThrow());
          }
          return CompletableFuture.completedFuture(null);
        });
  }

  /** Delivers nothing if the range is not served here. */
  private CompletableFuture<Void> evaluate(
      RangeHandle range, Views.@Nullable View view, int attempt) {
    return shard
        .scheduler
        .freezing(
            uid,
            () -> {
              checkpoint();
              return range
                  .read(engine -> freeze(range, view, engine.reads().scans()))
                  .thenAcceptAsync(
                      work -> {
                        if (work != null) {
                          timed(work);
                        }
                      },
                      this::onPool);
            })
        .exceptionallyCompose(thrown -> {
          Throwable failure = Errors.unwrap(thrown);
          if (!(failure instanceof HistoryException)) {
            return CompletableFuture.failedFuture(failure);
          }
          return attempt < ATTEMPTS
              ? evaluate(range, view, attempt + 1)
              : CompletableFuture.failedFuture(
                  Errors.retryable(
                      Status.Code.UNAVAILABLE,
                      ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE,
                      failure.getMessage() + ". Retry, and check the bookies if this persists",
                      RETRY_DELAY));
        });
  }

  /** Runs on the range's writer, and returns the work that is left for the pool. */
  private Runnable freeze(RangeHandle range, Views.@Nullable View view, ScanReads reads) {
    int id = range.rangeId();
    RangeVersion owner = version(range);
    if (isReplaced(id, owner.getEpoch())) {
      return () -> {};
    }
    Optional<KeptBuckets> lacking = reads.lacking(uid, scan);
    if (lacking.isPresent()) {
      return () ->
          deliver(
              ScanResponse.newBuilder()
                  .addAllNotKept(Intervals.toProto(id, lacking.get()))
                  .build());
    }
    long now = shard.clock.millis();
    if (view != null) {
      Views.Part previous = view.part(id, owner.getEpoch());
      Supplier<RangeView> refresh =
          reads
              .view(uid, viewed, this::checkpoint)
              .refresh(previous == null ? null : previous.view());
      return () -> {
        Views.Part part = Views.Part.after(refresh.get(), owner, now, shard.clock.millis());
        scanned.addAndGet(part.view().refresh() == RangeView.Refresh.SCAN ? 1 : 0);
        shard.views.put(view, part);
        selectFiltered(part.moment());
      };
    }
    RangeCounts counts = reads.freeze(uid, scan);
    KeptBuckets retained =
        scan.plan().getKind() == ScanPlan.Kind.KIND_EXTENT
            ? reads.retained(uid, scan)
            : KeptBuckets.EVERYTHING;
    return () -> {
      scanned.incrementAndGet();
      RangeScan evaluation = new RangeScan(scan, counts, this::checkpoint);
      if (scan.isOneRanking()
          && request.getPinId() != 0
          && (scan.plan().getKeysCount() >= request.getRows().getK() || filtersView())) {
        select(new Views.Moment(owner, evaluation.view(), now));
      } else {
        deliver(
            evaluation.run(request.getRows(), inRange(id)).toBuilder()
                .addRanges(owner)
                .setAsOfMillis(now)
                .addAllRetained(Intervals.toProto(id, retained))
                .build());
      }
    };
  }

  private static RangeVersion version(RangeHandle range) {
    return RangeVersion.newBuilder()
        .setRangeId(range.rangeId())
        .setEpoch(range.readEpoch())
        .build();
  }

  private CompletableFuture<Void> selectOnPool() {
    return CompletableFuture.runAsync(() -> timed(this::selectForOneTurn), this::onPool);
  }

  private void selectForOneTurn() {
    long start = System.nanoTime();
    for (Runnable next = selections.poll(); next != null; next = selections.poll()) {
      next.run();
      if (System.nanoTime() - start >= TURN.toNanos()) {
        return;
      }
    }
  }

  /** Selects from a view of all keys, after the attribute filters that it lacks. */
  private void selectFiltered(Views.Moment moment) {
    if (!filtersView()) {
      select(moment);
    } else if (moment.ranking().hasAllLabels()) {
      select(
          new Views.Moment(
              moment.range(),
              moment.ranking().filteredBy(scan, request.getRows()),
              moment.asOfMillis()));
    } else {
      // Only a scan shows whether these keys have the increments with unknown label values.
      shard
          .ranges
          .find(moment.range().getRangeId())
          .ifPresent(range -> pending.add(() -> evaluate(range, null, 1)));
    }
  }

  private void select(Views.Moment moment) {
    if (request.getPinId() != 0 && !request.getPinned()) {
      shard.views.pin(uid, request.getPinId(), moment, shard.clock.millis());
    }
    List<ScanGroup> groups =
        moment.ranking().groups(request.getRows(), inRange(moment.range().getRangeId()));
    synchronized (this) {
      merge.add(moment.ranking().summary(), List.of(moment.range()), moment.asOfMillis(), groups);
    }
  }

  private synchronized void deliver(ScanResponse result) {
    merge.add(result);
  }

  private Predicate<ByteString> inRange(int rangeId) {
    return keysOf(rangeId)::contains;
  }

  private Set<ByteString> keysOf(int rangeId) {
    return keysByRange.getOrDefault(rangeId, Set.of());
  }

  private void onPool(Runnable task) {
    shard.scheduler.execute(uid, task);
  }

  private void timed(Runnable work) {
    checkpoint();
    if (!hasStarted) {
      // A burst is admitted as a whole, before any of it has waited.
      admit();
      hasStarted = true;
    }
    long start = System.nanoTime();
    long startCpu = THREADS.getCurrentThreadCpuTime();
    try {
      work.run();
    } finally {
      workNanos.addAndGet(System.nanoTime() - start);
      cpuNanos.addAndGet(THREADS.getCurrentThreadCpuTime() - startCpu);
    }
  }

  private void checkpoint() {
    if (cancelled.getAsBoolean()) {
      throw Status.CANCELLED.withDescription("the caller cancelled the query").asRuntimeException();
    }
    if (System.nanoTime() - startNanos > TIME_LIMIT.toNanos()) {
      throw Errors.of(
          Status.Code.DEADLINE_EXCEEDED,
          ErrorReason.ERROR_REASON_DEADLINE,
          "the query timed out while it waited for its ranges. Retry it");
    }
  }

  /** The log has neither keys nor label values, because a deletion could not erase them. */
  private void account() {
    shard.ranges.quotas().of(uid).addQueryTime(workNanos.get());
    if (workNanos.get() >= SLOW.toNanos()) {
      log.info(
          "A slow query of namespace {} worked for {} ms and took {} ms. It scanned {} ranges for {}",
          namespace.getName(),
          TimeUnit.NANOSECONDS.toMillis(workNanos.get()),
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos),
          scanned.get(),
          scan);
    }
  }
}
