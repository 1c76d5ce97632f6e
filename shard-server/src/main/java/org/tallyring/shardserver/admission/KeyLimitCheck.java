package org.tallyring.shardserver.admission;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.quota.Quotas;

/** Enforces a namespace's limit on keys, counting the new keys of the batches in flight. */
final class KeyLimitCheck implements Check {

  /** The new keys of an in-flight batch. */
  private record Arrival(Candidate batch, long namespaceUid, Set<ByteString> keys) {}

  /** The share of the limit that a metric with {@code when_full} leaves to the other metrics. */
  private static final double SPARE_SHARE = 0.1;

  private final RangeEngine engine;
  private final Quotas quotas;

  /** In apply order; only for namespaces with a key limit. */
  private final ArrayDeque<Arrival> arrivals = new ArrayDeque<>();

  /** The keys of the arrivals, by namespace. */
  private final Map<Long, Set<ByteString>> arriving = new HashMap<>();

  KeyLimitCheck(RangeEngine engine, Quotas quotas) {
    this.engine = engine;
    this.quotas = quotas;
  }

  /** Reserves quota for all new keys of a batch, or for none. */
  @Override
  public @Nullable Verdict check(Candidate batch) {
    NamespaceDefinition namespace = batch.inEffect;
    BatchColumns columns = batch.columns;
    if (!namespace.getLimits().hasMaxKeys()) {
      return null;
    }
    int[] rows = engine.dryRun().rowsOfNewKeys(namespace, columns);
    if (rows.length == 0) {
      return null;
    }
    long uid = namespace.getUid();
    Set<ByteString> known = arriving.getOrDefault(uid, Set.of());
    List<ByteString> keys = columns.keys(rows);
    Set<ByteString> newKeys = new LinkedHashSet<>(keys);
    newKeys.removeAll(known);
    if (newKeys.isEmpty()) {
      return null;
    }
    long room =
        quotas
            .of(uid)
            .takeKeys(
                namespace.getLimits(),
                engine,
                engine.stats().keys(uid) + known.size(),
                newKeys.size());
    if (batch.swapsWhenFull()
        && (room < newKeys.size()
            || (double) quotas.of(uid).projectedKeys()
                > (1 - SPARE_SHARE) * namespace.getLimits().getMaxKeys())) {
      reportKeys(namespace);
      return batch.awaitSwaps(quotas, engine.dryRun());
    }
    if (room >= newKeys.size()) {
      arrivals.add(new Arrival(batch, uid, newKeys));
      arriving.computeIfAbsent(uid, none -> new HashSet<>()).addAll(newKeys);
      return null;
    }
    // The first keys will fit when the batch is retried without the others.
    Set<ByteString> rejected =
        new HashSet<>(List.copyOf(newKeys).subList((int) room, newKeys.size()));
    int[] full = new int[rows.length];
    int count = 0;
    for (int i = 0; i < rows.length; i++) {
      if (rejected.contains(keys.get(i))) {
        full[count++] = rows[i];
      }
    }
    return batch.respond(BatchResponses.full(Arrays.copyOf(full, count), namespace));
  }

  @Override
  public void applied(Candidate batch) {
    Arrival first = arrivals.peek();
    if (first != null && first.batch().equals(batch)) {
      arrivals.remove();
      arriving.computeIfPresent(
          first.namespaceUid(),
          (uid, keys) -> {
            keys.removeAll(first.keys());
            return keys.isEmpty() ? null : keys;
          });
    }
  }

  /** Reports the namespace's key count in this range to its quota, if it has a key limit. */
  void reportKeys(NamespaceDefinition namespace) {
    if (namespace.getLimits().hasMaxKeys()) {
      long uid = namespace.getUid();
      quotas
          .of(uid)
          .holdKeys(engine, engine.stats().keys(uid) + arriving.getOrDefault(uid, Set.of()).size());
    }
  }
}
