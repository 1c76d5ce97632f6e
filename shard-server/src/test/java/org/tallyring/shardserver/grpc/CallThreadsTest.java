package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.recording.EncodedStream;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.shardserver.loop.Loop;

/** Tests which calls stay on the transport's event loop. */
class CallThreadsTest {

  private static boolean staysOnEventLoop(MethodDescriptor<?, ?> method) {
    try (CallThreads threads = new CallThreads("shard-1", /* hasHeartbeats= */ true)) {
      Executor executor = threads.getExecutor(new CallOf<>(method), new Metadata());
      return executor != threads.others();
    }
  }

  @Test
  void writesStayOnTheEventLoopWithAnyMarshaller() {
    assertThat(staysOnEventLoop(CounterServiceGrpc.getRecordMethod())).isTrue();
    assertThat(staysOnEventLoop(CounterServiceGrpc.getRecordStreamMethod())).isTrue();
    assertThat(staysOnEventLoop(EncodedStream.METHOD)).isTrue();
    assertThat(staysOnEventLoop(RangeServiceGrpc.getRecordForwardedMethod())).isTrue();
  }

  @Test
  void countsStayOnTheEventLoopAndOtherQueriesLeaveIt() {
    assertThat(staysOnEventLoop(CounterServiceGrpc.getGetCountsMethod())).isTrue();
    assertThat(staysOnEventLoop(CounterServiceGrpc.getGetSeriesMethod())).isFalse();
    assertThat(staysOnEventLoop(RangeServiceGrpc.getCollectTopKMethod())).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theEventLoopDoesTheWorkOfRangesOnlyWithoutHeartbeats(boolean hasHeartbeats) {
    Loop range = new Loop("range");
    CompletableFuture<Thread> worker = new CompletableFuture<>();
    try (CallThreads threads = new CallThreads("shard-1", hasHeartbeats)) {
      threads
          .getExecutor(new CallOf<>(RangeServiceGrpc.getRecordForwardedMethod()), new Metadata())
          .execute(() ->
              Loop.together(1, () -> range.execute(() -> worker.complete(Thread.currentThread()))));
      assertThat(worker.join().getName().equals("range")).isEqualTo(hasHeartbeats);
    } finally {
      range.shutdownNow();
    }
  }

  /** A stub call that only has a method descriptor. */
  private static final class CallOf<Q, A> extends ServerCall<Q, A> {
    private final MethodDescriptor<Q, A> method;

    CallOf(MethodDescriptor<Q, A> method) {
      this.method = method;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(A message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }
  }
}
