package org.tallyring.aggregator.grpc;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.RecordCalls;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.ShardCalls.Retry;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * Forwards CounterService calls to a live shard. Any shard accepts any key, but a single-key call
 * goes to the key's owner, if known, which saves a hop.
 */
public final class ForwardedCounterService extends CounterServiceGrpc.CounterServiceImplBase {

  private final Cluster cluster;
  private final ShardCalls calls;
  private final RecordCalls writes;

  public ForwardedCounterService(Cluster cluster, ShardCalls calls, RecordCalls writes) {
    this.cluster = cluster;
    this.calls = calls;
    this.writes = writes;
  }

  @Override
  public void record(RecordRequest request, StreamObserver<RecordResponse> observer) {
    UnaryReply.of(writes.record(request, UnaryReply.timeout()), observer);
  }

  private @Nullable String ownerAddress(String namespace, ByteString key) {
    return cluster
        .topology()
        .ownerAddress(namespace.isEmpty() ? Namespaces.DEFAULT : namespace, key.toByteArray());
  }

  @Override
  public void getCounts(GetCountsRequest request, StreamObserver<GetCountsResponse> observer) {
    try {
      UnaryReply.of(counts(request), observer);
    } catch (StatusRuntimeException invalid) {
      observer.onError(invalid);
    }
  }

  /** Serves GetCounts. Must run on the thread that handles the call. */
  public CompletableFuture<GetCountsResponse> counts(GetCountsRequest request) {
    QueryTimes.check(request.getWindow());
    return calls.toAny(
        CounterServiceGrpc.getGetCountsMethod(),
        request,
        UnaryReply.timeout(),
        Retry.SAFE,
        request.getKeysCount() == 1
            ? ownerAddress(request.getNamespace(), request.getKeys(0))
            : null);
  }

  @Override
  public void getSeries(GetSeriesRequest request, StreamObserver<GetSeriesResponse> observer) {
    try {
      QueryTimes.checkStart("start_time", request.hasStartTime(), request.getStartTime());
      QueryTimes.check("end_time", request.hasEndTime(), request.getEndTime());
    } catch (StatusRuntimeException invalid) {
      observer.onError(invalid);
      return;
    }
    UnaryReply.of(
        calls.toAny(
            CounterServiceGrpc.getGetSeriesMethod(),
            request,
            UnaryReply.timeout(),
            Retry.SAFE,
            ownerAddress(request.getNamespace(), request.getKey())),
        observer);
  }

  @Override
  public void getSourcePositions(
      GetSourcePositionsRequest request, StreamObserver<GetSourcePositionsResponse> observer) {
    UnaryReply.of(
        calls.toAny(
            CounterServiceGrpc.getGetSourcePositionsMethod(),
            // This flag would restrict the result to the ranges of an arbitrary shard.
            request.toBuilder().clearLocalOnly().build(),
            UnaryReply.timeout(),
            Retry.SAFE,
            null),
        observer);
  }

  @Override
  public StreamObserver<RecordStreamRequest> recordStream(
      StreamObserver<RecordStreamResponse> observer) {
    return new ForwardedStream<>(
            cluster, calls, CounterServiceGrpc.getRecordStreamMethod(), observer, response -> {})
        .startBidirectional(first -> writes.streamAddress(first.getBatch().getRangeId()));
  }
}
