package org.tallyring.proto.recording;

import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import org.tallyring.proto.internal.v1.BatchMarks;
import org.tallyring.proto.internal.v1.RequestMarks;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;

/**
 * Sets and reads the {@link RequestMarks} and {@link BatchMarks} of public messages. A mark is
 * appended, so it overrides whatever the client has sent under its number.
 */
public final class Marks {

  private Marks() {}

  public static RecordRequest blind(RecordRequest request) {
    return request.toBuilder().mergeUnknownFields(flag(RequestMarks.BLIND_FIELD_NUMBER)).build();
  }

  public static RecordBatch blind(RecordBatch batch) {
    return batch.toBuilder().mergeUnknownFields(flag(BatchMarks.BLIND_FIELD_NUMBER)).build();
  }

  public static RecordRequest resent(RecordRequest request) {
    return request.toBuilder().mergeUnknownFields(flag(RequestMarks.RESENT_FIELD_NUMBER)).build();
  }

  public static boolean isBlind(RecordRequest request) {
    return isSet(request, RequestMarks.BLIND_FIELD_NUMBER);
  }

  public static boolean isResent(RecordRequest request) {
    return isSet(request, RequestMarks.RESENT_FIELD_NUMBER);
  }

  private static UnknownFieldSet flag(int number) {
    return UnknownFieldSet.newBuilder().mergeVarintField(number, 1).build();
  }

  private static boolean isSet(RecordRequest request, int number) {
    List<Long> values = request.getUnknownFields().getField(number).getVarintList();
    return !values.isEmpty() && values.get(values.size() - 1) != 0;
  }
}
