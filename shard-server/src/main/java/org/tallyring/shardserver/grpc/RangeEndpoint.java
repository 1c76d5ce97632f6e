package org.tallyring.shardserver.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.HandOffRangeRequest;
import org.tallyring.proto.internal.v1.HandOffRangeResponse;
import org.tallyring.proto.internal.v1.QueryCountsRequest;
import org.tallyring.proto.internal.v1.QueryCountsResponse;
import org.tallyring.proto.internal.v1.QuerySeriesRequest;
import org.tallyring.proto.internal.v1.QuerySeriesResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceImplBase;
import org.tallyring.proto.internal.v1.RecordForwardedRequest;
import org.tallyring.proto.internal.v1.RecordForwardedResponse;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.proto.internal.v1.WatchRangeEventsRequest;
import org.tallyring.proto.internal.v1.WatchRangeEventsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.event.EventFilter;
import org.tallyring.shardserver.event.RangeEventFeed;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.EventSource;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.HandOffCalls;
import org.tallyring.shardserver.ranking.RangeRankings;
import org.tallyring.shardserver.read.CountsReader;
import org.tallyring.shardserver.read.SeriesReader;
import org.tallyring.shardserver.view.RangeScans;
import org.tallyring.shardserver.write.BatchRouter;
import org.tallyring.shardserver.write.ForwardedBatches;

/**
 * Serves the hot methods of RangeService: requests from aggregators and other shards for the local
 * ranges.
 */
final class RangeEndpoint extends RangeServiceImplBase {

  private final ShardRanges ranges;
  private final CountsReader counts;
  private final SeriesReader series;
  private final RangeRankings rankings;
  private final RangeScans scans;

  private final BatchRouter router;
  private final NamespaceDirectory namespaces;
  private final ShardClock clock;
  private final BooleanSupplier coordinated;
  private final Executor executor;
  private final Set<ForwardedBatches> forwarded = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;

  RangeEndpoint(
      ShardRanges ranges,
      CountsReader counts,
      SeriesReader series,
      RangeRankings rankings,
      RangeScans scans,
      BatchRouter router,
      NamespaceDirectory namespaces,
      ShardClock clock,
      BooleanSupplier coordinated,
      Executor executor) {
    this.ranges = ranges;
    this.counts = counts;
    this.series = series;
    this.rankings = rankings;
    this.scans = scans;

    this.router = router;
    this.namespaces = namespaces;
    this.clock = clock;
    this.coordinated = coordinated;
    this.executor = executor;
  }

  @Override
  public void collectTopK(CollectTopKRequest request, StreamObserver<CollectTopKResponse> call) {
    Calls.respond(call, collectTopK(request));
  }

  CompletableFuture<CollectTopKResponse> collectTopK(CollectTopKRequest request) {
    scans.expireViews();
    return rankings.collect(request);
  }

  @Override
  public void tellTime(TellTimeRequest request, StreamObserver<TellTimeResponse> call) {
    call.onNext(
        TellTimeResponse.newBuilder()
            .setNowMillis(clock.wall().millis())
            .setLacksCoordination(!coordinated.getAsBoolean())
            .setPadding(request.getPadding())
            .build());
    call.onCompleted();
  }

  /** Resolves the metric's namespace, runs the query and sends its result. */
  private <R> void serveQuery(
      String namespace,
      String metric,
      StreamObserver<R> call,
      Function<NamespaceDefinition, CompletableFuture<R>> query) {
    Calls.respond(call, namespaces.findWithMetric(namespace, metric).thenCompose(query));
  }

  @Override
  public void queryCounts(QueryCountsRequest request, StreamObserver<QueryCountsResponse> call) {
    CountsReader.checkKeys(request.getKeysList());
    serveQuery(
        request.getNamespace(),
        request.getMetric(),
        call,
        namespace -> counts.local(namespace, request));
  }

  @Override
  public void querySeries(QuerySeriesRequest request, StreamObserver<QuerySeriesResponse> call) {
    CountsReader.checkKey("key", request.getKey());
    serveQuery(
        request.getNamespace(),
        request.getMetric(),
        call,
        namespace -> series.local(namespace, request));
  }

  @Override
  public StreamObserver<RecordForwardedRequest> recordForwarded(
      StreamObserver<RecordForwardedResponse> call) {
    ForwardedBatches stream =
        new ForwardedBatches(
            router, (ServerCallStreamObserver<RecordForwardedResponse>) call, forwarded::remove);
    forwarded.add(stream);
    if (closing) {
      stream.end();
    }
    return stream;
  }

  /** Ends the forwarding streams, so that no batch is left in doubt when this shard stops. */
  void close() {
    closing = true;
    forwarded.forEach(ForwardedBatches::end);
  }

  @Override
  public void handOffRange(HandOffRangeRequest request, StreamObserver<HandOffRangeResponse> call) {
    HandOffCalls.respond(ranges, request, call);
  }

  @Override
  public void watchRangeEvents(
      WatchRangeEventsRequest request, StreamObserver<WatchRangeEventsResponse> call) {
    EventFilter filter = EventFilter.of(request);
    new RangeEventFeed(
            rangeId -> ranges.find(rangeId).map(EventSource.class::cast),
            filter,
            (ServerCallStreamObserver<WatchRangeEventsResponse>) call,
            executor)
        .begin(request.getPositionsList());
  }
}
