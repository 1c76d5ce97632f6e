package org.tallyring.shardserver.engine;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;

/** Builds journal entries from increments with labels and event ids. */
final class Rows {

  static final long UID = 7;
  static final String NAMESPACE = "shop";

  /**
   * One increment.
   *
   * @param delta also determines the user id
   * @param id 0 for no event id
   */
  record Row(
      String metric, String key, long timeMillis, long delta, Map<String, String> labels, int id) {}

  private Rows() {}

  static JournalEntry defined(NamespaceDefinition.Builder definition) {
    return JournalEntry.newBuilder()
        .setNamespaceDefined(
            NamespaceDefined.newBuilder().setDefinition(definition.setName(NAMESPACE).setUid(UID)))
        .build();
  }

  static JournalEntry deleted(long acceptedAtMillis, String key, boolean asPrefix) {
    KeysDeleted.Builder keys =
        KeysDeleted.newBuilder().setNamespaceUid(UID).setAcceptedAtMillis(acceptedAtMillis);
    ByteString bytes = ByteString.copyFromUtf8(key);
    return JournalEntry.newBuilder()
        .setKeysDeleted(asPrefix ? keys.setPrefix(bytes) : keys.addKeys(bytes))
        .build();
  }

  static JournalEntry deletedFrom(
      String metric, long acceptedAtMillis, String key, boolean asPrefix) {
    JournalEntry.Builder entry = deleted(acceptedAtMillis, key, asPrefix).toBuilder();
    entry.getKeysDeletedBuilder().setMetric(metric);
    return entry.build();
  }

  static JournalEntry entry(long acceptedAtMillis, List<Row> rows) {
    List<String> metrics = rows.stream().map(Row::metric).distinct().toList();
    RecordBatch.Builder batch =
        RecordBatch.newBuilder()
            .setNamespace(NAMESPACE)
            .addAllMetrics(metrics)
            .setBaseTimeMillis(0);
    StringBuilder keys = new StringBuilder();
    StringBuilder ids = new StringBuilder();
    StringBuilder users = new StringBuilder();
    for (Row row : rows) {
      String id = row.id == 0 ? "" : Integer.toString(row.id);
      keys.append(row.key);
      ids.append(id);
      String user = "u" + row.delta;
      users.append(user);
      batch
          .addKeyLengths(row.key.length())
          .addMetricIndexes(metrics.indexOf(row.metric))
          .addDeltas(row.delta)
          .addTimeOffsetsMillis(row.timeMillis)
          .addEventIdLengths(id.length())
          .addUserLengths(user.length())
          .addLabelSets(LabelSet.newBuilder().putAllLabels(row.labels))
          .addLabelSetIndexes(batch.getLabelSetsCount());
    }
    batch.setKeys(ByteString.copyFromUtf8(keys.toString()));
    batch.setUsers(ByteString.copyFromUtf8(users.toString()));
    batch.setEventIds(ByteString.copyFromUtf8(ids.toString()));
    return JournalEntry.newBuilder()
        .setBatches(
            AcceptedBatches.newBuilder()
                .addBatches(
                    AcceptedBatch.newBuilder()
                        .setNamespaceUid(UID)
                        .setAcceptedAtMillis(acceptedAtMillis)
                        .setBatch(batch.build().toByteString())))
        .build();
  }
}
