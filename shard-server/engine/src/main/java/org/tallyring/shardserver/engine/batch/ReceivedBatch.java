package org.tallyring.shardserver.engine.batch;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.UnsignedInts;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.internal.v1.BatchMarks;
import org.tallyring.proto.v1.RecordBatch;

/**
 * A serialized batch with the fields that routing and admission need. The range decodes the columns
 * later ({@link BatchColumns}), so they may be malformed.
 *
 * @param bytes a serialized {@link RecordBatch}
 * @param sequence the producer's batch counter for the range
 * @param increments the number of increments; every row counts at least once, even if its repeats
 *     are invalid
 * @param ageMillis unsigned; see {@code RecordBatch.age_millis}
 * @param requestFingerprint 0 unless the session id is a request id
 * @param otherRequestFingerprint also identifies the request, unless it is 0
 * @param rejectionIsFinal whether a rejection of rows also applies to delayed attempts
 * @param blind whether the response must reveal no count
 * @param recovered whether the rows have counted before, and are recovered from an archive
 */
public record ReceivedBatch(
    ByteString bytes,
    String namespace,
    int rangeId,
    long sequence,
    List<String> metrics,
    long increments,
    int ageMillis,
    long requestFingerprint,
    long otherRequestFingerprint,
    boolean rejectionIsFinal,
    boolean blind,
    boolean recovered) {

  private static final int VARINT = WireFormat.WIRETYPE_VARINT;
  private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /** Serializes a batch that this process built. */
  public static ReceivedBatch of(RecordBatch batch) {
    return wellFormed(batch.toByteString());
  }

  /**
   * The same for a batch without unknown fields, with marks. Flat bytes parse faster than a rope.
   */
  public static ReceivedBatch of(RecordBatch batch, BatchMarks marks) {
    long increments = batch.getKeyLengthsCount();
    for (int row = 0; row < batch.getRepeatsCount(); row++) {
      increments += extraIncrements(batch.getRepeats(row));
    }
    return new ReceivedBatch(
        UnsafeByteOperations.unsafeWrap(Bytes.concat(batch.toByteArray(), marks.toByteArray())),
        batch.getNamespace(),
        batch.getRangeId(),
        batch.getSequence(),
        List.copyOf(batch.getMetricsList()),
        increments,
        batch.getAgeMillis(),
        marks.getRequestFingerprint(),
        marks.getOtherRequestFingerprint(),
        batch.getRejectionIsFinal(),
        marks.getBlind(),
        batch.hasRecovered());
  }

  /** The same batch as a blind one. The last occurrence of a field overrides the producer's. */
  public ReceivedBatch asBlind() {
    return wellFormed(bytes.concat(BatchMarks.newBuilder().setBlind(true).build().toByteString()));
  }

  /** The same batch with a positive sequence, which overrides its own. */
  public ReceivedBatch withSequence(long other) {
    return other == sequence
        ? this
        : wellFormed(
            bytes.concat(RecordBatch.newBuilder().setSequence(other).build().toByteString()));
  }

  /** The same batch after a wait, which adds to its age. A batch without an age gets none. */
  public ReceivedBatch olderBy(long millis) {
    if (ageMillis == 0 || millis == 0) {
      return this;
    }
    int age = UnsignedInts.saturatedCast(Integer.toUnsignedLong(ageMillis) + millis);
    return wellFormed(
        bytes.concat(RecordBatch.newBuilder().setAgeMillis(age).build().toByteString()));
  }

  private static ReceivedBatch wellFormed(ByteString bytes) {
    try {
      return read(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("Cannot parse a serialized batch", e);
    }
  }

  /**
   * Parses a batch without validating its columns.
   *
   * @throws InvalidProtocolBufferException if the message is malformed
   */
  public static ReceivedBatch read(ByteString bytes) throws InvalidProtocolBufferException {
    try {
      return read(bytes, bytes.newCodedInput());
    } catch (InvalidProtocolBufferException malformed) {
      throw malformed;
    } catch (IOException malformed) {
      throw new InvalidProtocolBufferException(malformed);
    }
  }

  private static ReceivedBatch read(ByteString bytes, CodedInputStream input) throws IOException {
    String namespace = "";
    int rangeId = 0;
    long sequence = 0;
    List<String> metrics = new ArrayList<>(1);
    long increments = 0;
    int ageMillis = 0;
    long requestFingerprint = 0;
    long otherRequestFingerprint = 0;
    boolean rejectionIsFinal = false;
    boolean blind = false;
    boolean recovered = false;
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      switch (tag) {
        case RecordBatch.NAMESPACE_FIELD_NUMBER << 3 | BYTES ->
            namespace = input.readStringRequireUtf8();
        case RecordBatch.RANGE_ID_FIELD_NUMBER << 3 | VARINT -> rangeId = input.readUInt32();
        case RecordBatch.SEQUENCE_FIELD_NUMBER << 3 | VARINT -> sequence = input.readUInt64();
        case RecordBatch.METRICS_FIELD_NUMBER << 3 | BYTES ->
            metrics.add(input.readStringRequireUtf8());
        case RecordBatch.KEY_LENGTHS_FIELD_NUMBER << 3 | BYTES -> increments += countValues(input);
        case RecordBatch.KEY_LENGTHS_FIELD_NUMBER << 3 | VARINT -> {
          input.readUInt32();
          increments++;
        }
        case RecordBatch.REPEATS_FIELD_NUMBER << 3 | BYTES ->
            increments += sumExtraIncrements(input);
        case RecordBatch.REPEATS_FIELD_NUMBER << 3 | VARINT ->
            increments += extraIncrements(input.readUInt32());
        case RecordBatch.AGE_MILLIS_FIELD_NUMBER << 3 | VARINT -> ageMillis = input.readUInt32();
        case BatchMarks.REQUEST_FINGERPRINT_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED64 ->
            requestFingerprint = input.readFixed64();
        case BatchMarks.OTHER_REQUEST_FINGERPRINT_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED64 ->
            otherRequestFingerprint = input.readFixed64();
        case RecordBatch.REJECTION_IS_FINAL_FIELD_NUMBER << 3 | VARINT ->
            rejectionIsFinal = input.readBool();
        case BatchMarks.BLIND_FIELD_NUMBER << 3 | VARINT -> blind = input.readBool();
        case RecordBatch.RECOVERED_FIELD_NUMBER << 3 | BYTES -> {
          input.skipField(tag);
          recovered = true;
        }
        default -> BatchParser.skipField(input, tag);
      }
    }
    return new ReceivedBatch(
        bytes,
        namespace,
        rangeId,
        sequence,
        List.copyOf(metrics),
        increments,
        ageMillis,
        requestFingerprint,
        otherRequestFingerprint,
        rejectionIsFinal,
        blind,
        recovered);
  }

  private static int countValues(CodedInputStream input) throws IOException {
    int outer = input.pushLimit(input.readRawVarint32());
    int count = 0;
    while (input.getBytesUntilLimit() > 0) {
      input.readUInt32();
      count++;
    }
    input.popLimit(outer);
    return count;
  }

  private static long sumExtraIncrements(CodedInputStream input) throws IOException {
    int outer = input.pushLimit(input.readRawVarint32());
    long extra = 0;
    while (input.getBytesUntilLimit() > 0) {
      extra += extraIncrements(input.readUInt32());
    }
    input.popLimit(outer);
    return extra;
  }

  private static int extraIncrements(int repeats) {
    return repeats > 1 && repeats <= BatchColumns.MAX_REPEATS ? repeats - 1 : 0;
  }
}
