package org.tallyring.aggregator.port;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Resources;
import com.google.gson.Gson;
import com.google.gson.reflect.TypeToken;
import io.grpc.EquivalentAddressGroup;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;

/** Tests how a stub with the shipped service config spreads its calls. */
final class Http2ConnectionsTest {

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final Set<Integer> calledPorts = ConcurrentHashMap.newKeySet();
  private final List<EquivalentAddressGroup> published = new CopyOnWriteArrayList<>();
  private final NameResolverProvider names = new Names();

  /** Resolves on request only, as gRPC's resolver for DNS does. */
  private final class Names extends NameResolverProvider {
    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      return new NameResolver() {
        private Runnable resolve = () -> {};

        @Override
        public void start(Listener2 listener) {
          resolve =
              () ->
                  listener.onResult(
                      ResolutionResult.newBuilder()
                          .setAddressesOrError(StatusOr.fromValue(List.copyOf(published)))
                          .build());
          refresh();
        }

        @Override
        public void refresh() {
          resolve.run();
        }

        @Override
        public String getServiceAuthority() {
          return "localhost";
        }

        @Override
        public void shutdown() {}
      };
    }

    @Override
    public String getDefaultScheme() {
      return "nodes";
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return 0;
    }
  }

  @AfterEach
  void stop() {
    NameResolverRegistry.getDefaultRegistry().deregister(names);
    vertx.close().await();
  }

  private int addNode() {
    HttpServer node =
        vertx
            .createHttpServer()
            .connectionHandler(new Http2Connections(vertx, Duration.ofMillis(200))::add)
            .requestHandler(request -> {
              calledPorts.add(request.localAddress().port());
              var _ =
                  request
                      .response()
                      .putHeader("content-type", "application/grpc")
                      .putHeader("grpc-status", "5")
                      .end();
            })
            .listen(0, "127.0.0.1")
            .await();
    published.add(
        new EquivalentAddressGroup(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), node.actualPort())));
    return node.actualPort();
  }

  private void callUntilAllAreCalled(ManagedChannel channel, Set<Integer> ports) {
    await()
        .pollInSameThread()
        .until(() -> {
          Throwable outcome =
              catchThrowable(() ->
                  CounterServiceGrpc.newBlockingStub(channel)
                      .record(RecordRequest.getDefaultInstance()));
          assertThat(Status.fromThrowable(outcome).getCode()).isEqualTo(Status.Code.NOT_FOUND);
          return calledPorts.equals(ports);
        });
  }

  @Test
  void aStubCallsEveryNodeAndFindsOneThatJoins() throws IOException {
    int first = addNode();
    int second = addNode();
    NameResolverRegistry.getDefaultRegistry().register(names);
    String config =
        Resources.toString(
            Resources.getResource("org/tallyring/proto/grpc_service_config.json"),
            StandardCharsets.UTF_8);
    ManagedChannel channel =
        Grpc.newChannelBuilder("nodes:///all", InsecureChannelCredentials.create())
            .defaultServiceConfig(new Gson().fromJson(config, new TypeToken<Map<String, ?>>() {}))
            .build();
    try {
      callUntilAllAreCalled(channel, Set.of(first, second));

      callUntilAllAreCalled(channel, Set.of(first, second, addNode()));
    } finally {
      channel.shutdownNow();
    }
  }
}
