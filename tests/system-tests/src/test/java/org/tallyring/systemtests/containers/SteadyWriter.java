package org.tallyring.systemtests.containers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Seed;

/** Pipes 100 increments per second into one {@code tally replay}, and compares the counts. */
final class SteadyWriter implements AutoCloseable {

  private static final int KEYS = 500;

  private final Terminal terminal;
  private final String tally;
  private final TallyProcess replay;
  private final Random random = new Random(Seed.get());
  private final Map<String, Long> sent = new ConcurrentHashMap<>();
  private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

  /**
   * Starts writing, and returns when the first increments are counted.
   *
   * @param tally a command that runs {@code tally} as the administrator, with standard input
   */
  SteadyWriter(Terminal terminal, String tally) {
    this.terminal = terminal;
    this.tally = tally;
    replay =
        terminal.start(
            tally + " replay --deadline 30m --format jsonl --encoding UTF-8 --key key -");
    send();
    var _ = ticks.scheduleWithFixedDelay(this::send, 100, 100, TimeUnit.MILLISECONDS);
    awaitProgress();
  }

  private void send() {
    try {
      for (int i = 0; i < 10; i++) {
        String key = "sku-" + random.nextInt(KEYS);
        sent.merge(key, 1L, Long::sum);
        replay.stdin().write("{\"key\": \"%s\"}\n".formatted(key).getBytes(UTF_8));
      }
      replay.stdin().flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until as many increments are counted as have been sent so far. */
  void awaitProgress() {
    long expected = total(sent);
    polling()
        .failFast(() -> assertThat(replay.isAlive()).as(replay.stderr()).isTrue())
        .untilAsserted(() -> assertThat(total(counts())).isGreaterThanOrEqualTo(expected));
  }

  /** Stops writing, and requires that each key has exactly the increments that were sent. */
  void finish() throws IOException, InterruptedException {
    ticks.shutdown();
    assertThat(ticks.awaitTermination(Terminal.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    replay.stdin().close();
    assertThat(replay.awaitExit(Terminal.TIMEOUT)).as(replay.stderr()).isZero();
    polling().untilAsserted(() -> assertThat(total(counts())).isGreaterThanOrEqualTo(total(sent)));
    assertThat(counts()).isEqualTo(sent);
    Figures.print("compared %d increments of %d keys", total(sent), sent.size());
  }

  private static ConditionFactory polling() {
    return await().pollInterval(Terminal.POLL).atMost(Terminal.TIMEOUT);
  }

  private Map<String, Long> counts() {
    return terminal
        .run(tally + " top --window all --require-complete --output tsv -k " + 2 * KEYS)
        .lines()
        .map(line -> line.split("\t", -1))
        .collect(toMap(row -> row[1], row -> Long.parseLong(row[2])));
  }

  private static long total(Map<String, Long> counts) {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  @Override
  public void close() {
    ticks.shutdownNow();
    replay.kill9();
  }
}
