package org.tallyring.export;

import com.jerolba.carpet.CarpetWriter;
import com.jerolba.carpet.TimeUnit;
import com.jerolba.carpet.annotation.NotNull;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import org.apache.parquet.conf.PlainParquetConfiguration;
import org.apache.parquet.hadoop.metadata.CompressionCodecName;
import org.tallyring.proto.v1.RankedRow;

/** Apache Parquet, for tools that analyse: columns have types, and times are times. */
public final class ParquetFormat implements FileFormat {

  /** So much is in memory at a time. */
  private static final long ROW_GROUP_BYTES = 16L << 20;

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

  @Override
  public Rows begin(OutputStream out, String namespace, MetricWindow window, long revision)
      throws IOException {
    CarpetWriter<Columns> parquet =
        new CarpetWriter.Builder<>(out, Columns.class)
            .withConf(new PlainParquetConfiguration())
            .withCompressionCodec(CompressionCodecName.SNAPPY)
            .withCodecFactory(new SnappyCodec())
            .withDefaultTimeUnit(TimeUnit.MILLIS)
            .withRowGroupSize(ROW_GROUP_BYTES)
            .build();
    return new Rows() {
      @Override
      public void write(RankedRow row) throws IOException {
        parquet.write(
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

      @Override
      public void close() throws IOException {
        parquet.close();
      }
    };
  }
}
