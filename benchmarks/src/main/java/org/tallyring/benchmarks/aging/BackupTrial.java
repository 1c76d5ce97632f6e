package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.keys.ZipfKeys;

/** Runs {@code tally backup} under a write load with event ids, and {@code tally restore}. */
final class BackupTrial {
  private static final int WRITES_PER_SECOND = 10_000;
  private static final int KEYS = 1_000;
  private static final long POLL_MILLIS = 10;

  private final Path tally;
  private final Path directory;
  private final long eventTimeMillis = System.currentTimeMillis();
  private long writes;

  /** Uses a backup directory that does not exist yet. */
  BackupTrial(Path tally, Path directory) {
    this.tally = tally;
    this.directory = directory;
  }

  /** Backs a server up while a client writes to it. */
  void backUp(AgedServer server, TallyringClient client) throws IOException, InterruptedException {
    long started = System.nanoTime();
    Process backup = start(server, "backup", "--to", directory.toString());
    try {
      while (!backup.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        while (writes < secondsSince(started) * WRITES_PER_SECOND && backup.isAlive()) {
          write(client, writes++);
        }
      }
    } finally {
      backup.destroy();
    }
    requireSuccess(backup, "backup");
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
    long before = Files.exists(directory) ? storedBytes() : 0;
    requireSuccess(
        start(server, "backup", "--incremental", "--to", directory.toString()), "backup");
    return storedBytes() - before;
  }

  private long storedBytes() throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      return paths.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  /** Restores the backup into a new server. */
  void restore(AgedServer server) throws IOException, InterruptedException {
    long started = System.nanoTime();
    requireSuccess(start(server, "restore", directory.toString()), "restore");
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

  private Process start(AgedServer server, String... arguments) throws IOException {
    ProcessBuilder command = new ProcessBuilder(tally.toString()).inheritIO();
    // The result has a row per namespace, which would bury the figures.
    command.redirectOutput(ProcessBuilder.Redirect.DISCARD);
    command.command().addAll(List.of(arguments));
    command.command().addAll(List.of("--server", server.address()));
    return command.start();
  }

  private static void requireSuccess(Process process, String command)
      throws IOException, InterruptedException {
    if (process.waitFor() != 0) {
      throw new IOException("tally " + command + " exited with " + process.exitValue());
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
