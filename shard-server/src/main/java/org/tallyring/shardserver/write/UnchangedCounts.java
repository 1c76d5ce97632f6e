package org.tallyring.shardserver.write;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import io.grpc.Status.Code;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.topology.name.KeyRules;

/**
 * Returns the counts of increments that add nothing, such as an amount that rounds to 0. They have
 * no row for a range to report on, so their keys are read after the request's writes.
 */
record UnchangedCounts(Function<GetCountsRequest, CompletableFuture<GetCountsResponse>> reader) {

  /** Reads one metric at a time, because the outcomes are not thread-safe. */
  CompletableFuture<Void> addTo(RecordCall call) {
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    if (!call.request().getReturnCounts() || call.request().getBlind()) {
      return done;
    }
    ListMultimap<String, Integer> byMetric = ArrayListMultimap.create();
    for (int index : call.conversion().empty()) {
      Increment increment = call.request().getIncrements(index);
      byte[] key = increment.getKey().toByteArray();
      if (increment.getAmountsCount() <= 1
          && call.outcomes().lacksCount(index)
          && KeyRules.violation(key, 0, key.length) == null) {
        byMetric.put(Iterables.getOnlyElement(Conversion.metrics(increment)), index);
      }
    }
    for (String metric : byMetric.keySet()) {
      done = done.thenCompose(previous -> read(call, metric, byMetric.get(metric)));
    }
    return done;
  }

  private CompletableFuture<Void> read(RecordCall call, String metric, List<Integer> indexes) {
    GetCountsRequest.Builder request =
        GetCountsRequest.newBuilder()
            .setNamespace(call.conversion().namespace().getName())
            .setMetric(metric)
            .setRequireComplete(true);
    request.getWindowBuilder().setWindow(Window.WINDOW_ALL);
    indexes.forEach(index -> request.addKeys(call.request().getIncrements(index).getKey()));
    return reader
        .apply(request.build())
        .thenAccept(
            found -> {
              RowCount.Builder count = RowCount.newBuilder().setScale(found.getLabel().getScale());
              for (int i = 0; i < indexes.size(); i++) {
                call.outcomes()
                    .setCount(
                        indexes.get(i), count.setCount(found.getCounts(i).getCount()).build());
              }
            })
        .exceptionally(
            failure -> {
              call.outcomes()
                  .leaveOut(
                      indexes,
                      Errors.toProto(
                          Errors.of(
                              Code.UNAVAILABLE,
                              ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
                              "cannot read the count. Retry: "
                                  + Errors.toProto(Calls.toStatus(failure)).getMessage())));
              return null;
            });
  }
}
