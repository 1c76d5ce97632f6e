package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.disk.DiskSpace.AUTOMATIC_RESERVE;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.shardserver.disk.DiskSpace;

/** Tests a bookie's status and compaction as its disk fills. */
final class BookieStatusTest {

  @ParameterizedTest
  @CsvSource({
    "false, true,  90, true,  ''",
    "false, true,  91, true,  'the bookie''s disk is almost full (/data has 9216 MiB free; increments need 5120 MiB, and repairs 10240 MiB); free some space'",
    "false, true,  96, true,  'the bookie''s disk is full (/data has 4096 MiB free; increments need 6400 MiB); free some space'",
    "true,  true,  96, false, the bookie is read-only (/data has 4096 MiB free; increments need 6400 MiB); free some space",
    "false, false, 10, true,  the bookie is disconnected from ZooKeeper"
  })
  void theStatusNamesTheProblem(
      boolean readOnly, boolean connected, int used, boolean writable, String problem) {
    DiskSpace disk = new DiskSpace("/data", (100L - used) << 30, 100L << 30, 0, 5L << 30);
    BookieStatus status = BookieStatus.running(readOnly, connected, disk, disk.isFull(false));

    assertThat(status.writable()).isEqualTo(writable);
    assertThat(status.problem().orElse("")).isEqualTo(problem);
  }

  @Test
  void compactionContinuesOnAFullDisk() {
    BookieSettings settings =
        BookieSettings.embedded(Path.of("unused"), "127.0.0.1:1", AUTOMATIC_RESERVE);

    assertThat(BookieConfigurationKeys.of(settings).getIsForceGCAllowWhenNoSpace()).isTrue();
  }
}
