package org.tallyring.proto.recording;

import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * CounterService.RecordStream with requests marshalled as {@link EncodedStreamRequest}. The wire
 * format is the same, so client and server can each use it independently.
 */
public final class EncodedStream {

  /** The method descriptor. */
  public static final MethodDescriptor<EncodedStreamRequest, RecordStreamResponse> METHOD =
      CounterServiceGrpc.getRecordStreamMethod().toBuilder(
              ProtoUtils.marshaller(EncodedStreamRequest.getDefaultInstance()),
              ProtoUtils.marshaller(RecordStreamResponse.getDefaultInstance()))
          .build();

  private EncodedStream() {}
}
