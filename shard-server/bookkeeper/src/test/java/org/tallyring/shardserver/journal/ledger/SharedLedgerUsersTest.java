package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.ReferenceCountUtil;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.apache.bookkeeper.client.api.BookKeeper;
import org.apache.bookkeeper.client.api.CreateBuilder;
import org.apache.bookkeeper.client.api.DeleteBuilder;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.discover.RegistrationClient.RegistrationListener;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.versioning.LongVersion;
import org.apache.bookkeeper.versioning.Versioned;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.EntryBytes;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.inmemory.StoredBytes;
import org.tallyring.shardserver.journal.placement.ZonePlacement;
import org.tallyring.shardserver.journal.record.OwnedRecord;

/** Tests the lifecycle of a shared ledger and its users, with fake bookies. */
final class SharedLedgerUsersTest {

  private static final long LEDGER = 7;

  private final List<String> calls = new ArrayList<>();
  private final SmallEntryWriter one = journal(1);
  private final SmallEntryWriter other = journal(2);
  private final List<CompletableFuture<Long>> appends = new ArrayList<>();
  private final List<BookKeeperJournal> ended = new ArrayList<>();
  private SharedLedgers ledgers;

  @BeforeEach
  void begin() {
    AvailableBookies bookies = new AvailableBookies(fake(RegistrationClient.class), true, () -> {});
    bookies.start().join();
    ledgers =
        new SharedLedgers(
            new Ledgers(fake(BookKeeper.class), "test"),
            bookies,
            new InMemoryRangeStore(),
            1 << 20);
  }

  /** A writer that never appends, and so needs no queue. */
  @SuppressWarnings("NullAway")
  private static SmallEntryWriter journal(int rangeId) {
    return new SmallEntryWriter(rangeId, null, null, null, 1 << 20, ShardClock.system());
  }

  /** Fakes any BookKeeper operation; only deletions matter here. */
  private <T> T fake(Class<T> type) {
    Versioned<Set<BookieId>> bookies =
        new Versioned<>(Set.of(BookieId.parse("bookie")), new LongVersion(1));
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "watchWritableBookies" -> {
                    ((RegistrationListener) arguments[0]).onBookiesChanged(bookies);
                    yield CompletableFuture.completedFuture(null);
                  }
                  case "getAllBookies" -> CompletableFuture.completedFuture(bookies);
                  case "newCreateLedgerOp" -> fake(CreateBuilder.class);
                  case "newDeleteLedgerOp" -> fake(DeleteBuilder.class);
                  case "getId" -> LEDGER;
                  case "appendAsync" -> {
                    ReferenceCountUtil.release(arguments[0]);
                    appends.add(new CompletableFuture<>());
                    yield lastAppend();
                  }
                  case "hashCode" -> System.identityHashCode(self);
                  case "closeAsync" -> {
                    calls.add("close");
                    yield CompletableFuture.completedFuture(null);
                  }
                  case "execute" -> {
                    if (type == DeleteBuilder.class) {
                      calls.add("delete");
                    }
                    yield CompletableFuture.completedFuture(
                        type == CreateBuilder.class ? fake(WriteHandle.class) : null);
                  }
                  default -> self;
                }));
  }

  private void retire() {
    ledgers.expire(0);
    ledgers.expire(SharedLedgers.MAX_AGE_MILLIS);
  }

  private SharedLedger used() {
    SharedLedger ledger = ledgers.use(one).join();
    assertThat(ledgers.use(other).join()).isSameAs(ledger);
    return ledger;
  }

  @Test
  void isDeletedWhenTheLastUserLeaves() {
    SharedLedger ledger = used();
    retire();
    ledgers.left(ledger, one);
    assertThat(calls).isEmpty();
    ledgers.left(ledger, other);
    assertThat(calls).containsExactly("close", "delete");
  }

  @Test
  void isDeletedAsSoonAsItIsUnused() {
    ledgers.left(ledgers.use(one).join(), one);

    assertThat(calls).containsExactly("close", "delete");
  }

  @Test
  void isReleasedWhenItIsOld() {
    SharedLedger ledger = used();
    ledgers.expire(0);
    ledgers.expire(SharedLedgers.MAX_AGE_MILLIS - 1);
    assertThat(ledgers.isRetired(ledger)).isFalse();

    ledgers.expire(SharedLedgers.MAX_AGE_MILLIS);

    assertThat(ledgers.isRetired(ledger)).isTrue();
  }

  /** When bookies fail, a journal can be lost while it removes the ledger from its record. */
  @Test
  void staysForTheNextOwnerOfALostJournalAlthoughAnotherLeavesItTwice() {
    SharedLedger ledger = used();
    retire();
    ledgers.lost(ledger, one);
    ledgers.lost(ledger, other);
    assertThat(calls).containsExactly("close");
    ledgers.left(ledger, one);
    assertThat(calls).as("the other's record still names it").containsExactly("close");
  }

  @Test
  void anEntryFailsWhenItsSharedLedgerDoesAfterItsJournalWasLost() {
    BookKeeperJournal journal = sharingJournal();
    CompletableFuture<Position> first = journal.append(entry());
    lastAppend().complete(1L);
    assertThat(first).isCompleted();
    CompletableFuture<Void> settled = journal.settle();
    CompletableFuture<Long> inSegment = lastAppend();
    CompletableFuture<Position> second = journal.append(entry());
    CompletableFuture<Long> inSharedLedger = lastAppend();

    inSegment.completeExceptionally(new IllegalStateException("no bookies"));
    inSharedLedger.completeExceptionally(new IllegalStateException("no bookies"));

    assertThat(settled).isCompletedExceptionally();
    assertThat(second).as("by which its range hears of the loss").isCompletedExceptionally();
  }

  /** The stall check covers a journal until it has ended. */
  @Test
  void lostJournalEndsOnlyWhenAllAppendsComplete() {
    BookKeeperJournal journal = sharingJournal();
    retire();
    CompletableFuture<Position> unanswered = journal.append(entry());
    CompletableFuture<Position> failed = journal.append(entry());
    lastAppend().completeExceptionally(new IllegalStateException("no bookies"));
    CompletableFuture<Void> closed = journal.close();
    assertThat(failed).isCompletedExceptionally();
    assertThat(ended).isEmpty();

    journal.loseIfStalled(0);

    assertThat(unanswered).isCompletedExceptionally();
    assertThat(closed).isCompleted();
    assertThat(ended).containsExactly(journal);
  }

  /** This journal never rolls or snapshots, so it omits those dependencies. */
  @SuppressWarnings("NullAway")
  private BookKeeperJournal sharingJournal() {
    OwnedRecord record =
        OwnedRecord.claim(new InMemoryRangeStore(), 0, "shard", Long.MAX_VALUE).join();
    BookKeeperJournal journal =
        new BookKeeperJournal(
            JournalSettings.defaults("test", "zookeeper"),
            null,
            null,
            null,
            null,
            record,
            0,
            new Segment(1, fake(WriteHandle.class), new Quorum(1, 1, 1)),
            0,
            ledgers,
            new LedgerHistory(
                JournalSettings.defaults("test", "127.0.0.1:1"), new ZonePlacement(), () -> 0),
            ShardClock.system(),
            new LongAdder(),
            ended::add);
    CompletableFuture<Position> alone = journal.append(entry());
    appends.forEach(append -> append.complete(1L));
    assertThat(alone).isCompleted();
    assertThat(record.value().getSharedLedger().getInUse()).isTrue();
    return journal;
  }

  private static EntryBytes entry() {
    return new StoredBytes(new byte[] {8, 1});
  }

  private CompletableFuture<Long> lastAppend() {
    return appends.get(appends.size() - 1);
  }
}
