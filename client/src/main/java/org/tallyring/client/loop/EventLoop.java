package org.tallyring.client.loop;

import java.util.concurrent.CompletableFuture;
import org.tallyring.transport.round.Scheduler;

/**
 * A single thread and its clock. State that is confined to one loop needs no locks, and a manual
 * clock makes timeout tests deterministic.
 *
 * <p>Tasks run one at a time, in submission order. All methods may be called from any thread. A
 * task that throws is logged as a bug, and stops the loop only after {@link #stopOnFailure}. After
 * {@link #close()}, tasks are dropped silently, because network responses may still arrive.
 */
public interface EventLoop extends Scheduler, AutoCloseable {

  /** Queues a task. */
  @Override
  void execute(Runnable task);

  /** The loop's monotonic clock in nanoseconds, from an arbitrary origin. */
  long nanoTime();

  /**
   * Makes the loop drop all tasks once one has thrown, because its state may then be inconsistent.
   *
   * @return completes with what the task threw, or when the loop's thread dies. No task runs after
   *     that, so its dependents may use the state that is confined to the loop
   */
  default CompletableFuture<Throwable> stopOnFailure() {
    return new CompletableFuture<>();
  }

  /** Throws the failure of a future in a task, because a future swallows what its stages throw. */
  default void supervise(CompletableFuture<?> stages) {
    var _ =
        stages.whenComplete((result, failure) -> {
          if (failure != null) {
            execute(stages::join);
          }
        });
  }

  /** Drops the queued tasks and stops accepting new ones. */
  @Override
  void close();
}
