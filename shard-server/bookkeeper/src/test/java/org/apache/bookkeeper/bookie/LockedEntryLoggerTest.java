package org.apache.bookkeeper.bookie;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import org.apache.bookkeeper.bookie.storage.EntryLogScanner;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.util.DiskChecker;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LockedEntryLoggerTest {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void entriesStayReadableWhileAnotherThreadRolls(boolean checkpoint, @TempDir Path directory)
      throws Exception {
    try (DefaultEntryLogger logger = open(directory, entry -> true)) {
      long previous = logger.addEntry(1, entry(0));
      FutureTask<Boolean> rolls =
          new FutureTask<>(() -> {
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

  @Test
  void compactionDoesNotSeeADamagedEntry(@TempDir Path directory) throws Exception {
    try (LockedEntryLogger logger = open(directory, stored -> !stored.equals(entry(1)))) {
      for (long id = 0; id < 3; id++) {
        logger.addEntry(1, entry(id));
      }
      logger.rollAt(0);
      logger.flush();
      List<Long> scanned = new ArrayList<>();

      logger.scanEntryLog(
          0,
          new EntryLogScanner() {
            @Override
            public boolean accept(long ledgerId) {
              return true;
            }

            @Override
            public void process(long ledgerId, long offset, ByteBuf entry) {
              scanned.add(entry.getLong(Long.BYTES));
            }
          });

      assertThat(scanned).containsExactly(0L, 2L);
    }
  }

  private static LockedEntryLogger open(Path directory, Predicate<ByteBuf> isIntact)
      throws IOException {
    Files.createDirectory(directory.resolve("current"));
    ServerConfiguration conf = new ServerConfiguration();
    conf.setLedgerDirNames(new String[] {directory.toString()});
    conf.setEntryLogFilePreAllocationEnabled(false);
    var directories =
        new LedgerDirsManager(conf, conf.getLedgerDirs(), new DiskChecker(0.99f, 0.99f));
    return new LockedEntryLogger(
        isIntact,
        conf,
        directories,
        () -> {},
        NullStatsLogger.INSTANCE,
        UnpooledByteBufAllocator.DEFAULT);
  }

  private static ByteBuf entry(long id) {
    return Unpooled.copyLong(1, id, ~id);
  }
}
