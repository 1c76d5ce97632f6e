package org.tallyring.benchmarks.aging;

import com.google.common.util.concurrent.Futures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.keys.ZipfKeys;

/** Runs {@code tally backup} under a write load with event ids, and {@code tally restore}. */
final class BackupTrial {
  private static final int WRITES_PER_SECOND = 10_000;
  private static final int KEYS = 1_000;
  private static final long POLL_MILLIS = 10;

  private final Path directory;
  private final long eventTimeMillis = System.currentTimeMillis();
  private long writes;

  /** Uses a backup directory that does not exist yet. */
  BackupTrial(Path directory) {
    this.directory = directory;
  }

  /** Backs a server up while a client writes to it. */
  void backUp(AgedServer server, TallyringClient client) throws IOException, InterruptedException {
    long started = System.nanoTime();
    FutureTask<Void> backup =
        new FutureTask<>(() -> {
          server.tally("backup", "--to=" + directory);
          return null;
        });
    new Thread(backup, "backup").start();
    while (!backup.isDone()) {
      if (writes < secondsSince(started) * WRITES_PER_SECOND) {
        write(client, writes++);
      } else {
        Thread.sleep(POLL_MILLIS);
      }
    }
    Futures.getChecked(backup, IOException.class);
    FixedRate.require("concurrent writes", writes / secondsSince(started), WRITES_PER_SECOND);
    AgingRun.report(
        "backup: %.1f s, %d bytes, %d concurrent increments",
        secondsSince(started),
        Files.size(directory.resolve(AgingRun.NAMESPACE + ".tally")),
        writes);
    client.flush();
  }

  /** Takes an incremental backup, and returns the bytes that it added to the directory. */
  long addIncremental(AgedServer server) throws IOException, InterruptedException {
    long before = Runs.bytes(directory);
    server.tally("backup", "--incremental", "--to=" + directory);
    return Runs.bytes(directory) - before;
  }

  /** Restores the backup into a new server. */
  void restore(AgedServer server) throws IOException, InterruptedException {
    long started = System.nanoTime();
    server.tally("restore", directory.toString());
    AgingRun.report(
        "restore: %.1f s, server CPU %.1f s, live heap %d MiB",
        secondsSince(started), server.cpuSeconds(), server.liveHeapMebibytes());
  }

  /**
   * Sends the concurrent increments again. Each must count once, whether or not the backup has it.
   *
   * @return the differences
   */
  List<String> checkConcurrentWrites(TallyringClient client) {
    AgingRun.report("concurrent increments in the backup: %d", total(client));
    for (long number = 0; number < writes; number++) {
      write(client, number);
    }
    client.flush();
    long total = total(client);
    return total == writes
        ? List.of()
        : List.of("concurrent increments: " + total + " (expected: " + writes + ")");
  }

  private static long total(TallyringClient client) {
    List<String> keys = IntStream.range(0, KEYS).mapToObj(ZipfKeys::key).toList();
    return client
        .count(AgingRun.PROBE_METRIC, keys, WindowSelection.allTime())
        .byKey()
        .values()
        .stream()
        .mapToLong(Long::longValue)
        .sum();
  }

  private void write(TallyringClient client, long number) {
    client.record(
        Increment.builder(AgingRun.PROBE_METRIC, ZipfKeys.key(number % KEYS))
            .eventTimeMillis(eventTimeMillis)
            .eventId(new UUID(eventTimeMillis, number))
            .build());
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
