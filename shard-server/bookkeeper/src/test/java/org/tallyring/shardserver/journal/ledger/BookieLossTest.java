package org.tallyring.shardserver.journal.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.inmemory.StoredBytes;
import org.tallyring.shardserver.journal.placement.ZonePlacement;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

/** Stops, freezes and restarts bookies under a writer that keeps retrying. */
@Tag(Tier.EXTENDED)
final class BookieLossTest {

  private static final Quorum TWO_REPLICAS = new Quorum(2, 2, 2);

  @TempDir Path directory;

  private final InMemoryRangeStore store = new InMemoryRangeStore();

  /** An owner that appends until acknowledged, and opens again when the journal is lost. */
  private final class Owner {

    final List<String> acknowledged = new ArrayList<>();
    private final BookKeeperJournals journals;
    private RecordingReplay replay = new RecordingReplay();
    private RangeJournal journal;

    Owner(BookKeeperJournals journals) {
      this.journals = journals;
      this.journal = open(replay);
    }

    private RangeJournal open(RecordingReplay into) {
      return get(journals.open(1, "shard-1", into, Runnable::run));
    }

    /**
     * Retries as a shard does. A recovery fails if a dead replica without a spare rejects its write
     * before the ack quorum has responded.
     */
    List<String> reopen() {
      await()
          .untilAsserted(() -> {
            replay = new RecordingReplay();
            journal = open(replay);
          });
      return replay.state;
    }

    /** The replay of the next open resolves entries that are in doubt. */
    void append(String entry) {
      while (true) {
        try {
          get(journal.append(new StoredBytes(entry.getBytes(UTF_8))));
          acknowledged.add(entry);
          return;
        } catch (JournalLostException lost) {
          List<String> state = reopen();
          assertThat(state).startsWith(acknowledged.toArray(String[]::new));
          if (state.size() > acknowledged.size()) {
            acknowledged.add(entry);
            assertThat(state).isEqualTo(acknowledged);
            return;
          }
        }
      }
    }

    JournalHealth health() {
      return journal.health();
    }
  }

  @Test
  void losingOneOfThreeBookiesLosesNoAcknowledgedEntry() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      for (int i = 1; i <= 3; i++) {
        cluster.startBookie("bookie-" + i);
      }
      try (BookKeeperJournals journals = BookKeeperJournals.connect(cluster.settings(), store)) {
        Owner owner = new Owner(journals);
        for (int i = 0; i < 200; i++) {
          if (i == 100) {
            cluster.bookies.get(0).close();
          }
          owner.append("entry-" + i);
        }
        assertThat(owner.reopen()).isEqualTo(owner.acknowledged).hasSize(200);
        assertThat(owner.health()).isEqualTo(new JournalHealth(JournalHealth.State.OK, 2));

        cluster.bookies.get(1).close();
        await()
            .untilAsserted(() ->
                assertThatThrownBy(() -> owner.reopen())
                    .hasMessageContaining("1 of 3 bookies writable"));
        CompletableFuture<Void> available = new CompletableFuture<>();
        journals.onBookiesAvailable(() -> available.complete(null));
        cluster.startBookie("bookie-2");
        await().until(available::isDone);
        await().ignoreExceptions().until(() -> owner.reopen().equals(owner.acknowledged));
      }
    }
  }

  @Test
  void ledgersLeaveAFrozenBookieWithoutWaitingForATimeout() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      // With two bookies, the first ledgers use both.
      cluster.startBookie("bookie-1");
      cluster.startBookie("bookie-2");
      Set<BookieId> frozen = ConcurrentHashMap.newKeySet();
      ReroutedBookKeeper client =
          BookKeeperClient.connect(cluster.settings(), delegate -> dropping(frozen, delegate));
      try (BookKeeperJournals journals =
          BookKeeperJournals.connect(cluster.settings(), store, ShardClock.system(), client)) {
        Owner owner = new Owner(journals);
        owner.append("before");
        RangeJournal idle = get(journals.open(2, "shard-1", new RecordingReplay(), Runnable::run));
        Ledgers ledgers = new Ledgers(client, "test");
        WriteHandle orphan = get(ledgers.createShared(TWO_REPLICAS));
        get(orphan.appendAsync(new byte[1]));
        cluster.startBookie("bookie-3");

        frozen.add(BookieId.parse("bookie-1"));
        for (int i = 0; i < 20; i++) {
          owner.append("entry-" + i);
        }
        assertThat(owner.journal.epoch()).as("the journal was not lost").isEqualTo(idle.epoch());
        await()
            .untilAsserted(() -> {
              assertThat(lastEnsemble(client, 1)).containsOnly("bookie-2", "bookie-3");
              assertThat(lastEnsemble(client, 2)).containsOnly("bookie-2", "bookie-3");
            });
        assertThat(owner.reopen()).isEqualTo(owner.acknowledged).hasSize(21);
        assertThat(get(ledgers.recover(orphan.getId())).getLastAddConfirmed()).isZero();
        for (int i = 0; i < 10; i++) {
          WriteHandle created = get(ledgers.createShared(TWO_REPLICAS));
          assertThat(created.getLedgerMetadata().getEnsembleAt(0))
              .doesNotContainAnyElementsOf(frozen);
        }
      }
    }
  }

  @Test
  void aTakeoverAvoidsAFrozenBookieThatTheShardNeverWroteTo() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      for (int i = 1; i <= 3; i++) {
        cluster.startBookie("bookie-" + i);
      }
      Set<BookieId> frozen = ConcurrentHashMap.newKeySet();
      ReroutedBookKeeper client =
          BookKeeperClient.connect(cluster.settings(), delegate -> dropping(frozen, delegate));
      try (BookKeeperJournals failed = BookKeeperJournals.connect(cluster.settings(), store);
          BookKeeperJournals survivor =
              BookKeeperJournals.connect(cluster.settings(), store, ShardClock.system(), client)) {
        Owner owner = new Owner(failed);
        for (int i = 0; i < 20; i++) {
          owner.append("entry-" + i);
        }
        BookieId victim = BookieId.parse(lastEnsemble(client, 1).get(0));
        Ledgers ledgers = new Ledgers(client, "test");
        WriteHandle elsewhere =
            await()
                .until(
                    () -> get(ledgers.createShared(TWO_REPLICAS)),
                    ledger -> !ledger.getLedgerMetadata().getEnsembleAt(0).contains(victim));

        frozen.add(victim);
        await()
            .until(() -> {
              get(elsewhere.appendAsync(new byte[1]));
              return ((ZonePlacement) client.placement()).avoids(victim);
            });

        assertThat(new Owner(survivor).replay.state).isEqualTo(owner.acknowledged);
        assertThat(lastEnsemble(client, 1)).doesNotContain(victim.getId());
      }
    }
  }

  /** Drops the requests to frozen bookies before BookKeeper can time them out. */
  private static BookieClient dropping(Set<BookieId> frozen, BookieClient delegate) {
    return (BookieClient)
        Proxy.newProxyInstance(
            BookieClient.class.getClassLoader(),
            new Class<?>[] {BookieClient.class},
            (proxy, method, arguments) ->
                method.getReturnType() == void.class
                        && arguments != null
                        && frozen.contains(arguments[0])
                    ? null
                    : method.invoke(delegate, arguments));
  }

  private List<String> lastEnsemble(BookKeeper client, int rangeId) {
    RangeRecord range = get(store.read(rangeId)).value();
    long ledgerId = range.getSegments(range.getSegmentsCount() - 1).getLedgerId();
    return get(client.getLedgerMetadata(ledgerId)).getAllEnsembles().lastEntry().getValue().stream()
        .map(BookieId::getId)
        .toList();
  }

  @Test
  void aSecondLostBookieOfFourDegradesTheJournalUntilItIsBack() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      for (int i = 1; i <= 4; i++) {
        cluster.startBookie("bookie-" + i);
      }
      try (BookKeeperJournals journals = BookKeeperJournals.connect(cluster.settings(), store)) {
        Owner owner = new Owner(journals);
        assertThat(owner.health()).isEqualTo(new JournalHealth(JournalHealth.State.OK, 3));
        for (int i = 0; i < 100; i++) {
          owner.append("entry-" + i);
        }
        cluster.bookies.get(0).close();
        cluster.bookies.get(1).close();
        for (int i = 100; i < 200; i++) {
          owner.append("entry-" + i);
        }
        await()
            .until(() -> {
              owner.append("x".repeat(1000));
              return owner.health().state() == JournalHealth.State.DEGRADED;
            });
        assertThat(owner.health().replicas()).isEqualTo(2);

        cluster.startBookie("bookie-1");
        cluster.startBookie("bookie-2");
        await().until(() -> owner.health().equals(new JournalHealth(JournalHealth.State.OK, 3)));
        owner.append("end");
        assertThat(owner.reopen()).isEqualTo(owner.acknowledged);
      }
    }
  }
}
