package org.tallyring.aggregator.fake;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** {@link FakeShards} on loopback ports. */
public final class TcpShards implements AutoCloseable {

  /** Methods that a test has replaced, in all shards. */
  public final StubbedCalls stubs = new StubbedCalls();

  private final FakeShards shards;
  private final Map<String, Server> servers = new LinkedHashMap<>();
  private final List<String> addresses = new ArrayList<>();

  /** Starts a server for each shard. */
  public TcpShards(FakeShards shards, String... shardIds) throws IOException {
    this.shards = shards;
    for (String shardId : shardIds) {
      ServerBuilder<?> builder =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .directExecutor();
      for (BindableService service : shards.services(shardId)) {
        builder.addService(service);
      }
      Server server = builder.intercept(stubs).build().start();
      servers.put(shardId, server);
      addresses.add("127.0.0.1:" + server.getPort());
      shards.join(shardId, "127.0.0.1:" + server.getPort());
    }
  }

  public List<String> addresses() {
    return List.copyOf(addresses);
  }

  /** Simulates a crash: closes the shard's connections and removes it from the topology. */
  public void kill(String shardId) {
    stop(shardId);
    shards.leave(shardId);
  }

  /** Closes a shard's connections without updating the topology. */
  public void stop(String shardId) {
    Server server = servers.remove(shardId);
    if (server != null) {
      server.shutdownNow();
    }
  }

  @Override
  public void close() {
    servers.values().forEach(Server::shutdownNow);
  }
}
