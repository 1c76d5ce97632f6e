package org.tallyring.proto.recording;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.BatchMarks;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;

final class MarksTest {

  @Test
  void marksHaveTheEncodingThatOtherServersRead() {
    RecordRequest empty = RecordRequest.getDefaultInstance();

    assertThat(Marks.blind(empty).toByteString()).isEqualTo(ByteString.fromHex("5801"));
    assertThat(Marks.resent(empty).toByteString()).isEqualTo(ByteString.fromHex("6801"));
    assertThat(Marks.blind(RecordBatch.getDefaultInstance()).toByteString())
        .isEqualTo(ByteString.fromHex("900201"));
  }

  @Test
  void aServerOverridesTheMarkOfAClient() throws InvalidProtocolBufferException {
    RecordRequest request = RecordRequest.parseFrom(ByteString.fromHex("58015800"));
    RecordBatch batch = RecordBatch.parseFrom(ByteString.fromHex("900200"));

    assertThat(Marks.isBlind(request)).isFalse();
    assertThat(Marks.isBlind(RecordRequest.parseFrom(Marks.blind(request).toByteString())))
        .isTrue();
    assertThat(BatchMarks.parseFrom(Marks.blind(batch).toByteString()).getBlind()).isTrue();
  }
}
