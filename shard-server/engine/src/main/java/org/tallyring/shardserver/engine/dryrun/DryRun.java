package org.tallyring.shardserver.engine.dryrun;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.BatchRejected;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.attribute.KeyAttributes;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.IdentifiedRow;
import org.tallyring.shardserver.engine.batch.PositionColumn;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.KeyActivity;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;

/**
 * Predicts the effect of a batch on the applied state, and changes nothing. The caller accounts for
 * batches in flight. Confined to the range's writer.
 */
public final class DryRun {

  private static final int SAMPLED_KEYS = 1_000;

  private final EngineState state;

  public DryRun(EngineState state) {
    this.state = state;
  }

  /**
   * Whether the row's event id is known with a different payload at {@code confirmedMillis}. Covers
   * only the applied state; the caller must check batches in flight.
   */
  public boolean conflicts(
      long namespaceUid, IdentifiedRow row, long confirmedMillis, @Nullable EventIdLookup lookup) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return namespace != null
        && namespace.verdict(
                row.key().toByteArray(), row.id(), row.payload(), confirmedMillis, lookup)
            == EventIdTable.Verdict.CONTRADICTION;
  }

  /**
   * Checks a batch's source parts against this state. Returns a violation if the namespace would
   * exceed its limit of parts, which never expire, or if the producer read its positions before the
   * counts were restored or rolled back. Otherwise returns null.
   */
  public @Nullable BatchViolation sourcesViolation(
      NamespaceDefinition definition, BatchColumns columns) {
    long namespaceUid = definition.getUid();
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    SourcePositions known = namespace == null ? new SourcePositions() : namespace.sources();
    for (SourcePart part : columns.sourceParts()) {
      if ((part.getNamespaceUid() != 0 && part.getNamespaceUid() != namespaceUid)
          || hasLost(known, part, definition)) {
        return BatchViolation.of(
            ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT,
            "source_parts",
            "source_parts: the counts were replaced or rolled back after these"
                + " positions were read. Read the source again from its start;"
                + " records that are already counted are deduplicated");
      }
    }
    int parts = PositionColumn.isIn(columns) ? known.sizeWith(PositionColumn.parts(columns)) : 0;
    if (parts > SourcePositions.MAX_PARTS && state.history.has(Feature.EXPIRING_IMPORTS)) {
      parts -= known.imports().size();
    }
    return parts <= SourcePositions.MAX_PARTS
        ? null
        : BatchViolation.of(
            ErrorReason.ERROR_REASON_BAD_SIZE,
            "source_parts",
            "source_parts: "
                + parts
                + " in the namespace (expected: at most "
                + SourcePositions.MAX_PARTS
                + ")");
  }

  private static boolean hasLost(
      SourcePositions known, SourcePart sent, NamespaceDefinition definition) {
    var part = new SourcePositions.Part(sent.getSource(), sent.getPart());
    boolean edited = definition.getRevision() > sent.getNamespaceRevision();
    return sent.getCountedPositionsMap().entrySet().stream()
        .filter(counted -> !(edited && definition.containsDeletedMetrics(counted.getKey())))
        .anyMatch(counted -> !known.hasReached(part, counted.getKey(), counted.getValue()));
  }

  /**
   * The last sequence applied in a producer session, or -1 if the session is unknown or expired.
   */
  public long lastSequence(ByteString sessionId) {
    return state.sessions.lastSequence(sessionId);
  }

  /** The results of an applied batch; null if it had none, or they are no longer retained. */
  public @Nullable RowResults results(ByteString sessionId, long sequence) {
    return state.sessions.results(sessionId, sequence);
  }

  /**
   * The final rejection of a producer session's batch, or the last one of a request id; null if
   * there is none.
   */
  public @Nullable BatchRejected finalRejection(
      ByteString sessionId, long sequence, long requestFingerprint) {
    return state.rejections.find(sessionId, sequence, requestFingerprint);
  }

  /**
   * The request that a session id stands for; null for an unknown session or a producer session.
   */
  public @Nullable RequestIdentity request(ByteString sessionId) {
    return state.sessions.request(sessionId);
  }

  /**
   * A constant-time, conservative check for 64-bit overflow. If it returns true, {@link
   * #overflowingRows} gives the exact result.
   *
   * @param absoluteSumPending the sum of the absolute values of all deltas that are not applied yet
   */
  public boolean couldOverflow(long absoluteSumPending) {
    return absoluteSumPending < 0 || absoluteSumPending > Long.MAX_VALUE - state.absoluteSum;
  }

  /**
   * Returns the rows, in ascending order, that would overflow a count in a retained bucket if the
   * other rows were applied in order. Slow. Exact only for the applied state, so no other batch may
   * be in flight.
   *
   * @param headroom supplies, for each comparison, how far a count must stay from the 64-bit limits
   */
  public int[] overflowingRows(AcceptedBatch batch, BatchColumns columns, LongSupplier headroom) {
    return new OverflowSimulation(state, columns, headroom).overflowingRows(batch);
  }

  /** Simulates a batch against the minimums of its metrics; null if they have none. */
  public @Nullable MinimumSimulation minimums(NamespaceDefinition namespace, BatchColumns columns) {
    return MinimumSimulation.of(state, namespace, columns);
  }

  /**
   * Returns the rows of a batch that would add a key, in ascending order.
   *
   * @param namespace the definition under which the batch will be applied
   */
  public int[] rowsOfNewKeys(NamespaceDefinition namespace, BatchColumns columns) {
    return NewKeys.rows(state.namespaces.get(namespace.getUid()), namespace, columns, false);
  }

  /** The mean length of a batch's keys, or of a sample of the namespace's if that is higher. */
  public int meanKeyLength(long namespaceUid, BatchColumns columns) {
    double mean = IntStream.range(0, columns.rows()).map(columns::keyLength).average().orElse(0);
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    if (namespace == null) {
      return (int) mean;
    }
    KeyTable keys = namespace.keys();
    IntStream newest = IntStream.range(Math.max(0, keys.size() - SAMPLED_KEYS), keys.size());
    return (int)
        Math.max(
            mean,
            newest.filter(keys::isLive).map(slot -> keys.key(slot).length).average().orElse(0));
  }

  /** Like {@link #rowsOfNewKeys}, but also returns the rows that would add a label set. */
  public int[] rowsOfNewCounters(NamespaceDefinition namespace, BatchColumns columns) {
    return NewKeys.rows(state.namespaces.get(namespace.getUid()), namespace, columns, true);
  }

  /** Whether the rows of {@link #rowsOfNewCounters} only take the place of deleted keys. */
  public boolean reusesSlots(NamespaceDefinition definition, BatchColumns columns, int[] rows) {
    NamespaceCounts namespace = state.namespaces.get(definition.getUid());
    return namespace != null
        && rows.length <= namespace.keys().reusableSlots()
        && rows.length == rowsOfNewKeys(definition, columns).length;
  }

  /** Whether an update of attributes would add its key. */
  public boolean addsKey(long namespaceUid, AttributeUpdate update) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return KeyAttributes.needsKey(update)
        && (namespace == null
            || namespace.keys().slotOf(update.getKey().toByteArray()) == KeyTable.NO_SLOT);
  }

  /** Whether an update of attributes would add its key, or a value that no key has. */
  public boolean grows(long namespaceUid, AttributeUpdate update) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    KeyAttributes attributes = namespace == null ? null : namespace.attributes();
    return attributes == null
        ? KeyAttributes.needsKey(update)
        : addsKey(namespaceUid, update) || attributes.addsValue(update);
  }

  /** See {@link KeyActivity#laterDays}; empty without a key TTL. */
  public Map<String, Integer> activeDays(AcceptedBatch batch, BatchColumns columns) {
    NamespaceCounts namespace = state.namespaces.get(batch.getNamespaceUid());
    KeyActivity activity = namespace == null ? null : namespace.activity();
    return namespace == null || activity == null
        ? Map.of()
        : activity.laterDays(batch, columns, namespace.keys());
  }

  /** Whether a batch has a source part that its namespace has not counted from. */
  public boolean addsSourcePart(long namespaceUid, BatchColumns columns) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return PositionColumn.isIn(columns)
        && (namespace == null
            || namespace.sources().sizeWith(PositionColumn.parts(columns))
                > namespace.sources().sizeWith(List.of()));
  }
}
