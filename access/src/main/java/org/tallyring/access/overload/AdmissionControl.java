package org.tallyring.access.overload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.tallyring.proto.thread.TimerThread;

/**
 * Runs the {@linkplain CallQueue queues} of calls on real threads. The servers of a process share
 * one, because they share its cores. Thread-safe.
 */
public final class AdmissionControl {
  /** A task that waits this long for a thread has queued. */
  private static final Duration TICK = Duration.ofMillis(25);

  // After a silence, which may be a pause of the process, the calls of that time arrive together.
  private static final long SILENCE_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MAX_CATCH_UP_NANOS = Duration.ofSeconds(3).toNanos();

  /** Three nodes together still let 1,000 callers wait. */
  private static final int NODE_SURGE_CALLS = 400;

  private static final AdmissionControl OF_PROCESS = new AdmissionControl();

  /** Receives the decision on a call, once, on any thread. Neither method may block or throw. */
  interface Applicant {
    void start();

    void reject();
  }

  private final TimerThread timer = new TimerThread("admission-control");
  private final AtomicInteger unread = new AtomicInteger();
  private final QueueProbes probes = new QueueProbes();
  private final OverloadEpisodes episodes = new OverloadEpisodes(System::nanoTime);

  /** Collected under the lock, and announced after it. */
  @GuardedBy("this")
  private List<Runnable> decisions = new ArrayList<>();

  @GuardedBy("this")
  private final CallQueue<Applicant> queue =
      new CallQueue<>(call -> decide(call::start), call -> decide(call::reject));

  /** Scans have their own limit, so that a slow one does not throttle the short calls. */
  @GuardedBy("this")
  private final CallQueue<Applicant> scans =
      new CallQueue<>(call -> decide(call::start), call -> decide(call::reject));

  @GuardedBy("this")
  private boolean ticking;

  @GuardedBy("this")
  private long activeAt = System.nanoTime();

  @GuardedBy("this")
  private long caughtUpAt = activeAt;

  private final AtomicBoolean rangesBehind = new AtomicBoolean();
  private final AtomicBoolean scansBehind = new AtomicBoolean();

  private AdmissionControl() {}

  public static AdmissionControl ofProcess() {
    return OF_PROCESS;
  }

  /**
   * Measures the queueing delay of an executor that does the work of calls.
   *
   * @return stops measuring; needless if the executor rejects tasks after its shutdown
   */
  public Runnable watch(Executor executor) {
    return probes.add(executor);
  }

  /** Reports a queueing delay that no probe shows: that of the ranges of any shard. */
  public void rangesAreBehind() {
    rangesBehind.set(true);
  }

  /** Reports a queueing delay that no probe shows: that of one namespace's scans. */
  public void scansAreBehind() {
    scansBehind.set(true);
  }

  /**
   * Declares the process one of at least three nodes. They share the callers, and must each detect
   * a surge before the connections of all three have used up their callers' timeouts.
   */
  public synchronized void shareCallersWithOtherNodes() {
    queue.setSurgeCalls(NODE_SURGE_CALLS);
    scans.setSurgeCalls(NODE_SURGE_CALLS);
  }

  /** Counts the accepted connections that wait for an event loop. Each will bring a call. */
  public AtomicInteger unreadConnections() {
    return unread;
  }

  /** Describes the overload, if calls were rejected in the last seconds. */
  public Optional<String> problem() {
    return episodes.current();
  }

  OverloadEpisodes episodes() {
    return episodes;
  }

  /** Adds a call, and returns the action that ends it. */
  Runnable enter(String namespace, CallClass kind, Applicant applicant) {
    CallQueue.Call<Applicant> call;
    List<Runnable> decided;
    synchronized (this) {
      noteActivity();
      call = queueOf(kind).add(namespace, kind, applicant);
      if (!ticking && queueOf(kind).needsTicks()) {
        ticking = true;
        var unused = timer.schedule(this::tick, TICK);
      }
      decided = takeDecisions();
    }
    decided.forEach(Runnable::run);
    return () -> end(kind, call);
  }

  synchronized boolean tryReject(String namespace, CallClass kind) {
    return queueOf(kind).tryReject(namespace, kind);
  }

  /** Whether the process is in an episode of overload. */
  public synchronized boolean isShedding() {
    return queue.isShedding() || scans.isShedding();
  }

  synchronized int waiting() {
    return queue.waiting() + scans.waiting();
  }

  synchronized int limit() {
    return queue.limit();
  }

  @GuardedBy("this")
  private CallQueue<Applicant> queueOf(CallClass kind) {
    return kind == CallClass.SCAN ? scans : queue;
  }

  private void end(CallClass kind, CallQueue.Call<Applicant> call) {
    List<Runnable> decided;
    synchronized (this) {
      queueOf(kind).end(call);
      decided = takeDecisions();
    }
    decided.forEach(Runnable::run);
  }

  private void tick() {
    boolean tasksQueued = probes.sample();
    List<Runnable> decided;
    synchronized (this) {
      ticking = queue.needsTicks() || scans.needsTicks();
      if (ticking) {
        var unused = timer.schedule(this::tick, TICK);
      }
      noteActivity();
      if (activeAt - caughtUpAt < 0) {
        queue.forgetGrowth();
        scans.forgetGrowth();
      }
      queue.tick(rangesBehind.getAndSet(false) || tasksQueued, /* yields= */ false, unread.get());
      scans.tick(
          scansBehind.getAndSet(false) || tasksQueued,
          /* yields= */ queue.isShedding(),
          unread.get());
      decided = takeDecisions();
    }
    decided.forEach(Runnable::run);
  }

  @GuardedBy("this")
  private void noteActivity() {
    long now = System.nanoTime();
    if (now - activeAt > SILENCE_NANOS) {
      caughtUpAt = now + Math.min(now - activeAt, MAX_CATCH_UP_NANOS);
    }
    activeAt = now;
  }

  private synchronized void decide(Runnable decision) {
    decisions.add(decision);
  }

  @GuardedBy("this")
  private List<Runnable> takeDecisions() {
    if (decisions.isEmpty()) {
      return List.of();
    }
    List<Runnable> taken = decisions;
    decisions = new ArrayList<>();
    return taken;
  }
}
