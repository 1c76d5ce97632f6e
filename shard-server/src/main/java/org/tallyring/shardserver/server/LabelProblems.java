package org.tallyring.shardserver.server;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.shard.Problem;

/** Reports the labels that have recently lost values to their cardinality limit. */
final class LabelProblems {

  private static final Duration REPORTED = Duration.ofHours(1);

  private LabelProblems() {}

  static List<StatusProblem> of(Collection<RangeHandle> ranges, long nowMillis) {
    return ranges.stream()
        .flatMap(range -> range.labelOverflow().stream())
        .filter(overflow -> nowMillis - overflow.acceptedAtMillis() < REPORTED.toMillis())
        .map(overflow ->
            Problem.LABEL_LIMIT.of(
                "the label %s of the metric %s in the namespace %s has too many values, so further ones count as unknown"
                    .formatted(overflow.label(), overflow.metric(), overflow.namespace())))
        .distinct()
        .toList();
  }
}
