package org.tallyring.shardserver.audit;

import com.google.common.collect.Lists;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.Optional;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.recording.BatchExpander;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.LogEntry;
import org.tallyring.proto.v1.LoggedBatch;
import org.tallyring.proto.v1.LoggedBatches;
import org.tallyring.proto.v1.LoggedDefinition;
import org.tallyring.proto.v1.LoggedDeletion;
import org.tallyring.proto.v1.LoggedKeyDeletion;
import org.tallyring.proto.v1.LoggedRestore;
import org.tallyring.proto.v1.LoggedSourceReset;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Mismatch;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeVerification;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.SegmentBegun;
import org.tallyring.proto.window.Windows;
import org.tallyring.shardserver.engine.snapshot.StateDifference;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.topology.window.WindowLevel;

/** Converts verification results and journal entries to API messages. */
final class AuditMessages {

  private AuditMessages() {}

  static JournalPosition position(Position position) {
    return JournalPosition.newBuilder()
        .setSegment(position.segment())
        .setEntry(position.entry())
        .setPart(position.part())
        .build();
  }

  static RangeVerification verification(
      String owner, org.tallyring.shardserver.ownership.RangeVerification found) {
    RangeVerification.Builder message =
        RangeVerification.newBuilder()
            .setRangeId(found.rangeId())
            .setOwner(owner)
            .setEpoch(found.epoch())
            .setReplayedTo(position(found.upTo()))
            .setEntries(found.entries())
            .setKeys(found.keys())
            .setSnapshots(found.snapshots())
            .setMismatchCount(found.mismatchCount());
    if (!found.from().equals(Position.START)) {
      message.setReplayedFrom(position(found.from()));
    }
    found
        .mismatches()
        .forEach(each -> message.addMismatches(mismatch(each.snapshot(), each.difference())));
    return message.build();
  }

  private static Mismatch mismatch(Optional<Position> snapshot, StateDifference difference) {
    Mismatch.Builder message =
        Mismatch.newBuilder()
            .setWhat(difference.what())
            .setNamespace(difference.namespace())
            .setMetric(difference.metric())
            .setKey(difference.key())
            .setStartMillis(difference.startMillis())
            .setStored(difference.stored())
            .setReplayed(difference.replayed());
    WindowLevel level = difference.level();
    if (level != null) {
      message.setWindow(Windows.window(level));
    }
    snapshot.ifPresent(position -> message.setSnapshot(position(position)));
    return message.build();
  }

  /** Converts an entry's content. The caller sets the position and owner. */
  static LogEntry.Builder entry(JournalEntry entry) {
    LogEntry.Builder message = LogEntry.newBuilder();
    switch (entry.getContentCase()) {
      case HEADER -> message.setSegmentBegun(SegmentBegun.getDefaultInstance());
      case BATCHES -> {
        LoggedBatches.Builder batches = message.getBatchesBuilder();
        entry.getBatches().getBatchesList().forEach(batch -> batches.addBatches(batch(batch)));
      }
      case NAMESPACE_DELETED ->
          message.setNamespaceDeleted(
              LoggedDeletion.newBuilder()
                  .setNamespaceUid(entry.getNamespaceDeleted().getNamespaceUid()));
      case NAMESPACE_DEFINED ->
          message.setNamespaceDefined(definition(entry.getNamespaceDefined().getDefinition()));
      case NAMESPACE_RESTORED ->
          message.setNamespaceRestored(
              LoggedRestore.newBuilder()
                  .setNamespaceUid(entry.getNamespaceRestored().getNamespaceUid())
                  .setName(entry.getNamespaceRestored().getDefinition().getName())
                  .setSnapshot(entry.getNamespaceRestored().getSnapshot())
                  .setSequence(entry.getNamespaceRestored().getSequence())
                  .setByteSize(entry.getNamespaceRestored().getPieces().size()));
      case KEYS_DELETED ->
          message.setKeysDeleted(
              LoggedKeyDeletion.newBuilder()
                  .setNamespaceUid(entry.getKeysDeleted().getNamespaceUid())
                  .addAllKeys(entry.getKeysDeleted().getKeysList())
                  .setMetric(entry.getKeysDeleted().getMetric())
                  .setPrefix(entry.getKeysDeleted().getPrefix()));
      case ATTRIBUTES_SET ->
          message
              .getAttributesSetBuilder()
              .setNamespaceUid(entry.getAttributesSet().getNamespaceUid())
              .addAllKeys(
                  Lists.transform(
                      entry.getAttributesSet().getUpdatesList(), AttributeUpdate::getKey));
      case SOURCE_RESET ->
          message.setSourceReset(
              LoggedSourceReset.newBuilder()
                  .setNamespaceUid(entry.getSourceReset().getNamespaceUid())
                  .setSource(entry.getSourceReset().getSource())
                  .setPart(entry.getSourceReset().getPart()));
      case BATCH_REJECTED ->
          message
              .getBatchRejectedBuilder()
              .setSessionId(entry.getBatchRejected().getSessionId())
              .setSequence(entry.getBatchRejected().getSequence());
      case HISTORY_DISCARDED ->
          message
              .getHistoryDiscardedBuilder()
              .setBuckets(entry.getHistoryDiscarded().getBucketsCount())
              .setEventIds(entry.getHistoryDiscarded().getEventIdsUntilCount() > 0);
      case SNAPSHOT_COMPLETED ->
          message
              .getSnapshotTakenBuilder()
              .setNamespace(entry.getSnapshotCompleted().getNamespace())
              .setSnapshot(entry.getSnapshotCompleted().getSnapshot());
      case RULE_CHECKED ->
          message
              .getRuleCheckedBuilder()
              .setNamespaceUid(entry.getRuleChecked().getNamespaceUid())
              .setRule(entry.getRuleChecked().getRule().getName())
              .setIncidents(entry.getRuleChecked().getChangesCount());
      case TIME_RETURNED -> message.setTimeReturnedMillis(entry.getTimeReturned().getMillis());
      case UPTIME -> message.setAvailableSinceMillis(entry.getUptime().getStartMillis());
      // Written by a later release; its position is still useful.
      case CONTENT_NOT_SET -> {}
    }
    return message;
  }

  private static LoggedBatch batch(AcceptedBatch batch) {
    RecordBatch columns = columns(batch);
    boolean ages = columns.getQuotaIndexesCount() == 0 || batch.getAgesPlainRows();
    return LoggedBatch.newBuilder()
        .setSessionId(batch.getSessionId())
        .setNamespaceUid(batch.getNamespaceUid())
        .setAcceptedAtMillis(batch.getAcceptedAtMillis())
        // The producer's age has no effect before storage format 4, nor with quotas before 5.
        .setBatch(columns.toBuilder().setAgeMillis(ages ? batch.getAgeMillis() : 0))
        .build();
  }

  /** Parses and expands a batch. It was parsed before it was accepted, so this should not fail. */
  static RecordBatch columns(AcceptedBatch batch) {
    try {
      return BatchExpander.of(RecordBatch.parseFrom(batch.getBatch()));
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("the journal holds a batch that cannot be read", malformed);
    }
  }

  private static LoggedDefinition definition(NamespaceDefinition definition) {
    return LoggedDefinition.newBuilder()
        .setName(definition.getName())
        .setNamespaceUid(definition.getUid())
        .setRevision(definition.getRevision())
        .addAllMetrics(definition.getMetricsList().stream().map(MetricDefinition::getName).toList())
        .build();
  }
}
