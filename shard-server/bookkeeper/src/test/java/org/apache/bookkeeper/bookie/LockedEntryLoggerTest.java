package org.apache.bookkeeper.bookie;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.util.DiskChecker;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LockedEntryLoggerTest {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void entriesStayReadableWhileAnotherThreadRolls(boolean checkpoint, @TempDir Path directory)
      throws Exception {
    Files.createDirectory(directory.resolve("current"));
    ServerConfiguration conf = new ServerConfiguration();
    conf.setLedgerDirNames(new String[] {directory.toString()});
    conf.setEntryLogFilePreAllocationEnabled(false);
    var directories =
        new LedgerDirsManager(conf, conf.getLedgerDirs(), new DiskChecker(0.99f, 0.99f));
    try (DefaultEntryLogger logger =
        new LockedEntryLogger(
            entry -> true,
            conf,
            directories,
            () -> {},
            NullStatsLogger.INSTANCE,
            UnpooledByteBufAllocator.DEFAULT)) {
      long previous = logger.addEntry(1, entry(0));
      FutureTask<Boolean> rolls =
          new FutureTask<>(
              () -> {
                for (int i = 0; i < 100; i++) {
                  if (checkpoint) {
                    logger.prepareSortedLedgerStorageCheckpoint(1);
                  } else {
                    // It rolls each time, because no flush has started in the current log.
                    assertThat(logger.commitEntryMemTableFlush()).isTrue();
                  }
                }
                return true;
              });
      new Thread(rolls).start();
      try {
        for (long id = 1; !rolls.isDone(); id++) {
          long location = logger.addEntry(1, entry(id));
          ByteBuf read = logger.readEntry(1, id - 1, previous);
          assertThat(read).isEqualTo(entry(id - 1));
          read.release();
          previous = location;
        }
      } finally {
        rolls.get();
      }
    }
  }

  private static ByteBuf entry(long id) {
    return Unpooled.copyLong(1, id, ~id);
  }
}
