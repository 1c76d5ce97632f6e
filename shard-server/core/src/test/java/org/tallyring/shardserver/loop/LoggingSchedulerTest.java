package org.tallyring.shardserver.loop;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.environment.SystemEnvironment;
import org.tallyring.shardserver.memory.StateMemory;

final class LoggingSchedulerTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(LoggingScheduler.class);
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
  private final ScheduledExecutorService scheduler =
      new SystemEnvironment(ShardClock.system(), StateMemory.ofProcess(), _ -> {})
          .newScheduler("timer");

  @BeforeEach
  void captureLog() {
    logged.start();
    logger.addAppender(logged);
    logger.setAdditive(false);
  }

  @AfterEach
  void stop() {
    scheduler.shutdownNow();
    logger.detachAppender(logged);
    logger.setAdditive(true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPeriodicTaskRunsAgainAfterAFailure(boolean fixedRate) throws InterruptedException {
    CountDownLatch runs = new CountDownLatch(2);
    Runnable task =
        () -> {
          runs.countDown();
          if (runs.getCount() == 1) {
            throw new StackOverflowError("bug");
          }
        };

    var _ =
        fixedRate
            ? scheduler.scheduleAtFixedRate(task, 0, 1, NANOSECONDS)
            : scheduler.scheduleWithFixedDelay(task, 0, 1, NANOSECONDS);

    assertThat(runs.await(10, SECONDS)).isTrue();
    assertThat(errors()).containsExactly("A task of timer failed, and will run again: bug");
  }

  @Test
  void aSingleTaskLogsItsFailureAndFailsItsFuture() {
    scheduler.execute(() -> fail("executed"));
    var scheduled = scheduler.schedule(() -> fail("scheduled"), 1, NANOSECONDS);

    assertThatThrownBy(scheduled::get).hasRootCauseMessage("scheduled");
    assertThat(errors())
        .containsExactly("A task of timer failed: executed", "A task of timer failed: scheduled");
  }

  @Test
  void aShutdownLogsNoError() {
    Loop stopped = new Loop("stopped");
    stopped.shutdown();

    scheduler.execute(() -> stopped.execute(() -> {}));
    var last =
        scheduler.submit(() -> {
          scheduler.shutdown();
          fail("interrupted");
        });

    assertThatThrownBy(last::get).hasRootCauseMessage("interrupted");
    assertThat(errors()).isEmpty();
  }

  private static void fail(String message) {
    throw new IllegalStateException(message);
  }

  private List<String> errors() {
    return logged.list.stream()
        .filter(event -> event.getLevel().equals(Level.ERROR))
        .map(event -> event.getFormattedMessage() + ": " + event.getThrowableProxy().getMessage())
        .toList();
  }
}
