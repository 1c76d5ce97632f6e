package org.tallyring.shardserver.write;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.tallyring.proto.internal.v1.BatchMarks;
import org.tallyring.proto.internal.v1.RequestContext;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.EventLabels;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.name.EventIdRules;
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
   * @param batch has no rows if none of the increments adds anything
   * @param increments their indexes in the request, ascending. Unlike the rows, they do not depend
   *     on definitions
   * @param rows for each row of the batch, the index of its increment in the request. An increment
   *     with several amounts has several rows
   */
  record RangeBatch(Part part, ReceivedBatch batch, List<Integer> increments, List<Integer> rows) {

    /** The batch without its rows, which a range deduplicates, or else rejects with BAD_SIZE. */
    ReceivedBatch lookup() {
      return ReceivedBatch.of(
          RecordBatch.newBuilder()
              .setNamespace(batch.namespace())
              .setRangeId(batch.rangeId())
              .build(),
          BatchMarks.newBuilder()
              .setBlind(batch.blind())
              .setRequestFingerprint(batch.requestFingerprint())
              .setOtherRequestFingerprint(batch.otherRequestFingerprint())
              .build());
    }

    /** Rewrites a message about a row of the batch to name the request's increment instead. */
    String inRequest(String text, int row) {
      return inRequest(text, row, rows.get(row));
    }

    static String inRequest(String text, int row, int increment) {
      return text.replace("rows[" + row + "]", "increments[" + increment + "]");
    }

    /** The increment of a response's i-th invalid row, which may be a row of an earlier attempt. */
    int invalidIncrement(RecordStreamResponse response, int i) {
      return i < response.getInvalidIncrementsCount()
          ? response.getInvalidIncrements(i)
          : rows.get(response.getInvalidRows(i));
    }
  }

  private final NamespaceDefinition namespace;
  private final RangeTable table;
  private final KeyHash hash;
  private final long nowMillis;
  private final RecordRequest request;
  private final RecordCall call;
  private final Map<Part, Columns> parts = new LinkedHashMap<>();

  /** Identifies a batch within a round. */
  record Part(int rangeId, boolean timed) {
    Part other() {
      return new Part(rangeId, !timed);
    }
  }

  private RowBatches(RecordCall call, RangeTable table, long nowMillis) {
    this.call = call;
    this.request = call.request();
    this.namespace = call.conversion().namespace();
    this.table = table;
    this.hash = new KeyHash(namespace.getName());
    this.nowMillis = nowMillis;
  }

  /** Converts the increments that have no outcome yet. */
  static List<RangeBatch> of(RecordCall call, RangeTable table, long nowMillis) {
    RowBatches batches = new RowBatches(call, table, nowMillis);
    // A batch without rows uses no sequence, so it must be the last of its range.
    for (boolean empty : List.of(false, true)) {
      for (int row = 0; row < call.request().getIncrementsCount(); row++) {
        if (!call.outcomes().isKnown(row) && call.conversion().empty().contains(row) == empty) {
          batches.add(row, call.request().getIncrements(row), empty);
        }
      }
    }
    List<RangeBatch> result = new ArrayList<>();
    batches.parts.values().forEach(columns -> result.add(columns.build()));
    return result;
  }

  private void add(int row, Increment increment, boolean empty) {
    byte[] key = increment.getKey().toByteArray();
    Part part = new Part(table.rangeOf(hash.hash(key)), increment.hasEventTimeMillis());
    Columns columns = parts.get(part);
    if (columns == null) {
      boolean second = parts.containsKey(part.other());
      columns =
          new Columns(
              part, RequestIdentity.firstSequence(request.getSequence()) + (second ? 1 : 0));
      parts.put(part, columns);
    }
    columns.increments.add(row);
    if (empty) {
      return;
    }
    if (increment.getAmountsCount() == 0) {
      columns.add(row, key, increment, false);
      return;
    }
    List<MetricDefinition> metrics =
        new TreeSet<>(increment.getAmountsMap().keySet())
            .stream().map(name -> Namespaces.metric(namespace, name).orElseThrow()).toList();
    boolean joined = false;
    for (MetricDefinition metric : metrics) {
      Amount amount = increment.getAmountsOrThrow(metric.getName());
      Increment.Builder single =
          increment.toBuilder()
              .setMetric(metric.getName())
              .clearLabels()
              .putAllLabels(EventLabels.of(metric, metrics, increment.getLabelsMap()));
      if (Conversion.hasRow(metric, amount)) {
        single =
            Values.areKeptBy(metric)
                ? single.setValue(amount)
                : single.setDelta(amount.getInteger());
        columns.add(row, key, single.build(), joined);
        joined = true;
      }
    }
  }

  /** The quota of a limited delta in minor units. */
  static Quota quotaOf(LimitedDelta limited) {
    return Quota.newBuilder()
        .setMaximum(limited.getMaximum().getInteger())
        .setPerValue(limited.getPerValue())
        .setLastMillis(limited.getLastMillis())
        .setStartDate(limited.getStartDate())
        .setEndDate(limited.getEndDate())
        .addAllLimits(Lists.transform(limited.getLimitsList(), RowBatches::quotaOf))
        .build();
  }

  private final class Columns {
    private final Part part;
    private final List<Integer> increments = new ArrayList<>();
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
    private final Map<Quota, Integer> quotas = new LinkedHashMap<>();
    private boolean hasValues;

    Columns(Part part, long sequence) {
      this.part = part;
      batch =
          RecordBatch.newBuilder()
              .setNamespace(namespace.getName())
              .setReturnCounts(request.getReturnCounts())
              .setRangeId(part.rangeId)
              .setSequence(sequence)
              .setRejectionIsFinal(request.getPartial());
      if (part.timed) {
        batch.setBaseTimeMillis(nowMillis);
      } else {
        batch.setAgeMillis(request.getAgeMillis());
      }
    }

    /**
     * Adds a row, which is {@code joined} if it is a further amount of the previous one's event.
     */
    void add(int row, byte[] key, Increment increment, boolean joined) {
      rows.add(row);
      batch.addRepeats(joined ? 0 : 1);
      keys.writeBytes(key);
      users.add(increment.getUser());
      batch.addKeyLengths(increment.getKey().size());
      batch.addMetricIndexes(
          metrics.computeIfAbsent(increment.getMetric(), metric -> metrics.size()));
      addAmount(increment);
      if (increment.hasSampleWeight()) {
        padSampleWeights(rows.size() - 1);
        batch.addSampleWeights(increment.getSampleWeight());
      }
      if (increment.hasEventTimeMillis()) {
        batch.addTimeOffsetsMillis(increment.getEventTimeMillis() - nowMillis);
      }
      eventIds.add(joined ? ByteString.EMPTY : binaryId(increment.getEventId()));
      labelSetIndexes.add(
          increment.getLabelsCount() == 0
              ? 0
              : labelSets.computeIfAbsent(increment.getLabelsMap(), labels -> labelSets.size()));
    }

    private void padSampleWeights(int size) {
      while (batch.getSampleWeightsCount() < size) {
        batch.addSampleWeights(1);
      }
    }

    private void addAmount(Increment increment) {
      LimitedDelta limited = increment.getLimited();
      batch.addQuotaIndexes(
          increment.hasLimited()
              ? quotas.computeIfAbsent(quotaOf(limited), added -> quotas.size() + 1)
              : 0);
      if (increment.hasLimited() || increment.hasValue()) {
        hasValues = true;
        batch
            .addDeltas(0)
            .addValues(
                (increment.hasLimited() ? limited.getDelta() : increment.getValue()).getInteger());
      } else {
        long delta = increment.hasDelta() ? increment.getDelta() : 1;
        // An invalid delta must not become a value.
        batch.addDeltas(delta).addValues(delta == 0 ? Values.ABSENT : 0);
      }
    }

    RangeBatch build() {
      Collections.sort(increments);
      BatchMarks.Builder marks =
          BatchMarks.newBuilder()
              .setBlind(Marks.isBlind(request))
              .setRequestFingerprint(call.fingerprint())
              .setOtherRequestFingerprint(call.otherFingerprint());
      if (call.fingerprint() != 0) {
        RequestContext.Builder context =
            RequestContexts.describe(
                call.conversion(), increments, request.getReturnCounts() || !quotas.isEmpty());
        if (parts.containsKey(part.other())) {
          context.setTimed(part.timed);
        }
        marks.setRequestContext(context.build().toByteString());
      }
      if (request.getPartial() && call.fingerprint() != 0) {
        marks.addAllIncrementIndexes(rows);
      }
      batch.addAllQuotas(quotas.keySet());
      if (quotas.isEmpty()) {
        batch.clearQuotaIndexes();
      }
      if (batch.getSampleWeightsCount() > 0) {
        padSampleWeights(rows.size());
      }
      if (!hasValues) {
        batch.clearValues();
      }
      if (!batch.getRepeatsList().contains(0)) {
        batch.clearRepeats();
      }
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
      // The owner of the range may know a later definition than this shard.
      for (String name : metrics.keySet()) {
        batch.addConversions(
            Namespaces.metric(namespace, name).map(Decimals::conversion).orElse(0));
      }
      batch.addAllMetrics(metrics.keySet()).setKeys(ByteString.copyFrom(keys.toByteArray()));
      return new RangeBatch(part, ReceivedBatch.of(batch.build(), marks.build()), increments, rows);
    }
  }

  /**
   * Maps an id that is too long to be binary as REST maps a string. The validation rejects what is
   * neither.
   */
  static ByteString binaryId(ByteString id) {
    byte[] parsed =
        id.size() > EventIdRules.MAX_LENGTH && id.isValidUtf8()
            ? EventIdRules.parse(id.toStringUtf8())
            : null;
    return parsed == null ? id : ByteString.copyFrom(parsed);
  }
}
