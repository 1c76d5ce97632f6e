package org.tallyring.shardserver.grpc;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.KeptFrom;
import org.tallyring.proto.window.Intervals;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.view.RankedInterval;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;

/** What a range keeps, and its answer unless that is not enough for it. */
record RetainedResult<A>(KeptBuckets kept, @Nullable A answer) {

  /** Hands over the answer, or what the range keeps if there is none. */
  void handOver(OwnedRange range, Consumer<List<KeptFrom>> keeps, Consumer<A> answers) {
    if (answer == null) {
      keeps.accept(Intervals.toProto(range.rangeId(), kept));
    } else {
      answers.accept(answer);
    }
  }

  /** What a range keeps of all of some metrics, at the levels of the intervals and coarser ones. */
  static KeptBuckets ofAll(
      RangeEngine engine, long namespaceUid, Set<String> metrics, List<Interval> needed) {
    KeptBuckets kept = KeptBuckets.EVERYTHING;
    for (String metric : metrics) {
      for (Interval interval : needed) {
        kept = kept.and(engine.kept(namespaceUid, metric, interval));
      }
    }
    return kept;
  }

  /**
   * The answer if the range still keeps the intervals. To be asked after the counts were copied:
   * what is kept now was kept then.
   */
  static <A> RetainedResult<A> ifKept(KeptBuckets kept, List<Interval> needed, Supplier<A> answer) {
    return new RetainedResult<>(kept, needed.stream().allMatch(kept::keeps) ? answer.get() : null);
  }

  static <A> RetainedResult<A> ifKept(
      RangeEngine engine, RankedInterval ranked, Supplier<A> answer) {
    return ifKept(
        engine.kept(ranked.namespaceUid(), ranked.metric(), ranked.interval()),
        List.of(ranked.interval()),
        answer);
  }
}
