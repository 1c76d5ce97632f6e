package org.tallyring.shardserver.ownership;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.ownership.quota.Quotas;

/**
 * Enforces namespace limits on the batches of one range. Limits are checked before a batch is
 * journaled, never when it is applied. Confined to the range's loop.
 */
final class RangeLimits {

  private static final int[] NO_ROWS = {};

  /** The new keys of an in-flight batch. */
  private record Arrival(Submission with, long namespaceUid, Set<ByteString> keys) {}

  private final RangeEngine engine;
  private final Quotas quotas;

  /** In apply order; only for namespaces with a key limit. */
  private final ArrayDeque<Arrival> arrivals = new ArrayDeque<>();

  /** The keys of the arrivals, by namespace. */
  private final Map<Long, Set<ByteString>> arriving = new HashMap<>();

  RangeLimits(RangeEngine engine, Quotas quotas) {
    this.engine = engine;
    this.quotas = quotas;
  }

  /** The rate limit rejection for these increments; null if they are admitted. */
  RecordStreamResponse.@Nullable Builder refusal(NamespaceDefinition namespace, long increments) {
    long nanos = quotas.of(namespace).waitNanos(namespace.getLimits(), increments);
    return nanos == 0
        ? null
        : BatchResponses.busy(namespace, NamespaceLimit.MAX_RATE, Duration.ofNanos(nanos));
  }

  /**
   * Reserves quota for the new keys of a batch that is about to be journaled.
   *
   * @return the rows whose keys exceed the quota, ascending; if there are any, nothing is reserved
   */
  int[] takeKeys(NamespaceDefinition namespace, Submission submission, BatchColumns columns) {
    if (!namespace.getLimits().hasMaxKeys()) {
      return NO_ROWS;
    }
    int[] rows = engine.rowsOfNewKeys(namespace, columns);
    if (rows.length == 0) {
      return NO_ROWS;
    }
    long uid = namespace.getUid();
    Set<ByteString> known = arriving.getOrDefault(uid, Set.of());
    List<ByteString> keys = columns.keys(rows);
    Set<ByteString> newKeys = new LinkedHashSet<>(keys);
    newKeys.removeAll(known);
    if (newKeys.isEmpty()) {
      return NO_ROWS;
    }
    long room =
        quotas
            .of(uid)
            .takeKeys(
                namespace.getLimits(), engine, engine.keys(uid) + known.size(), newKeys.size());
    if (room >= newKeys.size()) {
      arrivals.add(new Arrival(submission, uid, newKeys));
      arriving.computeIfAbsent(uid, none -> new HashSet<>()).addAll(newKeys);
      return NO_ROWS;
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
    return Arrays.copyOf(full, count);
  }

  /** Charges an admitted batch to the rate limit. */
  void take(NamespaceDefinition namespace, long increments) {
    quotas.of(namespace).take(namespace.getLimits(), increments);
  }

  /** Stops tracking a batch's new keys, which the engine now has. */
  @SuppressWarnings("ReferenceEquality") // A duplicate can be equal, but added no keys.
  void applied(Submission submission) {
    Arrival first = arrivals.peek();
    if (first != null && first.with() == submission) {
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
  void look(NamespaceDefinition namespace) {
    if (namespace.getLimits().hasMaxKeys()) {
      long uid = namespace.getUid();
      quotas
          .of(uid)
          .holdKeys(engine, engine.keys(uid) + arriving.getOrDefault(uid, Set.of()).size());
    }
  }
}
