package org.tallyring.shardserver.environment;

import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.loop.LoggingScheduler;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.memory.StateMemory;

/**
 * The environment of a real process: platform threads and the JVM's monotonic clock.
 *
 * @param onNewLoop gets each loop, so that admission control can watch its queue
 */
public record SystemEnvironment(ShardClock clock, StateMemory memory, Consumer<Executor> onNewLoop)
    implements Environment {

  private static final ScheduledThreadPoolExecutor TIMER =
      LoggingScheduler.daemon("shard-timeouts");

  static {
    // Most timeouts are cancelled, and would retain their results until they are due.
    TIMER.setRemoveOnCancelPolicy(true);
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public RandomGenerator random() {
    return new SecureRandom();
  }

  @Override
  public ScheduledExecutorService timer() {
    return TIMER;
  }

  @Override
  public ScheduledExecutorService newScheduler(String name) {
    return new LoggingScheduler(1, task -> new Thread(task, name));
  }

  @Override
  public ExecutorService newLoop(String name) {
    Loop loop = new Loop(name);
    onNewLoop.accept(loop);
    return loop;
  }

  @Override
  public ExecutorService newPool(String name, int threads) {
    return Executors.newFixedThreadPool(threads, task -> new Thread(task, name));
  }
}
