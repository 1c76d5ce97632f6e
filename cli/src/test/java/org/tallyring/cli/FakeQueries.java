package org.tallyring.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.QueryServiceGrpc;

/**
 * The QueryService of a {@link FakeCluster}. It ranks the cluster's counts, unless a test has set a
 * response. Thread-safe.
 */
final class FakeQueries extends QueryServiceGrpc.QueryServiceImplBase {
  private final FakeCluster cluster;
  private final List<QueryRequest> requests = new CopyOnWriteArrayList<>();
  private volatile @Nullable QueryResponse fixed;

  FakeQueries(FakeCluster cluster) {
    this.cluster = cluster;
  }

  /** Sets the response to all further queries, in Protobuf text format. */
  void respond(String response) {
    try {
      fixed = TextFormat.parse(response, QueryResponse.class);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
  }

  QueryRequest last() {
    return requests.get(requests.size() - 1);
  }

  @Override
  public void query(QueryRequest request, StreamObserver<QueryResponse> observer) {
    requests.add(request);
    String metric = request.getFunnelCount() > 0 ? request.getFunnel(0) : request.getMetric();
    if (!cluster.metrics(request.getNamespace()).contains(metric)) {
      observer.onError(
          Errors.of(
              Status.Code.NOT_FOUND,
              ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
              "metric: " + metric + " (expected: one that exists)"));
      return;
    }
    observer.onNext(response(request));
    observer.onCompleted();
  }

  /** Sends the result, then an "unchanged" response, and completes. */
  @Override
  public void watchQuery(QueryRequest request, StreamObserver<QueryResponse> observer) {
    QueryResponse response = response(request);
    observer.onNext(response);
    observer.onNext(
        QueryResponse.newBuilder().setLabel(response.getLabel()).setUnchanged(true).build());
    observer.onCompleted();
  }

  private QueryResponse response(QueryRequest request) {
    QueryResponse given = fixed;
    return QueryResponse.newBuilder()
        .setNamespace(request.getNamespace())
        .setMetric(request.getMetric())
        .setLabel(cluster.label(request.getWindow()))
        .mergeFrom(given == null ? ranking(request) : given)
        .build();
  }

  private QueryResponse ranking(QueryRequest request) {
    QueryResponse.Builder response =
        QueryResponse.newBuilder()
            .addDimensions(Dimension.newBuilder().setKind(Dimension.Kind.KIND_KEY));
    QueryRow.Builder root = response.getTotalBuilder();
    cluster.counts(request.getNamespace(), request.getMetric()).entrySet().stream()
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .forEach(entry ->
            root.addRows(
                QueryRow.newBuilder()
                    .setRank(root.getRowsCount() + 1L)
                    .setKey(ByteString.copyFromUtf8(entry.getKey()))
                    .setCount(entry.getValue())));
    return response.build();
  }
}
