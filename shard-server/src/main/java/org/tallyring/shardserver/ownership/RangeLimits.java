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
 * What the limits of namespaces say of the batches that come into one range. They are asked before
 * a batch is journalled, and never when it is applied. Belongs to the range's loop.
 */
final class RangeLimits {

  private static final int[] NO_ROWS = {};

  /** New keys that came in with a batch. */
  private record Arrival(Submission with, long namespaceUid, Set<ByteString> keys) {}

  private final RangeEngine engine;
  private final Quotas quotas;

  /** In the order in which they will be applied; only of namespaces with a limit on keys. */
  private final ArrayDeque<Arrival> arrivals = new ArrayDeque<>();

  /** The keys of the arrivals, by namespace. */
  private final Map<Long, Set<ByteString>> arriving = new HashMap<>();

  /** Nothing is on its way into the range. */
  RangeLimits(RangeEngine engine, Quotas quotas) {
    this.engine = engine;
    this.quotas = quotas;
  }

  /** Why increments have to wait; null if they need not. */
  RecordStreamResponse.@Nullable Builder refusal(NamespaceDefinition namespace, long increments) {
    long nanos = quotas.of(namespace).waitNanos(namespace.getLimits(), increments);
    return nanos == 0
        ? null
        : BatchResponses.busy(namespace, NamespaceLimit.MAX_RATE, Duration.ofNanos(nanos));
  }

  /**
   * Takes room for the new keys of a batch that is about to go into the journal.
   *
   * @return the rows of those that there is no room for, rising; if there are any, none is taken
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
    Set<ByteString> fresh = new LinkedHashSet<>(keys);
    fresh.removeAll(known);
    if (fresh.isEmpty()) {
      return NO_ROWS;
    }
    long room =
        quotas
            .of(uid)
            .takeKeys(namespace.getLimits(), engine, engine.keys(uid) + known.size(), fresh.size());
    if (room >= fresh.size()) {
      arrivals.add(new Arrival(submission, uid, fresh));
      arriving.computeIfAbsent(uid, none -> new HashSet<>()).addAll(fresh);
      return NO_ROWS;
    }
    // The first keys find room when the batch comes again without the others.
    Set<ByteString> refused = new HashSet<>(List.copyOf(fresh).subList((int) room, fresh.size()));
    int[] full = new int[rows.length];
    int count = 0;
    for (int i = 0; i < rows.length; i++) {
      if (refused.contains(keys.get(i))) {
        full[count++] = rows[i];
      }
    }
    return Arrays.copyOf(full, count);
  }

  /** A batch goes into the journal. */
  void take(NamespaceDefinition namespace, long increments) {
    quotas.of(namespace).take(namespace.getLimits(), increments);
  }

  /** A batch was applied, so that the engine knows its keys. */
  @SuppressWarnings("ReferenceEquality") // A repeat can be equal, and brought no keys.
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

  /** Says how many keys a namespace has here, if that is limited. */
  void look(NamespaceDefinition namespace) {
    if (namespace.getLimits().hasMaxKeys()) {
      long uid = namespace.getUid();
      quotas
          .of(uid)
          .holdKeys(engine, engine.keys(uid) + arriving.getOrDefault(uid, Set.of()).size());
    }
  }
}
