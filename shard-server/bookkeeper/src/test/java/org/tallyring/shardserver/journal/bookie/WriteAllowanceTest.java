package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.disk.DiskSpace;

final class WriteAllowanceTest {

  private long free = 20 << 20;

  @Test
  void leavesRoomToReplayTheJournalAndAcceptsMoreAfterACheckpoint() {
    WriteAllowance allowance = new WriteAllowance(() -> free);
    Random random = new Random(1);
    long taken = 0;
    for (int i = 0; i < 1_000; i++) {
      int bytes = 1 + random.nextInt(100_000);
      if (allowance.take(bytes)) {
        free -= 2L * bytes;
        taken += bytes;
      }
    }
    assertThat(free - taken).isBetween(DiskSpace.FLOOR_BYTES, 2 * DiskSpace.FLOOR_BYTES);
    assertThat(allowance.take(1 << 20)).isFalse();

    allowance.synced(allowance.added());
    assertThat(allowance.take(1 << 20)).isTrue();
  }
}
