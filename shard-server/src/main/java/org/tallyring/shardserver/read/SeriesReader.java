package org.tallyring.shardserver.read;

import com.google.protobuf.ByteString;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.QuerySeriesRequest;
import org.tallyring.proto.internal.v1.QuerySeriesResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SeriesPoint;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.ranking.QualityMessages;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.SeriesPeriod;

/** Serves GetSeries from the key's range, locally or through its owner. */
public final class SeriesReader {

  private final ShardFanOut fanOut;
  private final NamespaceDirectory namespaces;
  private final InstantSource clock;

  public SeriesReader(ShardFanOut fanOut, NamespaceDirectory namespaces, InstantSource clock) {
    this.fanOut = fanOut;
    this.namespaces = namespaces;
    this.clock = clock;
  }

  public CompletableFuture<GetSeriesResponse> series(GetSeriesRequest request) {
    CountsReader.checkKey("key", request.getKey());
    long now = clock.millis();
    return namespaces
        .findWithMetric(request.getNamespace(), request.getMetric())
        .thenCompose(namespace -> {
          Interval period =
              Selections.period(
                  request, NamespaceDirectory.bucketWidth(namespace, request.getMetric()), now);
          CompletableFuture<GetSeriesResponse.Builder> present =
              read(namespace, request, period)
                  .thenApply(found ->
                      response(
                          namespace,
                          request,
                          period,
                          found.orElseThrow(
                              () -> RangeOwners.unavailable(rangeOf(namespace, request.getKey()))),
                          now));
          if (request.getCompare() == CompareWith.COMPARE_WITH_UNSPECIFIED) {
            return present.thenApply(GetSeriesResponse.Builder::build);
          }
          Interval before = Selections.earlier(request.getCompare(), period);
          return present.thenCombine(
              read(namespace, request, before).exceptionally(SeriesReader::emptyIfExpired),
              (response, earlier) -> {
                int[] indexes = Selections.places(request.getCompare(), period, before);
                earlier.ifPresent(found -> compare(response, indexes, before.size(), found));
                return response.build();
              });
        });
  }

  /** Empty if no shard serves the key's range. */
  private CompletableFuture<Optional<QuerySeriesResponse>> read(
      NamespaceDefinition namespace, GetSeriesRequest request, Interval period) {
    QuerySeriesRequest query =
        QuerySeriesRequest.newBuilder()
            .setNamespace(namespace.getName())
            .setMetric(request.getMetric())
            .setInterval(Intervals.toProto(period))
            .setKey(request.getKey())
            .build();
    return fanOut
        .read(
            List.of(rangeOf(namespace, query.getKey())),
            new ShardFanOut.Read<>(
                ids -> fanOut.localParts(ids, rangeReader(namespace, query, period)),
                RangeServiceGrpc.getQuerySeriesMethod(),
                ranges -> query,
                (response, served) -> response.getServed() ? served : List.of()))
        .thenApply(found -> found.responses().stream().findFirst());
  }

  /** Serves a peer. {@code served} is unset if this shard does not serve the key's range. */
  public CompletableFuture<QuerySeriesResponse> local(
      NamespaceDefinition namespace, QuerySeriesRequest query) {
    Interval period = Intervals.fromProto(query.getInterval(), Namespaces.calendar(namespace));
    return fanOut
        .local(List.of(rangeOf(namespace, query.getKey())), rangeReader(namespace, query, period))
        .thenApply(found ->
            found.responses().stream()
                .findFirst()
                .orElse(QuerySeriesResponse.getDefaultInstance()));
  }

  private int rangeOf(NamespaceDefinition namespace, ByteString key) {
    return fanOut.byRange(namespace, List.of(key)).keySet().iterator().next();
  }

  /**
   * Reads the retained buckets of the period, and fails with WINDOW_NOT_RETAINED if there are none.
   */
  private static BiFunction<Integer, RangeEngine, QuerySeriesResponse> rangeReader(
      NamespaceDefinition namespace, QuerySeriesRequest query, Interval period) {
    long uid = namespace.getUid();
    String metric = query.getMetric();
    long empty = Values.areKeptBy(namespace, metric) ? Values.ABSENT : 0;
    return (rangeId, engine) -> {
      Interval kept = Selections.kept(period, engine.reads().kept(uid, metric, period));
      QuerySeriesResponse.Builder series =
          QuerySeriesResponse.newBuilder()
              .setServed(true)
              .setStartMillis(kept.startMillis())
              .setRevision(engine.reads().revision(uid, metric, kept));
      QualityMessages.write(engine.reads().quality(uid, metric, kept), series::setQuality);
      for (long count :
          engine.reads().series(uid, metric, kept, query.getKey().toByteArray(), empty)) {
        series.addCounts(count);
      }
      return series.build();
    };
  }

  /** Maps an expired comparison period to an empty series. */
  private static Optional<QuerySeriesResponse> emptyIfExpired(Throwable failure) {
    if (Errors.reasonOf(Errors.unwrap(failure)) == ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED) {
      return Optional.empty();
    }
    throw new CompletionException(Errors.unwrap(failure));
  }

  /**
   * Adds the comparison period's count to each point.
   *
   * @param indexes the index of the earlier bucket for each current one, see {@link
   *     Selections#places}
   * @param earlierSize the number of earlier buckets
   */
  private static void compare(
      GetSeriesResponse.Builder response,
      int[] indexes,
      int earlierSize,
      QuerySeriesResponse earlier) {
    // Either series may start later than requested if its first buckets have expired.
    int skipped = indexes.length - response.getPointsCount();
    int skippedEarlier = earlierSize - earlier.getCountsCount();
    for (int i = 0; i < response.getPointsCount(); i++) {
      int index = indexes[skipped + i] - skippedEarlier;
      if (index >= 0 && index < earlier.getCountsCount()) {
        long count = earlier.getCounts(index);
        if (response.getLabel().getValues() && count == Values.ABSENT) {
          response.getPointsBuilder(i).setComparedAbsent(true);
        } else {
          response.getPointsBuilder(i).setComparedCount(count);
        }
      }
    }
  }

  /** Whether the whole buckets reach beyond the requested time. Only a query clips them. */
  private static boolean isWider(GetSeriesRequest request, Interval period, long startMillis) {
    Calendar calendar = period.width().calendar();
    long start =
        request.hasLast()
            ? SeriesPeriod.start(
                period.level(),
                period.width(),
                ProtoTimes.duration(request.getLast()),
                period.endMillis())
            : Selections.time(request.getStartTime(), request.getLocalStart(), calendar);
    return startMillis < start
        || (request.hasEndTime()
            && Selections.time(request.getEndTime(), request.getLocalEnd(), calendar)
                < period.endMillis());
  }

  private static GetSeriesResponse.Builder response(
      NamespaceDefinition namespace,
      GetSeriesRequest request,
      Interval period,
      QuerySeriesResponse found,
      long now) {
    String metric = request.getMetric();
    AnswerLabel.Builder label =
        Selections.label(period, false)
            .setStartTime(ProtoTimes.timestamp(found.getStartMillis()))
            .setWider(isWider(request, period, found.getStartMillis()))
            .setAsOfTime(ProtoTimes.timestamp(now))
            .setFinal(period.endMillis() + Namespaces.latenessMillis(namespace) <= now)
            .setRevision(found.getRevision())
            .setRangesTotal(1)
            .setRangesIncluded(1)
            .setValues(Values.areKeptBy(namespace, metric))
            .setSampled(Namespaces.isSampled(namespace, metric))
            .setScale(Namespaces.scale(namespace, metric));
    QualityMessages.label(label, List.of(found.getQuality()));
    GetSeriesResponse.Builder response = GetSeriesResponse.newBuilder().setLabel(label);
    long start = found.getStartMillis();
    for (long count : found.getCountsList()) {
      boolean absent = label.getValues() && count == Values.ABSENT;
      response.addPoints(
          SeriesPoint.newBuilder()
              .setStartTime(ProtoTimes.timestamp(start))
              .setCount(absent ? 0 : count)
              .setAbsent(absent));
      start = period.end(start);
    }
    return response;
  }
}
