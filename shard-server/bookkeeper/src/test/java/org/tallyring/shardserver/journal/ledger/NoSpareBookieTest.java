package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
final class NoSpareBookieTest {

  @Test
  void ledgersOfThreeReplicasRecoverFromTwo(@TempDir Path directory) throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      for (int i = 1; i <= 3; i++) {
        cluster.startBookie("bookie-" + i);
      }
      ReroutedBookKeeper client = BookKeeperClient.connect(cluster.settings());
      try (BookKeeperJournals _ =
          BookKeeperJournals.connect(
              cluster.settings(), new InMemoryRangeStore(), ShardClock.system(), client)) {
        Ledgers ledgers = new Ledgers(client, "test");
        List<Long> open = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
          // Such ledgers remain when a cluster shrinks from four bookies to three.
          WriteHandle ledger = get(ledgers.createShared(new Quorum(3, 3, 2)));
          get(ledger.appendAsync(new byte[1]));
          get(ledger.appendAsync(new byte[1]));
          open.add(ledger.getId());
        }
        cluster.bookies.get(0).close();
        for (long ledgerId : open) {
          assertThat(get(ledgers.recover(ledgerId)).getLastAddConfirmed()).isEqualTo(1);
        }
      }
    }
  }
}
