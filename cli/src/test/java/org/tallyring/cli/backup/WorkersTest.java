package org.tallyring.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

final class WorkersTest {

  /** A restore resumes at the reported namespace, so none before it may have failed. */
  @Test
  void reportsTheFailureWithTheLowestIndexAndStartsNoMoreTasks() {
    CountDownLatch secondRuns = new CountDownLatch(1);
    List<Integer> started = new ArrayList<>();
    Workers.Task task =
        index -> {
          if (index == 1) {
            secondRuns.countDown();
          }
          Uninterruptibles.awaitUninterruptibly(secondRuns);
          throw new IOException("task " + index);
        };

    assertThatThrownBy(() -> Workers.forEach(100, 2, started::add, task))
        .isInstanceOf(IOException.class)
        .hasMessage("task 0");
    assertThat(started).containsExactly(0, 1);
  }
}
