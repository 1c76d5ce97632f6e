package org.tallyring.client;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.recording.Row;
import org.tallyring.client.recording.SourceSection;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.MetricPosition;
import org.tallyring.proto.v1.ResetUndoneSourceResponse;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.source.RowFingerprint;

/** Compares the rows of one part of a source with those that the ranges have counted from it. */
final class UndoneRows {

  private record Position(int range, String metric) {}

  private static final class Sum {
    long rows;
    long fingerprint;
  }

  private final KeyHash hash;
  private final RangeTable table;
  private final ResetUndoneSourceResponse stored;
  private final Map<Position, CountedRows> counted = new HashMap<>();
  private final Map<Position, Sum> read = new HashMap<>();
  private final Set<String> metrics = new TreeSet<>();

  UndoneRows(String namespace, ResetUndoneSourceResponse stored) {
    this.hash = new KeyHash(namespace);
    this.table = new RangeTable(stored.getRangeCount());
    this.stored = stored;
    stored
        .getPositionsList()
        .forEach(rows -> counted.put(new Position(rows.getRangeId(), rows.getMetric()), rows));
  }

  /** Adds the amounts of a resolved row, if their range had reached its position. */
  void add(long position, Row row) {
    for (Row amount = row;
        amount != null && row.kind() != Row.Kind.SKIPPED;
        amount = amount.next()) {
      addAmount(position, amount);
    }
  }

  private void addAmount(long position, Row row) {
    byte[] key = row.key();
    byte[] id = Objects.requireNonNullElse(row.eventId(), new byte[0]);
    Position at = new Position(table.rangeOf(hash.hash(key)), row.metric());
    metrics.add(at.metric());
    CountedRows rows = counted.get(at);
    if (rows != null && position <= rows.getPosition()) {
      Sum sum = read.computeIfAbsent(at, absent -> new Sum());
      sum.rows++;
      sum.fingerprint +=
          RowFingerprint.of(
              position,
              RowFingerprint.ofKey(key, 0, key.length),
              row.weightedDelta(),
              row.time(),
              RowFingerprint.ofLabels(row.labels().toMap()),
              RowFingerprint.ofEventId(id, 0, id.length));
    }
  }

  /**
   * Returns the positions of the metrics that occur in the added rows. Other metrics are not
   * undone.
   */
  List<CountedRows> concerned(ResetUndoneSourceResponse positions) {
    return positions.getPositionsList().stream()
        .filter(rows -> metrics.contains(rows.getMetric()))
        .toList();
  }

  List<CountedRows> concerned() {
    return concerned(stored);
  }

  /** Returns the reason why the rows cannot be undone, or null if they can. */
  @Nullable String mismatch() {
    for (CountedRows rows : concerned()) {
      if (!rows.hasFingerprint()) {
        return "the rows of metric "
            + rows.getMetric()
            + " were counted before an upgrade, a restore, a swap of its strategy or 100 deletions of keys";
      }
    }
    long stored = concerned().stream().mapToLong(CountedRows::getRows).sum();
    long given = read.values().stream().mapToLong(sum -> sum.rows).sum();
    for (CountedRows rows : concerned()) {
      Sum sum = read.getOrDefault(new Position(rows.getRangeId(), rows.getMetric()), new Sum());
      if (sum.fingerprint != rows.getFingerprint()) {
        return "the %d rows that were read differ from the %d that were counted. Use the same input and options as the import. Rows that it rejected, or dropped for their event ids, also prevent an undo"
            .formatted(given, stored);
      }
    }
    return null;
  }

  /** Returns the part's identity for undo batches, with the positions up to which rows are sent. */
  SourceSection section(String source, String part) {
    SourcePart identity =
        SourcePart.newBuilder()
            .setSource(source)
            .setPart(part)
            .setNamespaceUid(stored.getNamespaceUid())
            .setUndo(true)
            .build();
    return new SourceSection(
        identity,
        stored.getRangeCount(),
        concerned().stream()
            .map(rows ->
                SourcePosition.newBuilder()
                    .setRangeId(rows.getRangeId())
                    .addByMetric(
                        MetricPosition.newBuilder()
                            .setMetric(rows.getMetric())
                            .setPosition(rows.getPosition()))
                    .build())
            .toList());
  }
}
