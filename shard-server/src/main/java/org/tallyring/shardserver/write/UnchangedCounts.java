package org.tallyring.shardserver.write;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.Status.Code;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.read.CountsReader;
import org.tallyring.topology.name.KeyRules;

/**
 * Returns the counts of increments that add nothing, such as an amount that rounds to 0, or a delta
 * of 0 with a quota. They have no row for a range to report on, so their keys are read after the
 * request's writes.
 *
 * @param send records the increments of a partial request
 */
record UnchangedCounts(
    CountsReader reader, ShardMeters meters, Function<RecordCall, CompletableFuture<Void>> send) {

  /** Each read is a call to a peer, and admission control sees the whole request as one call. */
  private static final int MAX_CONCURRENT_READS = 64;

  private record QuotaRead(String metric, Quota quota) {}

  /** Reads one metric at a time, because the outcomes are not thread-safe. */
  CompletableFuture<Void> addTo(RecordCall call) {
    if (call.conversion().empty().isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> done = addQuotas(call);
    if (!call.request().getReturnCounts() || Marks.isBlind(call.request())) {
      return done;
    }
    ListMultimap<String, Integer> byMetric = ArrayListMultimap.create();
    for (int index : call.conversion().empty()) {
      Increment increment = call.request().getIncrements(index);
      byte[] key = increment.getKey().toByteArray();
      if (increment.getAmountsCount() <= 1
          && !increment.hasLimited()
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

  private CompletableFuture<Void> addQuotas(RecordCall call) {
    ListMultimap<QuotaRead, Integer> reads = ArrayListMultimap.create();
    for (int index : call.conversion().empty()) {
      Increment increment = call.request().getIncrements(index);
      if (increment.hasLimited() && call.outcomes().lacksCount(index)) {
        reads.put(
            new QuotaRead(increment.getMetric(), RowBatches.quotaOf(increment.getLimited())),
            index);
      }
    }
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (var group : Iterables.partition(Multimaps.asMap(reads).entrySet(), MAX_CONCURRENT_READS)) {
      done = done.thenCompose(previous -> readQuotas(call, group));
    }
    return done;
  }

  /**
   * The reads are concurrent, because each key can have its own quota. Their results are added in
   * turn.
   */
  private CompletableFuture<Void> readQuotas(
      RecordCall call, List<Map.Entry<QuotaRead, List<Integer>>> reads) {
    NamespaceDefinition namespace = call.conversion().namespace();
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    if (call.sender().hasLeft()) {
      Status cause = BatchResponses.senderLeft().getError();
      reads.forEach(read -> call.outcomes().leaveOut(read.getValue(), cause));
      return done;
    }
    for (var entry : reads) {
      QuotaRead read = entry.getKey();
      List<Integer> indexes = entry.getValue();
      List<ByteString> keys =
          indexes.stream().map(index -> call.request().getIncrements(index).getKey()).toList();
      var states =
          reader
              .quotas(namespace, read.metric, read.quota, keys)
              .thenCompose(found ->
                  protect(call, indexes.get(0), found.unprotected())
                      .thenApply(sent -> found.byKey()));
      int scale = Namespaces.scale(namespace, read.metric);
      done =
          done.thenCompose(previous -> states)
              .thenAccept(byKey -> {
                for (int i = 0; i < keys.size(); i++) {
                  RowCount state = Objects.requireNonNull(byKey.get(keys.get(i)));
                  call.outcomes()
                      .setCount(indexes.get(i), state.toBuilder().setScale(scale).build());
                }
              })
              .exceptionally(failure -> fail(call, indexes, failure));
    }
    return done;
  }

  /**
   * Journals an increment's quota for some keys, as rows that cost 0. Like every decision, they
   * defer the key TTL to the end of the period, so later reads in it write nothing. A key whose row
   * is rejected is either above its maximum, and so protected too, or cannot be counted.
   */
  private CompletableFuture<Void> protect(RecordCall call, int index, List<ByteString> keys) {
    Increment read = call.request().getIncrements(index);
    RecordRequest.Builder rows = RecordRequest.newBuilder().setPartial(true);
    for (ByteString key : keys) {
      rows.addIncrementsBuilder()
          .setKey(key)
          .setMetric(read.getMetric())
          .setLimited(read.getLimited());
    }
    RecordRequest request = rows.build();
    RowOutcomes outcomes = new RowOutcomes(request, Set.of());
    Conversion asRows =
        new Conversion(call.conversion().namespace(), request, request, Map.of(), Set.of());
    return send.apply(new RecordCall(asRows, 0, 0, call.sender(), outcomes))
        .thenRun(() -> {
          Status error = outcomes.error();
          if (error != null) {
            throw Errors.fromProto(error);
          }
        });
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
        .counts(request.build())
        .thenAccept(found -> {
          RowCount.Builder count = RowCount.newBuilder().setScale(found.getLabel().getScale());
          for (int i = 0; i < indexes.size(); i++) {
            call.outcomes()
                .setCount(indexes.get(i), count.setCount(found.getCounts(i).getCount()).build());
          }
        })
        .exceptionally(failure -> fail(call, indexes, failure));
  }

  private @Nullable Void fail(RecordCall call, List<Integer> indexes, Throwable failure) {
    Status cause = Errors.toProto(Calls.toStatus(failure));
    ErrorReason reason = Errors.reasonOf(cause);
    // If the metric was deleted after the conversion, a plain request may be a duplicate as a
    // whole, which only its retry can find out.
    if (reason == ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED
        || (reason == ErrorReason.ERROR_REASON_METRIC_NOT_FOUND && call.request().getPartial())) {
      indexes.forEach(index -> call.outcomes().reject(index, reason, cause.getMessage()));
      meters.rejected(reason, indexes.size());
      return null;
    }
    call.outcomes()
        .leaveOut(
            indexes,
            Errors.toProto(
                Errors.of(
                    Code.UNAVAILABLE,
                    ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
                    "cannot read the count. Retry: " + cause.getMessage())));
    return null;
  }
}
