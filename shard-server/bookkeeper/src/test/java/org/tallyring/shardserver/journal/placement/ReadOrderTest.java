package org.tallyring.shardserver.journal.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.client.BookiesHealthInfo;
import org.apache.bookkeeper.client.DistributionSchedule.WriteSet;
import org.apache.bookkeeper.client.RoundRobinDistributionSchedule;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.Test;

final class ReadOrderTest {

  private static final List<BookieId> ENSEMBLE =
      List.of(BookieId.parse("one"), BookieId.parse("two"), BookieId.parse("three"));

  private final AtomicLong nanos = new AtomicLong(1);
  private final Set<BookieId> suspects = new HashSet<>();
  private final ReadOrder order = new ReadOrder(nanos::get, suspects::contains);

  private List<Integer> sorted(BookieId... failed) {
    BookiesHealthInfo health =
        new BookiesHealthInfo() {
          @Override
          public long getBookieFailureHistory(BookieId bookie) {
            return List.of(failed).contains(bookie) ? 0 : -1;
          }

          @Override
          public long getBookiePendingRequests(BookieId bookie) {
            return 0;
          }
        };
    WriteSet writeSet =
        order.sort(ENSEMBLE, health, new RoundRobinDistributionSchedule(3, 3, 3).getWriteSet(1));
    return List.of(writeSet.get(0), writeSet.get(1), writeSet.get(2));
  }

  @Test
  void readsFromUnregisteredBookiesLast() {
    assertThat(sorted()).as("before any is known").containsExactly(1, 2, 0);
    order.registered(ENSEMBLE);
    assertThat(sorted()).containsExactly(1, 2, 0);
    order.registered(List.of(ENSEMBLE.get(0), ENSEMBLE.get(2)));
    assertThat(sorted()).containsExactly(2, 0, 1);
    assertThat(sorted(ENSEMBLE.get(2))).containsExactly(0, 2, 1);
    order.registered(Set.of(ENSEMBLE.get(0)));
    assertThat(sorted()).containsExactly(0, 1, 2);
  }

  @Test
  void readsFromASuspectAfterABookieThatWasOnlySlow() {
    order.registered(ENSEMBLE);
    suspects.add(ENSEMBLE.get(1));
    order.slow(ENSEMBLE.get(2));
    assertThat(sorted()).containsExactly(0, 2, 1);
  }

  @Test
  void deprioritizesASlowBookieForOneMinute() {
    order.registered(ENSEMBLE);
    order.slow(ENSEMBLE.get(1));
    assertThat(sorted()).containsExactly(2, 0, 1);

    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    assertThat(sorted()).containsExactly(1, 2, 0);
  }
}
