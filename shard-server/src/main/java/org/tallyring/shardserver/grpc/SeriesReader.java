package org.tallyring.shardserver.grpc;

import io.grpc.Status;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.call.WholeAnswers;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.QuerySeriesRequest;
import org.tallyring.proto.internal.v1.QuerySeriesResponse;
import org.tallyring.proto.namespace.Namespaces;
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
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.grpc.peer.RangeOwners;
import org.tallyring.topology.window.Interval;

/** Serves GetSeries from the key's range, locally or through its owner. */
final class SeriesReader {

  private static final Logger log = LoggerFactory.getLogger(SeriesReader.class);

  private static final long PEER_SECONDS = 5;

  private final RangeReads reads;
  private final RangeOwners owners;
  private final PeerChannels peers;
  private final NamespaceDirectory namespaces;
  private final ReadGuard guard;
  private final InstantSource clock;
  private final WholeAnswers movingRangeRetries;

  SeriesReader(
      RangeReads reads,
      RangeOwners owners,
      PeerChannels peers,
      NamespaceDirectory namespaces,
      ReadGuard guard,
      InstantSource clock,
      WholeAnswers movingRangeRetries) {
    this.reads = reads;
    this.owners = owners;
    this.peers = peers;
    this.namespaces = namespaces;
    this.guard = guard;
    this.clock = clock;
    this.movingRangeRetries = movingRangeRetries;
  }

  CompletableFuture<GetSeriesResponse> series(GetSeriesRequest request) {
    guard.check();
    CountsReader.checkKey("key", request.getKey());
    long now = clock.millis();
    return namespaces
        .findWithMetric(request.getNamespace(), request.getMetric())
        .thenCompose(
            namespace -> {
              Interval period =
                  Selections.period(
                      request, NamespaceDirectory.bucketWidth(namespace, request.getMetric()), now);
              int rangeId = reads.rangeOf(namespace.getName(), request.getKey());
              QuerySeriesRequest query =
                  QuerySeriesRequest.newBuilder()
                      .setNamespace(namespace.getName())
                      .setMetric(request.getMetric())
                      .setInterval(Intervals.toProto(period))
                      .setKey(request.getKey())
                      .build();
              CompletableFuture<GetSeriesResponse.Builder> present =
                  read(rangeId, namespace, period, query)
                      .thenApply(
                          found -> {
                            if (!found.getServed()) {
                              throw RangeOwners.unavailable(rangeId);
                            }
                            return answer(namespace, request.getMetric(), period, found, now);
                          });
              if (request.getCompare() == CompareWith.COMPARE_WITH_UNSPECIFIED) {
                return present.thenApply(GetSeriesResponse.Builder::build);
              }
              Interval before = Selections.earlier(request.getCompare(), period);
              return present.thenCombine(
                  read(
                          rangeId,
                          namespace,
                          before,
                          query.toBuilder().setInterval(Intervals.toProto(before)).build())
                      .exceptionally(SeriesReader::emptyIfExpired),
                  (answer, then) ->
                      compared(
                              answer,
                              Selections.places(request.getCompare(), period, before),
                              before.size(),
                              then)
                          .build());
            })
        .thenApply(guard::checked);
  }

  private CompletableFuture<QuerySeriesResponse> read(
      int rangeId, NamespaceDefinition namespace, Interval period, QuerySeriesRequest query) {
    AtomicBoolean peerFailed = new AtomicBoolean();
    return movingRangeRetries.ask(
        () ->
            owners
                .peerServing(rangeId)
                .map(peer -> ask(peer, query, peerFailed))
                .orElseGet(
                    () ->
                        reads.series(
                            rangeId, namespace, query.getMetric(), period, query.getKey())),
        found -> found.getServed() || peerFailed.get());
  }

  /** Propagates NOT_FOUND. Any other failure of the peer is treated as an unserved range. */
  private CompletableFuture<QuerySeriesResponse> ask(
      Member peer, QuerySeriesRequest query, AtomicBoolean peerFailed) {
    return Calls.toFuture(
            peers
                .ranges(peer.getAddress())
                .withDeadlineAfter(PEER_SECONDS, TimeUnit.SECONDS)
                .querySeries(query))
        .exceptionallyCompose(
            failure -> {
              if (Status.fromThrowable(failure).getCode() == Status.Code.NOT_FOUND) {
                return CompletableFuture.failedFuture(failure);
              }
              log.warn(
                  "{} at {}: cannot read the series ({})",
                  peer.getId(),
                  peer.getAddress(),
                  failure.toString());
              peerFailed.set(true);
              return CompletableFuture.completedFuture(QuerySeriesResponse.getDefaultInstance());
            });
  }

  /** Maps an expired comparison period to an empty series. */
  private static QuerySeriesResponse emptyIfExpired(Throwable failure) {
    if (Errors.reasonOf(Errors.unwrap(failure)) == ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED) {
      return QuerySeriesResponse.getDefaultInstance();
    }
    throw new CompletionException(Errors.unwrap(failure));
  }

  /**
   * Adds the comparison period's count to each point.
   *
   * @param places the index of the earlier bucket for each current one, see {@link
   *     Selections#places}
   * @param earlier the number of earlier buckets
   */
  private static GetSeriesResponse.Builder compared(
      GetSeriesResponse.Builder answer, int[] places, int earlier, QuerySeriesResponse then) {
    // Either series may start later than requested if its first buckets have expired.
    int skipped = places.length - answer.getPointsCount();
    int skippedEarlier = earlier - then.getCountsCount();
    for (int i = 0; i < answer.getPointsCount(); i++) {
      int index = places[skipped + i] - skippedEarlier;
      if (index >= 0 && index < then.getCountsCount()) {
        answer.getPointsBuilder(i).setComparedCount(then.getCounts(index));
      }
    }
    return answer;
  }

  private static GetSeriesResponse.Builder answer(
      NamespaceDefinition namespace,
      String metric,
      Interval period,
      QuerySeriesResponse found,
      long now) {
    AnswerLabel.Builder label =
        Selections.label(period, false)
            .setStartTime(ProtoTimes.timestamp(found.getStartMillis()))
            .setAsOfTime(ProtoTimes.timestamp(now))
            .setFinal(period.endMillis() + Namespaces.latenessMillis(namespace) <= now)
            .setRevision(found.getRevision())
            .setRangesTotal(1)
            .setRangesIncluded(1)
            .setScale(Namespaces.scale(namespace, metric));
    QualityMessages.label(label, List.of(found.getQuality()));
    GetSeriesResponse.Builder response = GetSeriesResponse.newBuilder().setLabel(label);
    long start = found.getStartMillis();
    for (long count : found.getCountsList()) {
      response.addPoints(
          SeriesPoint.newBuilder().setStartTime(ProtoTimes.timestamp(start)).setCount(count));
      start = period.end(start);
    }
    return response;
  }
}
