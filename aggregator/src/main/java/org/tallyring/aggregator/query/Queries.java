package org.tallyring.aggregator.query;

import com.google.common.primitives.Longs;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.cache.ScanCache;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.Collector;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.QueryValidator;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.result.OmittedTies;
import org.tallyring.query.result.PageTokens;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;
import org.tallyring.transport.round.Scheduler;

/** Runs queries: the one entry point for REST, gRPC and streams. Thread-safe and never blocking. */
public final class Queries {

  /**
   * Maximum attempts to choose buckets. Ranges report their retention only when a scan needs
   * expired buckets, and each report may rule out one more level.
   */
  private static final int MAX_ROUNDS = 6;

  /** Maximum attempts to plan a query with the definition that the shards have. */
  private static final int MAX_PLANS = 4;

  /** The errors that a newer definition than the cached one may avoid. */
  private static final Set<ErrorReason> UNKNOWN_NAME =
      Set.of(
          ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
          ErrorReason.ERROR_REASON_BAD_LABEL,
          ErrorReason.ERROR_REASON_BAD_ATTRIBUTE);

  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

  private final InstantSource clock;
  private final NamespaceCache namespaces;
  private final CollectedRankings collected;
  private final Collector collector;
  private final OpenWindowPlan openWindows;
  private final ShardCalls calls;
  private final CachedScans scans;
  private final QueryMetrics metrics;
  private final RankRounds ranks;
  private final RangeWait rangeWait;
  private final KnownRetention retention = new KnownRetention(System::nanoTime);
  private final SecureRandom random = new SecureRandom();

  /**
   * Creates the query executor.
   *
   * @param clock decides which windows are open and which are final
   */
  public Queries(
      InstantSource clock,
      NamespaceCache namespaces,
      Collector collector,
      CollectedRankings collected,
      OpenRankings rankings,
      ShardCalls calls,
      ClusterScans scans,
      ScanCache cache,
      QueryMetrics metrics,
      Scheduler scheduler) {
    rangeWait = new RangeWait(scheduler, System::nanoTime);
    ranks = new RankRounds(scheduler, (request, abandoned) -> rerun(request, abandoned));
    this.clock = clock;
    this.namespaces = namespaces;
    this.collected = collected;
    this.collector = collector;
    this.calls = calls;
    this.metrics = metrics;
    this.openWindows = new OpenWindowPlan(rankings);
    this.scans = new CachedScans(clock, scans, cache, collected);
  }

  /** Runs a query for a caller whose deadline, if it has one, does not limit the wait. */
  public <R> CompletableFuture<R> run(QueryRequest request, Function<QueryResponse, R> conversion) {
    return run(request, RangeWait.MAX_TIMEOUT, conversion);
  }

  /**
   * Runs a query and converts its result. Unless the query allows a partial result, it waits for
   * missing ranges. Cancelling the future stops the shards.
   *
   * @param timeout the time until the caller's deadline
   * @return fails with a {@link io.grpc.StatusRuntimeException} that carries a reason
   */
  public <R> CompletableFuture<R> run(
      QueryRequest request, Duration timeout, Function<QueryResponse, R> conversion) {
    return run(request, timeout, maxAge -> {}, conversion);
  }

  /**
   * As {@link #run(QueryRequest, Duration, Function)}.
   *
   * @param onCollected gets the {@link #maxAgeNanos} of a result from the collected rankings, and
   *     null before each attempt
   */
  <R> CompletableFuture<R> run(
      QueryRequest request,
      Duration timeout,
      Consumer<@Nullable LongSupplier> onCollected,
      Function<QueryResponse, R> conversion) {
    QueryMetrics.Sample sample = metrics.begin();
    boolean measured = isMeasured(request);
    CompletableFuture<Void> abandoned = new CompletableFuture<>();
    Supplier<CompletableFuture<QueryResponse>> attempt =
        () ->
            CompletableFuture.completedFuture(request)
                .thenCompose(same ->
                    RankRounds.accepts(request)
                        ? ranks.run(request, abandoned)
                        : run(request, sample, onCollected, abandoned));
    CompletableFuture<R> result =
        (RequestChecks.allowsPartial(request)
                ? attempt.get()
                : rangeWait.run(attempt, timeout, abandoned))
            .whenComplete((response, failure) -> {
              if (measured && failure == null) {
                sample.succeeded(response.getLabel());
              } else if (measured) {
                sample.failed(Status.fromThrowable(failure).getCode());
              }
            })
            .thenApply(conversion);
    var _ =
        result.whenComplete((converted, failure) -> {
          if (result.isCancelled()) {
            abandoned.complete(null);
          }
        });
    return result;
  }

  /** The released histogram covers only rankings, because alerts rely on their latency. */
  private static boolean isMeasured(QueryRequest request) {
    return request.getRankKeys()
        && request.getByCount() == 0
        && request.getStep() == Window.WINDOW_UNSPECIFIED;
  }

  /** Counts a query that got the response of an earlier one. */
  void measureReuse(QueryRequest request, AnswerLabel label) {
    if (isMeasured(request)) {
      QueryMetrics.Sample sample = metrics.begin();
      sample.of(Resolved.State.OPEN);
      sample.succeeded(label);
    }
  }

  /**
   * Returns for how much longer a result from the collected rankings cannot change; negative if the
   * query may already return another. Windows begin and end on whole seconds.
   */
  private long maxAgeNanos(QueryPlan plan, long plannedMillis, LongSupplier ranking) {
    // First, or a collection between the two checks would go unnoticed.
    long quiet = collector.quietNanos();
    long nowMillis = clock.millis();
    if (nowMillis / 1_000 != plannedMillis / 1_000 || !namespaces.isCurrent(plan.namespace())) {
      return -1;
    }
    return Longs.min(
        quiet, ranking.getAsLong(), TimeUnit.MILLISECONDS.toNanos(999 - nowMillis % 1_000));
  }

  /** Runs a query again for its subscribers, who were counted when they subscribed. */
  CompletableFuture<QueryResponse> rerun(QueryRequest request) {
    return rerun(request, new CompletableFuture<>());
  }

  private CompletableFuture<QueryResponse> rerun(
      QueryRequest request, CompletableFuture<?> abandoned) {
    return run(request, metrics.begin(), maxAge -> {}, abandoned);
  }

  /** Returns the cached definition of a namespace that has been queried. */
  NamespaceDefinition namespace(String name) {
    return namespaces.known(name);
  }

  private CompletableFuture<QueryResponse> run(
      QueryRequest request,
      QueryMetrics.Sample sample,
      Consumer<@Nullable LongSupplier> onCollected,
      CompletableFuture<?> abandoned) {
    onCollected.accept(null);
    Function<QueryPlan, CompletableFuture<QueryResponse>> scanned =
        plan ->
            freshRankings(plan)
                .thenCompose(fresh -> scan(plan, sample, onCollected, abandoned, MAX_ROUNDS));
    return planned(
            request,
            plan ->
                lookUp(plan, abandoned)
                    // Only a scan tells whether the shard or this cache has an outdated metric.
                    .map(lookup ->
                        lookup.thenCompose(response ->
                            response.getLabel().getScale() == plan.metric().getScale()
                                ? lookup
                                : scanned.apply(plan)))
                    .orElseGet(() -> scanned.apply(plan))
                    .thenApply(
                        response -> ResultScales.add(plan, OmittedTies.addNote(plan, response))),
            MAX_PLANS)
        .thenApply(response -> {
          if (!RequestChecks.allowsPartial(request)) {
            requireComplete(response.getLabel());
            requireComplete(response.getCompared().getLabel());
          }
          return response;
        });
  }

  /** Plans and executes a query, and again if a shard reports that its definition is outdated. */
  private CompletableFuture<QueryResponse> planned(
      QueryRequest request,
      Function<QueryPlan, CompletableFuture<QueryResponse>> execution,
      int attempts) {
    return CompletableFuture.completedFuture(request)
        .thenCompose(this::plan)
        .thenCompose(plan ->
            execution
                .apply(plan)
                .exceptionallyCompose(failure ->
                    attempts > 1
                            && Errors.reasonOf(failure)
                                == ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT
                        ? namespaces
                            .reload(plan.namespace().getName())
                            .thenCompose(reloaded -> planned(request, execution, attempts - 1))
                        : CompletableFuture.failedFuture(failure)));
  }

  /** Ranks use nothing that is collected, so they do not keep the shards publishing. */
  private CompletableFuture<?> freshRankings(QueryPlan plan) {
    return RequestChecks.hasRanks(plan.request())
        ? CompletableFuture.completedFuture(null)
        : collector.catchUp();
  }

  private CompletableFuture<QueryPlan> plan(QueryRequest request) {
    RequestChecks.check(request);
    if (!collected.topology().isKnown()) {
      throw ShardCalls.noShard();
    }
    return namespaces
        .resolve(request.getNamespace(), request.getMetric())
        .thenCompose(namespace -> {
          try {
            return CompletableFuture.completedFuture(QueryValidator.validate(request, namespace));
          } catch (StatusRuntimeException invalid) {
            if (!UNKNOWN_NAME.contains(Errors.reasonOf(invalid))) {
              throw invalid;
            }
            return namespaces
                .reload(namespace.getName())
                .thenApply(newest -> QueryValidator.validate(request, newest));
          }
        });
  }

  private Optional<CompletableFuture<QueryResponse>> lookUp(
      QueryPlan plan, CompletableFuture<?> abandoned) {
    if (plan.request().getKeysCount() != 1 || plan.metric().getSampled()) {
      return Optional.empty();
    }
    QueryRequest request =
        plan.request().toBuilder()
            .setNamespace(plan.namespace().getName())
            .setMetric(plan.metric().getName())
            .build();
    return DirectLookups.counts(request)
        .map(lookup ->
            callOwner(request, CounterServiceGrpc.getGetCountsMethod(), lookup, abandoned)
                .thenApply(counts -> DirectLookups.result(request, counts)));
  }

  private <Q, R> CompletableFuture<R> callOwner(
      QueryRequest request,
      MethodDescriptor<Q, R> method,
      Q lookup,
      CompletableFuture<?> abandoned) {
    String owner =
        collected.topology().ownerAddress(request.getNamespace(), request.getKeys(0).toByteArray());
    CompletableFuture<R> call =
        calls.toAny(method, lookup, LOOKUP_TIMEOUT, ShardCalls.Retry.SAFE, owner);
    var _ = abandoned.thenRun(() -> call.cancel(false));
    return call;
  }

  private CompletableFuture<QueryResponse> scan(
      QueryPlan plan,
      QueryMetrics.Sample sample,
      Consumer<@Nullable LongSupplier> onCollected,
      CompletableFuture<?> abandoned,
      int rounds) {
    boolean firstPage = plan.request().getPageToken().isEmpty();
    PageCursor cursor =
        firstPage ? PageCursor.getDefaultInstance() : PageTokens.read(plan, scans.rangeCount());
    long now = firstPage ? clock.millis() : cursor.getNowMillis();
    KeptBuckets kept =
        firstPage ? retention.of(plan) : Intervals.fromProto(cursor.getRetainedList());
    if (firstPage && RequestChecks.isPaged(plan.request())) {
      cursor =
          PageCursor.newBuilder()
              .setQueryHash(PageTokens.hash(plan))
              .setRangeCount(scans.rangeCount())
              .setNowMillis(now)
              .addAllRetained(Intervals.toProto(0, kept))
              .setPinId(random.nextLong() | 1)
              .build();
    }
    QueryRun run = new QueryRun(new QueryScans(plan, scans, now, abandoned), cursor);
    return run.time(kept)
        .thenCompose(time -> {
          sample.of(time.scan().state());
          return openWindows
              .result(
                  plan,
                  time.scan(),
                  ranking -> onCollected.accept(() -> maxAgeNanos(plan, now, ranking)))
              .map(CompletableFuture::completedFuture)
              .orElseGet(() -> run.response(time));
        })
        .exceptionallyCompose(failure -> {
          if (!(Errors.unwrap(failure) instanceof ExpiredBucketsException expired)) {
            return CompletableFuture.failedFuture(failure);
          }
          if (!firstPage) {
            throw RankingPages.cursorExpired();
          }
          if (rounds == 1) {
            throw QueryScans.incomplete(
                "some ranges no longer retain the buckets of the requested time; retry");
          }
          retention.learn(plan, expired.kept());
          return scan(plan, sample, onCollected, abandoned, rounds - 1);
        });
  }

  private static void requireComplete(AnswerLabel label) {
    QueryScans.requireComplete(label.getRangesIncluded(), label.getRangesTotal());
  }
}
