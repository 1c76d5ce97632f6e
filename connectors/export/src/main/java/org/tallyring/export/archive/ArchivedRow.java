package org.tallyring.export.archive;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.files.parquet.ParquetFile;
import org.tallyring.proto.v1.JournalPosition;

/**
 * The columns of an archive's row that a replay needs.
 *
 * @param timed see {@link org.tallyring.proto.recording.CountedRow}; a guess in a file of 0.6.0
 * @param entry its entry in the range's journal; empty in a file of 0.6.0
 */
record ArchivedRow(
    long position,
    int rangeId,
    long namespaceUid,
    int metricVersion,
    String key,
    String metric,
    String kind,
    BigDecimal amount,
    double sampleWeight,
    Instant eventTime,
    String user,
    Map<String, String> labels,
    String eventId,
    Instant acceptedAt,
    boolean timed,
    String source,
    JournalPosition entry) {

  private static final List<String> COLUMNS =
      List.of(
          "event_time",
          "accepted_at",
          "position",
          "range_id",
          "namespace_uid",
          "metric_version",
          "key",
          "metric",
          "kind",
          "amount",
          "sample_weight",
          "user_id",
          "labels.key_value.key",
          "labels.key_value.value",
          "event_id");
  private static final List<String> ADDED_COLUMNS =
      List.of("timed", "source", "journal_segment", "journal_entry", "journal_part");

  /** Reads the rows of a file in order, and returns their number. */
  static long read(Path path, Consumer<ArchivedRow> consumer) throws IOException {
    try (ParquetFile file = ParquetFile.open(path)) {
      if (!file.names().containsAll(COLUMNS)) {
        throw new IOException("it does not have the columns of an event archive");
      }
      List<String> added = file.names().containsAll(ADDED_COLUMNS) ? ADDED_COLUMNS : List.of();
      int[] selected =
          Stream.concat(COLUMNS.stream(), added.stream()).mapToInt(file.names()::indexOf).toArray();
      List<List<String>> cells =
          Stream.<List<String>>generate(ArrayList::new).limit(file.names().size()).toList();
      List<List<String>> ordered = Arrays.stream(selected).mapToObj(cells::get).toList();
      long rows = 0;
      for (; file.next(selected, cells); rows++) {
        consumer.accept(of(ordered.iterator()));
      }
      return rows;
    }
  }

  private static ArchivedRow of(Iterator<List<String>> cells) {
    Supplier<String> next = () -> cells.next().get(0);
    Instant eventTime = Instant.parse(next.get());
    Instant acceptedAt = Instant.parse(next.get());
    return new ArchivedRow(
        Long.parseLong(next.get()),
        Integer.parseInt(next.get()),
        Long.parseLong(next.get()),
        Integer.parseInt(next.get()),
        next.get(),
        next.get(),
        next.get(),
        new BigDecimal(next.get()).stripTrailingZeros(),
        Double.parseDouble(next.get()),
        eventTime,
        next.get(),
        labels(cells.next(), cells.next()),
        next.get(),
        acceptedAt,
        cells.hasNext() ? Boolean.parseBoolean(next.get()) : !eventTime.equals(acceptedAt),
        cells.hasNext() ? next.get() : "",
        cells.hasNext()
            ? JournalPosition.newBuilder()
                .setSegment(Long.parseLong(next.get()))
                .setEntry(Long.parseLong(next.get()))
                .setPart(Integer.parseInt(next.get()))
                .build()
            : JournalPosition.getDefaultInstance());
  }

  /** Whether both are amounts of one event that has an id. */
  boolean isSameEvent(ArchivedRow other) {
    return !eventId.isEmpty()
        && eventId.equals(other.eventId)
        && key.equals(other.key)
        && acceptedAt.equals(other.acceptedAt)
        && !metric.equals(other.metric);
  }

  private static Map<String, String> labels(List<String> names, List<String> values) {
    return IntStream.range(0, names.size())
        .boxed()
        .collect(Collectors.toMap(names::get, values::get));
  }
}
