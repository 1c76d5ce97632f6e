package org.tallyring.client;

import java.util.Optional;
import org.tallyring.proto.criterion.QueryEcho;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc.QueryServiceStub;

/** The calls of QueryService for a query in a namespace. */
final class QueryCalls {
  private final QueryRequest request;

  QueryCalls(String namespace, Query query) {
    request = query.toProto().toBuilder().setNamespace(namespace).build();
  }

  ReadRequest<QueryResponse, QueryResult> once() {
    return ReadRequest.scanning(
        "query",
        request,
        ReadRequest.calling(QueryServiceGrpc::newStub, QueryServiceStub::query, request),
        this::result);
  }

  Watch.Subscription<QueryResponse, QueryResult> watch() {
    return new Watch.Subscription<>(
        (channel, messages) -> QueryServiceGrpc.newStub(channel).watchQuery(request, messages),
        message -> message.getUnchanged() ? Optional.empty() : Optional.of(result(message)));
  }

  private QueryResult result(QueryResponse response) {
    return new QueryResult(QueryEcho.checked(request, response), request.getIncludeList());
  }
}
