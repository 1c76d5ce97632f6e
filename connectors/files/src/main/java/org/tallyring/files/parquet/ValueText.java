package org.tallyring.files.parquet;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.UUID;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.io.api.Binary;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.DateLogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.DecimalLogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.IntLogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.TimeLogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.TimestampLogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.UUIDLogicalTypeAnnotation;
import org.apache.parquet.schema.PrimitiveType;
import org.jspecify.annotations.Nullable;

/** Formats Parquet values as the strings that a CSV export of the file would have. */
final class ValueText {

  /** The Julian day of 1970-01-01. */
  private static final long JULIAN_EPOCH_DAY = 2_440_588;

  private ValueText() {}

  /** The current value of a column; empty for null. */
  static String of(ColumnReader column) {
    if (column.getCurrentDefinitionLevel() < column.getDescriptor().getMaxDefinitionLevel()) {
      return "";
    }
    PrimitiveType type = column.getDescriptor().getPrimitiveType();
    LogicalTypeAnnotation logical = type.getLogicalTypeAnnotation();
    boolean unsigned = logical instanceof IntLogicalTypeAnnotation integer && !integer.isSigned();
    return switch (type.getPrimitiveTypeName()) {
      case BOOLEAN -> Boolean.toString(column.getBoolean());
      case INT32 ->
          unsigned
              ? Integer.toUnsignedString(column.getInteger())
              : integer(column.getInteger(), logical);
      case INT64 ->
          unsigned ? Long.toUnsignedString(column.getLong()) : integer(column.getLong(), logical);
      case FLOAT -> real(column.getFloat(), Float.toString(column.getFloat()));
      case DOUBLE -> real(column.getDouble(), Double.toString(column.getDouble()));
      case INT96 -> legacyTimestamp(column.getBinary());
      case BINARY, FIXED_LEN_BYTE_ARRAY -> binary(column.getBinary(), logical);
    };
  }

  private static String integer(long value, @Nullable LogicalTypeAnnotation logical) {
    if (logical instanceof DecimalLogicalTypeAnnotation decimal) {
      return BigDecimal.valueOf(value, decimal.getScale()).toPlainString();
    }
    if (logical instanceof DateLogicalTypeAnnotation) {
      return LocalDate.ofEpochDay(value).toString();
    }
    if (logical instanceof TimeLogicalTypeAnnotation time) {
      return DateTimeFormatter.ISO_LOCAL_TIME.format(
          LocalTime.MIDNIGHT.plus(value, unit(time.getUnit())));
    }
    if (logical instanceof TimestampLogicalTypeAnnotation timestamp) {
      Instant instant = Instant.EPOCH.plus(value, unit(timestamp.getUnit()));
      // A local timestamp gets no offset, so that --time-zone applies to it.
      return timestamp.isAdjustedToUTC()
          ? instant.toString()
          : DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(instant.atOffset(ZoneOffset.UTC));
    }
    return Long.toString(value);
  }

  private static ChronoUnit unit(LogicalTypeAnnotation.TimeUnit unit) {
    return switch (unit) {
      case MILLIS -> ChronoUnit.MILLIS;
      case MICROS -> ChronoUnit.MICROS;
      case NANOS -> ChronoUnit.NANOS;
    };
  }

  /** Pandas stores integer columns with gaps as doubles, and the gaps as NaN. */
  private static String real(double value, String text) {
    if (Double.isNaN(value)) {
      return "";
    }
    return Double.isInfinite(value)
        ? text
        : new BigDecimal(text).stripTrailingZeros().toPlainString();
  }

  /** Spark and Hive write the nanoseconds of the day, followed by the Julian day. */
  private static String legacyTimestamp(Binary value) {
    ByteBuffer bytes = value.toByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    long nanos = bytes.getLong();
    return Instant.EPOCH
        .plus(Duration.ofDays(bytes.getInt() - JULIAN_EPOCH_DAY))
        .plusNanos(nanos)
        .toString();
  }

  private static String binary(Binary value, @Nullable LogicalTypeAnnotation logical) {
    if (logical instanceof DecimalLogicalTypeAnnotation decimal) {
      return new BigDecimal(new BigInteger(value.getBytes()), decimal.getScale()).toPlainString();
    }
    ByteBuffer bytes = value.toByteBuffer();
    if (logical instanceof UUIDLogicalTypeAnnotation) {
      return new UUID(bytes.getLong(), bytes.getLong()).toString();
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
    } catch (CharacterCodingException e) {
      // Replacement characters would merge different values into one key.
      return "0x" + HexFormat.of().formatHex(value.getBytes());
    }
  }
}
