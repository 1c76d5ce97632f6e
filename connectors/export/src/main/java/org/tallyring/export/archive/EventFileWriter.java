package org.tallyring.export.archive;

import com.google.common.base.Strings;
import com.jerolba.carpet.CarpetWriter;
import com.jerolba.carpet.TimeUnit;
import com.jerolba.carpet.model.FieldType;
import com.jerolba.carpet.model.FieldTypes;
import com.jerolba.carpet.model.WriteRecordModelType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.parquet.conf.PlainParquetConfiguration;
import org.apache.parquet.hadoop.metadata.CompressionCodecName;
import org.jspecify.annotations.Nullable;
import org.tallyring.export.SnappyCodec;
import org.tallyring.proto.internal.v1.RowSummary;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.CountedChange;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.topology.name.EventIdRules;

/** Builds one Parquet file of an archive in memory. Later releases may only append columns. */
final class EventFileWriter {

  /** A file ends once it has this size, without the row group that is being filled. */
  private static final int FILE_BYTES = 32 << 20;

  private static final long ROW_GROUP_BYTES = 16L << 20;

  /** Holds every 64-bit amount of every scale. */
  private static final int PRECISION = 19 + Decimals.MAX_SCALE;

  record Row(long position, int rangeId, CountedChange change, CountedRow counted) {
    JournalPosition entry() {
      return change.getCursor().getEntry();
    }

    /** A field of the row's origin; null if it has none. */
    <T> @Nullable T ofOrigin(Function<SourceOrigin, @Nullable T> field) {
      return counted.origin().getSource().isEmpty() ? null : field.apply(counted.origin());
    }
  }

  private final ByteArrayOutputStream content = new ByteArrayOutputStream();
  private final CarpetWriter<Row> writer;
  private final long hourMillis;
  private final LongSummaryStatistics eventMillis = new LongSummaryStatistics();
  private final Set<Long> uids = new TreeSet<>();

  /** Starts a file in the partition of an hour. */
  EventFileWriter(long hourMillis) throws IOException {
    this.hourMillis = hourMillis;
    writer =
        new CarpetWriter.Builder<>(content, Row.class)
            .withWriteRecordModel(model())
            .withConf(new PlainParquetConfiguration())
            .withCompressionCodec(CompressionCodecName.SNAPPY)
            .withCodecFactory(new SnappyCodec())
            .withDefaultTimeUnit(TimeUnit.MILLIS)
            .withRowGroupSize(ROW_GROUP_BYTES)
            .withDictionaryEncoding("position", false)
            .withDictionaryEncoding("event_id", false)
            // Only these columns are clustered, so that a reader can skip row groups by them.
            .withStatisticsEnabled(false)
            .withStatisticsEnabled("position", true)
            .withStatisticsEnabled("event_time", true)
            .withStatisticsEnabled("accepted_at", true)
            .withSizeStatisticsEnabled(false)
            .build();
  }

  private static WriteRecordModelType<Row> model() {
    FieldType text = FieldTypes.STRING.notNull();
    FieldType time = FieldTypes.INSTANT.notNull();
    FieldType integer = FieldTypes.INTEGER.notNull();
    return FieldTypes.writeRecordModel(Row.class)
        .withField("position", FieldTypes.LONG.notNull(), Row::position)
        .withField("key", text, row -> row.counted.key().toStringUtf8())
        .withField("metric", text, row -> row.counted.metric())
        .withField("kind", text, row -> row.counted.kind())
        .withField(
            "amount",
            FieldTypes.BIG_DECIMAL.notNull().withPrecisionScale(PRECISION, Decimals.MAX_SCALE),
            row ->
                BigDecimal.valueOf(row.counted.amount(), row.counted.scale())
                    .setScale(Decimals.MAX_SCALE))
        .withField("repeats", integer, row -> row.counted.repeats())
        .withField("sample_weight", FieldTypes.DOUBLE.notNull(), row -> row.counted.sampleWeight())
        .withField("event_time", time, row -> Instant.ofEpochMilli(row.counted.eventTimeMillis()))
        .withField(
            "accepted_at", time, row -> Instant.ofEpochMilli(row.change.getAcceptedAtMillis()))
        .withField("labels", FieldTypes.MAP.ofTypes(text, text), row -> row.counted.labels())
        .withField(
            "user_id",
            FieldTypes.STRING,
            row -> Strings.emptyToNull(row.counted.user().toStringUtf8()))
        .withField(
            "event_id",
            FieldTypes.STRING,
            row ->
                row.counted.eventId().isEmpty()
                    ? null
                    : EventIdRules.format(row.counted.eventId().toByteArray()))
        .withField("range_id", integer, Row::rangeId)
        .withField("namespace_uid", FieldTypes.LONG.notNull(), row -> row.change.getNamespaceUid())
        .withField("metric_version", integer, row -> row.counted.metricVersion())
        .withField("timed", FieldTypes.BOOLEAN.notNull(), row -> row.counted.timed())
        .withField("source", FieldTypes.STRING, row -> Strings.emptyToNull(row.counted.source()))
        .withField("journal_segment", FieldTypes.LONG.notNull(), row -> row.entry().getSegment())
        .withField("journal_entry", FieldTypes.LONG.notNull(), row -> row.entry().getEntry())
        .withField("journal_part", integer, row -> row.entry().getPart())
        .withField("origin_source", FieldTypes.STRING, row -> row.ofOrigin(SourceOrigin::getSource))
        .withField("origin_part", FieldTypes.STRING, row -> row.ofOrigin(SourceOrigin::getPart))
        .withField(
            "origin_position", FieldTypes.LONG, row -> row.ofOrigin(SourceOrigin::getPosition))
        .withField(
            "origin_ordinal", FieldTypes.INTEGER, row -> row.ofOrigin(SourceOrigin::getOrdinal))
        .withField(
            "origin_range", FieldTypes.STRING, row -> row.ofOrigin(ArchivedRow::originRange));
  }

  void write(Row row) throws IOException {
    writer.write(row);
    eventMillis.accept(row.counted.eventTimeMillis());
    uids.add(row.change.getNamespaceUid());
  }

  long hourMillis() {
    return hourMillis;
  }

  long rows() {
    return eventMillis.getCount();
  }

  RowSummary summary() {
    return RowSummary.newBuilder()
        .setMinEventMillis(eventMillis.getMin())
        .setMaxEventMillis(eventMillis.getMax())
        .addAllNamespaceUids(uids)
        .setHasOrigins(true)
        .build();
  }

  boolean isFull() {
    return content.size() >= FILE_BYTES;
  }

  byte[] finish() throws IOException {
    writer.close();
    return content.toByteArray();
  }
}
