package org.tallyring.aggregator.answer;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.cache.AnswerCache;
import org.tallyring.aggregator.cache.CachedTopK;
import org.tallyring.aggregator.cache.TopKCacheKey;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.CountedMetric;
import org.tallyring.aggregator.collect.NamespaceDirectory;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.WindowQueries;
import org.tallyring.aggregator.merge.RangeMerge;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Criterion;
import org.tallyring.proto.internal.v1.Growth;
import org.tallyring.proto.internal.v1.QueryTopKRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetTrendingRequest;
import org.tallyring.proto.window.Intervals;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.WindowLevel;

/**
 * Answers which keys grow most. Thread-safe and never blocking.
 *
 * <p>What has elapsed of the hour is told to the shards, in whole seconds: so all score by the same
 * number, and questions of the same second share one answer.
 */
public final class TrendingAnswers {

  /** The longest baseline, in hours: a week. */
  public static final int MAX_BASELINE_HOURS = 168;

  private static final int DEFAULT_BASELINE_HOURS = 24;

  /** In how many weeks the same hour is looked at; before that the shop was another one. */
  private static final int MAX_WEEKS = 4;

  private static final long DEFAULT_MIN_COUNT = 10;
  private static final long SECOND_MILLIS = 1_000;

  private final InstantSource clock;
  private final NamespaceDirectory namespaces;
  private final CollectedRankings holdings;
  private final WindowQueries queries;
  private final AnswerCache cache;
  private final BucketSelector choices;

  /**
   * Answers from these sources.
   *
   * @param clock decides which hour is the current one and how much of it has elapsed
   */
  public TrendingAnswers(
      InstantSource clock,
      NamespaceDirectory namespaces,
      CollectedRankings holdings,
      WindowQueries queries,
      AnswerCache cache,
      BucketSelector choices) {
    this.clock = clock;
    this.namespaces = namespaces;
    this.holdings = holdings;
    this.queries = queries;
    this.cache = cache;
    this.choices = choices;
  }

  /**
   * Answers one question.
   *
   * @return fails with a {@link io.grpc.StatusRuntimeException} that carries a reason, as rankings
   *     do
   */
  public CompletableFuture<TrendingAnswer> answer(GetTrendingRequest request) {
    int k = request.hasK() ? request.getK() : TopKAnswers.DEFAULT_K;
    int hours = request.hasBaselineHours() ? request.getBaselineHours() : DEFAULT_BASELINE_HOURS;
    long minCount = request.hasMinCount() ? request.getMinCount() : DEFAULT_MIN_COUNT;
    RuntimeException refusal = refusal(k, hours, minCount);
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    return namespaces
        .resolveRanked(request.getNamespace(), request.getMetric())
        .thenCompose(
            metric -> {
              long now = clock.millis();
              BucketWidth width = metric.bucketWidth();
              Interval hour = width.window(WindowLevel.HOUR, width.start(WindowLevel.HOUR, now));
              CompletableFuture<List<Interval>> weeks =
                  request.hasBaselineHours()
                      ? CompletableFuture.completedFuture(List.of())
                      : countedWeeks(metric, hour);
              return weeks.thenCompose(
                  counted ->
                      choices.ask(
                          QueriedMetrics.of(metric),
                          kept -> Baseline.of(hour, counted, hours, width, kept),
                          baseline -> asked(metric, hour, now, baseline, minCount, k)));
            })
        .thenApply(
            answer -> {
              ResponseMetadata.check(answer.label(), request.getRequireComplete());
              return answer;
            });
  }

  private @Nullable RuntimeException refusal(int k, int hours, long minCount) {
    if (k < 1 || k > TopKAnswers.MAX_K) {
      return Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_K,
          "k",
          "k: " + k + " (expected: 1.." + TopKAnswers.MAX_K + ")");
    }
    if (hours < 1 || hours > MAX_BASELINE_HOURS) {
      return Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "baseline_hours",
          "baseline_hours: " + hours + " (expected: 1.." + MAX_BASELINE_HOURS + ")");
    }
    if (minCount < 1) {
      return Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "min_count",
          "min_count: " + minCount + " (expected: at least 1)");
    }
    return holdings.picture().isKnown() ? null : ShardCalls.noShard();
  }

  /** The same hour of the weekday in the weeks before, as far as anything is known of it. */
  private CompletableFuture<List<Interval>> countedWeeks(CountedMetric metric, Interval hour) {
    KeptBuckets known = choices.known(QueriedMetrics.of(metric));
    List<CompletableFuture<List<Interval>>> weeks = new ArrayList<>();
    for (int week = 1; week <= MAX_WEEKS; week++) {
      Interval before = hour.weeksBefore(week);
      if (known.keeps(before)) {
        weeks.add(
            isCounted(metric, before)
                .thenApply(isCounted -> isCounted ? List.of(before) : List.of()));
      }
    }
    return CompletableFuture.allOf(weeks.toArray(CompletableFuture[]::new))
        .thenApply(all -> weeks.stream().flatMap(week -> week.join().stream()).toList());
  }

  /** Whether there is an hour that all ranges keep and something was counted in; it is cached. */
  private CompletableFuture<Boolean> isCounted(CountedMetric metric, Interval hour) {
    TopKCacheKey question =
        question(metric, hour, TopKAnswers.DEFAULT_K, Criterion.getDefaultInstance(), true);
    return cache
        .get(question, () -> ask(metric, question))
        .thenApply(
            cached -> {
              choices.learn(QueriedMetrics.of(metric), cached.kept());
              return cached.kept().equals(KeptBuckets.EVERYTHING)
                  && cached.merged().ranking().size() > 0;
            });
  }

  private TopKCacheKey question(
      CountedMetric metric, Interval interval, int k, Criterion criterion, boolean isSettled) {
    return new TopKCacheKey(
        metric.namespaceUid(),
        metric.definitionRevision(),
        metric.metric(),
        interval,
        k,
        criterion,
        isSettled,
        holdings.lateCorrections(metric.namespaceUid(), metric.metric()),
        holdings.ownershipChanges());
  }

  private static long elapsedMillis(Interval hour, long now) {
    long seconds = (now - hour.startMillis()) / SECOND_MILLIS;
    return Math.max(1, seconds) * SECOND_MILLIS;
  }

  private CompletableFuture<BucketSelector.Answered<TrendingAnswer>> asked(
      CountedMetric metric, Interval hour, long now, Baseline baseline, long minCount, int k) {
    Criterion criterion =
        Criterion.newBuilder()
            .setGrowth(
                Growth.newBuilder()
                    .setBaseline(Intervals.toProto(baseline.parts().get(0)))
                    .addAllFurther(
                        baseline.parts().stream().skip(1).map(Intervals::toProto).toList())
                    .setElapsedMillis(elapsedMillis(hour, now))
                    .setMinCount(minCount))
            .build();
    TopKCacheKey question = question(metric, hour, k, criterion, false);
    return cache
        .get(question, () -> ask(metric, question))
        .thenApply(
            cached ->
                new BucketSelector.Answered<>(
                    new TrendingAnswer(
                        metric,
                        ResponseMetadata.of(
                            new Resolved(hour, false, Resolved.State.OPEN),
                            cached.askedAtMillis(),
                            cached.merged().revision(),
                            cached.merged().ranking().quality(),
                            cached.rangesTotal(),
                            cached.merged().rangesIncluded()),
                        cached.merged().ranking().first(k),
                        baseline),
                    cached.kept()));
  }

  private CompletableFuture<CachedTopK> ask(CountedMetric metric, TopKCacheKey question) {
    long askedAt = clock.millis();
    QueryTopKRequest.Builder request =
        QueryTopKRequest.newBuilder()
            .setNamespace(metric.namespace())
            .setMetric(metric.metric())
            .setInterval(Intervals.toProto(question.interval()))
            .setK(question.k());
    if (!question.criterion().equals(Criterion.getDefaultInstance())) {
      request.setCriterion(question.criterion());
    }
    return queries
        .query(request.build())
        .thenApply(
            answered ->
                new CachedTopK(
                    RangeMerge.merge(answered.parts(), question.k()),
                    askedAt,
                    holdings.picture().rangeCount(),
                    answered.kept()));
  }
}
