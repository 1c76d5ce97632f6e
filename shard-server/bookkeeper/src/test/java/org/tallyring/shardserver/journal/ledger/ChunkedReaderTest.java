package org.tallyring.shardserver.journal.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.junit.jupiter.api.Test;

final class ChunkedReaderTest {

  @Test
  void aStalledReadIsRepeated() {
    FakeLedgers bookies = new FakeLedgers();
    bookies.put(7, List.of("a".getBytes(UTF_8), "b".getBytes(UTF_8)));
    bookies.stalledOnce.add(7L);
    ReadHandle ledger = bookies.ledgers().read(7).join();
    List<String> entries = new CopyOnWriteArrayList<>();

    assertThat(
            ChunkedReader.read(
                List.of(new ChunkedReader.Stretch(0, ledger, 0, 1)),
                Runnable::run,
                (position, entry) -> entries.add(new String(entry, UTF_8))))
        .succeedsWithin(TIMEOUT);

    assertThat(entries).containsExactly("a", "b");
  }
}
