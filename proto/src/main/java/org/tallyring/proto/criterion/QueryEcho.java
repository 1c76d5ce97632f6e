package org.tallyring.proto.criterion;

import io.grpc.Status.Code;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryRequestOrBuilder;
import org.tallyring.proto.v1.QueryResponse;

/** Detects an aggregator of 0.10.0, which ignores the options of a query that it does not know. */
public final class QueryEcho {
  private QueryEcho() {}

  /** Whether a query has an option that {@code QueryResponse.key_details} confirms. */
  public static boolean hasKeyDetails(QueryRequestOrBuilder request) {
    return request.getShowCount() > 0 || !request.getWithin().isEmpty() || request.getEachKey();
  }

  /** Returns a response, or fails with UPGRADE_REQUIRED if it lacks what its request asked for. */
  public static QueryResponse checked(QueryRequest request, QueryResponse response) {
    if (hasKeyDetails(request) && !response.getKeyDetails()) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
          "the aggregator is too old for attributes. Finish the upgrade");
    }
    return response;
  }
}
