package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.placement.ZonePlacement;

final class LedgerHistoryCloseTest {

  /** Half of the time for which a client tries to connect. */
  private static final Duration PROMPTLY = Duration.ofSeconds(15);

  @Test
  void closeEndsTheWaitForZooKeeper() throws IOException {
    try (ServerSocket zooKeeper = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      LedgerHistory history =
          new LedgerHistory(
              JournalSettings.defaults("test", "127.0.0.1:" + zooKeeper.getLocalPort()),
              new ZonePlacement(),
              () -> 0);
      var read = CompletableFuture.runAsync(() -> history.check(1), history.queries());
      // A server without a quorum closes its connections.
      zooKeeper.accept().close();

      assertThat(CompletableFuture.runAsync(history::close)).succeedsWithin(PROMPTLY);
      assertThat(read)
          .failsWithin(PROMPTLY)
          .withThrowableThat()
          .withStackTraceContaining("Interrupted while connecting");
    }
  }
}
