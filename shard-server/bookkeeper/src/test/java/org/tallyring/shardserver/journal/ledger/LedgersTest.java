package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
@SuppressWarnings("try") // BookKeeper declares InterruptedException on close.
final class LedgersTest {
  @Test
  void threadOfRunsTasksOnTheThreadOfTheCallbacks(@TempDir Path directory) throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      cluster.startBookie("bookie");
      try (ReroutedBookKeeper client = BookKeeperClient.connect(cluster.settings())) {
        Ledgers ledgers = new Ledgers(client, "test");
        for (int i = 0; i < 8; i++) {
          WriteHandle ledger = get(ledgers.createShared(new Quorum(1, 1, 1)));
          CompletableFuture<Thread> callback = new CompletableFuture<>();

          ((LedgerHandle) ledger)
              .asyncAddEntry(
                  new byte[1],
                  (code, handle, entry, context) -> callback.complete(Thread.currentThread()),
                  ledger);

          assertThat(
                  get(
                      CompletableFuture.supplyAsync(
                          Thread::currentThread, ledgers.threadOf(ledger))))
              .isSameAs(get(callback));
        }
      }
    }
  }
}
