package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.history.HistoryException;

final class ConcurrentReadsTest {
  @Test
  void readsOverlapAndAllEndBeforeTheCallerContinues() {
    int width = ConcurrentReads.MAX_HELPERS + 1;
    List<Integer> items = IntStream.range(0, 3 * width).boxed().toList();
    Phaser allStarted = new Phaser(width);
    List<Integer> read = new CopyOnWriteArrayList<>();

    ConcurrentReads.run(
        items,
        item -> {
          allStarted.arriveAndAwaitAdvance();
          read.add(item);
        },
        task -> new Thread(task).start());

    assertThat(read).containsExactlyInAnyOrderElementsOf(items);
  }

  @Test
  void theCallerReadsWithoutHelpers() {
    List<Integer> read = new ArrayList<>();
    ConcurrentReads.run(List.of(1, 2, 3), read::add, task -> {});
    assertThat(read).containsExactly(1, 2, 3);
  }

  @Test
  void aHelpersFailureSkipsTheRestAndReachesTheCaller() {
    HistoryException unreadable = new HistoryException("unreadable");
    List<Integer> tried = new ArrayList<>();
    Consumer<Integer> failing =
        item -> {
          tried.add(item);
          throw unreadable;
        };

    assertThatThrownBy(() -> ConcurrentReads.run(List.of(1, 2, 3), failing, Runnable::run))
        .isSameAs(unreadable);
    assertThat(tried).containsExactly(1);
  }
}
