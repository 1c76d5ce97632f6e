package org.tallyring.shardserver.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.Waits;

/** Tests when a loop runs its tasks and its end-of-turn actions. */
final class LoopTest {

  private static final int SMALL = 100;

  private final Loop loop = new Loop("test");
  private final List<String> done = Collections.synchronizedList(new ArrayList<>());

  @AfterEach
  void close() {
    loop.shutdownNow();
  }

  @Test
  void endOfTurnActionsRunWhenTheQueueIsEmpty() throws Exception {
    inOneBurst(() -> {
      loop.execute(() -> note("first", "end"));
      loop.execute(() -> done.add("second"));
    });

    assertThat(done).containsExactly("first", "second", "end");
  }

  @Test
  void aBusyLoopStillEndsItsTurns() throws Exception {
    inOneBurst(() -> {
      loop.execute(() -> note("first", "end"));
      for (int i = 0; i < 100; i++) {
        loop.execute(() -> done.add("more"));
      }
    });

    assertThat(done).hasSize(102);
    assertThat(done.indexOf("end")).isBetween(2, 100);
  }

  @Test
  void theTasksOfABurstKeepTheirOrder() throws Exception {
    inOneBurst(() ->
        Loop.together(() -> {
          loop.execute(() -> note("first", "end"));
          loop.execute(() -> done.add("second"));
          done.add("brought");
        }));

    assertThat(done).containsExactly("brought", "first", "second", "end");
  }

  @Test
  void aTaskThatFailsDoesNotKeepTheOthersFromRunning() throws Exception {
    inOneBurst(() ->
        Loop.together(() -> {
          loop.execute(() -> {
            throw new IllegalStateException("a defect, as this test wants it");
          });
          loop.execute(() -> done.add("second"));
        }));

    assertThat(done).containsExactly("second");
  }

  @Test
  void anEndOfTurnActionRunsImmediatelyOutsideATurn() {
    Loop.atEndOfTurn(() -> done.add("at once"));

    assertThat(done).containsExactly("at once");
  }

  @Test
  void aSmallBurstRunsInlineAsOneTurnAcrossLoops() {
    Loop other = new Loop("other");

    Loop.together(
        SMALL,
        () -> {
          loop.execute(() -> note(threadName(), "end"));
          other.execute(() -> done.add(threadName()));
        });
    other.shutdown();

    assertThat(done).containsExactly(threadName(), threadName(), "end");
  }

  @Test
  void aLargeBurstRunsOnTheLoopsThread() throws Exception {
    Loop.together(1 << 20, () -> loop.execute(() -> done.add(threadName())));
    finish();

    assertThat(done).containsExactly("test");
  }

  @Test
  void aSmallBurstQueuesBehindPendingTasks() throws Exception {
    inOneBurst(() -> {
      loop.execute(() -> done.add("first"));
      Loop.together(SMALL, () -> loop.execute(() -> done.add(threadName())));
    });

    assertThat(done).containsExactly("first", "test");
  }

  @Test
  void aSmallBurstFromATaskDoesNotRunReentrantly() throws Exception {
    Runnable outer =
        () -> {
          Loop.together(SMALL, () -> loop.execute(() -> done.add("inner")));
          done.add("outer");
        };

    Loop.together(SMALL, () -> loop.execute(outer));
    finish();

    assertThat(done).containsExactly("outer", "inner");
  }

  @Test
  @SuppressWarnings(
      "ThreadPriorityCheck") // The yield provokes overlaps; correctness does not rely on it.
  void tasksFromManyThreadsRunSeriallyAndInSubmissionOrder() throws Exception {
    int each = 1_000;
    AtomicInteger inside = new AtomicInteger();
    int[] next = new int[4];
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < next.length; i++) {
      int thread = i;
      IntConsumer task =
          number -> {
            if (inside.incrementAndGet() == 1 && next[thread] == number) {
              next[thread]++;
            }
            Thread.yield();
            inside.decrementAndGet();
          };
      threads.add(new Thread(() -> submitBursts(each, task, new Random(thread))));
    }

    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }
    finish();

    assertThat(next).containsOnly(each);
  }

  /** Submits randomly small or large bursts, with pauses in which the loop goes idle. */
  private void submitBursts(int count, IntConsumer task, Random random) {
    for (int i = 0; i < count; i++) {
      int number = i;
      CompletableFuture<Void> ran = new CompletableFuture<>();
      Loop.together(
          random.nextInt(8) == 0 ? 1 << 20 : SMALL,
          () ->
              loop.execute(() -> {
                task.accept(number);
                ran.complete(null);
              }));
      if (random.nextBoolean()) {
        ran.join();
      }
    }
  }

  private static String threadName() {
    return Thread.currentThread().getName();
  }

  private void note(String now, String atEnd) {
    done.add(now);
    Loop.atEndOfTurn(() -> done.add(atEnd));
  }

  /** Blocks the loop until all tasks are queued, then waits until it has run them. */
  private void inOneBurst(Runnable tasks) throws Exception {
    CountDownLatch queued = new CountDownLatch(1);
    loop.execute(() -> {
      try {
        queued.await();
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
      }
    });
    tasks.run();
    queued.countDown();
    finish();
  }

  private void finish() throws InterruptedException {
    loop.shutdown();
    assertThat(loop.awaitTermination(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }
}
