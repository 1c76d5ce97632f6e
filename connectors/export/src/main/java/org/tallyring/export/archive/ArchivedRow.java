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

/** The columns of an archive's row that a replay needs. */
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
    Map<String, String> labels) {

  private static final List<String> COLUMNS =
      List.of(
          "position",
          "range_id",
          "namespace_uid",
          "metric_version",
          "key",
          "metric",
          "kind",
          "amount",
          "sample_weight",
          "event_time",
          "user_id",
          "labels.key_value.key",
          "labels.key_value.value");

  /** Reads the rows of a file in order, and returns their number. */
  static long read(Path path, Consumer<ArchivedRow> consumer) throws IOException {
    try (ParquetFile file = ParquetFile.open(path)) {
      if (!file.names().containsAll(COLUMNS)) {
        throw new IOException("it does not have the columns of an event archive");
      }
      int[] selected = COLUMNS.stream().mapToInt(file.names()::indexOf).toArray();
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
        Instant.parse(next.get()),
        next.get(),
        labels(cells.next(), cells.next()));
  }

  private static Map<String, String> labels(List<String> names, List<String> values) {
    return IntStream.range(0, names.size())
        .boxed()
        .collect(Collectors.toMap(names::get, values::get));
  }
}
