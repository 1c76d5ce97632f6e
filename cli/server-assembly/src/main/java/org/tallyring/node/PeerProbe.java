package org.tallyring.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.loop.LoggingScheduler;
import org.tallyring.shardserver.shard.Health;
import org.tallyring.shardserver.shard.ShardHealth;

/**
 * Reports the peers that a starting node waits for and cannot connect to. It probes only during a
 * long wait, because a peer may log a connection that ends without a request. Thread-safe.
 */
final class PeerProbe implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(PeerProbe.class);

  private static final int INTERVAL_SECONDS = 10;
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  /** A port of another server, whose name is for messages. */
  record Peer(String name, String host, int port) {

    /** Parses the {@code HOST:PORT} of a registration. */
    static Peer at(String name, String address) {
      int colon = address.lastIndexOf(':');
      return new Peer(
          name, address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }
  }

  private final ScheduledExecutorService timer = LoggingScheduler.daemon("peer-probe");
  private volatile Wait current = new Wait(CompletableFuture.completedFuture(null), List::of);

  private static final class Wait {
    final CompletableFuture<?> end;
    final Supplier<List<Peer>> peers;
    volatile String unreachable = "";

    Wait(CompletableFuture<?> end, Supplier<List<Peer>> peers) {
      this.end = end;
      this.peers = peers;
    }
  }

  /** Probes the peers until a step of the start ends. The steps must not overlap. */
  void watch(CompletableFuture<?> end, Supplier<List<Peer>> peers) {
    Wait wait = new Wait(end, peers);
    current = wait;
    var probes =
        timer.scheduleWithFixedDelay(
            () -> probe(wait), INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
    var _ = end.thenRun(() -> probes.cancel(/* mayInterruptIfRunning= */ false));
  }

  private static void probe(Wait wait) {
    String unreachable =
        wait.peers.get().stream()
            .flatMap(peer -> problem(peer).stream())
            .collect(Collectors.joining(", "));
    if (!unreachable.isEmpty() && !unreachable.equals(wait.unreachable) && !wait.end.isDone()) {
      log.info(
          "Still waiting: cannot reach {}. Start those nodes, check which address they listen on,"
              + " and open the ports in docs/guides/cluster.md",
          unreachable);
    }
    wait.unreachable = unreachable;
  }

  private static Optional<String> problem(Peer peer) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(peer.host(), peer.port()), CONNECT_TIMEOUT_MILLIS);
      return Optional.empty();
    } catch (IOException e) {
      String reason = e instanceof UnknownHostException ? "Unknown host" : e.getMessage();
      return Optional.of(
          "%s at %s:%d (%s)".formatted(peer.name(), peer.host(), peer.port(), reason));
    }
  }

  Health health() {
    Wait wait = current;
    String unreachable = wait.unreachable;
    return wait.end.isDone() || unreachable.isEmpty()
        ? ShardHealth.SERVING
        : new Health.Degraded("cannot reach " + unreachable);
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
