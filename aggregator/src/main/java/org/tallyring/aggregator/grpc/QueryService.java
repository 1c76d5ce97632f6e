package org.tallyring.aggregator.grpc;

import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import org.tallyring.aggregator.query.CollectedResponses;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.rpc.call.MethodTable;

/** Serves the QueryService RPCs. */
public final class QueryService extends QueryServiceGrpc.QueryServiceImplBase {

  private final Queries queries;
  private final QueryWatches watches;
  private final CollectedResponses<QueryRequest, QueryResponse> collected;

  public QueryService(Queries queries, QueryWatches watches) {
    collected = new CollectedResponses<>(queries);
    this.queries = queries;
    this.watches = watches;
  }

  public void addTo(MethodTable table) {
    table
        .add(bindService())
        .add(
            QueryServiceGrpc.getQueryMethod(),
            (call, request) -> collected.find(request, MaxAge.of(call)),
            (call, request) ->
                collected.run(
                    request, request, call.timeout(), MaxAge.of(call), Function.identity()));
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
