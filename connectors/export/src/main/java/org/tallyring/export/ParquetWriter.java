package org.tallyring.export;

import com.jerolba.carpet.CarpetWriter;
import com.jerolba.carpet.TimeUnit;
import com.jerolba.carpet.annotation.NotNull;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.function.Function;
import org.apache.parquet.conf.PlainParquetConfiguration;
import org.apache.parquet.hadoop.metadata.CompressionCodecName;

/** Writes the rows of one Parquet file. */
final class ParquetWriter<T> implements Closeable {

  /** Bounds the rows buffered in memory. */
  private static final long ROW_GROUP_BYTES = 16L << 20;

  /** A row with an integer count. The component names are the column names. */
  record Columns(
      @NotNull String namespace,
      @NotNull String metric,
      @NotNull String window,
      @NotNull Instant start,
      @NotNull Instant end,
      long rank,
      @NotNull String key,
      long count,
      long revision) {}

  /** A row with a decimal count. The component names are the column names. */
  record DecimalColumns(
      @NotNull String namespace,
      @NotNull String metric,
      @NotNull String window,
      @NotNull Instant start,
      @NotNull Instant end,
      long rank,
      @NotNull String key,
      @NotNull BigDecimal count,
      long revision) {

    Columns withIntegerCount() {
      return new Columns(
          namespace, metric, window, start, end, rank, key, count.longValueExact(), revision);
    }
  }

  private final CarpetWriter<T> writer;
  private final Function<DecimalColumns, T> toStoredRow;

  private ParquetWriter(CarpetWriter.Builder<T> builder, Function<DecimalColumns, T> toStoredRow)
      throws IOException {
    this.toStoredRow = toStoredRow;
    writer =
        builder
            .withConf(new PlainParquetConfiguration())
            .withCompressionCodec(CompressionCodecName.SNAPPY)
            .withCodecFactory(new SnappyCodec())
            .withDefaultTimeUnit(TimeUnit.MILLIS)
            .withRowGroupSize(ROW_GROUP_BYTES)
            .build();
  }

  static ParquetWriter<?> of(OutputStream out, CountType type) throws IOException {
    return type.scale() == 0
        ? new ParquetWriter<>(
            new CarpetWriter.Builder<>(out, Columns.class), DecimalColumns::withIntegerCount)
        : new ParquetWriter<>(
            new CarpetWriter.Builder<>(out, DecimalColumns.class)
                .withDefaultDecimal(type.precision(), type.scale()),
            Function.identity());
  }

  void write(DecimalColumns row) throws IOException {
    writer.write(toStoredRow.apply(row));
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }
}
