package org.tallyring.shardserver.correction;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.DeleteRangeKeysRequest;
import org.tallyring.proto.internal.v1.ResetRangeSourceRequest;
import org.tallyring.proto.internal.v1.ResetRangeSourceResponse;
import org.tallyring.proto.internal.v1.SettleNamespaceRequest;
import org.tallyring.proto.internal.v1.SourceReset;
import org.tallyring.proto.namespace.KeyDeletions;
import org.tallyring.proto.namespace.MetricErrors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.DeleteMetricKeysRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ResetUndoneSourceRequest;
import org.tallyring.proto.v1.ResetUndoneSourceResponse;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.engine.KeyMatches;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Sends a correction to the owners of all affected ranges, following ranges that move. A call
 * blocks until every range has journaled and applied it. Once begun, it continues if the caller
 * leaves.
 */
public final class Corrections {

  /** The keys' journal entry must fit the smallest allowed entry size limit. */
  private static final int MAX_KEYS = 100;

  private final RangeTable table;
  private final NamespaceDirectory namespaces;
  private final OwnerCalls owners;

  public Corrections(RangeTable table, NamespaceDirectory namespaces, OwnerCalls owners) {
    this.table = table;
    this.namespaces = namespaces;
    this.owners = owners;
  }

  public DeleteKeysResponse deleteKeys(DeleteKeysRequest request) {
    return deleteKeys(request, null);
  }

  public DeleteKeysResponse deleteMetricKeys(DeleteMetricKeysRequest request) {
    return deleteKeys(KeyDeletions.keysOf(request), request.getMetric());
  }

  private void forEachRange(IntConsumer task) {
    Blocking.runToCompletion(() -> owners.forEach(table.rangeCount(), task));
  }

  private static void check(DeleteKeysRequest request) {
    if ((request.getKeysCount() == 0) == request.getPrefix().isEmpty()) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "keys",
          "a deletion needs either keys or a non-empty prefix");
    }
    if (request.getKeysCount() > MAX_KEYS) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE, "keys", request.getKeysCount(), "at most " + MAX_KEYS);
    }
    request.getKeysList().forEach(key -> RequestChecks.checkKey("keys", key));
    if (!request.getPrefix().isEmpty()) {
      RequestChecks.checkKey("prefix", request.getPrefix());
    }
  }

  private DeleteKeysResponse deleteKeys(DeleteKeysRequest request, @Nullable String metric) {
    check(request);
    // After a restore, the uid in a stale view would match nothing.
    NamespaceDefinition namespace = namespaces.findStored(request.getNamespace());
    if (metric != null && Namespaces.metric(namespace, metric).isEmpty()) {
      throw MetricErrors.notFound(metric, namespace.getMetricsList().stream());
    }
    KeyHash hash = new KeyHash(namespace.getName());
    Map<Integer, List<ByteString>> byRange =
        request.getKeysList().stream()
            .collect(Collectors.groupingBy(key -> table.rangeOf(hash.hash(key.toByteArray()))));
    Map<Integer, DeleteKeysResponse> results = new ConcurrentHashMap<>();
    forEachRange(rangeId -> {
      if (byRange.isEmpty() || byRange.containsKey(rangeId)) {
        DeleteKeysRequest keys =
            request.toBuilder()
                .clearKeys()
                .addAllKeys(byRange.getOrDefault(rangeId, List.of()))
                .build();
        DeleteRangeKeysRequest.Builder part =
            DeleteRangeKeysRequest.newBuilder()
                .setRangeId(rangeId)
                .setNamespaceUid(namespace.getUid());
        if (metric == null) {
          part.setKeys(keys);
        } else {
          part.setMetricKeys(KeyDeletions.from(metric, keys));
        }
        results.put(
            rangeId, owners.call(rangeId, stub -> stub.deleteRangeKeys(part.build())).getDeleted());
      }
    });
    return DeleteKeysResponse.newBuilder()
        .setKeys(results.values().stream().mapToLong(DeleteKeysResponse::getKeys).sum())
        .addAllExamples(
            results.values().stream()
                .flatMap(result -> result.getExamplesList().stream())
                .sorted(ByteString.unsignedLexicographicalComparator())
                .limit(KeyMatches.EXAMPLES)
                .toList())
        .build();
  }

  /**
   * Clears the positions of a source part whose rows were undone, and returns the other positions.
   */
  public ResetUndoneSourceResponse reset(ResetUndoneSourceRequest request) {
    RequestChecks.checkKey("source", request.getSourceBytes());
    RequestChecks.checkKey("part", request.getPartBytes());
    long uid = namespaces.findStored(request.getNamespace()).getUid();
    ResetRangeSourceRequest part =
        ResetRangeSourceRequest.newBuilder()
            .setReset(
                SourceReset.newBuilder()
                    .setNamespaceUid(uid)
                    .setSource(request.getSource())
                    .setPart(request.getPart()))
            .setDryRun(request.getDryRun())
            .build();
    Map<Integer, ResetRangeSourceResponse> results = new ConcurrentSkipListMap<>();
    forEachRange(rangeId ->
        results.put(
            rangeId,
            owners.call(
                rangeId,
                stub -> stub.resetRangeSource(part.toBuilder().setRangeId(rangeId).build()))));
    ResetUndoneSourceResponse.Builder response =
        ResetUndoneSourceResponse.newBuilder()
            .setRangeCount(table.rangeCount())
            .setNamespaceUid(uid);
    results.values().forEach(result -> response.addAllPositions(result.getPositionsList()));
    return response.build();
  }

  /**
   * Waits until every range has applied a stored definition. Each would do so a moment later
   * anyway, but the caller's next query must not see the counts from before the change.
   */
  public void rollOut(NamespaceDefinition stored) {
    forEachRange(rangeId -> {
      SettleNamespaceRequest settle =
          SettleNamespaceRequest.newBuilder().setRangeId(rangeId).setNamespace(stored).build();
      owners.call(rangeId, stub -> stub.settleNamespace(settle));
    });
  }
}
