package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.grpc.RpcAssertions.assertRejected;
import static org.tallyring.shardserver.grpc.RpcAssertions.expect;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.internal.testing.StreamRecorder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceImplBase;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.rpc.call.MethodPolicy;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.testkit.Waits;

/** Tests error mapping with handlers that always fail. */
final class HandlerErrorsTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private RuntimeException failure = new IllegalStateException("secret");
  private boolean failAtStart;
  private int messages;
  private ManagedChannel channel;

  private final class Failing extends CounterServiceImplBase {
    @Override
    public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
      messages++;
      throw failure;
    }

    @Override
    public void getCounts(GetCountsRequest request, StreamObserver<GetCountsResponse> call) {
      Calls.respond(call, CompletableFuture.failedFuture(failure));
    }

    @Override
    public StreamObserver<RecordStreamRequest> recordStream(
        StreamObserver<RecordStreamResponse> call) {
      if (failAtStart) {
        throw failure;
      }
      return new StreamObserver<>() {
        @Override
        public void onNext(RecordStreamRequest request) {
          messages++;
          throw failure;
        }

        @Override
        public void onError(Throwable cause) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  @BeforeEach
  void serve() {
    String name = InProcessServerBuilder.generateName();
    grpc.serve(name, builder -> GatedServices.add(builder, new Failing()));
    channel = grpc.channel(name);
  }

  private Throwable endOfStream(RecordStreamRequest... requests) throws Exception {
    StreamRecorder<RecordStreamResponse> responses = StreamRecorder.create();
    StreamObserver<RecordStreamRequest> stream =
        CounterServiceGrpc.newStub(channel).recordStream(responses);
    for (RecordStreamRequest request : requests) {
      stream.onNext(request);
    }
    assertThat(responses.awaitCompletion((int) Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isTrue();
    return responses.getError();
  }

  private static void assertInternalError(Throwable error) {
    expect(Code.INTERNAL, ErrorReason.ERROR_REASON_INTERNAL, error);
    assertThat(error).hasMessageNotContaining("secret");
    assertThat(Status.trailersFromThrowable(error).toString()).doesNotContain("secret");
  }

  @Test
  void mapsUnexpectedExceptionsToInternalWithTheirMessage() throws Exception {
    assertInternalError(
        assertRejected(
            Code.INTERNAL,
            ErrorReason.ERROR_REASON_INTERNAL,
            () ->
                CounterServiceGrpc.newBlockingStub(channel)
                    .record(RecordRequest.getDefaultInstance())));
    assertInternalError(
        assertRejected(
            Code.INTERNAL,
            ErrorReason.ERROR_REASON_INTERNAL,
            () ->
                CounterServiceGrpc.newBlockingStub(channel)
                    .getCounts(GetCountsRequest.getDefaultInstance())));
    assertInternalError(endOfStream(RecordStreamRequest.getDefaultInstance()));
    failAtStart = true;
    assertInternalError(endOfStream());
  }

  @Test
  void deliversNoMessagesAfterAHandlerFails() throws Exception {
    RecordStreamRequest request = RecordStreamRequest.getDefaultInstance();
    StreamRecorder<RecordStreamResponse> responses = StreamRecorder.create();
    StreamObserver<RecordStreamRequest> stream =
        CounterServiceGrpc.newStub(channel).recordStream(responses);
    stream.onNext(request);
    stream.onNext(request);

    assertThat(responses.awaitCompletion((int) Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isTrue();
    assertThat(messages).isEqualTo(1);
  }

  @Test
  void passesApiErrorsThrough() throws Exception {
    failure = Errors.invalid(ErrorReason.ERROR_REASON_BAD_K, "k", "k: 0 (expected: 1..1000)");
    for (int i = 0; i < 2; i++) {
      boolean thrown = i == 0;
      Throwable error =
          assertRejected(
              Code.INVALID_ARGUMENT,
              ErrorReason.ERROR_REASON_BAD_K,
              () -> {
                if (thrown) {
                  CounterServiceGrpc.newBlockingStub(channel)
                      .record(RecordRequest.getDefaultInstance());
                } else {
                  CounterServiceGrpc.newBlockingStub(channel)
                      .getCounts(GetCountsRequest.getDefaultInstance());
                }
              });
      assertThat(error).hasMessageContaining("k: 0 (expected: 1..1000)");
    }
  }

  @Test
  void cancellationIsNotAServerError() {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger("org.tallyring");
    log.start();
    logger.addAppender(log);
    try {
      failure = Status.CANCELLED.withDescription("call already cancelled").asRuntimeException();
      CounterServiceBlockingStub stub = CounterServiceGrpc.newBlockingStub(channel);
      for (Runnable call :
          List.<Runnable>of(
              () -> stub.record(RecordRequest.getDefaultInstance()),
              () -> stub.getCounts(GetCountsRequest.getDefaultInstance()))) {
        assertThatThrownBy(call::run)
            .satisfies(thrown ->
                assertThat(Status.fromThrowable(thrown).getCode()).isEqualTo(Code.CANCELLED));
      }
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list).noneMatch(event -> event.getLevel().isGreaterOrEqual(Level.INFO));
  }

  @Test
  void rejectsAMalformedMessageBeforeTheHandler() {
    var mistyped =
        CounterServiceGrpc.getRecordMethod().toBuilder(
                ProtoUtils.marshaller(GetCountsRequest.getDefaultInstance()),
                ProtoUtils.marshaller(RecordResponse.getDefaultInstance()))
            .build();
    GetCountsRequest garbage =
        GetCountsRequest.newBuilder()
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(
                        RecordRequest.INCREMENTS_FIELD_NUMBER,
                        UnknownFieldSet.Field.newBuilder()
                            .addLengthDelimited(ByteString.fromHex("ff"))
                            .build())
                    .build())
            .build();

    assertRejected(
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        () -> ClientCalls.blockingUnaryCall(channel, mistyped, CallOptions.DEFAULT, garbage));
    assertThat(messages).isZero();
  }

  @Test
  void rejectsAMessageOver4MiBBeforeTheHandler() throws Exception {
    ByteString large = ByteString.copyFrom(new byte[MethodPolicy.MAX_MESSAGE_BYTES + 1]);
    assertRejected(
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
        () ->
            CounterServiceGrpc.newBlockingStub(channel)
                .record(RecordRequest.newBuilder().setRequestId(large).build()));
    expect(
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
        endOfStream(RecordStreamRequest.newBuilder().setSessionId(large).build()));
    assertThat(messages).isZero();
  }
}
