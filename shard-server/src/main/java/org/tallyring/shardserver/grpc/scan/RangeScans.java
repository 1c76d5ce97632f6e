package org.tallyring.shardserver.grpc.scan;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.query.scan.RangeCounts;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.scan.ScanLimits;
import org.tallyring.shardserver.engine.query.ScanReads;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.KeptBuckets;

/**
 * Runs scans on the ranges of a shard. Thread-safe.
 *
 * <p>A range's writer only freezes the buckets that a scan reads; a pool of threads evaluates it.
 * Each scan has at most one range per thread in progress, so concurrent scans take turns and few
 * frozen views are held at once.
 */
public final class RangeScans implements AutoCloseable {

  private static final Duration TIME_LIMIT = Duration.ofSeconds(8);
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final int THREADS = Math.max(2, Runtime.getRuntime().availableProcessors());

  /** A flush may delete a file that a frozen view names. The next view names its replacement. */
  private static final int ATTEMPTS = 3;

  private final RangeTable table;
  private final ShardRanges ranges;
  private final InstantSource clock;
  private final RankedViews views;
  private final ThreadPoolExecutor pool;

  public RangeScans(String shardId, RangeTable table, ShardRanges ranges, InstantSource clock) {
    this.table = table;
    this.ranges = ranges;
    this.clock = clock;
    views = new RankedViews(Runtime.getRuntime().maxMemory() / RankedViews.HEAP_FRACTION);
    pool =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            new ThreadFactoryBuilder()
                .setNameFormat(shardId.replace("%", "") + "-scan-%d")
                .setDaemon(true)
                .build());
    pool.allowCoreThreadTimeOut(true);
  }

  /** The merged result of the ranges that a request selects and this shard serves. */
  public CompletableFuture<ScanResponse> merged(
      NamespaceDefinition namespace, ScanRequest request, BooleanSupplier cancelled) {
    ScanMerge merge = new ScanMerge(request);
    return CompletableFuture.supplyAsync(
            () -> new Run(namespace, request, cancelled, merge::add), pool)
        .thenCompose(Run::start)
        .thenApply(done -> merge.result());
  }

  private static RangeVersion version(OwnedRange range) {
    return RangeVersion.newBuilder()
        .setRangeId(range.rangeId())
        .setEpoch(range.readEpoch())
        .build();
  }

  /** Frees the rankings that no query has used for a minute. */
  public void expireViews() {
    views.expire(clock.millis());
  }

  @Override
  public void close() {
    pool.shutdown();
  }

  /** The execution of one scan request. */
  private final class Run {

    private final NamespaceDefinition namespace;
    private final ScanRequest request;
    private final Scan scan;
    private final BooleanSupplier cancelled;
    private final Consumer<ScanResponse> results;
    private final long deadlineNanos = System.nanoTime() + TIME_LIMIT.toNanos();
    private final Queue<Supplier<CompletableFuture<@Nullable ScanResponse>>> pending =
        new ConcurrentLinkedQueue<>();

    /** The plan, if its rankings are worth retaining for later requests. */
    private final @Nullable ByteString viewKey;

    Run(
        NamespaceDefinition namespace,
        ScanRequest request,
        BooleanSupplier cancelled,
        Consumer<ScanResponse> results) {
      this.namespace = namespace;
      this.request = request;
      this.cancelled = cancelled;
      this.results = results;
      scan = new Scan(request.getPlan(), Namespaces.calendar(namespace));
      int named = scan.plan().getKeysCount();
      boolean reused =
          named == 0
              ? request.getReading() != 0 || request.getRows().getProbesCount() > 0
              : request.getReading() != 0 && named >= request.getRows().getK();
      viewKey = scan.isOneRanking() && reused ? request.getPlan().toByteString() : null;
    }

    CompletableFuture<Void> start() {
      Set<Integer> wanted = Set.copyOf(request.getRangesList());
      IntPredicate isWanted = id -> wanted.isEmpty() || wanted.contains(id);
      if (request.getPinned()) {
        views.pinned(namespace.getUid(), request.getReading(), clock.millis()).stream()
            .filter(view -> isWanted.test(view.range().getRangeId()))
            .forEach(
                view ->
                    pending.add(
                        () ->
                            CompletableFuture.<@Nullable ScanResponse>supplyAsync(
                                () -> select(view), pool)));
      } else {
        ranges.all().stream()
            .filter(range -> isWanted.test(range.rangeId()))
            .forEach(range -> pending.add(() -> evaluate(range, 1)));
      }
      return CompletableFuture.allOf(
          Stream.generate(this::next).limit(THREADS).toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<Void> next() {
      Supplier<CompletableFuture<@Nullable ScanResponse>> range = pending.poll();
      return range == null
          ? CompletableFuture.completedFuture(null)
          : range
              .get()
              .thenAccept(this::deliver)
              .whenComplete(
                  (done, failure) -> {
                    if (failure != null) {
                      pending.clear();
                    }
                  })
              .thenCompose(done -> next());
    }

    private synchronized void deliver(@Nullable ScanResponse result) {
      if (result != null) {
        results.accept(result);
      }
    }

    /** Null if the range is not served here. */
    private CompletableFuture<@Nullable ScanResponse> evaluate(OwnedRange range, int attempt) {
      return range
          .read(engine -> freeze(range, engine.reads().scans()))
          .<@Nullable ScanResponse>thenApplyAsync(work -> work == null ? null : work.get(), pool)
          .exceptionallyCompose(
              thrown -> {
                Throwable failure = Errors.unwrap(thrown);
                if (!(failure instanceof HistoryException)) {
                  return CompletableFuture.failedFuture(failure);
                }
                return attempt < ATTEMPTS
                    ? evaluate(range, attempt + 1)
                    : CompletableFuture.failedFuture(
                        Errors.retryable(
                            Status.Code.UNAVAILABLE,
                            ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE,
                            failure.getMessage()
                                + ". Retry, and check the bookies if this persists",
                            RETRY_DELAY));
              });
    }

    /** Runs on the range's writer, and returns the work that is left for the pool. */
    private Supplier<@Nullable ScanResponse> freeze(OwnedRange range, ScanReads reads) {
      int id = range.rangeId();
      RangeVersion owner = version(range);
      if (id < request.getMinEpochsCount() && owner.getEpoch() < request.getMinEpochs(id)) {
        return () -> null;
      }
      long uid = namespace.getUid();
      Optional<KeptBuckets> lacking = reads.lacking(uid, scan);
      if (lacking.isPresent()) {
        return () ->
            ScanResponse.newBuilder().addAllNotKept(Intervals.toProto(id, lacking.get())).build();
      }
      long now = clock.millis();
      if (viewKey == null) {
        RangeCounts counts = reads.freeze(uid, scan);
        KeptBuckets retained =
            scan.plan().getKind() == ScanPlan.Kind.KIND_EXTENT
                ? reads.retained(uid, scan)
                : KeptBuckets.EVERYTHING;
        return () ->
            rangeScan(counts).run(request.getRows(), inRange(id)).toBuilder()
                .addRanges(owner)
                .setAsOfMillis(now)
                .addAllRetained(Intervals.toProto(id, retained))
                .build();
      }
      RankedViews.Key key = new RankedViews.Key(uid, id, owner.getEpoch(), viewKey);
      List<CountsVersion> version = reads.version(uid, scan);
      // An increment of any metric and time can add a key whose count is 0 here.
      RankedViews.View fresh = views.fresh(key, scan.plan().getZeros() ? null : version, now);
      // The counts of named keys include every acknowledged write.
      if (fresh != null && scan.plan().getKeysCount() == 0) {
        return () -> select(fresh);
      }
      RangeCounts counts = reads.freeze(uid, scan);
      return () -> select(views.add(key, version, rangeScan(counts).view(), now));
    }

    private RangeScan rangeScan(RangeCounts counts) {
      checkpoint();
      return new RangeScan(scan, counts, this::checkpoint);
    }

    private ScanResponse select(RankedViews.View view) {
      checkpoint();
      if (request.getReading() != 0 && !request.getPinned()) {
        views.pin(namespace.getUid(), request.getReading(), view, clock.millis());
      }
      return view
          .ranking()
          .select(request.getRows(), inRange(view.range().getRangeId()))
          .toBuilder()
          .addRanges(view.range())
          .setAsOfMillis(view.asOfMillis())
          .build();
    }

    private Predicate<ByteString> inRange(int rangeId) {
      KeyHash hash = new KeyHash(namespace.getName());
      return key -> table.rangeOf(hash.hash(key.toByteArray())) == rangeId;
    }

    private void checkpoint() {
      if (cancelled.getAsBoolean()) {
        throw Status.CANCELLED
            .withDescription("the caller cancelled the query")
            .asRuntimeException();
      }
      if (System.nanoTime() - deadlineNanos > 0) {
        throw ScanLimits.exceeded(TIME_LIMIT.toSeconds() + " s");
      }
    }
  }
}
