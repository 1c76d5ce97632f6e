package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import org.tallyring.proto.internal.v1.BatchMarks;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecoveredOrigins;
import org.tallyring.proto.v1.SourcePart;

/**
 * Parses the wire format of a {@link RecordBatch} into {@link BatchColumns}.
 *
 * <p>Follows protobuf's parsing rules: fields come in any order, a repeated field may be split, the
 * last value of a singular field wins, and unknown fields are skipped.
 */
final class BatchParser {

  private static final int VARINT = WireFormat.WIRETYPE_VARINT;
  private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private final BatchColumns columns;

  BatchParser(BatchColumns columns) {
    this.columns = columns;
  }

  /** Fills the columns, which must be empty, from the first {@code size} of their bytes. */
  void parse(int size) throws InvalidProtocolBufferException {
    CodedInputStream input = CodedInputStream.newInstance(columns.bytes, 0, size);
    try {
      for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
        read(input, tag);
      }
      columns.labelColumn.finish(columns.bytes);
    } catch (InvalidProtocolBufferException malformed) {
      throw malformed;
    } catch (IOException malformed) {
      throw new InvalidProtocolBufferException(malformed);
    }
  }

  private void read(CodedInputStream input, int tag) throws IOException {
    byte[] bytes = columns.bytes;
    LabelColumn labels = columns.labelColumn;
    switch (tag) {
      case RecordBatch.NAMESPACE_FIELD_NUMBER << 3 | BYTES ->
          columns.namespace = input.readStringRequireUtf8();
      case RecordBatch.RANGE_ID_FIELD_NUMBER << 3 | VARINT -> columns.rangeId = input.readUInt32();
      case RecordBatch.SEQUENCE_FIELD_NUMBER << 3 | VARINT -> columns.sequence = input.readUInt64();
      case RecordBatch.METRICS_FIELD_NUMBER << 3 | BYTES ->
          columns.metrics.add(input.readStringRequireUtf8());
      case RecordBatch.KEYS_FIELD_NUMBER << 3 | BYTES -> columns.keys.read(input);
      case RecordBatch.KEY_LENGTHS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.KEY_LENGTHS_FIELD_NUMBER << 3 | VARINT ->
          columns.keyLengths.read(input, tag, bytes);
      case RecordBatch.METRIC_INDEXES_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.METRIC_INDEXES_FIELD_NUMBER << 3 | VARINT ->
          columns.metricIndexes.read(input, tag, bytes);
      case RecordBatch.DELTAS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.DELTAS_FIELD_NUMBER << 3 | VARINT ->
          columns.deltas.read(input, tag);
      case RecordBatch.BASE_TIME_MILLIS_FIELD_NUMBER << 3 | VARINT -> {
        columns.baseTimeMillis = input.readInt64();
        columns.hasBaseTime = true;
      }
      case RecordBatch.TIME_OFFSETS_MILLIS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.TIME_OFFSETS_MILLIS_FIELD_NUMBER << 3 | VARINT ->
          columns.timeOffsetsMillis.read(input, tag);
      case RecordBatch.EVENT_IDS_FIELD_NUMBER << 3 | BYTES -> columns.eventIds.read(input);
      case RecordBatch.EVENT_ID_LENGTHS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.EVENT_ID_LENGTHS_FIELD_NUMBER << 3 | VARINT ->
          columns.eventIdLengths.read(input, tag, bytes);
      case RecordBatch.USERS_FIELD_NUMBER << 3 | BYTES -> columns.users.read(input);
      case RecordBatch.USER_LENGTHS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.USER_LENGTHS_FIELD_NUMBER << 3 | VARINT ->
          columns.userLengths.read(input, tag, bytes);
      case RecordBatch.REPEATS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.REPEATS_FIELD_NUMBER << 3 | VARINT ->
          columns.repeats.read(input, tag, bytes);
      case RecordBatch.SOURCE_PARTS_FIELD_NUMBER << 3 | BYTES ->
          columns.sourceParts.add(
              input.readMessage(SourcePart.parser(), ExtensionRegistryLite.getEmptyRegistry()));
      case RecordBatch.SOURCE_INDEXES_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.SOURCE_INDEXES_FIELD_NUMBER << 3 | VARINT ->
          columns.sourceIndexes.read(input, tag, bytes);
      case RecordBatch.POSITION_OFFSETS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.POSITION_OFFSETS_FIELD_NUMBER << 3 | VARINT ->
          columns.positionOffsets.read(input, tag);
      case RecordBatch.LABEL_SETS_FIELD_NUMBER << 3 | BYTES -> labels.readLabelSet(input, bytes);
      case RecordBatch.LABEL_SET_INDEXES_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.LABEL_SET_INDEXES_FIELD_NUMBER << 3 | VARINT ->
          labels.labelSetIndexes.read(input, tag, bytes);
      case RecordBatch.KEY_ROWS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.KEY_ROWS_FIELD_NUMBER << 3 | VARINT ->
          columns.keyRows.read(input, tag, bytes);
      case RecordBatch.LABEL_NAMES_FIELD_NUMBER << 3 | BYTES ->
          labels.compactLabels.readName(input);
      case RecordBatch.LABEL_VALUES_FIELD_NUMBER << 3 | BYTES ->
          labels.compactLabels.readValue(input);
      case RecordBatch.LABEL_SET_VALUES_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.LABEL_SET_VALUES_FIELD_NUMBER << 3 | VARINT ->
          labels.compactLabels.readSetValues(input, tag, bytes);
      case BatchMarks.REQUEST_FINGERPRINT_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED64 ->
          columns.requestFingerprint = input.readFixed64();
      case BatchMarks.REQUEST_CONTEXT_FIELD_NUMBER << 3 | BYTES ->
          columns.requestContext = input.readBytes();
      case RecordBatch.VALUES_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.VALUES_FIELD_NUMBER << 3 | VARINT ->
          columns.values.read(input, tag);
      case RecordBatch.QUOTAS_FIELD_NUMBER << 3 | BYTES ->
          columns.quotas.add(
              input.readMessage(Quota.parser(), ExtensionRegistryLite.getEmptyRegistry()));
      case RecordBatch.QUOTA_INDEXES_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.QUOTA_INDEXES_FIELD_NUMBER << 3 | VARINT ->
          columns.quotaIndexes.read(input, tag, bytes);
      case RecordBatch.RETURN_COUNTS_FIELD_NUMBER << 3 | VARINT ->
          columns.returnsCounts = input.readBool();
      case BatchMarks.BLIND_FIELD_NUMBER << 3 | VARINT -> columns.blind = input.readBool();
      case RecordBatch.RECOVERED_FIELD_NUMBER << 3 | BYTES ->
          columns.recovered =
              input.readMessage(
                  RecoveredOrigins.parser(), ExtensionRegistryLite.getEmptyRegistry());
      case RecordBatch.POSITION_ORDINALS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.POSITION_ORDINALS_FIELD_NUMBER << 3 | VARINT ->
          columns.positionOrdinals.read(input, tag, bytes);
      case RecordBatch.SAMPLE_WEIGHTS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED64 ->
          columns.sampleWeights.add(input.readFixed64());
      case RecordBatch.SAMPLE_WEIGHTS_FIELD_NUMBER << 3 | BYTES -> readSampleWeights(input);
      case RecordBatch.CONVERSIONS_FIELD_NUMBER << 3 | BYTES,
          RecordBatch.CONVERSIONS_FIELD_NUMBER << 3 | VARINT ->
          columns.conversions.read(input, tag, bytes);
      default -> skipField(input, tag);
    }
  }

  private void readSampleWeights(CodedInputStream input) throws IOException {
    int limit = input.pushLimit(input.readRawVarint32());
    while (input.getBytesUntilLimit() > 0) {
      columns.sampleWeights.add(input.readFixed64());
    }
    input.popLimit(limit);
  }

  static void skipField(CodedInputStream input, int tag) throws IOException {
    if (!input.skipField(tag)) {
      throw new InvalidProtocolBufferException("end-group tag without a start-group tag");
    }
  }
}
