package org.tallyring.shardserver.simulation;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.random.RandomGenerator;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.memory.HeapMonitor;
import org.tallyring.shardserver.memory.StateMemory;

/** A process with its own clocks, threads and memory budget, which can pause and exit. */
final class SimulatedProcess implements Environment {
  /** How far a wall clock may be ahead of the true time. */
  static final int MAX_SKEW_MILLIS = 20;

  private static final long HEAP_BYTES = 4L << 30;

  final String name;
  final Timeline timeline;
  private final List<SimulatedThread> threads = new CopyOnWriteArrayList<>();
  private final Map<SimulatedProcess, Link> links = new ConcurrentHashMap<>();
  private final int skewMillis;
  private final StateMemory memory;
  private final SimulatedThread timer;
  private final ShardClock clock;
  private long clockBase;
  private long clockBaseAt;
  private double clockSpeed = 1;
  private long pausedUntil;
  private boolean exited;

  SimulatedProcess(Timeline timeline, String name) {
    this.timeline = timeline;
    this.name = name;
    clockBase = timeline.random.nextLong();
    skewMillis = timeline.random.nextInt(MAX_SKEW_MILLIS);
    memory = new StateMemory(new HeapMonitor(HEAP_BYTES, HEAP_BYTES, () -> {}, this::nanos));
    timer = newThread();
    clock =
        new ShardClock(
            () ->
                Instant.ofEpochMilli(
                    timeline.millis() + skewMillis + timeline.clockErrors.getOrDefault(name, 0L)),
            this::nanos);
  }

  Link linkTo(SimulatedProcess receiver) {
    return links.computeIfAbsent(receiver, absent -> new Link(timeline));
  }

  List<SimulatedThread> threads() {
    return threads;
  }

  /** Stops all threads for a while. The clocks keep running. */
  void pause(Duration time) {
    pausedUntil = Math.max(pausedUntil, timeline.nanos() + time.toNanos());
  }

  long pausedUntil() {
    return pausedUntil;
  }

  /** Stops all threads for good. Messages that were sent still arrive. */
  void exit() {
    exited = true;
  }

  boolean hasExited() {
    return exited;
  }

  boolean isRunning() {
    return !exited && timeline.nanos() >= pausedUntil;
  }

  /** Sets the speed of the monotonic clock, relative to the true time. */
  void setClockSpeed(double speed) {
    clockBase = nanos();
    clockBaseAt = timeline.nanos();
    clockSpeed = speed;
  }

  /** The true time at which a timer that starts now expires. */
  long expiry(long delayNanos) {
    return timeline.nanos() + (long) Math.ceil(delayNanos / clockSpeed);
  }

  @Override
  public long nanos() {
    return clockBase + (long) ((timeline.nanos() - clockBaseAt) * clockSpeed);
  }

  @Override
  public ShardClock clock() {
    return clock;
  }

  @Override
  public RandomGenerator random() {
    return timeline.random;
  }

  @Override
  public StateMemory memory() {
    return memory;
  }

  SimulatedThread newThread() {
    SimulatedThread thread = new SimulatedThread(this);
    threads.add(thread);
    return thread;
  }

  @Override
  public ScheduledExecutorService newScheduler(String threadName) {
    return newThread();
  }

  @Override
  public ExecutorService newLoop(String threadName) {
    return newThread();
  }

  @Override
  public ExecutorService newPool(String threadName, int size) {
    return newThread();
  }

  @Override
  public ScheduledExecutorService timer() {
    return timer;
  }
}
