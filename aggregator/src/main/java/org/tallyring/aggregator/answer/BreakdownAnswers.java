package org.tallyring.aggregator.answer;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.BreakdownQueries;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.CountedMetric;
import org.tallyring.aggregator.collect.IntervalParts;
import org.tallyring.aggregator.collect.NamespaceDirectory;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.merge.BreakdownMerge;
import org.tallyring.aggregator.merge.MergedBreakdown;
import org.tallyring.aggregator.merge.Quality;
import org.tallyring.aggregator.merge.RangeBreakdown;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.QueryBreakdownRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetBreakdownRequest;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;

/** Answers how counts spread over the values of labels. Thread-safe and never blocking. */
public final class BreakdownAnswers {

  private static final Duration NO_OWNER_RETRY_DELAY = Duration.ofMillis(500);

  /** As fresh as rankings are. */
  private static final Duration FRESH = Duration.ofMillis(250);

  private static final int MAX_ANSWERS = 1_000;

  private final InstantSource clock;
  private final NamespaceDirectory namespaces;
  private final CollectedRankings holdings;
  private final BreakdownQueries queries;
  private final BucketSelector choices;

  /** What the shards said of all keys of late: many readers of a page cost them one answer. */
  private final Cache<QueryBreakdownRequest, Asked> asked =
      Caffeine.newBuilder().expireAfterWrite(FRESH).maximumSize(MAX_ANSWERS).build();

  private record Asked(long atMillis, CompletableFuture<IntervalParts<RangeBreakdown>> found) {}

  /**
   * Answers from these sources.
   *
   * @param clock decides which windows are open and which are final
   */
  public BreakdownAnswers(
      InstantSource clock,
      NamespaceDirectory namespaces,
      CollectedRankings holdings,
      BreakdownQueries queries,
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
   * @return fails with a {@link io.grpc.StatusRuntimeException} that carries a reason, as rankings
   *     do
   */
  public CompletableFuture<BreakdownAnswer> answer(GetBreakdownRequest request) {
    int k = request.hasK() ? request.getK() : TopKAnswers.DEFAULT_K;
    RuntimeException refusal = refusal(k, request.getKey());
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    return namespaces
        .resolve(request.getNamespace(), request.getMetric())
        .thenCompose(metric -> answer(request, metric, request.getBy().isEmpty() ? 0 : k))
        .thenApply(
            answer -> {
              ResponseMetadata.check(answer.label(), request.getRequireComplete());
              return answer;
            });
  }

  private @Nullable RuntimeException refusal(int k, ByteString key) {
    if (k < 1 || k > TopKAnswers.MAX_K) {
      return Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_K,
          "k",
          "k: " + k + " (expected: 1.." + TopKAnswers.MAX_K + ")");
    }
    String violation = key.isEmpty() ? null : KeyRules.violation(key.toByteArray(), 0, key.size());
    if (violation != null) {
      return Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, "key", violation);
    }
    return holdings.picture().isKnown() ? null : ShardCalls.noShard();
  }

  private CompletableFuture<BreakdownAnswer> answer(
      GetBreakdownRequest request, CountedMetric metric, int rows) {
    LabelNames.check(metric, "where", request.getLabelsMap().keySet());
    if (!request.getBy().isEmpty()) {
      LabelNames.check(metric, "by", List.of(request.getBy()));
    }
    return choices.ask(
        QueriedMetrics.of(metric),
        kept ->
            Selections.resolve(
                Selections.of(request.getWindow()),
                clock.millis(),
                metric.latenessMillis(),
                metric.bucketWidth(),
                kept),
        resolved -> asked(request, metric, resolved, rows));
  }

  private CompletableFuture<BucketSelector.Answered<BreakdownAnswer>> asked(
      GetBreakdownRequest request, CountedMetric metric, Resolved resolved, int rows) {
    QueryBreakdownRequest question =
        QueryBreakdownRequest.newBuilder()
            .setNamespace(metric.namespace())
            .setMetric(metric.metric())
            .setInterval(Intervals.toProto(resolved.interval()))
            .setBy(request.getBy())
            .putAllLabels(request.getLabelsMap())
            .setKey(request.getKey())
            .build();
    // The count of a key has in it what was acknowledged before it is asked for.
    Asked answer = request.getKey().isEmpty() ? asked.get(question, this::ask) : ask(question);
    return answer
        .found()
        .thenApply(
            found -> {
              boolean ofKey = !request.getKey().isEmpty();
              if (ofKey && isWithoutOwner(found)) {
                throw noOwner();
              }
              MergedBreakdown merged = merged(found, rows, request.getLabelsCount() == 0);
              return new BucketSelector.Answered<>(
                  new BreakdownAnswer(
                      metric,
                      ResponseMetadata.of(
                          resolved,
                          answer.atMillis(),
                          merged.revision(),
                          Quality.EXACT,
                          ofKey ? 1 : holdings.picture().rangeCount(),
                          merged.rangesIncluded()),
                      merged),
                  found.kept());
            });
  }

  private Asked ask(QueryBreakdownRequest question) {
    return new Asked(clock.millis(), queries.query(question));
  }

  private static boolean isWithoutOwner(IntervalParts<RangeBreakdown> found) {
    return found.parts().isEmpty() && found.kept().equals(KeptBuckets.EVERYTHING);
  }

  private static MergedBreakdown merged(
      IntervalParts<RangeBreakdown> found, int rows, boolean ofAll) {
    try {
      return BreakdownMerge.merge(found.parts(), rows, ofAll);
    } catch (ArithmeticException tooLarge) {
      throw Errors.of(
          Status.Code.OUT_OF_RANGE,
          ErrorReason.ERROR_REASON_COUNT_OVERFLOW,
          "total: over 64 bits (expected: a shorter time)");
    }
  }

  private static RuntimeException noOwner() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
        "the key's range has no live owner at the moment",
        NO_OWNER_RETRY_DELAY);
  }
}
