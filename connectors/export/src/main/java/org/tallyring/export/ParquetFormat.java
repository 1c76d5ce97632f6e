package org.tallyring.export;

import com.jerolba.carpet.CarpetWriter;
import com.jerolba.carpet.TimeUnit;
import com.jerolba.carpet.annotation.NotNull;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.function.Function;
import org.apache.parquet.conf.PlainParquetConfiguration;
import org.apache.parquet.hadoop.metadata.CompressionCodecName;
import org.tallyring.proto.v1.RankedRow;

/** Apache Parquet, for tools that analyse: columns have types, and times are times. */
public final class ParquetFormat implements FileFormat {

  /** So much is in memory at a time. */
  private static final long ROW_GROUP_BYTES = 16L << 20;

  private static final int DIGITS_OF_LONG = 19;

  /** A row; the names of its components are those of the columns. */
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

  @Override
  public String extension() {
    return "parquet";
  }

  /** A row of a metric with a scale. */
  record DecimalColumns(
      @NotNull String namespace,
      @NotNull String metric,
      @NotNull String window,
      @NotNull Instant start,
      @NotNull Instant end,
      long rank,
      @NotNull String key,
      @NotNull BigDecimal count,
      long revision) {}

  @Override
  public Rows begin(
      OutputStream out, String namespace, MetricWindow window, long revision, int scale)
      throws IOException {
    if (scale == 0) {
      return rows(
          new CarpetWriter.Builder<>(out, Columns.class),
          row ->
              new Columns(
                  namespace,
                  window.metric(),
                  window.kind(),
                  window.start(),
                  window.end(),
                  row.getRank(),
                  row.getKey().toStringUtf8(),
                  row.getCount(),
                  revision));
    }
    return rows(
        new CarpetWriter.Builder<>(out, DecimalColumns.class)
            .withDefaultDecimal(DIGITS_OF_LONG, scale),
        row ->
            new DecimalColumns(
                namespace,
                window.metric(),
                window.kind(),
                window.start(),
                window.end(),
                row.getRank(),
                row.getKey().toStringUtf8(),
                BigDecimal.valueOf(row.getCount(), scale),
                revision));
  }

  private static <T> Rows rows(CarpetWriter.Builder<T> writer, Function<RankedRow, T> columns)
      throws IOException {
    CarpetWriter<T> parquet =
        writer
            .withConf(new PlainParquetConfiguration())
            .withCompressionCodec(CompressionCodecName.SNAPPY)
            .withCodecFactory(new SnappyCodec())
            .withDefaultTimeUnit(TimeUnit.MILLIS)
            .withRowGroupSize(ROW_GROUP_BYTES)
            .build();
    return new Rows() {
      @Override
      public void write(RankedRow row) throws IOException {
        parquet.write(columns.apply(row));
      }

      @Override
      public void close() throws IOException {
        parquet.close();
      }
    };
  }
}
