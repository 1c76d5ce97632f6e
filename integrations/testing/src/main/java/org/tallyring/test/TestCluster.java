package org.tallyring.test;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Random;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext.Store.CloseableResource;

/** An in-memory cluster. Its data survives restarts and is discarded with this object. */
@SuppressWarnings("deprecation") // JUnit before 5.13 closes only a CloseableResource.
final class TestCluster implements TallyringCluster, CloseableResource, AutoCloseable {

  /** Below Linux's ephemeral ports, so that an outgoing connection cannot take ours. */
  private static final int LOWEST_PORT = 20_000;

  private static final int HIGHEST_PORT = 31_000;

  private final int port;
  private final IntFunction<AutoCloseable> starter;
  private @Nullable AutoCloseable running;

  private TestCluster(int port, IntFunction<AutoCloseable> starter) {
    this.port = port;
    this.starter = starter;
  }

  /** Starts a cluster, and returns when it accepts writes and serves reads. */
  static TestCluster start() {
    TestCluster cluster = new TestCluster(freePort(), newStarter());
    cluster.startAgain();
    return cluster;
  }

  @Override
  public synchronized void startAgain() {
    if (running != null) {
      return;
    }
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    // Libraries load their services through the context class loader.
    thread.setContextClassLoader(starter.getClass().getClassLoader());
    try {
      running = starter.apply(port);
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  @SuppressWarnings("unchecked")
  private static IntFunction<AutoCloseable> newStarter() {
    try {
      Constructor<?> constructor =
          ClusterLibraries.loaderOfThisJvm()
              .loadClass("org.tallyring.test.cluster.ClusterStart")
              .getConstructor();
      return (IntFunction<AutoCloseable>) constructor.newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the tallyring-test jar is incomplete; download it again", e);
    }
  }

  private static int freePort() {
    Random random = new Random();
    for (int attempt = 0; attempt < 200; attempt++) {
      int port = LOWEST_PORT + random.nextInt(HIGHEST_PORT - LOWEST_PORT);
      // One port for the aggregator and one for the shard.
      if (isFree(port) && isFree(port + 1)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "cannot find two consecutive free ports between %d and %d"
            .formatted(LOWEST_PORT, HIGHEST_PORT));
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  /** The aggregator's address. */
  String address() {
    return "127.0.0.1:" + port;
  }

  @Override
  public synchronized void stop() {
    AutoCloseable stopping = running;
    running = null;
    if (stopping == null) {
      return;
    }
    try {
      stopping.close();
    } catch (Exception e) {
      throw new IllegalStateException("cannot stop the cluster on port " + port, e);
    }
  }

  @Override
  public void close() {
    stop();
  }
}
