package org.tallyring.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc.TopologyServiceBlockingStub;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.transport.credential.ShownToken;

/** A running command continues with a replaced token file once its old token is revoked. */
final class TokenRenewalTest {

  private final Path tokenFile;
  private final Server server;
  private final ServerConnection connection;
  private final TopologyServiceBlockingStub stub;
  private volatile String valid = "old";

  TokenRenewalTest(@TempDir Path directory) throws IOException {
    tokenFile = Files.writeString(directory.resolve("token"), valid);
    Service service = new Service();
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(service)
            .intercept(service)
            .build()
            .start();
    connection =
        ServerConnection.to(
            new HostPort("127.0.0.1", server.getPort()),
            Timeouts.of(Duration.ofSeconds(30)),
            new Login(false, null, null, null, tokenFile, null));
    stub = TopologyServiceGrpc.newBlockingStub(connection.channel());
  }

  @AfterEach
  void close() {
    connection.close();
    server.shutdownNow();
  }

  @Test
  void callsSwitchWhenTheOldTokenIsRejected() throws IOException {
    Files.writeString(tokenFile, "new");
    assertThat(connection.topology().getCluster()).isEqualTo("old");
    valid = "new";
    assertThat(connection.topology().getCluster()).isEqualTo("new");

    valid = "third";
    assertThatThrownBy(this::callWithRetries).isInstanceOf(ConnectorException.class);
    Files.writeString(tokenFile, valid);
    assertThat(callWithRetries().getTopology().getCluster()).isEqualTo("third");
  }

  @Test
  void aStreamResumesWithTheNewToken() throws IOException {
    Files.writeString(tokenFile, "new");
    List<String> tokens = new ArrayList<>();

    connection.follow(
        () -> stub.watchTopology(WatchTopologyRequest.getDefaultInstance()),
        message -> tokens.add(message.getTopology().getCluster()),
        outage -> tokens.add("outage"));

    assertThat(tokens).containsExactly("old", "new");
  }

  private GetTopologyResponse callWithRetries() {
    return connection.callWithin(
        Duration.ofMinutes(1),
        stub,
        rpc -> rpc.getTopology(GetTopologyRequest.getDefaultInstance()),
        outage -> {});
  }

  /** Returns the valid token as the cluster's name. It revokes the first one during a stream. */
  private final class Service extends TopologyServiceGrpc.TopologyServiceImplBase
      implements ServerInterceptor {

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      if (("Bearer " + valid).equals(headers.get(ShownToken.AUTHORIZATION))) {
        return next.startCall(call, headers);
      }
      call.close(Status.UNAUTHENTICATED, new Metadata());
      return new ServerCall.Listener<>() {};
    }

    @Override
    public void getTopology(GetTopologyRequest request, StreamObserver<GetTopologyResponse> call) {
      call.onNext(GetTopologyResponse.newBuilder().setTopology(topology()).build());
      call.onCompleted();
    }

    @Override
    public void watchTopology(
        WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> call) {
      call.onNext(WatchTopologyResponse.newBuilder().setTopology(topology()).build());
      if (valid.equals("old")) {
        valid = "new";
        call.onError(Status.UNAUTHENTICATED.asException());
      } else {
        call.onCompleted();
      }
    }

    private Topology topology() {
      return Topology.newBuilder().setCluster(valid).build();
    }
  }
}
