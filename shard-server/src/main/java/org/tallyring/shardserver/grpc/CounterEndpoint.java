package org.tallyring.shardserver.grpc;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceImplBase;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.read.CountsReader;
import org.tallyring.shardserver.read.SeriesReader;
import org.tallyring.shardserver.write.BatchRouter;
import org.tallyring.shardserver.write.RecordStreamHandler;
import org.tallyring.shardserver.write.WriteQueue;
import org.tallyring.transport.round.SmallReads;

/** The hot methods of CounterService on a shard; served through {@link CounterBinding}. */
final class CounterEndpoint extends CounterServiceImplBase {

  private final WriteQueue writes;
  private final BatchRouter router;
  private final CountsReader counts;
  private final SeriesReader series;

  private final Executor executor;

  /**
   * Creates the service.
   *
   * @param executor runs large requests, which would stall the event loop
   */
  CounterEndpoint(
      WriteQueue writes,
      BatchRouter router,
      CountsReader counts,
      SeriesReader series,
      Executor executor) {
    this.writes = writes;
    this.router = router;
    this.counts = counts;
    this.series = series;

    this.executor = executor;
  }

  @Override
  public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
    Context context = Context.current();
    Sender sender = new Sender(context.getDeadline(), context::isCancelled);
    Calls.respond(call, writes.record(request, sender));
  }

  /** Serves {@link #recordStream} without decoding the batches; see {@link CounterBinding}. */
  StreamObserver<EncodedStreamRequest> receiveStream(StreamObserver<RecordStreamResponse> call) {
    return new RecordStreamHandler(router, (ServerCallStreamObserver<RecordStreamResponse>) call);
  }

  @Override
  public void getCounts(GetCountsRequest request, StreamObserver<GetCountsResponse> call) {
    Calls.respond(call, counts(request));
  }

  /** Reads a few keys on this thread, unless their range is busy. */
  CompletableFuture<GetCountsResponse> counts(GetCountsRequest request) {
    return SmallReads.isSmall(request)
        ? Loop.inlineIfIdle(() -> counts.counts(request))
        : CompletableFuture.completedFuture(request).thenComposeAsync(counts::counts, executor);
  }

  @Override
  public void getSeries(GetSeriesRequest request, StreamObserver<GetSeriesResponse> call) {
    Calls.respond(call, series.series(request));
  }
}
