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

  /** The new keys of an in-flight batch or update of attributes. */
  private record Arrival(Object write, long namespaceUid, Set<ByteString> keys) {}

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
      add(new Arrival(batch, uid, newKeys));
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

  private void add(Arrival arrival) {
    arrivals.add(arrival);
    arriving.computeIfAbsent(arrival.namespaceUid, none -> new HashSet<>()).addAll(arrival.keys);
  }

  /**
   * Reserves quota for as many new keys as fit, until the write is {@linkplain #release released}.
   *
   * @return the keys that do not fit
   */
  Set<ByteString> reserve(Object write, NamespaceDefinition namespace, List<ByteString> keys) {
    long uid = namespace.getUid();
    Set<ByteString> known = arriving.getOrDefault(uid, Set.of());
    List<ByteString> fitting =
        keys.stream().distinct().filter(key -> !known.contains(key)).toList();
    long held = engine.stats().keys(uid) + known.size();
    Set<ByteString> rejected = new HashSet<>();
    // Another range may take the room between two attempts.
    while (!fitting.isEmpty()) {
      long room = quotas.of(uid).takeKeys(namespace.getLimits(), engine, held, fitting.size());
      if (room >= fitting.size()) {
        add(new Arrival(write, uid, Set.copyOf(fitting)));
        break;
      }
      rejected.addAll(fitting.subList((int) room, fitting.size()));
      fitting = fitting.subList(0, (int) room);
    }
    return rejected;
  }

  @Override
  public void applied(Candidate batch) {
    release(batch);
  }

  /** Ends the reservation of a write that has been applied. */
  void release(Object write) {
    Arrival first = arrivals.peek();
    if (first != null && first.write().equals(write)) {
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
