package org.tallyring.shardserver.write;

import static io.grpc.ConnectivityState.IDLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceImplBase;
import org.tallyring.proto.internal.v1.RecordForwardedRequest;
import org.tallyring.proto.internal.v1.RecordForwardedResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.testkit.Waits;
import org.tallyring.transport.credential.Credentials;

/** Tests forwarding over the network to a shard that is temporarily down. */
final class ForwardingTest {

  private static final long TIMEOUT_SECONDS = Waits.TIMEOUT.toSeconds();

  /** A fake shard that acknowledges every batch. */
  private static final class Shard extends RangeServiceImplBase {

    @Override
    public StreamObserver<RecordForwardedRequest> recordForwarded(
        StreamObserver<RecordForwardedResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(RecordForwardedRequest request) {
          responses.onNext(
              RecordForwardedResponse.newBuilder()
                  .setNumber(request.getNumber())
                  .setResponse(
                      RecordStreamResponse.newBuilder().setOutcome(Outcome.OUTCOME_APPLIED))
                  .build());
        }

        @Override
        public void onError(Throwable cause) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private static Server serve(int port) throws IOException {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .addService(new Shard())
        .build()
        .start();
  }

  private static RecordStreamResponse send(Forwarding forwarding, int port) throws Exception {
    return forwarding
        .send(
            "127.0.0.1:" + port,
            ByteString.EMPTY,
            ReceivedBatch.of(RecordBatch.newBuilder().setRangeId(1).build()),
            null)
        .get(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .build();
  }

  @Test
  void rejectsBatchesWhileThePeerIsDownAndResumesAfterwards() throws Exception {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    try (PeerChannels peers = PeerChannels.overNetwork(Credentials.NONE)) {
      Forwarding forwarding = new Forwarding(peers, scheduler);
      for (int attempt = 0; attempt < 3; attempt++) {
        RecordStreamResponse whileDown = send(forwarding, port);
        assertThat(whileDown.getOutcome()).isEqualTo(Outcome.OUTCOME_REFUSED);
        assertThat(Errors.reasonOf(whileDown.getError()))
            .isEqualTo(ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE);
        // Another call to the shard replaces the channel, because this one cannot connect.
        peers.isRunning("shard-1", "127.0.0.1:" + port);
      }
      // gRPC fails a call before it publishes the state for which the channel is replaced.
      await().until(() -> peers.channel("127.0.0.1:" + port).getState(false) == IDLE);
      Server shard = serve(port);
      try {
        assertThat(send(forwarding, port).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
      } finally {
        shard.shutdownNow();
      }
    } finally {
      scheduler.shutdownNow();
    }
  }
}
