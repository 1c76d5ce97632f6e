package org.tallyring.client;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.client.recording.MetricCatalog;
import org.tallyring.client.recording.Recorder;
import org.tallyring.client.recording.RecordingSettings;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.thread.DaemonThreads;
import org.tallyring.transport.thread.TimerThread;

/**
 * Owns the threads, connections and recorders of a client, and flushes and closes them.
 *
 * <p>If a task of the loop throws or its thread dies, the client stops for good, and fails all its
 * work. Sequence numbers may then be inconsistent, so continuing could lose increments silently.
 * Thread-safe.
 *
 * <p>After such a stop, an increment that was sent fails as in doubt, and all others with INTERNAL.
 * If the loop is only blocked, for example by a log appender, increments get no outcome until it
 * resumes, but reads, quota calls and health checks still end shortly after their timeout.
 *
 * <p>Closing waits for the client's threads, so that an application server can unload the class
 * loader. It waits at most 1 s more for a thread that is blocked in a callback or a DNS lookup.
 * Netty's shared {@code globalEventExecutor} ends about 1 s later.
 */
final class ClientRuntime implements AutoCloseable {

  /** How long the JVM's exit waits for each step of reporting, after the exit timeout. */
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(1);

  /** How long after the deadline a flush still waits for the loop. */
  private static final Duration FLUSH_GRACE = Duration.ofSeconds(10);

  private final ShardChannels channels;
  private final EventLoop loop;
  private final TimerThread timer = new TimerThread("tallyring-client-timer");
  private final CompletableFuture<TallyringException> stopped;
  private final RandomGenerator random;
  private final CallbackExecutor callbacks;
  private final FailureReporter failures;
  private final FailureLog failedOpen;
  private final FailureLog failedClosed;
  private final CircuitBreaker breaker;
  private final TopologyFeed feed;
  private final Reader reader;
  private final MetricCatalog catalog;
  private final RecordingSettings settings;
  private final Recorder recorder;
  private final Set<Recorder> sources = ConcurrentHashMap.newKeySet();
  private final Duration exitTimeout;
  private final Thread exitHook = new Thread(this::flushAtExit, "tallyring-client-exit");

  /** Starts to connect. The runtime closes the channels and the loop. */
  ClientRuntime(
      ClientSettings given, ShardChannels channels, EventLoop loop, RandomGenerator random) {
    this.channels = channels;
    this.loop = loop;
    this.random = random;
    exitTimeout = given.exitTimeout;
    stopped = loop.stopOnFailure().thenApply(ClientRuntime::stoppedBy);
    callbacks = new CallbackExecutor(loop, timer);
    Consumer<String> log = line -> callbacks.execute(() -> FailureLog.write(line));
    failures = new FailureReporter(given.onFailure, new FailureLog(loop, log), loop);
    failedOpen = new FailureLog(loop, log);
    failedClosed = new FailureLog(loop, log);
    breaker = new CircuitBreaker(loop::nanoTime);
    feed = new TopologyFeed(given.servers, channels, loop, random);
    reader =
        new Reader(given.namespace, given.deadline, feed, channels, loop, timer, callbacks, random);
    catalog = new MetricCatalog(reader::lookUpNamespace, loop);
    settings =
        new RecordingSettings(
            given.namespace,
            given.deadline,
            given.maxBytesInFlight,
            given.effectiveMaxBlock(),
            failures::report);
    recorder = new Recorder(settings, feed, catalog, channels, loop, callbacks, random);
    var _ = stopped.thenAccept(this::stop);
    feed.start();
    try {
      Runtime.getRuntime().addShutdownHook(exitHook);
    } catch (IllegalStateException exiting) {
      // A client that is created by a shutdown hook must be closed by it.
    }
  }

  /**
   * Connects in the background. The builder must not use the loop's types itself, because the JVM
   * would load them before {@link RequiredLibraries} can report a missing library.
   */
  static ClientRuntime overNetwork(ClientSettings settings) {
    Credentials credentials = settings.credentials();
    NetworkLoop loop = NetworkLoop.start("tallyring-client");
    ClientSettings.scheduleReload(credentials, loop);
    return new ClientRuntime(
        settings, ShardChannels.on(loop, credentials), loop, new SecureRandom());
  }

  private static TallyringException stoppedBy(Throwable failure) {
    Throwable cause = Errors.unwrap(failure);
    return TallyringException.definite(
        ErrorReason.ERROR_REASON_INTERNAL,
        "the client has stopped after "
            + cause
            + ". Create a new client, or restart the application",
        cause);
  }

  private void stop(TallyringException cause) {
    // First, so that health is DOWN by the time that an increment fails.
    attempt(() -> reader.stop(cause));
    recorders().forEach(each -> attempt(() -> each.stop(cause)));
  }

  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (OutOfMemoryError stillFull) {
      var _ = timer.schedule(() -> attempt(step), REPORT_TIMEOUT);
    } catch (RuntimeException | Error failure) {
      LoggerFactory.getLogger(ClientRuntime.class)
          .error("The stopped client cannot report all of its unfinished work.", failure);
    }
  }

  private Stream<Recorder> recorders() {
    return Stream.concat(Stream.of(recorder), sources.stream());
  }

  TimerThread timer() {
    return timer;
  }

  Reader reader() {
    return reader;
  }

  Recorder recorder() {
    return recorder;
  }

  CallbackExecutor callbacks() {
    return callbacks;
  }

  int scale(String metric) {
    return catalog.scale(metric);
  }

  CircuitBreaker breaker() {
    return breaker;
  }

  /** The log of the quota calls that failed open, or of those that failed closed. */
  FailureLog undecided(boolean open) {
    return open ? failedOpen : failedClosed;
  }

  /** The ids of the ranges to which a recorder cannot write. */
  Set<Integer> stalledRanges() {
    return recorders().flatMap(each -> each.stalledRanges().stream()).collect(Collectors.toSet());
  }

  Recorder openSource() {
    Recorder source =
        new Recorder(settings.forSource(), feed, catalog, channels, loop, callbacks, random);
    sources.add(source);
    if (stopped.isDone()) {
      source.stop(stopped.join());
    }
    return source;
  }

  void closeSource(Recorder source) {
    requireOtherThread("close");
    if (sources.contains(source)) {
      awaitOutcomes(source, source.close());
      sources.remove(source);
      awaitReports();
    }
  }

  /** Blocks until a recorder's increments have outcomes, and these are reported. */
  void flush(Recorder flushed) {
    requireOtherThread("flush");
    awaitOutcomes(flushed, flushed.flush());
    awaitReports();
  }

  /**
   * Waits for the loop, which ends every increment by its deadline unless it is blocked. The grace
   * is a second timer, so that after a pause of this process the loop still comes first.
   */
  private void awaitOutcomes(Recorder of, CompletableFuture<?> outcomes) {
    timer.onTimeout(
        outcomes,
        settings.deadline(),
        () -> timer.onTimeout(outcomes, FLUSH_GRACE, () -> outcomes.cancel(false)));
    try {
      outcomes.join();
    } catch (CancellationException late) {
      throw TallyringException.inDoubt(
          of.waiting()
              + " increments have no outcome after their deadline, because the thread"
              + " tallyring-client is blocked. A thread dump shows where");
    }
  }

  /** Like a join, it defers an interrupt, because callers rely on the reports being complete. */
  private void awaitReports() {
    boolean interrupted = false;
    while (true) {
      try {
        failures.awaitQueued();
        callbacks.awaitQueued();
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void requireOtherThread(String call) {
    if (callbacks.isCallbackThread() || failures.isListenerThread()) {
      throw new IllegalStateException(
          call
              + " cannot be called from a client callback, because it waits for callbacks; call it from another thread");
    }
  }

  /**
   * Flushes for the exit timeout, and then fails the rest. The client stays open, because the
   * application's own shutdown hooks run concurrently and may still use it. The rows of a source do
   * not fail, because the next run reads them again.
   */
  void flushAtExit() {
    long startedAt = loop.nanoTime();
    CompletableFuture<?>[] flushes =
        recorders().map(Recorder::flush).toArray(CompletableFuture<?>[]::new);
    await(CompletableFuture.allOf(flushes), exitTimeout);
    await(recorder.abort(startedAt, "before the JVM exited"), REPORT_TIMEOUT);
    awaitReportsAtExit();
    logPending();
    awaitReportsAtExit();
  }

  private void logPending() {
    failures.logPending();
    failedOpen.flush();
    failedClosed.flush();
  }

  private void awaitReportsAtExit() {
    await(
        CompletableFuture.runAsync(
            this::awaitReports, task -> new Thread(task, exitHook.getName()).start()),
        REPORT_TIMEOUT);
  }

  private static void await(CompletableFuture<?> step, Duration timeout) {
    try {
      step.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException | InterruptedException unfinished) {
      // The next step reports what is left.
    }
  }

  @Override
  public void close() {
    requireOtherThread("close");
    reader.stopAccepting();
    try {
      sources.forEach(this::closeSource);
      awaitOutcomes(recorder, recorder.close());
    } catch (TallyringException blocked) {
      // The loop must stay open, so that it can end the increments when it resumes.
      ThreadFactory closer = new DaemonThreads("tallyring-client-close");
      var _ =
          CompletableFuture.allOf(
                  recorders().map(Recorder::close).toArray(CompletableFuture<?>[]::new))
              .thenRunAsync(this::release, task -> closer.newThread(task).start());
      throw blocked;
    }
    release();
  }

  private void release() {
    reader.close();
    awaitReports();
    logPending();
    awaitReports();
    feed.close();
    failures.close();
    callbacks.close();
    channels.close();
    loop.close();
    timer.close();
    try {
      Runtime.getRuntime().removeShutdownHook(exitHook);
    } catch (IllegalStateException exiting) {
      // The hook has nothing left to flush.
    }
  }
}
