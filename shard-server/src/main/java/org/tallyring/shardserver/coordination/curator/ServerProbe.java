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
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.client.ConnectStringParser;

/**
 * Checks a ZooKeeper server with the {@code srvr} command, which waits for no disk and no quorum.
 */
final class ServerProbe {

  enum Status {
    FOLLOWING,
    /** The leader, an observer or a single server. */
    SERVING,
    /** Stopped, or without a quorum. */
    UNAVAILABLE,
    /** Paused or partitioned. */
    SILENT
  }

  static final Executor THREADS =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setDaemon(true).setNameFormat("zookeeper-probe-%d").build());

  private static final int TIMEOUT_MILLIS = 3_000;
  private static final long MIN_REUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(40);
  private static final long MAX_REUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final Map<InetSocketAddress, CompletableFuture<Status>> RECENT =
      new ConcurrentHashMap<>();

  private ServerProbe() {}

  /**
   * A probe can cost a TLS handshake. So all sessions of a process share one, and reuse its result
   * the longer it took.
   */
  static CompletableFuture<Status> check(InetSocketAddress server) {
    CompletableFuture<Status> result = new CompletableFuture<>();
    CompletableFuture<Status> recent = RECENT.putIfAbsent(server, result);
    if (recent != null) {
      return recent.copy();
    }
    THREADS.execute(
        () -> {
          long start = System.nanoTime();
          result.complete(send(server));
          LockSupport.parkNanos(
              Math.min(MAX_REUSE_NANOS, MIN_REUSE_NANOS + 2 * (System.nanoTime() - start)));
          RECENT.remove(server);
        });
    return result.copy();
  }

  /** Whether each server of a connect string is serving, by address. */
  static CompletableFuture<Map<String, Boolean>> checkAll(String connectString) {
    Map<String, CompletableFuture<Status>> probes = new TreeMap<>();
    for (InetSocketAddress server : new ConnectStringParser(connectString).getServerAddresses()) {
      // The constructor resolves the name, which can block.
      probes.put(
          HostAndPort.fromParts(server.getHostString(), server.getPort()).toString(),
          CompletableFuture.supplyAsync(
                  () -> new InetSocketAddress(server.getHostString(), server.getPort()), THREADS)
              .thenCompose(ServerProbe::check)
              .completeOnTimeout(Status.SILENT, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS));
    }
    return CompletableFuture.allOf(probes.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done ->
                Maps.transformValues(
                    probes,
                    probe -> probe.join() == Status.SERVING || probe.join() == Status.FOLLOWING));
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
