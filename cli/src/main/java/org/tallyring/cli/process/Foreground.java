package org.tallyring.cli.process;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.error.Errors;

/**
 * Runs a server until the process is signalled (Ctrl-C, SIGTERM), and keeps the process alive until
 * the server has shut down cleanly.
 *
 * <p>The JVM exits when its shutdown hooks return, regardless of other threads. So the hook only
 * wakes the main thread, which closes the server, and waits for it. After a signal the JVM would
 * exit with that signal's code, so the hook halts it with 0 if the shutdown was clean.
 */
public final class Foreground {

  /** A longer shutdown is aborted. No data is lost, but the next start takes a little longer. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(20);

  private final CountDownLatch stopRequested = new CountDownLatch(1);
  private final CountDownLatch stopped = new CountDownLatch(1);

  private final Duration shutdownTimeout;
  private volatile boolean stoppedCleanly;
  private volatile @Nullable Exception stopFailure;

  private Foreground(Duration shutdownTimeout) {
    this.shutdownTimeout = shutdownTimeout;
  }

  /** Waits for a shutdown signal, then closes the server. */
  public static void run(AutoCloseable server) {
    run(server, new CompletableFuture<>());
  }

  /**
   * As {@link #run(AutoCloseable)}, for a server that can fail. A failure ends the process, so that
   * its supervisor restarts it.
   *
   * @param end completes exceptionally when the server has failed
   * @throws CliException if the server has failed
   */
  public static void run(AutoCloseable server, CompletableFuture<Void> end) {
    run(server, Duration.ZERO, end);
  }

  /**
   * As {@link #run(AutoCloseable, CompletableFuture)}, for a server that has work to finish before
   * it stops.
   *
   * @param drainTimeout the time for that work, which is added to the shutdown timeout
   */
  public static void run(AutoCloseable server, Duration drainTimeout, CompletableFuture<Void> end) {
    Foreground foreground = new Foreground(SHUTDOWN_TIMEOUT.plus(drainTimeout));
    Runtime.getRuntime().addShutdownHook(new Thread(foreground::onShutdown, "stop"));
    end.whenComplete((done, failure) -> foreground.stopRequested.countDown());
    try {
      foreground.stopRequested.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (end.isCompletedExceptionally()) {
      foreground.stopped.countDown();
      throw causeOf(end);
    }
    try {
      server.close();
      foreground.stoppedCleanly = true;
    } catch (Exception e) {
      foreground.stopFailure = e;
      throw new IllegalStateException("the server did not stop cleanly", e);
    } finally {
      foreground.stopped.countDown();
    }
  }

  private static RuntimeException causeOf(CompletableFuture<Void> failed) {
    Throwable cause = Errors.unwrap(failed.handle((done, failure) -> failure).join());
    return cause instanceof CliException || cause instanceof ConnectorException
        ? (RuntimeException) cause
        : CliException.failed(
            "stopped after a failure: " + cause + ". Check the log, then start it again", cause);
  }

  /** Supervisors take the signal's own code for a server that was stopped during its start. */
  private static void fail(String message) {
    System.err.println("tally: " + message);
    Runtime.getRuntime().halt(ExitCode.FAILED);
  }

  private void onShutdown() {
    stopRequested.countDown();
    try {
      if (!stopped.await(shutdownTimeout.toMillis(), TimeUnit.MILLISECONDS)) {
        fail("did not stop within " + shutdownTimeout.toSeconds() + " s; exiting anyway");
      } else if (stopFailure != null) {
        fail("the server did not stop cleanly: " + stopFailure);
      } else if (stoppedCleanly) {
        System.out.flush();
        System.err.flush();
        Runtime.getRuntime().halt(ExitCode.DONE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
