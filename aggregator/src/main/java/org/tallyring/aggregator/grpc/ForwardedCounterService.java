package org.tallyring.aggregator.grpc;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.RecordCalls;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.ShardCalls.Retry;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.MethodTable;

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

  public void addTo(MethodTable table) {
    table
        .add(bindService())
        .add(
            CounterServiceGrpc.getRecordMethod(),
            (call, request) -> writes.record(request, call.timeout()))
        .add(
            CounterServiceGrpc.getSetAttributesMethod(),
            (call, request) ->
                calls.toAny(
                    CounterServiceGrpc.getSetAttributesMethod(),
                    request,
                    call.timeout(),
                    Retry.SAFE,
                    calls.ownAddress()))
        .add(CounterServiceGrpc.getGetCountsMethod(), this::counts)
        .add(CounterServiceGrpc.getGetSeriesMethod(), this::series)
        .add(CounterServiceGrpc.getGetSourcePositionsMethod(), this::sourcePositions);
  }

  private @Nullable String ownerAddress(String namespace, ByteString key) {
    return cluster
        .topology()
        .ownerAddress(namespace.isEmpty() ? Namespaces.DEFAULT : namespace, key.toByteArray());
  }

  /** Serves GetCounts. */
  public CompletableFuture<GetCountsResponse> counts(Call call, GetCountsRequest request) {
    QueryTimes.check(request.getWindow());
    return calls.toAny(
        CounterServiceGrpc.getGetCountsMethod(),
        request,
        call.timeout(),
        Retry.SAFE,
        request.getKeysCount() == 1
            ? ownerAddress(request.getNamespace(), request.getKeys(0))
            : calls.ownAddress());
  }

  private CompletableFuture<GetSeriesResponse> series(Call call, GetSeriesRequest request) {
    QueryTimes.checkStart("start_time", request.hasStartTime(), request.getStartTime());
    QueryTimes.check("end_time", request.hasEndTime(), request.getEndTime());
    return calls.toAny(
        CounterServiceGrpc.getGetSeriesMethod(),
        request,
        call.timeout(),
        Retry.SAFE,
        ownerAddress(request.getNamespace(), request.getKey()));
  }

  private CompletableFuture<GetSourcePositionsResponse> sourcePositions(
      Call call, GetSourcePositionsRequest request) {
    return calls.toAny(
        CounterServiceGrpc.getGetSourcePositionsMethod(),
        // This flag would restrict the result to the ranges of an arbitrary shard.
        request.toBuilder().clearLocalOnly().build(),
        call.timeout(),
        Retry.SAFE);
  }

  @Override
  public StreamObserver<RecordStreamRequest> recordStream(
      StreamObserver<RecordStreamResponse> observer) {
    return new ForwardedStream<>(
            cluster, calls, CounterServiceGrpc.getRecordStreamMethod(), observer, response -> {})
        .startBidirectional(first -> writes.streamAddress(first.getBatch().getRangeId()));
  }
}
