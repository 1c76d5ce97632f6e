package org.tallyring.client.fake;

import io.grpc.stub.StreamObserver;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.QueryServiceGrpc;

/** Returns the total of a metric in a {@link FakeCluster}, with the namespace as a note. */
final class FakeQueryService extends QueryServiceGrpc.QueryServiceImplBase {
  private final FakeCluster cluster;

  FakeQueryService(FakeCluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public void query(QueryRequest request, StreamObserver<QueryResponse> responses) {
    responses.onNext(total(request));
    responses.onCompleted();
  }

  @Override
  public void watchQuery(QueryRequest request, StreamObserver<QueryResponse> responses) {
    responses.onNext(total(request));
    responses.onNext(QueryResponse.newBuilder().setUnchanged(true).build());
  }

  private QueryResponse total(QueryRequest request) {
    long total =
        cluster.rows().stream()
            .filter(row -> row.metric().equals(request.getMetric()))
            .mapToLong(row -> row.delta())
            .sum();
    return QueryResponse.newBuilder()
        .addNotes(request.getNamespace())
        .setTotal(QueryRow.newBuilder().setCount(total))
        .build();
  }
}
