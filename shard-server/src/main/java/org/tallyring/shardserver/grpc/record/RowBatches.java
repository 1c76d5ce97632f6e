package org.tallyring.shardserver.grpc.record;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Converts row-wise increments into columnar batches: one per range, or two if only some of the
 * range's increments have an event time. Those without one are timestamped by the accepting shard,
 * whose clock is unknown here. An event id must also not be tied to a time that a retry would not
 * have.
 */
final class RowBatches {

  /**
   * The increments for one range.
   *
   * @param batch has the first or the second sequence of the request
   * @param rows for each row of the batch, the index of its increment in the request
   */
  record RangeBatch(ReceivedBatch batch, List<Integer> rows) {

    /** Rewrites a message about a row of the batch to name the request's increment instead. */
    String inRequest(String text, int row) {
      return text.replace("rows[" + row + "]", "increments[" + rows.get(row) + "]");
    }
  }

  private final String namespace;
  private final RangeTable table;
  private final KeyHash hash;
  private final long nowMillis;
  private final RecordRequest request;
  private final long fingerprint;
  private final Map<Part, Columns> parts = new LinkedHashMap<>();

  private record Part(int rangeId, boolean timed) {}

  private RowBatches(
      String namespace, RecordRequest request, long fingerprint, RangeTable table, long nowMillis) {
    this.request = request;
    this.fingerprint = fingerprint;
    this.namespace = namespace;
    this.table = table;
    this.hash = new KeyHash(namespace);
    this.nowMillis = nowMillis;
  }

  /** Converts the increments that have no outcome yet. */
  static List<RangeBatch> of(
      String namespace,
      RecordRequest request,
      long fingerprint,
      RowOutcomes outcomes,
      RangeTable table,
      long nowMillis) {
    RowBatches batches = new RowBatches(namespace, request, fingerprint, table, nowMillis);
    for (int row = 0; row < request.getIncrementsCount(); row++) {
      if (!outcomes.isKnown(row)) {
        batches.add(row, request.getIncrements(row));
      }
    }
    List<RangeBatch> result = new ArrayList<>();
    batches.parts.values().forEach(columns -> result.add(columns.build()));
    return result;
  }

  private void add(int row, Increment increment) {
    byte[] key = increment.getKey().toByteArray();
    Part part = new Part(table.rangeOf(hash.hash(key)), increment.hasEventTimeMillis());
    Columns columns = parts.get(part);
    if (columns == null) {
      boolean second = parts.containsKey(new Part(part.rangeId, !part.timed));
      columns =
          new Columns(
              part, RequestIdentity.firstSequence(request.getSequence()) + (second ? 1 : 0));
      parts.put(part, columns);
    }
    columns.add(row, key, increment);
  }

  private final class Columns {
    private final RecordBatch.Builder batch;
    private final Map<String, Integer> metrics = new LinkedHashMap<>();
    private final ByteArrayOutputStream keys = new ByteArrayOutputStream();
    private final List<ByteString> users = new ArrayList<>();
    private final List<ByteString> eventIds = new ArrayList<>();

    /** The distinct label sets, numbered from 1; 0 means no labels. */
    private final Map<Map<String, String>, Integer> labelSets =
        new LinkedHashMap<>(Map.of(Map.of(), 0));

    private final List<Integer> labelSetIndexes = new ArrayList<>();
    private final List<Integer> rows = new ArrayList<>();

    Columns(Part part, long sequence) {
      batch =
          RecordBatch.newBuilder()
              .setNamespace(namespace)
              .setRangeId(part.rangeId)
              .setSequence(sequence)
              .setRequestFingerprint(fingerprint)
              .setRejectionIsFinal(request.getPartial());
      if (part.timed) {
        batch.setBaseTimeMillis(nowMillis);
      } else {
        batch.setAgeMillis(request.getAgeMillis());
      }
    }

    void add(int row, byte[] key, Increment increment) {
      rows.add(row);
      keys.writeBytes(key);
      users.add(increment.getUser());
      batch.addKeyLengths(increment.getKey().size());
      batch.addMetricIndexes(
          metrics.computeIfAbsent(increment.getMetric(), metric -> metrics.size()));
      batch.addDeltas(increment.hasDelta() ? increment.getDelta() : 1);
      if (increment.hasEventTimeMillis()) {
        batch.addTimeOffsetsMillis(increment.getEventTimeMillis() - nowMillis);
      }
      eventIds.add(increment.getEventId());
      labelSetIndexes.add(
          increment.getLabelsCount() == 0
              ? 0
              : labelSets.computeIfAbsent(increment.getLabelsMap(), labels -> labelSets.size()));
    }

    RangeBatch build() {
      ByteString allUsers = ByteString.copyFrom(users);
      if (!allUsers.isEmpty()) {
        batch.setUsers(allUsers);
        users.forEach(user -> batch.addUserLengths(user.size()));
      }
      ByteString ids = ByteString.copyFrom(eventIds);
      if (!ids.isEmpty()) {
        batch.setEventIds(ids);
        eventIds.forEach(id -> batch.addEventIdLengths(id.size()));
      }
      if (labelSets.size() > 1) {
        labelSets.keySet().stream()
            .skip(1)
            .forEach(labels -> batch.addLabelSets(LabelSet.newBuilder().putAllLabels(labels)));
        batch.addAllLabelSetIndexes(labelSetIndexes);
      }
      batch.addAllMetrics(metrics.keySet()).setKeys(ByteString.copyFrom(keys.toByteArray()));
      return new RangeBatch(ReceivedBatch.of(batch.build()), rows);
    }
  }
}
