package org.tallyring.aggregator.answer;

import io.grpc.Status;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.CountedMetric;
import org.tallyring.aggregator.collect.NamespaceDirectory;
import org.tallyring.aggregator.collect.RankQueries;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.merge.MergedRank;
import org.tallyring.aggregator.merge.Quality;
import org.tallyring.aggregator.merge.RangePosition;
import org.tallyring.aggregator.merge.RankMerge;
import org.tallyring.aggregator.merge.Ranking;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.QueryRankRequest;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.window.Comparison;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.TimeSelection;

/**
 * Answers where keys stand. Thread-safe and never blocking.
 *
 * <p>In two steps: the range that holds the key says what its count is, then every range says how
 * many keys come before a key of that count. The moments of the ranges' views differ by a second at
 * most; within each range the answer is exact as of its moment, and the label carries the oldest.
 */
public final class RankAnswers {

  /** The most rows that can be asked for on each side. */
  public static final int MAX_NEIGHBORS = 100;

  private static final Duration NO_OWNER_RETRY_DELAY = Duration.ofMillis(500);

  private static final MergedRank NOWHERE =
      new MergedRank(0, 0, 0, Ranking.EMPTY, Ranking.EMPTY, Quality.EXACT, 0, 0, 0);

  private final InstantSource clock;
  private final NamespaceDirectory namespaces;
  private final CollectedRankings holdings;
  private final RankQueries queries;
  private final BucketSelector choices;

  /**
   * Answers from these sources.
   *
   * @param clock decides which windows are open and which are final
   */
  public RankAnswers(
      InstantSource clock,
      NamespaceDirectory namespaces,
      CollectedRankings holdings,
      RankQueries queries,
      BucketSelector choices) {
    this.clock = clock;
    this.namespaces = namespaces;
    this.holdings = holdings;
    this.queries = queries;
    this.choices = choices;
  }

  /**
   * Answers one question.
   *
   * @return fails with a {@link io.grpc.StatusRuntimeException} that carries a reason: for what is
   *     wrong with the question, for what does not exist, for a key whose range has no owner, or
   *     for an answer that would lack ranges if that was not wanted
   */
  public CompletableFuture<RankAnswer> answer(GetRankRequest request) {
    RuntimeException refusal = refusal(request);
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    return namespaces
        .resolveRanked(request.getNamespace(), request.getMetric())
        .thenCompose(metric -> answer(request, metric, Selections.of(request.getWindow())))
        .thenApply(
            answer -> {
              ResponseMetadata.check(answer.label(), request.getRequireComplete());
              return answer;
            });
  }

  private CompletableFuture<RankAnswer> answer(
      GetRankRequest request, CountedMetric metric, TimeSelection selection) {
    return choices
        .ask(
            QueriedMetrics.of(metric),
            kept -> chosen(request, metric, selection, kept),
            chosen -> placed(request, metric, chosen))
        .thenApply(placed -> answer(request, metric, placed));
  }

  /** The buckets to answer from; those before only if they are asked for, and kept. */
  private Comparison chosen(
      GetRankRequest request, CountedMetric metric, TimeSelection selection, KeptBuckets kept) {
    long now = clock.millis();
    long lateness = metric.latenessMillis();
    if (request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED) {
      return Selections.compare(
          selection, request.getCompare(), now, lateness, metric.bucketWidth(), kept);
    }
    return request.getComparePrevious()
        ? Selections.compare(selection, now, lateness, metric.bucketWidth(), kept)
        : new Comparison(
            Selections.resolve(selection, now, lateness, metric.bucketWidth(), kept), null);
  }

  /** The answer is as good as the worse of what it compares. */
  private RankAnswer answer(GetRankRequest request, CountedMetric metric, Placed placed) {
    MergedRank merged = placed.merged();
    MergedRank previous = placed.previous();
    if (previous == null) {
      return new RankAnswer(
          metric, label(placed.present(), merged, merged.quality()), merged, null, null);
    }
    if (request.getComparePrevious()) {
      Quality quality = merged.quality().or(previous.quality());
      return new RankAnswer(
          metric, label(placed.present(), merged, quality), merged, previous.rank(), null);
    }
    Resolved earlier = placed.comparison().earlier(clock.millis(), metric.latenessMillis());
    return new RankAnswer(
        metric,
        label(placed.present(), merged, merged.quality()),
        merged,
        null,
        new RankAnswer.Compared(label(earlier, previous, previous.quality()), previous));
  }

  private @Nullable RuntimeException refusal(GetRankRequest request) {
    // Unsigned in the message: what is negative here is too large.
    if (request.getNeighbors() < 0 || request.getNeighbors() > MAX_NEIGHBORS) {
      return Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "neighbors",
          "neighbors: "
              + Integer.toUnsignedString(request.getNeighbors())
              + " (expected: 0.."
              + MAX_NEIGHBORS
              + ")");
    }
    byte[] key = request.getKey().toByteArray();
    String violation = KeyRules.violation(key, 0, key.length);
    if (violation != null) {
      return Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, "key", violation);
    }
    if (request.getComparePrevious()
        && request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED) {
      return Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "compare",
          "compare: given together with compare_previous (expected: one of the two)");
    }
    if (request.getComparePrevious() && request.getWindow().getWindow() == Window.WINDOW_ALL) {
      return Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          "compare_previous",
          "compare_previous: all time (expected: a window that has one before it)");
    }
    return holdings.picture().isKnown() ? null : ShardCalls.noShard();
  }

  /** A place, what it is of, and the one before if there is one to compare with. */
  private record Placed(Comparison comparison, MergedRank merged, @Nullable MergedRank previous) {

    Resolved present() {
      return comparison.present();
    }
  }

  private CompletableFuture<BucketSelector.Answered<Placed>> placed(
      GetRankRequest request, CountedMetric metric, Comparison chosen) {
    Interval before = chosen.before();
    return merged(request, metric, chosen.present().interval(), request.getNeighbors())
        .thenCompose(
            found ->
                before == null || !found.kept().equals(KeptBuckets.EVERYTHING)
                    ? CompletableFuture.completedFuture(
                        new BucketSelector.Answered<>(
                            new Placed(chosen, found.answer(), null), found.kept()))
                    : merged(request, metric, before, 0)
                        .thenApply(
                            earlier ->
                                new BucketSelector.Answered<>(
                                    new Placed(chosen, found.answer(), earlier.answer()),
                                    earlier.kept())));
  }

  private CompletableFuture<BucketSelector.Answered<MergedRank>> merged(
      GetRankRequest request, CountedMetric metric, Interval interval, int neighbors) {
    QueryRankRequest question =
        QueryRankRequest.newBuilder()
            .setNamespace(metric.namespace())
            .setMetric(metric.metric())
            .setInterval(Intervals.toProto(interval))
            .setKey(request.getKey())
            .setNeighbors(neighbors)
            .build();
    return queries
        .positions(question)
        .thenCompose(
            found -> {
              RangePosition holder =
                  found.parts().stream()
                      .reduce((a, b) -> a.epoch() >= b.epoch() ? a : b)
                      .orElse(null);
              if (!found.kept().equals(KeptBuckets.EVERYTHING)) {
                // Other buckets are to be chosen; nobody sees this.
                return CompletableFuture.completedFuture(
                    new BucketSelector.Answered<>(NOWHERE, found.kept()));
              }
              if (holder == null) {
                throw noOwner();
              }
              return queries
                  .positions(question.toBuilder().setCount(holder.count()).build())
                  .thenApply(
                      all ->
                          new BucketSelector.Answered<>(
                              RankMerge.merge(holder, all.parts(), neighbors), all.kept()));
            });
  }

  private AnswerLabel label(Resolved resolved, MergedRank merged, Quality quality) {
    return ResponseMetadata.of(
        resolved,
        merged.asOfMillis(),
        merged.revision(),
        quality,
        holdings.picture().rangeCount(),
        merged.rangesIncluded());
  }

  /** There is no rank to show, and a rank without the key's own count would be none. */
  private static RuntimeException noOwner() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
        "the key's range has no live owner at the moment",
        NO_OWNER_RETRY_DELAY);
  }
}
