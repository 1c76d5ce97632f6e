package org.tallyring.cli.audit;

import com.google.common.collect.ImmutableMap;
import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.LineCells;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.v1.LogEntry;
import org.tallyring.proto.v1.LoggedBatch;
import org.tallyring.proto.v1.LoggedDefinition;
import org.tallyring.proto.v1.LoggedKeyDeletion;
import org.tallyring.proto.v1.LoggedRestore;
import org.tallyring.proto.v1.LoggedSourceReset;
import org.tallyring.proto.v1.RecordBatch;

/** Prints journal entries as they arrive, one line per batch, increment or other record. */
final class LogPrinter {

  /** The level of detail. */
  enum Detail {
    /** One line per batch. */
    BATCHES,
    /** One line per increment. */
    ROWS,
    /** One line per counted increment; other records are omitted. */
    COUNTED
  }

  /**
   * One output line.
   *
   * @param kind the record type
   * @param time the acceptance time; empty if the journal has none
   * @param details the other fields by name, as numbers and strings
   */
  private record Line(
      String kind,
      String time,
      String namespace,
      String metric,
      String key,
      Map<String, Object> details) {}

  private final Console console;
  private final OutputFormat format;
  private final Detail detail;

  LogPrinter(Console console, OutputFormat format, Detail detail) {
    this.console = console;
    this.format = format;
    this.detail = detail;
  }

  void print(LogEntry entry) {
    if (detail != Detail.COUNTED || entry.hasBatches()) {
      lines(entry).forEach(line -> print(entry, line));
    }
  }

  private List<Line> lines(LogEntry entry) {
    return switch (entry.getContentCase()) {
      case SEGMENT_BEGUN -> List.of(line("segment_begun", "", Map.of()));
      case BATCHES -> {
        List<Line> lines = new ArrayList<>();
        for (LoggedBatch batch : entry.getBatches().getBatchesList()) {
          if (detail == Detail.BATCHES) {
            lines.add(line(batch));
          } else {
            addRows(batch, lines);
          }
        }
        yield lines;
      }
      case NAMESPACE_DELETED ->
          List.of(
              line(
                  "namespace_deleted",
                  "",
                  Map.of("uid", entry.getNamespaceDeleted().getNamespaceUid())));
      case NAMESPACE_DEFINED -> List.of(line(entry.getNamespaceDefined()));
      case NAMESPACE_RESTORED -> List.of(line(entry.getNamespaceRestored()));
      case KEYS_DELETED -> List.of(line(entry.getKeysDeleted()));
      case ATTRIBUTES_SET ->
          List.of(
              line(
                  "attributes_set",
                  "",
                  ImmutableMap.of(
                      "uid",
                      entry.getAttributesSet().getNamespaceUid(),
                      "keys",
                      entry.getAttributesSet().getKeysList().stream()
                          .map(ByteString::toStringUtf8)
                          .collect(Collectors.joining(",")))));
      case SOURCE_RESET -> List.of(line(entry.getSourceReset()));
      case BATCH_REJECTED ->
          List.of(
              line(
                  "batch_rejected",
                  "",
                  ImmutableMap.of(
                      "session",
                      hex(entry.getBatchRejected().getSessionId()),
                      "sequence",
                      entry.getBatchRejected().getSequence())));
      case HISTORY_DISCARDED ->
          List.of(
              line(
                  "history_discarded",
                  "",
                  ImmutableMap.of(
                      "buckets",
                      entry.getHistoryDiscarded().getBuckets(),
                      "event_ids",
                      entry.getHistoryDiscarded().getEventIds())));
      case SNAPSHOT_TAKEN ->
          List.of(
              line(
                  "snapshot_taken",
                  entry.getSnapshotTaken().getNamespace(),
                  Map.of("snapshot", entry.getSnapshotTaken().getSnapshot())));
      case RULE_CHECKED ->
          List.of(
              line(
                  "rule_checked",
                  "",
                  ImmutableMap.of(
                      "uid",
                      entry.getRuleChecked().getNamespaceUid(),
                      "rule",
                      entry.getRuleChecked().getRule(),
                      "incidents",
                      entry.getRuleChecked().getIncidents())));
      case TIME_RETURNED_MILLIS ->
          List.of(
              line(
                  "time_returned",
                  "",
                  Map.of("to", EventText.time(entry.getTimeReturnedMillis()))));
      case AVAILABLE_SINCE_MILLIS ->
          List.of(
              line("uptime", "", Map.of("since", EventText.time(entry.getAvailableSinceMillis()))));
      // Written by a later version. Its position and owner are still useful.
      case CONTENT_NOT_SET -> List.of(line("unknown", "", Map.of()));
    };
  }

  private static Line line(String kind, String namespace, Map<String, Object> details) {
    return new Line(kind, "", namespace, "", "", details);
  }

  private static Line line(LoggedDefinition definition) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("uid", definition.getNamespaceUid());
    details.put("revision", definition.getRevision());
    details.put("metrics", String.join(",", definition.getMetricsList()));
    return line("namespace_defined", definition.getName(), details);
  }

  private static Line line(LoggedKeyDeletion deletion) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("uid", deletion.getNamespaceUid());
    if (deletion.getPrefix().isEmpty()) {
      details.put(
          "keys",
          deletion.getKeysList().stream()
              .map(ByteString::toStringUtf8)
              .collect(Collectors.joining(",")));
    } else {
      details.put("prefix", deletion.getPrefix().toStringUtf8());
    }
    if (!deletion.getMetric().isEmpty()) {
      details.put("metric", deletion.getMetric());
    }
    return line("keys_deleted", "", details);
  }

  private static Line line(LoggedSourceReset reset) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("uid", reset.getNamespaceUid());
    details.put("source", reset.getSource());
    details.put("part", reset.getPart());
    return line("source_reset", "", details);
  }

  private static Line line(LoggedRestore restored) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("uid", restored.getNamespaceUid());
    details.put("piece", restored.getSequence());
    details.put("bytes", restored.getByteSize());
    if (!restored.getSnapshot().isEmpty()) {
      details.put("snapshot", restored.getSnapshot());
    }
    return line("namespace_restored", restored.getName(), details);
  }

  private static Line line(LoggedBatch logged) {
    RecordBatch batch = logged.getBatch();
    Map<String, Object> details = producer(logged);
    long increments = 0;
    long sum = 0;
    for (int row = 0; row < batch.getKeyLengthsCount(); row++) {
      increments += repeats(batch, row);
      sum += (batch.getDeltasCount() == 0 ? 1 : batch.getDeltas(row)) * repeats(batch, row);
    }
    details.put("increments", increments);
    details.put("sum", sum);
    details.put("metrics", String.join(",", batch.getMetricsList()));
    String time = time(logged.getAcceptedAtMillis());
    return new Line("batch", time, batch.getNamespace(), "", "", details);
  }

  private void addRows(LoggedBatch logged, List<Line> lines) {
    RecordBatch batch = logged.getBatch();
    long base =
        batch.hasBaseTimeMillis()
            ? batch.getBaseTimeMillis()
            : logged.getAcceptedAtMillis() - Integer.toUnsignedLong(batch.getAgeMillis());
    int keyAt = 0;
    int userAt = 0;
    int eventIdAt = 0;
    int skipped = 0;
    for (int row = 0; row < batch.getKeyLengthsCount(); row++) {
      ByteString key = batch.getKeys().substring(keyAt, keyAt += batch.getKeyLengths(row));
      Map<String, Object> details = new LinkedHashMap<>();
      putAmount(details, batch, row);
      long offset = batch.getTimeOffsetsMillisCount() == 0 ? 0 : batch.getTimeOffsetsMillis(row);
      boolean limited = details.containsKey("maximum");
      details.put("event_time", time(limited ? logged.getAcceptedAtMillis() : base + offset));
      int userLength = batch.getUserLengthsCount() == 0 ? 0 : batch.getUserLengths(row);
      // With --counted the field is always present, which simplifies parsing.
      if (userLength > 0 || detail == Detail.COUNTED) {
        details.put(
            "user", batch.getUsers().substring(userAt, userAt += userLength).toStringUtf8());
      }
      int idLength = batch.getEventIdLengthsCount() == 0 ? 0 : batch.getEventIdLengths(row);
      if (idLength > 0) {
        ByteString id = batch.getEventIds().substring(eventIdAt, eventIdAt += idLength);
        details.put("event_id", "0x" + hex(id));
      }
      int labelSet = batch.getLabelSetIndexesCount() == 0 ? 0 : batch.getLabelSetIndexes(row);
      if (labelSet > 0) {
        new TreeMap<>(batch.getLabelSets(labelSet - 1).getLabelsMap())
            .forEach((label, value) -> details.put("label." + label, value));
      }
      details.putAll(producer(logged));
      if (skipped < logged.getDuplicateRowsCount() && logged.getDuplicateRows(skipped) == row) {
        skipped++;
        continue;
      }
      int metric = batch.getMetricIndexesCount() == 0 ? 0 : batch.getMetricIndexes(row);
      Line line =
          new Line(
              "increment",
              time(logged.getAcceptedAtMillis()),
              batch.getNamespace(),
              batch.getMetrics(metric),
              key.toStringUtf8(),
              details);
      lines.addAll(Collections.nCopies(repeats(batch, row), line));
    }
  }

  private static void putAmount(Map<String, Object> details, RecordBatch batch, int row) {
    long delta = batch.getDeltasCount() == 0 ? 1 : batch.getDeltas(row);
    int quota = batch.getQuotaIndexesCount() == 0 ? 0 : batch.getQuotaIndexes(row);
    details.put(
        delta == 0 && quota == 0 ? "value" : "delta", delta == 0 ? batch.getValues(row) : delta);
    if (quota > 0) {
      details.put("maximum", QuotaText.format(batch.getQuotas(quota - 1), 0));
    }
  }

  /** Returns the number of identical increments that the row represents. */
  private static int repeats(RecordBatch batch, int row) {
    return batch.getRepeatsCount() == 0 ? 1 : Math.max(1, batch.getRepeats(row));
  }

  private static Map<String, Object> producer(LoggedBatch logged) {
    Map<String, Object> producer = new LinkedHashMap<>();
    if (!logged.getSessionId().isEmpty()) {
      producer.put("session", hex(logged.getSessionId()));
      producer.put("sequence", logged.getBatch().getSequence());
    }
    return producer;
  }

  private void print(LogEntry entry, Line line) {
    String position = VerificationPrinter.position(entry.getPosition());
    switch (format) {
      case TABLE ->
          console
              .out()
              .println(
                  TerminalText.of(
                      String.format(
                          "%-8s  %-24s  %-12s  %-17s  %s  %s  %s",
                          position,
                          LineCells.orDash(line.time()),
                          entry.getOwner() + "@" + entry.getEpoch(),
                          line.kind(),
                          LineCells.orDash(LineCells.scope(line.namespace(), line.metric())),
                          LineCells.orDash(line.key()),
                          LineCells.details(line.details()))));
      case TSV ->
          console
              .out()
              .println(
                  String.join(
                      "\t",
                      position,
                      line.time(),
                      entry.getOwner(),
                      Long.toString(entry.getEpoch()),
                      line.kind(),
                      line.namespace(),
                      line.metric(),
                      line.key(),
                      LineCells.details(line.details())));
      case JSON -> {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("accepted_at", line.time());
        fields.put("namespace", line.namespace());
        fields.put("metric", line.metric());
        fields.put("key", line.key());
        fields.values().removeIf(""::equals);
        fields.putAll(line.details());
        JsonLine.print(
            console.out(),
            json -> {
              json.writeStringField("place", position);
              json.writeStringField("kind", line.kind());
              json.writeStringField("owner", entry.getOwner());
              json.writeNumberField("epoch", entry.getEpoch());
              JsonLine.writeFields(json, fields);
            });
      }
    }
  }

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
