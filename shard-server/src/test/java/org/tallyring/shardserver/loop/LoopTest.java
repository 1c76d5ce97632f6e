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

/** When tasks of a loop run, and what waits for the end of its turn. */
final class LoopTest {

  private static final int LIGHT = 100;

  private final Loop loop = new Loop("test");
  private final List<String> done = Collections.synchronizedList(new ArrayList<>());

  @AfterEach
  void close() {
    loop.shutdownNow();
  }

  @Test
  void whatIsForTheEndOfATurnRunsOnceNothingMoreWaits() throws Exception {
    inOneBurst(
        () -> {
          loop.execute(() -> note("first", "end"));
          loop.execute(() -> done.add("second"));
        });

    assertThat(done).containsExactly("first", "second", "end");
  }

  @Test
  void aLoopThatIsNeverDoneEndsItsTurnsAllTheSame() throws Exception {
    inOneBurst(
        () -> {
          loop.execute(() -> note("first", "end"));
          for (int i = 0; i < 100; i++) {
            loop.execute(() -> done.add("more"));
          }
        });

    assertThat(done).hasSize(102);
    assertThat(done.indexOf("end")).isBetween(2, 100);
  }

  @Test
  void tasksThatAreBroughtTogetherKeepTheirOrder() throws Exception {
    inOneBurst(
        () ->
            Loop.together(
                () -> {
                  loop.execute(() -> note("first", "end"));
                  loop.execute(() -> done.add("second"));
                  done.add("brought");
                }));

    assertThat(done).containsExactly("brought", "first", "second", "end");
  }

  @Test
  void aTaskThatFailsDoesNotKeepTheOthersFromRunning() throws Exception {
    inOneBurst(
        () ->
            Loop.together(
                () -> {
                  loop.execute(
                      () -> {
                        throw new IllegalStateException("a defect, as this test wants it");
                      });
                  loop.execute(() -> done.add("second"));
                }));

    assertThat(done).containsExactly("second");
  }

  @Test
  void withoutALoopThereIsNothingToWaitFor() {
    Loop.atEndOfTurn(() -> done.add("at once"));

    assertThat(done).containsExactly("at once");
  }

  @Test
  void whoBringsALightBurstRunsItAsOneTurnOfAllLoops() {
    Loop other = new Loop("other");

    Loop.together(
        LIGHT,
        () -> {
          loop.execute(() -> note(threadName(), "end"));
          other.execute(() -> done.add(threadName()));
        });
    other.shutdown();

    assertThat(done).containsExactly(threadName(), threadName(), "end");
  }

  @Test
  void aHeavyBurstIsLeftToTheLoopsThread() throws Exception {
    Loop.together(1 << 20, () -> loop.execute(() -> done.add(threadName())));
    finish();

    assertThat(done).containsExactly("test");
  }

  @Test
  void aLightBurstWaitsBehindWhatTheLoopHas() throws Exception {
    inOneBurst(
        () -> {
          loop.execute(() -> done.add("first"));
          Loop.together(LIGHT, () -> loop.execute(() -> done.add(threadName())));
        });

    assertThat(done).containsExactly("first", "test");
  }

  @Test
  void aLightBurstOfATaskDoesNotRunInTheMiddleOfIt() throws Exception {
    Runnable outer =
        () -> {
          Loop.together(LIGHT, () -> loop.execute(() -> done.add("inner")));
          done.add("outer");
        };

    Loop.together(LIGHT, () -> loop.execute(outer));
    finish();

    assertThat(done).containsExactly("outer", "inner");
  }

  @Test
  @SuppressWarnings("ThreadPriorityCheck") // The yield invites an overlap; nothing relies on it.
  void tasksOfManyThreadsRunOneAtATimeAndThoseOfEachInOrder() throws Exception {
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
      threads.add(new Thread(() -> bring(each, task, new Random(thread))));
    }

    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }
    finish();

    assertThat(next).containsOnly(each);
  }

  /** Light and heavy bursts by chance, with breaks in which the loop comes to rest. */
  private void bring(int count, IntConsumer task, Random random) {
    for (int i = 0; i < count; i++) {
      int number = i;
      CompletableFuture<Void> ran = new CompletableFuture<>();
      Loop.together(
          random.nextInt(8) == 0 ? 1 << 20 : LIGHT,
          () ->
              loop.execute(
                  () -> {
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

  /** Lets the loop begin when all tasks are there, and waits until it has run them. */
  private void inOneBurst(Runnable tasks) throws Exception {
    CountDownLatch there = new CountDownLatch(1);
    loop.execute(
        () -> {
          try {
            there.await();
          } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
          }
        });
    tasks.run();
    there.countDown();
    finish();
  }

  private void finish() throws InterruptedException {
    loop.shutdown();
    assertThat(loop.awaitTermination(10, TimeUnit.SECONDS)).isTrue();
  }
}
