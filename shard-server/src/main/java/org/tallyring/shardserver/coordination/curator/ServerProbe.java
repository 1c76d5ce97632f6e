package org.tallyring.shardserver.coordination.curator;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Maps;
import com.google.common.net.HostAndPort;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.zookeeper.client.ConnectStringParser;

/**
 * Checks a ZooKeeper server with the {@code srvr} command, which waits for no disk and no quorum.
 */
public final class ServerProbe {

  /** The state of a server. */
  public enum Status {
    FOLLOWING,
    /** The leader, an observer or a single server. */
    SERVING,
    /** Stopped, or without a quorum. */
    UNAVAILABLE,
    /** Paused or partitioned. */
    SILENT;

    boolean serves() {
      return this == FOLLOWING || this == SERVING;
    }
  }

  static final Executor THREADS =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setDaemon(true).setNameFormat("zookeeper-probe-%d").build());

  private static final int TIMEOUT_MILLIS = 3_000;
  private static final long MIN_REUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(40);
  private static final long MAX_REUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final Map<InetSocketAddress, CompletableFuture<Status>> RECENT =
      new ConcurrentHashMap<>();

  /** The servers in this process. */
  private static final Map<HostAndPort, Supplier<Status>> LOCAL = new ConcurrentHashMap<>();

  private ServerProbe() {}

  /**
   * Replaces the probes of a server that runs in this process. Sessions then find it first, so
   * another node's failure does not disconnect them.
   *
   * @param host as in connect strings
   */
  public static void addLocal(String host, int port, Supplier<Status> status) {
    LOCAL.put(HostAndPort.fromParts(host, port), status);
  }

  static Optional<Status> ofLocal(InetSocketAddress server) {
    return Optional.ofNullable(LOCAL.get(address(server))).map(Supplier::get);
  }

  private static HostAndPort address(InetSocketAddress server) {
    return HostAndPort.fromParts(server.getHostString(), server.getPort());
  }

  /**
   * A probe can cost a TLS handshake. So all sessions of a process share one, and reuse a failure
   * the longer it took. An old success would send them to a server that has just lost its quorum.
   */
  static CompletableFuture<Status> check(InetSocketAddress server) {
    Optional<Status> local = ofLocal(server);
    if (local.isPresent()) {
      return CompletableFuture.completedFuture(local.get());
    }
    CompletableFuture<Status> result = new CompletableFuture<>();
    CompletableFuture<Status> recent = RECENT.putIfAbsent(server, result);
    if (recent != null) {
      return recent.copy();
    }
    THREADS.execute(() -> {
      long start = System.nanoTime();
      result.complete(send(server));
      long backoff = LOCAL.isEmpty() ? 2 * (System.nanoTime() - start) : MAX_REUSE_NANOS;
      LockSupport.parkNanos(
          Math.min(MAX_REUSE_NANOS, MIN_REUSE_NANOS + (result.join().serves() ? 0 : backoff)));
      RECENT.remove(server);
    });
    return result.copy();
  }

  /** The addresses of the servers in this process that are serving. */
  static Set<String> servingLocally() {
    return Maps.filterValues(LOCAL, status -> status.get().serves()).keySet().stream()
        .map(HostAndPort::toString)
        .collect(Collectors.toSet());
  }

  /** Whether each server of a connect string is serving, by address. Skips those known to be. */
  static CompletableFuture<Map<String, Boolean>> checkAll(
      String connectString, Set<String> serving) {
    Map<String, CompletableFuture<Status>> probes = new TreeMap<>();
    for (InetSocketAddress server : new ConnectStringParser(connectString).getServerAddresses()) {
      String address = address(server).toString();
      if (serving.contains(address)) {
        probes.put(address, CompletableFuture.completedFuture(Status.SERVING));
        continue;
      }
      // The constructor resolves the name, which can block.
      probes.put(
          address,
          CompletableFuture.supplyAsync(
                  () -> new InetSocketAddress(server.getHostString(), server.getPort()), THREADS)
              .thenCompose(ServerProbe::check)
              .completeOnTimeout(Status.SILENT, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS));
    }
    return CompletableFuture.allOf(probes.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> Maps.transformValues(probes, probe -> probe.join().serves()));
  }

  /** A server that does not allow the command counts as serving. */
  static Status send(InetSocketAddress server) {
    try (Socket socket = new Socket()) {
      socket.connect(server, TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.setTcpNoDelay(true);
      Socket stream = ZooKeeperTls.secureIfEnabled(socket, server);
      stream.getOutputStream().write("srvr".getBytes(US_ASCII));
      String response = new String(stream.getInputStream().readNBytes(4_096), US_ASCII);
      if (response.contains("Mode: follower")) {
        return Status.FOLLOWING;
      }
      return response.isEmpty() || response.contains("not currently serving")
          ? Status.UNAVAILABLE
          : Status.SERVING;
    } catch (SocketTimeoutException e) {
      return Status.SILENT;
    } catch (IOException | RuntimeException e) {
      return Status.UNAVAILABLE;
    }
  }
}
