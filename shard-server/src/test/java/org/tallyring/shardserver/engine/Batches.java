package org.tallyring.shardserver.engine;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.internal.v1.NamespaceDeleted;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.batch.BatchColumns;

/** Builds accepted batches row by row. */
public final class Batches {

  public static final long UID = 7;
  public static final String NAMESPACE = "shop";
  public static final String METRIC = "clicks";

  /** 2024-02-29T12:00:00Z. */
  public static final long NOON = 1_709_208_000_000L;

  private final AcceptedBatch.Builder accepted =
      AcceptedBatch.newBuilder().setNamespaceUid(UID).setAcceptedAtMillis(NOON);
  private final RecordBatch.Builder batch =
      RecordBatch.newBuilder().setNamespace(NAMESPACE).setBaseTimeMillis(0);
  private final ByteString.Output keys = ByteString.newOutput();
  private final ByteString.Output users = ByteString.newOutput();
  private final ByteString.Output eventIds = ByteString.newOutput();
  private final List<Integer> eventIdLengths = new ArrayList<>();
  private final List<Integer> labelSets = new ArrayList<>();
  private final Map<LabelSet, Integer> labelSetNumbers = new HashMap<>();
  private final Map<String, Integer> metrics = new LinkedHashMap<>();

  public static Batches batch() {
    return new Batches();
  }

  public static byte[] bytes(String key) {
    return key.getBytes(StandardCharsets.UTF_8);
  }

  public static ByteString session(int number) {
    return ByteString.copyFrom(new byte[12])
        .concat(
            ByteString.copyFrom(
                new byte[] {
                  (byte) (number >>> 24),
                  (byte) (number >>> 16),
                  (byte) (number >>> 8),
                  (byte) number
                }));
  }

  public static JournalEntry deletion(long uid) {
    return JournalEntry.newBuilder()
        .setNamespaceDeleted(NamespaceDeleted.newBuilder().setNamespaceUid(uid))
        .build();
  }

  /** A journal entry that applies a definition. */
  public static JournalEntry definition(NamespaceDefinition.Builder definition) {
    return JournalEntry.newBuilder()
        .setNamespaceDefined(NamespaceDefined.newBuilder().setDefinition(definition))
        .build();
  }

  public Batches namespace(long uid, String name) {
    accepted.setNamespaceUid(uid);
    batch.setNamespace(name);
    return this;
  }

  public Batches acceptedAt(long millis) {
    accepted.setAcceptedAtMillis(millis);
    return this;
  }

  public Batches session(ByteString id, long sequence) {
    accepted.setSessionId(id);
    batch.setSequence(sequence);
    return this;
  }

  public Batches row(String key, long delta) {
    return row(METRIC, key, delta, NOON);
  }

  public Batches row(String metric, String key, long delta, long timeMillis) {
    return row(metric, key, "", delta, timeMillis);
  }

  public Batches row(String metric, String key, String user, long delta, long timeMillis) {
    byte[] bytes = bytes(key);
    byte[] userBytes = bytes(user);
    users.write(userBytes, 0, userBytes.length);
    batch.addUserLengths(userBytes.length);
    keys.write(bytes, 0, bytes.length);
    batch
        .addKeyLengths(bytes.length)
        .addMetricIndexes(metrics.computeIfAbsent(metric, unused -> metrics.size()))
        .addDeltas(delta)
        .addTimeOffsetsMillis(timeMillis);
    return this;
  }

  /** Sets the event id of the last row. */
  public Batches eventId(String id) {
    while (eventIdLengths.size() < batch.getKeyLengthsCount()) {
      eventIdLengths.add(0);
    }
    byte[] bytes = bytes(id);
    eventIds.write(bytes, 0, bytes.length);
    eventIdLengths.set(eventIdLengths.size() - 1, bytes.length);
    return this;
  }

  /** Sets the labels of the last row, as alternating names and values. */
  public Batches labels(String... namesAndValues) {
    LabelSet.Builder labels = LabelSet.newBuilder();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      labels.putLabels(namesAndValues[i], namesAndValues[i + 1]);
    }
    int number =
        labelSetNumbers.computeIfAbsent(
            labels.build(), set -> batch.addLabelSets(set).getLabelSetsCount());
    while (labelSets.size() < batch.getKeyLengthsCount()) {
      labelSets.add(0);
    }
    labelSets.set(labelSets.size() - 1, number);
    return this;
  }

  /** Sets the source position of the last row. Either all rows have one, or none. */
  public Batches readFrom(String source, String part, long position) {
    SourcePart read = SourcePart.newBuilder().setSource(source).setPart(part).build();
    if (!batch.getSourcePartsList().contains(read)) {
      batch.addSourceParts(read);
    }
    batch.addSourceIndexes(batch.getSourcePartsList().indexOf(read)).addPositionOffsets(position);
    return this;
  }

  /** Makes row times relative to the acceptance time. */
  Batches untimed() {
    batch.clearBaseTimeMillis();
    return this;
  }

  public AcceptedBatch accepted() {
    while (!eventIdLengths.isEmpty() && eventIdLengths.size() < batch.getKeyLengthsCount()) {
      eventIdLengths.add(0);
    }
    while (!labelSets.isEmpty() && labelSets.size() < batch.getKeyLengthsCount()) {
      labelSets.add(0);
    }
    batch
        .clearLabelSetIndexes()
        .addAllLabelSetIndexes(labelSets)
        .setEventIds(eventIds.toByteString())
        .clearEventIdLengths()
        .addAllEventIdLengths(eventIdLengths);
    return accepted
        .setBatch(
            batch
                .setKeys(keys.toByteString())
                .setUsers(users.toByteString())
                .clearMetrics()
                .addAllMetrics(metrics.keySet())
                .build()
                .toByteString())
        .build();
  }

  /** Parses the wrapped batch with the generated parser. */
  static RecordBatch message(AcceptedBatch accepted) {
    try {
      return RecordBatch.parseFrom(accepted.getBatch());
    } catch (InvalidProtocolBufferException malformed) {
      throw new AssertionError(malformed);
    }
  }

  /** Decodes the wrapped batch as the engine does. */
  public static BatchColumns columns(AcceptedBatch accepted) {
    BatchColumns columns = new BatchColumns();
    try {
      columns.read(accepted.getBatch());
    } catch (InvalidProtocolBufferException malformed) {
      throw new AssertionError(malformed);
    }
    return columns;
  }

  /** Returns a copy with a modified batch. */
  public static AcceptedBatch changed(
      AcceptedBatch accepted, Consumer<RecordBatch.Builder> change) {
    RecordBatch.Builder inside = message(accepted).toBuilder();
    change.accept(inside);
    return accepted.toBuilder().setBatch(inside.build().toByteString()).build();
  }

  public JournalEntry entry() {
    return entry(accepted());
  }

  public static JournalEntry entry(AcceptedBatch... batches) {
    return JournalEntry.newBuilder()
        .setBatches(AcceptedBatches.newBuilder().addAllBatches(List.of(batches)))
        .build();
  }
}
