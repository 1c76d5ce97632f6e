package org.tallyring.shardserver.admission;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AttributesSet;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.SetRangeAttributesRequest;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.Prefetch;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.memory.Restriction;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.quota.NamespaceQuota;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Admits updates of attributes, and journals them as one control entry. While memory is short, it
 * rejects the updates that add a key or a value, so keys can still move between known values.
 * Confined to the range's loop.
 */
public final class AttributeAdmission {
  private final RangeEngine engine;
  private final WritePipeline pipeline;
  private final PendingDefinitions definitions;
  private final KeyLimitCheck keyLimit;
  private final StateMemory memory;
  private final Quotas quotas;
  private final Supplier<Optional<DiskShortage>> disks;

  AttributeAdmission(
      RangeEngine engine,
      WritePipeline pipeline,
      PendingDefinitions definitions,
      KeyLimitCheck keyLimit,
      StateMemory memory,
      Quotas quotas,
      Supplier<Optional<DiskShortage>> disks) {
    this.engine = engine;
    this.pipeline = pipeline;
    this.definitions = definitions;
    this.keyLimit = keyLimit;
    this.memory = memory;
    this.quotas = quotas;
    this.disks = disks;
  }

  /** Advances the prefetch of the updates' namespace; false if it must run. */
  public boolean prefetch(SetRangeAttributesRequest request, Prefetch prefetch) {
    NamespaceDefinition namespace = definitions.present(request.getNamespace());
    return definitions.isNewer(namespace)
        ? prefetch.prepare(Admission.entryOf(namespace))
        : prefetch.load(namespace.getUid());
  }

  /**
   * Queues the admissible updates, after a successful {@link #prefetch}.
   *
   * @return completes once they are applied
   */
  public CompletableFuture<SetAttributesResponse> submit(SetRangeAttributesRequest request) {
    NamespaceDefinition namespace =
        definitions.inEffect(definitions.present(request.getNamespace()));
    List<AttributeUpdate> updates = request.getUpdatesList();
    Optional<DiskShortage> shortage = disks.get();
    if (shortage.isPresent()) {
      return CompletableFuture.failedFuture(shortage.get().error());
    }
    NamespaceQuota quota = quotas.of(namespace);
    long waitNanos = quota.waitNanos(namespace.getLimits(), updates.size());
    if (waitNanos > 0) {
      return CompletableFuture.failedFuture(
          LimitErrors.busy(namespace, NamespaceLimit.MAX_RATE, Duration.ofNanos(waitNanos)));
    }
    quota.take(namespace.getLimits(), updates.size());
    long uid = namespace.getUid();
    Object write = new Object();
    Function<AttributeUpdate, RowFailure.@Nullable Builder> rejection =
        rejections(write, namespace, updates);
    SetAttributesResponse.Builder response = SetAttributesResponse.newBuilder();
    AttributesSet.Builder entry = AttributesSet.newBuilder().setNamespaceUid(uid);
    List<Integer> rows = new ArrayList<>();
    for (int row = 0; row < updates.size(); row++) {
      RowFailure.Builder failure = rejection.apply(updates.get(row));
      if (failure == null) {
        entry.addUpdates(updates.get(row));
        rows.add(row);
      } else {
        response.addFailures(failure.setRow(row));
      }
    }
    if (rows.isEmpty()) {
      return CompletableFuture.completedFuture(response.build());
    }
    if (definitions.isNewer(namespace)) {
      var _ = pipeline.enqueue(Admission.entryOf(namespace));
    }
    return pipeline
        .enqueue(JournalEntry.newBuilder().setAttributesSet(entry).build())
        .thenApply(applied -> {
          keyLimit.release(write);
          keyLimit.reportKeys(namespace);
          if (engine.isDeleted(uid)) {
            throw Errors.of(
                Code.ABORTED,
                ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT,
                "namespace "
                    + namespace.getName()
                    + " was deleted or restored concurrently. Retry");
          }
          engine.lastStaleUpdates().forEach(index -> response.addStaleRows(rows.get(index)));
          return response.setApplied(rows.size() - response.getStaleRowsCount()).build();
        });
  }

  /** Returns a function from an update to the reason why there is no room for it, if any. */
  private Function<AttributeUpdate, RowFailure.@Nullable Builder> rejections(
      Object write, NamespaceDefinition namespace, List<AttributeUpdate> updates) {
    long uid = namespace.getUid();
    NamespaceLimits limits = namespace.getLimits();
    DryRun dryRun = engine.dryRun();
    boolean overQuota = limits.hasMaxMemory() && quotas.of(uid).memory() >= limits.getMaxMemory();
    if (overQuota || memory.restriction(uid) != Restriction.NONE) {
      RowFailure.Builder noMemory =
          overQuota
              ? AttributeRules.rejection(
                  ErrorReason.ERROR_REASON_NAMESPACE_FULL,
                  "namespace %s has reached its limit of %s bytes of heap. Delete keys, or raise max_memory"
                      .formatted(namespace.getName(), limits.getMaxMemory()))
              : AttributeRules.rejection(ErrorReason.ERROR_REASON_TOO_MANY_KEYS, memory.fill());
      return update -> dryRun.grows(uid, update) ? noMemory : null;
    }
    if (!limits.hasMaxKeys()) {
      return update -> null;
    }
    Set<ByteString> rejected =
        keyLimit.reserve(
            write,
            namespace,
            updates.stream()
                .filter(update -> dryRun.addsKey(uid, update))
                .map(AttributeUpdate::getKey)
                .toList());
    RowFailure.Builder full =
        AttributeRules.rejection(
            ErrorReason.ERROR_REASON_NAMESPACE_FULL, BatchResponses.keyLimitReached(namespace));
    return update -> rejected.contains(update.getKey()) ? full : null;
  }
}
