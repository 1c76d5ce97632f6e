package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.coordination.InMemoryRangeStore;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;

final class HandOffWarmUpTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration LONG = Duration.ofHours(1);

  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private final InMemoryJournals journals = new InMemoryJournals(store);

  @Test
  void eachRoundIsAnotherTenureWithWhatTheOneBeforeCounted() {
    HandOffWarmUp.run(journals, LIMIT);
    // One for the beginning and one for each round: a hand-off that finds less than was handed off
    // ends it.
    assertThat(store.record(0).getEpoch()).isEqualTo(41);
    assertThat(store.record(0).getSnapshot().getSegment()).as("of the last round").isEqualTo(40);
  }

  @Test
  void whatCannotBeRehearsedIsGivenUp() {
    journals.setWithoutBookies(true);
    HandOffWarmUp.run(journals, LIMIT);
    assertThat(store.record(0).getEpoch()).isEqualTo(1);
  }

  @Test
  void withoutTimeItBeginsNothing() {
    HandOffWarmUp.run(journals, Duration.ZERO);
    assertThat(store.record(0).getEpoch()).isLessThanOrEqualTo(1);
  }

  @Test
  void whatIsClosedBeforeItsTimeIsNotRehearsed() throws Exception {
    HandOffWarmUp.later(journals, LONG, LIMIT).close();
    assertThat(store.record(0).getEpoch()).isZero();
  }

  @Test
  void itIsRehearsedWhenItsTimeHasCome() throws Exception {
    try (AutoCloseable later = HandOffWarmUp.later(journals, Duration.ZERO, LIMIT)) {
      Awaitility.await().atMost(LIMIT).until(() -> store.record(0).getEpoch() == 41);
    }
  }

  @Test
  void whatHasBegunIsEndedBeforeTheLedgersAreDeleted() throws Exception {
    journals.holdAcks(0);
    AutoCloseable later = HandOffWarmUp.later(journals, Duration.ZERO, LIMIT);
    Awaitility.await().atMost(LIMIT).until(() -> journals.entryCount(0) > 0);

    Future<?> closed =
        CompletableFuture.runAsync(() -> assertThatCode(later::close).doesNotThrowAnyException());
    assertThatThrownBy(() -> closed.get(100, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);

    journals.releaseAcks(0);
    closed.get();
    assertThat(store.record(0).getEpoch()).as("of one round").isEqualTo(2);
  }
}
