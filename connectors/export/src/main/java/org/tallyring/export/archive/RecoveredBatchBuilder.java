package org.tallyring.export.archive;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.recording.SourceOrigins;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecoveredPosition;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.topology.name.EventIdRules;

/** Encodes the rows and source positions of one recovered batch. */
final class RecoveredBatchBuilder {

  /** The most bytes that the numbers of a row or a position take. */
  private static final int NUMBER_BYTES = 64;

  private final RecordBatch.Builder batch = RecordBatch.newBuilder();
  private final ByteArrayOutputStream keys = new ByteArrayOutputStream();
  private final ByteArrayOutputStream users = new ByteArrayOutputStream();
  private final ByteArrayOutputStream ids = new ByteArrayOutputStream();
  private final Map<String, Integer> metrics = new HashMap<>();
  private final Map<Map<String, String>, Integer> labelSets = new HashMap<>();
  private final Map<SourceOrigin, Integer> origins = new HashMap<>();
  private final BitSet events = new BitSet();
  private int bytes;

  /** Starts a batch whose positions in the archive belong to a part. */
  RecoveredBatchBuilder(SourcePart archive) {
    // A row selects one of these by its kind.
    batch
        .addSourceParts(archive)
        .addSourceParts(archive.toBuilder().setAssignedTimes(true))
        .addSourceParts(archive.toBuilder().setUndo(true))
        .getRecoveredBuilder();
  }

  /**
   * Adds a row.
   *
   * @param isJoined whether it is a further amount of the previous row's event
   */
  void addRow(EventSink.Amount amount, long position, boolean withId, boolean isJoined) {
    ArchivedRow row = amount.row();
    boolean isValue = row.kind().equals(CountedRow.VALUE);
    byte[] id = withId && !isJoined ? EventIdRules.parse(row.eventId()) : null;
    events.set(rows(), !isJoined);
    if (!metrics.containsKey(row.metric())) {
      batch.addConversions(Decimals.conversion(amount.metric()));
    }
    batch
        .addKeyLengths(append(keys, row.key().getBytes(StandardCharsets.UTF_8)))
        .addUserLengths(append(users, row.user().getBytes(StandardCharsets.UTF_8)))
        .addEventIdLengths(append(ids, Objects.requireNonNullElse(id, new byte[0])))
        .addMetricIndexes(indexOf(metrics, row.metric(), batch::addMetrics))
        .addLabelSetIndexes(
            row.labels().isEmpty() ? 0 : 1 + indexOf(labelSets, row.labels(), this::addLabelSet))
        .addDeltas(isValue ? 0 : amount.units())
        .addValues(isValue ? amount.units() : 0)
        .addSampleWeights(row.sampleWeight())
        .addRepeats(isJoined ? 0 : 1)
        .addTimeOffsetsMillis(row.eventTime().toEpochMilli())
        .addSourceIndexes(row.isUndo() ? 2 : row.timed() ? 0 : 1)
        .addPositionOffsets(position);
    bytes += NUMBER_BYTES;
  }

  /** Adds the origin of the last row. */
  void addOriginOfRow(SourceOrigin origin) {
    add(origin).setRow(rows() - 1);
  }

  /** Adds an origin that has no row. */
  void addOrigin(SourceOrigin origin, long archivePosition) {
    add(origin).setArchivePosition(archivePosition);
  }

  private RecoveredPosition.Builder add(SourceOrigin origin) {
    bytes += NUMBER_BYTES;
    int index =
        indexOf(
            origins,
            SourceOrigins.withoutPosition(origin),
            added -> {
              batch.getRecoveredBuilder().addOrigins(added);
              bytes += added.getSerializedSize();
            });
    return batch
        .getRecoveredBuilder()
        .addPositionsBuilder()
        .setOrigin(index)
        .setPosition(origin.getPosition())
        .setOrdinal(origin.getOrdinal());
  }

  private void addLabelSet(Map<String, String> labels) {
    LabelSet set = LabelSet.newBuilder().putAllLabels(labels).build();
    batch.addLabelSets(set);
    bytes += set.getSerializedSize();
  }

  private int append(ByteArrayOutputStream column, byte[] value) {
    column.writeBytes(value);
    bytes += value.length;
    return value.length;
  }

  private static <T> int indexOf(Map<T, Integer> indexes, T value, Consumer<T> onNew) {
    return indexes.computeIfAbsent(
        value,
        added -> {
          onNew.accept(added);
          return indexes.size();
        });
  }

  /** The first row of each event. */
  BitSet events() {
    return events;
  }

  int rows() {
    return batch.getKeyLengthsCount();
  }

  /** An upper estimate of the size. */
  int bytes() {
    return bytes;
  }

  /**
   * Encodes the batch.
   *
   * @param emptyMillis the time to which it advances the watermark if it has no rows
   */
  ByteString build(String namespace, int rangeId, long sequence, long emptyMillis) {
    // These columns make a range take slower paths.
    if (ids.size() == 0) {
      batch.clearEventIdLengths();
    }
    if (batch.getSampleWeightsList().stream().allMatch(weight -> weight == 1)) {
      batch.clearSampleWeights();
    }
    if (!batch.getDeltasList().contains(0L)) {
      batch.clearValues();
    }
    return batch
        .setNamespace(namespace)
        .setRangeId(rangeId)
        .setSequence(sequence)
        .setBaseTimeMillis(rows() == 0 ? emptyMillis : 0)
        .setKeys(ByteString.copyFrom(keys.toByteArray()))
        .setUsers(ByteString.copyFrom(users.toByteArray()))
        .setEventIds(ByteString.copyFrom(ids.toByteArray()))
        .build()
        .toByteString();
  }
}
