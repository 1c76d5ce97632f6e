package org.tallyring.aggregator.grpc;

import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import org.tallyring.aggregator.query.CollectedResponses;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;

/** Serves the QueryService RPCs. */
public final class QueryService extends QueryServiceGrpc.QueryServiceImplBase {

  private final Queries queries;
  private final QueryWatches watches;
  private final CollectedResponses<Object, QueryResponse> collected;

  public QueryService(
      Queries queries, QueryWatches watches, CollectedResponses<Object, QueryResponse> collected) {
    this.collected = collected;
    this.queries = queries;
    this.watches = watches;
  }

  @Override
  public void query(QueryRequest request, StreamObserver<QueryResponse> call) {
    UnaryReply.of(collected, request, () -> request, Function.identity(), call);
  }

  @Override
  public void watchQuery(QueryRequest request, StreamObserver<QueryResponse> call) {
    ResultWatch.start(
        queries,
        watches,
        request,
        call,
        (response, unchanged) ->
            unchanged
                ? QueryResponse.newBuilder()
                    .setLabel(response.getLabel())
                    .setUnchanged(true)
                    .build()
                : response);
  }
}
