package org.tallyring.export.archive;

import com.google.common.base.Splitter;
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
import org.jspecify.annotations.Nullable;
import org.tallyring.files.parquet.ParquetFile;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.SourceOrigin;

/**
 * The columns of an archive's row that a replay needs.
 *
 * @param timed see {@link org.tallyring.proto.recording.CountedRow}; a guess in a file of 0.6.0
 * @param origin its source position; the default instance for none, and in a file before 0.8.0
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
    JournalPosition entry,
    SourceOrigin origin) {

  private static final List<String> COLUMNS =
      List.of(
          "event_time",
          "accepted_at",
          "metric",
          "position",
          "range_id",
          "namespace_uid",
          "metric_version",
          "key",
          "kind",
          "amount",
          "sample_weight",
          "user_id",
          "labels.key_value.key",
          "labels.key_value.value",
          "event_id");

  /** The columns that 0.7.0 and 0.8.0 appended. */
  private static final List<String> ADDED_COLUMNS =
      List.of(
          "timed",
          "source",
          "journal_segment",
          "journal_entry",
          "journal_part",
          "origin_source",
          "origin_part",
          "origin_position",
          "origin_ordinal",
          "origin_range");

  /** Reads the rows of a file in order, and returns their number. */
  static long read(Path path, Consumer<ArchivedRow> consumer) throws IOException {
    try (ParquetFile file = ParquetFile.open(path)) {
      if (!file.names().containsAll(COLUMNS)) {
        throw new IOException("it does not have the columns of an event archive");
      }
      Stream<String> added = ADDED_COLUMNS.stream().filter(file.names()::contains);
      int[] selected =
          Stream.concat(COLUMNS.stream(), added).mapToInt(file.names()::indexOf).toArray();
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
    String metric = next.get();
    return new ArchivedRow(
        Long.parseLong(next.get()),
        Integer.parseInt(next.get()),
        Long.parseLong(next.get()),
        Integer.parseInt(next.get()),
        next.get(),
        metric,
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
            : JournalPosition.getDefaultInstance(),
        origin(cells.hasNext() ? next.get() : "", metric, next));
  }

  private static SourceOrigin origin(String source, String metric, Supplier<String> next) {
    if (source.isEmpty()) {
      return SourceOrigin.getDefaultInstance();
    }
    SourceOrigin.Builder origin =
        SourceOrigin.newBuilder()
            .setSource(source)
            .setMetric(metric)
            .setPart(next.get())
            .setPosition(Long.parseLong(next.get()))
            .setOrdinal(Integer.parseInt(next.get()));
    List<String> range = Splitter.on('/').splitToList(next.get());
    if (range.size() > 1) {
      origin
          .setNamespace(range.get(0))
          .setRangeCount(Integer.parseInt(range.get(1)))
          .setRangeId(Integer.parseInt(range.get(2)));
    }
    return origin.build();
  }

  /** The column {@code origin_range}. */
  static @Nullable String originRange(SourceOrigin origin) {
    return origin.getRangeCount() == 0
        ? null
        : origin.getNamespace() + "/" + origin.getRangeCount() + "/" + origin.getRangeId();
  }

  boolean isUndo() {
    return kind.equals(CountedRow.UNDO);
  }

  /** Whether both are amounts of one event that has an id. */
  boolean isSameEvent(ArchivedRow other) {
    return !eventId.isEmpty()
        && eventId.equals(other.eventId)
        && key.equals(other.key)
        && acceptedAt.equals(other.acceptedAt)
        && isUndo() == other.isUndo()
        && !metric.equals(other.metric);
  }

  private static Map<String, String> labels(List<String> names, List<String> values) {
    return IntStream.range(0, names.size())
        .boxed()
        .collect(Collectors.toMap(names::get, values::get));
  }
}
