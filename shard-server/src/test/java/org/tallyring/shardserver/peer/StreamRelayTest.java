package org.tallyring.shardserver.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;

final class StreamRelayTest {

  private static final ReadLogRequest AT_OWNER = ReadLogRequest.newBuilder().setRangeId(1).build();

  private final String name = InProcessServerBuilder.generateName();
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName(name).directExecutor().build();
  private final List<Boolean> heldLock = new CopyOnWriteArrayList<>();

  /** An owner in the same process sends under its own lock, which a request also takes. */
  @Test
  void requestsTheNextMessageWithoutItsLock() throws IOException {
    Server server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .addService(new Shard())
            .build()
            .start();
    try {
      assertThat(
              AdminServiceGrpc.newBlockingStub(channel)
                  .readLog(ReadLogRequest.getDefaultInstance()))
          .toIterable()
          .hasSize(3);
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }

    assertThat(heldLock).hasSizeGreaterThan(1).containsOnly(false);
  }

  /** Relays each call to itself, and responds to the relayed one as its owner. */
  private final class Shard extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void readLog(ReadLogRequest request, StreamObserver<ReadLogResponse> call) {
      if (request.equals(AT_OWNER)) {
        for (int i = 0; i < 3; i++) {
          call.onNext(ReadLogResponse.getDefaultInstance());
        }
        call.onCompleted();
        return;
      }
      StreamRelay<ReadLogRequest, ReadLogResponse> relay =
          new StreamRelay<>((ServerCallStreamObserver<ReadLogResponse>) call);
      ClientCall<ReadLogRequest, ReadLogResponse> toOwner =
          new SimpleForwardingClientCall<>(
              channel.newCall(AdminServiceGrpc.getReadLogMethod(), CallOptions.DEFAULT)) {
            @Override
            public void request(int messages) {
              heldLock.add(Thread.holdsLock(relay));
              super.request(messages);
            }
          };
      ClientCalls.asyncServerStreamingCall(toOwner, AT_OWNER, relay);
    }
  }
}
