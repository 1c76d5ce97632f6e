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

/** A cluster, whose data goes away with it. */
@SuppressWarnings("deprecation") // JUnit before 5.13 closes nothing else.
final class TestCluster implements TallyringCluster, CloseableResource, AutoCloseable {

  /**
   * Below the ports that Linux gives to outgoing connections, any of which could take one of ours.
   */
  private static final int LOWEST_PORT = 20_000;

  private static final int HIGHEST_PORT = 31_000;

  private final int port;
  private final IntFunction<AutoCloseable> starter;
  private @Nullable AutoCloseable running;

  private TestCluster(int port, IntFunction<AutoCloseable> starter) {
    this.port = port;
    this.starter = starter;
  }

  /** Starts one; returns when it can be recorded to and read from. */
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
    // Libraries look for their parts there.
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
      // The aggregator's and the shard's.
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

  /** Where the aggregator answers. */
  String address() {
    return "127.0.0.1:" + port;
  }

  @Override
  public synchronized void stop() {
    AutoCloseable ending = running;
    running = null;
    if (ending == null) {
      return;
    }
    try {
      ending.close();
    } catch (Exception e) {
      throw new IllegalStateException("cannot stop the cluster on port " + port, e);
    }
  }

  @Override
  public void close() {
    stop();
  }
}
