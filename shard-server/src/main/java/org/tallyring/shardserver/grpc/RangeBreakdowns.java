package org.tallyring.shardserver.grpc;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.QueryBreakdownRequest;
import org.tallyring.proto.internal.v1.QueryBreakdownResponse;
import org.tallyring.proto.internal.v1.RangeBreakdown;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.window.Intervals;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.state.Breakdown;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.window.Interval;

/** How counts spread over the values of labels, in the ranges held here. */
final class RangeBreakdowns {

  private final ShardRanges ranges;
  private final RangeReads reads;

  RangeBreakdowns(ShardRanges ranges, RangeReads reads) {
    this.ranges = ranges;
    this.reads = reads;
  }

  private record Part(Breakdown breakdown, long revision) {}

  /** The answer about a namespace; checks the request at once. */
  Function<NamespaceDefinition, CompletableFuture<QueryBreakdownResponse>> breakdown(
      QueryBreakdownRequest request) {
    if (!request.getKey().isEmpty()) {
      CountsReader.checkKey("key", request.getKey());
    }
    return namespace -> {
      Interval interval =
          Intervals.fromProto(request.getInterval(), Namespaces.calendar(namespace));
      Collection<OwnedRange> asked =
          request.getKey().isEmpty()
              ? ranges.all()
              : reads.holderOf(namespace.getName(), request.getKey());
      Map<String, Integer> values = new LinkedHashMap<>();
      QueryBreakdownResponse.Builder response = QueryBreakdownResponse.newBuilder();
      return RangeFanOut.fromEach(
          asked,
          range -> range.read(engine -> part(engine, namespace.getUid(), request, interval)),
          (range, answered) ->
              answered.handOver(
                  range,
                  response::addAllNotKept,
                  part -> response.addParts(message(range, part, values))),
          () -> response.addAllValues(values.keySet()).build());
    };
  }

  private static RetainedResult<Part> part(
      RangeEngine engine, long uid, QueryBreakdownRequest request, Interval interval) {
    return RetainedResult.ifKept(
        engine.kept(uid, request.getMetric(), interval),
        List.of(interval),
        () ->
            new Part(
                engine
                    .rankings()
                    .breakdown(
                        uid,
                        request.getMetric(),
                        interval,
                        request.getBy(),
                        request.getLabelsMap(),
                        request.getKey().toByteArray()),
                engine.revision(uid, request.getMetric(), interval)));
  }

  /**
   * The part of a range.
   *
   * @param values numbers the values of all parts, each of which is sent once
   */
  private static RangeBreakdown message(OwnedRange range, Part part, Map<String, Integer> values) {
    Breakdown breakdown = part.breakdown();
    RangeBreakdown.Builder message =
        RangeBreakdown.newBuilder()
            .setVersion(
                RangeVersion.newBuilder().setRangeId(range.rangeId()).setEpoch(range.readEpoch()))
            .setRevision(part.revision())
            .setUnknown(breakdown.unknown());
    breakdown
        .counts()
        .forEach(
            (value, count) ->
                message
                    .addValues(values.computeIfAbsent(value, added -> values.size()))
                    .addCounts(count));
    return message.build();
  }
}
