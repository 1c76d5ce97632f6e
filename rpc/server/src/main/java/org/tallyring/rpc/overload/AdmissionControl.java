package org.tallyring.rpc.overload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.tallyring.transport.thread.TimerThread;

/**
 * Runs the {@linkplain CallQueue queues} of calls with a clock. The servers of a process share one,
 * because they share its cores. Thread-safe.
 */
public final class AdmissionControl {
  private static final Duration TICK = Duration.ofMillis(CallQueue.TICK);

  private static final TimerThread TIMER = new TimerThread("admission-control");
  private static final AdmissionControl OF_PROCESS = new AdmissionControl();

  private final LongSupplier millis;
  private final BiConsumer<Runnable, Duration> timer;
  private final QueueProbes probes;
  private final OverloadEpisodes episodes;
  private final AtomicInteger unread = new AtomicInteger();
  private final AtomicBoolean rangesBehind = new AtomicBoolean();
  private final AtomicBoolean scansBehind = new AtomicBoolean();

  /** Collected under the lock, and announced after it. */
  private final Queue<Runnable> decisions = new ConcurrentLinkedQueue<>();

  @GuardedBy("this")
  private final CallQueue queue = new CallQueue(decisions::add);

  /** Scans have their own limit, so that a slow one does not throttle the short calls. */
  @GuardedBy("this")
  private final CallQueue scans = new CallQueue(decisions::add);

  @GuardedBy("this")
  private boolean ticking;

  @GuardedBy("this")
  private long activeAt;

  /** Uses the JVM's clock. */
  @SuppressWarnings("FutureReturnValueIgnored") // A tick is never cancelled.
  public AdmissionControl() {
    this(System::nanoTime, TIMER::schedule);
  }

  AdmissionControl(LongSupplier nanos, BiConsumer<Runnable, Duration> timer) {
    this.timer = timer;
    millis = () -> TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong());
    probes = new QueueProbes(millis);
    episodes = new OverloadEpisodes(nanos);
    activeAt = millis.getAsLong();
  }

  public static AdmissionControl ofProcess() {
    return OF_PROCESS;
  }

  /** Measures the queueing delay of an executor that does the work of calls, until it stops. */
  public void watch(Executor executor) {
    probes.add(executor);
  }

  /** Reports a queueing delay that no probe shows: that of the ranges of any shard. */
  public void rangesAreBehind() {
    rangesBehind.set(true);
  }

  /** Reports a queueing delay that no probe shows: that of one namespace's scans. */
  public void scansAreBehind() {
    scansBehind.set(true);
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

  synchronized CallQueue.State add(CallQueue.Call call) {
    advance();
    CallQueue.State state = queueOf(call.kind).add(call);
    if (!ticking) {
      scheduleTick();
    }
    return state;
  }

  void end(CallQueue.Call call, boolean left) {
    synchronized (this) {
      advance();
      queueOf(call.kind).end(call, left);
    }
    announce();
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
  private CallQueue queueOf(CallClass kind) {
    return kind == CallClass.SCAN || kind == CallClass.EXPORT ? scans : queue;
  }

  @GuardedBy("this")
  private void scheduleTick() {
    ticking = queue.needsTicks() || scans.needsTicks();
    if (ticking) {
      timer.accept(this::tick, TICK);
    }
  }

  private void tick() {
    long delay = probes.sample();
    synchronized (this) {
      scheduleTick();
      advance();
      long rangeDelay = rangesBehind.getAndSet(false) ? Long.MAX_VALUE : delay;
      long scanDelay = scansBehind.getAndSet(false) ? Long.MAX_VALUE : delay;
      queue.tick(rangeDelay, /* yields= */ false, unread.get());
      scans.tick(scanDelay, /* yields= */ queue.isShedding(), unread.get());
    }
    announce();
  }

  private void announce() {
    for (Runnable next = decisions.poll(); next != null; next = decisions.poll()) {
      next.run();
    }
  }

  @GuardedBy("this")
  private void advance() {
    long now = millis.getAsLong();
    queue.advance(now - activeAt);
    scans.advance(now - activeAt);
    activeAt = now;
  }
}
