package org.tallyring.aggregator.answer;

import io.grpc.Status;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.cache.AnswerCache;
import org.tallyring.aggregator.cache.CachedTopK;
import org.tallyring.aggregator.cache.TopKCacheKey;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.CountedMetric;
import org.tallyring.aggregator.collect.Coverage;
import org.tallyring.aggregator.collect.NamespaceDirectory;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.WindowQueries;
import org.tallyring.aggregator.merge.MergedTopK;
import org.tallyring.aggregator.merge.RangeMerge;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Criterion;
import org.tallyring.proto.internal.v1.QueryTopKRequest;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Ties;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.topology.window.Comparison;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

/**
 * Answers questions for rankings: open windows from what was collected, any other window and spans
 * from the cache or the shards. Thread-safe and never blocking.
 */
public final class TopKAnswers {

  /** The most keys that can be asked for. */
  public static final int MAX_K = Limits.RANKED_KEYS;

  /** How many keys are meant when the question does not say. */
  public static final int DEFAULT_K = 10;

  /** Longer than an accepted event is on its way, and than the clocks of servers may differ. */
  private static final long SETTLING_MILLIS = 5_000;

  private final InstantSource clock;
  private final NamespaceDirectory namespaces;
  private final CollectedRankings holdings;
  private final OpenRankings rankings;
  private final WindowQueries queries;
  private final AnswerCache cache;
  private final AnswerMetrics metrics;
  private final BucketSelector choices;

  /**
   * Answers from these sources.
   *
   * @param clock decides which windows are open and which are final
   */
  public TopKAnswers(
      InstantSource clock,
      NamespaceDirectory namespaces,
      CollectedRankings holdings,
      OpenRankings rankings,
      WindowQueries queries,
      AnswerCache cache,
      BucketSelector choices,
      AnswerMetrics metrics) {
    this.clock = clock;
    this.namespaces = namespaces;
    this.holdings = holdings;
    this.rankings = rankings;
    this.queries = queries;
    this.cache = cache;
    this.choices = choices;
    this.metrics = metrics;
  }

  /**
   * Answers one question.
   *
   * @return fails with a {@link io.grpc.StatusRuntimeException} that carries a reason: for what is
   *     wrong with the question, for what does not exist, or for an answer that would lack ranges
   *     if that was not wanted
   */
  public CompletableFuture<TopKAnswer> answer(GetTopKRequest request) {
    AnswerMetrics.Sample sample = metrics.begin();
    return answer(request, sample)
        .whenComplete(
            (answer, failure) -> {
              if (failure == null) {
                sample.answered(answer.label());
              } else {
                sample.failed(Status.fromThrowable(failure).getCode());
              }
            });
  }

  /** The definition of a namespace that was asked about, as it is known now. */
  NamespaceDefinition namespace(String name) {
    return namespaces.known(name);
  }

  /** As {@link #answer}, for somebody who has asked already and was counted then. */
  CompletableFuture<TopKAnswer> answerAgain(GetTopKRequest request) {
    return answer(request, metrics.begin());
  }

  private CompletableFuture<TopKAnswer> answer(
      GetTopKRequest request, AnswerMetrics.Sample sample) {
    int k = request.hasK() ? request.getK() : DEFAULT_K;
    if (k < 1 || k > MAX_K) {
      return CompletableFuture.failedFuture(
          Errors.invalid(
              ErrorReason.ERROR_REASON_BAD_K, "k", "k: " + k + " (expected: 1.." + MAX_K + ")"));
    }
    if (!holdings.picture().isKnown()) {
      return CompletableFuture.failedFuture(ShardCalls.noShard());
    }
    return namespaces
        .resolve(request.getNamespace(), request.getMetric())
        .thenCompose(
            metric ->
                Criteria.of(request, metric, namespaces)
                    .thenCompose(
                        checked ->
                            answer(
                                checked.criterion().equals(Criterion.getDefaultInstance())
                                    ? metric
                                    : NamespaceDirectory.requireEveryKey(metric),
                                checked,
                                Selections.of(request.getWindow()),
                                request.getCompare(),
                                k,
                                sample)))
        .thenApply(
            answer -> {
              ResponseMetadata.check(answer.label(), request.getRequireComplete());
              return answer.with(request.getTies());
            });
  }

  private CompletableFuture<TopKAnswer> answer(
      CountedMetric metric,
      Criteria.Checked checked,
      TimeSelection selection,
      CompareWith compare,
      int k,
      AnswerMetrics.Sample sample) {
    Criterion criterion = checked.criterion();
    QueriedMetrics asked = QueriedMetrics.of(metric, checked.metrics());
    if (compare != CompareWith.COMPARE_WITH_UNSPECIFIED) {
      return choices.ask(
          asked,
          kept ->
              Selections.compare(
                  selection,
                  compare,
                  clock.millis(),
                  metric.latenessMillis(),
                  asked.bucketWidth(),
                  kept),
          comparison -> {
            sample.of(comparison.present().state());
            return compared(metric, asked, criterion, comparison, k);
          });
    }
    return choices.ask(
        asked,
        kept ->
            Selections.resolve(
                selection, clock.millis(), metric.latenessMillis(), asked.bucketWidth(), kept),
        resolved -> {
          sample.of(resolved.state());
          if (resolved.state() == Resolved.State.OPEN
              && criterion.equals(Criterion.getDefaultInstance())) {
            OpenRankings.Open open = rankings.read(window(metric, resolved.interval()));
            if (open.topK().holds(k)) {
              return CompletableFuture.completedFuture(
                  new BucketSelector.Answered<>(
                      open(metric, resolved, open, k), KeptBuckets.EVERYTHING));
            }
          }
          return asked(metric, asked, criterion, resolved, k);
        });
  }

  /** Both times, of the earlier one as many keys as there can be. */
  private CompletableFuture<BucketSelector.Answered<TopKAnswer>> compared(
      CountedMetric metric,
      QueriedMetrics asked,
      Criterion criterion,
      Comparison comparison,
      int k) {
    CompletableFuture<BucketSelector.Answered<TopKAnswer>> present =
        asked(metric, asked, criterion, comparison.present(), k);
    Interval before = comparison.before();
    if (before == null) {
      return present;
    }
    Resolved earlier = comparison.earlier(clock.millis(), metric.latenessMillis());
    return present.thenCombine(
        asked(metric, asked, criterion, earlier, MAX_K),
        (now, then) ->
            new BucketSelector.Answered<>(
                now.answer().comparedWith(then.answer()), now.kept().and(then.kept())));
  }

  private CompletableFuture<BucketSelector.Answered<TopKAnswer>> asked(
      CountedMetric metric, QueriedMetrics asked, Criterion criterion, Resolved resolved, int k) {
    TopKCacheKey question =
        new TopKCacheKey(
            metric.namespaceUid(),
            metric.definitionRevision(),
            metric.metric(),
            resolved.interval(),
            roundedUp(k),
            criterion,
            isSettled(resolved.interval(), metric, clock.millis()),
            lateCorrections(asked),
            holdings.ownershipChanges());
    return cache
        .get(question, () -> ask(metric, question))
        .thenApply(
            cached ->
                new BucketSelector.Answered<>(
                    answer(
                        metric,
                        resolved,
                        criterion,
                        cached.merged(),
                        cached.askedAtMillis(),
                        cached.rangesTotal(),
                        k),
                    cached.kept()));
  }

  private long lateCorrections(QueriedMetrics asked) {
    return asked.definitions().stream()
        .mapToLong(each -> holdings.lateCorrections(asked.namespaceUid(), each.getName()))
        .sum();
  }

  private static boolean isSettled(Interval interval, CountedMetric metric, long nowMillis) {
    return interval.level() != WindowLevel.ALL
        && interval.endMillis() + metric.latenessMillis() + SETTLING_MILLIS <= nowMillis;
  }

  private static WindowKey window(CountedMetric metric, Interval interval) {
    return new WindowKey(
        metric.namespaceUid(), metric.metric(), interval.level(), interval.startMillis());
  }

  private TopKAnswer open(CountedMetric metric, Resolved resolved, OpenRankings.Open open, int k) {
    Coverage coverage = open.coverage();
    long asOf = coverage.isEmpty() ? clock.millis() : coverage.asOfMillis();
    return answer(
            metric,
            resolved,
            Criterion.getDefaultInstance(),
            open.topK(),
            asOf,
            coverage.rangesTotal(),
            k)
        .withOutdated(coverage.rangesOutdated());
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

  private static TopKAnswer answer(
      CountedMetric metric,
      Resolved resolved,
      Criterion criterion,
      MergedTopK merged,
      long asOfMillis,
      int rangesTotal,
      int k) {
    return new TopKAnswer(
        metric,
        ResponseMetadata.of(
            resolved,
            asOfMillis,
            merged.revision(),
            merged.ranking().quality(),
            rangesTotal,
            merged.rangesIncluded()),
        merged.ranking().first(k),
        criterion.getIncludeList(),
        criterion.getLabelsMap(),
        criterion.getScoreCount() > 0,
        merged.total(),
        resolved.isSpan() ? OptionalLong.empty() : merged.previousStartMillis(),
        null,
        Ties.TIES_BY_KEY);
  }

  /** Few different sizes are kept, since a long ranking holds every shorter one. */
  private static int roundedUp(int k) {
    return k <= 10 ? 10 : k <= 100 ? 100 : MAX_K;
  }
}
