package org.tallyring.client.loop;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.FastThreadLocalThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.transport.thread.DaemonThreads;

/**
 * An {@link EventLoop} whose thread also does the I/O of the channels passed to {@link #connect}.
 *
 * <p>The same thread runs a task, writes its messages together with those of the following tasks,
 * and handles the responses. With two threads, each step would need a wake-up, which costs more
 * than a batch of 100 increments.
 */
public final class NetworkLoop implements EventLoop {

  private static final Logger logger = LoggerFactory.getLogger(EventLoop.class);

  private final String name;
  private final EventLoopGroup thread;
  private final DaemonThreads daemon = new DaemonThreads(this::newThread);
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private volatile boolean stopsOnFailure;
  private volatile boolean closed;

  private NetworkLoop(String name) {
    this.name = name;
    thread = Transport.singleThread(daemon);
  }

  private Thread newThread(Runnable netty) {
    return new FastThreadLocalThread(
        () -> {
          try {
            netty.run();
          } finally {
            // Netty logs an error in its own code, and then ends the thread.
            if (!closed) {
              stop(new IllegalStateException("the thread " + name + " has died"));
            }
          }
        },
        name);
  }

  /** Starts a loop on a new daemon thread, with the system clock. */
  public static NetworkLoop start(String threadName) {
    return new NetworkLoop(threadName);
  }

  /** Runs the channel's I/O on this loop. Close the channel before the loop. */
  public NettyChannelBuilder connect(NettyChannelBuilder channel) {
    return channel.eventLoopGroup(thread).channelType(Transport.channelType());
  }

  @Override
  public void execute(Runnable task) {
    try {
      thread.execute(() -> run(task));
    } catch (RejectedExecutionException ended) {
      // The loop is closed, so the task is dropped.
    }
  }

  @Override
  public void schedule(Runnable task, Duration delay) {
    try {
      var _ = thread.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException ended) {
      // The loop is closed, so the task is dropped.
    }
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public CompletableFuture<Throwable> stopOnFailure() {
    stopsOnFailure = true;
    return failure;
  }

  /** Also waits for the end of the thread. */
  @Override
  public void close() {
    closed = true;
    var _ = thread.shutdownGracefully(0, 0, TimeUnit.NANOSECONDS);
    daemon.awaitEnd();
  }

  private void run(Runnable task) {
    if (closed || failure.isDone()) {
      return;
    }
    try {
      task.run();
    } catch (Throwable bug) {
      if (stopsOnFailure) {
        stop(bug);
      } else {
        logger.error("A task of {} failed; this is a bug, please report it.", name, bug);
      }
    }
  }

  private void stop(Throwable cause) {
    // First, because logging can fail for the same reason.
    failure.complete(cause);
    logger.error(
        "{} has stopped. Restart the application, and report this as a bug unless the cause is"
            + " a missing class or a lack of memory.",
        name,
        cause);
  }
}
