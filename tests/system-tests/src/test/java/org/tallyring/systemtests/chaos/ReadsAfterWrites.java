package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;

/**
 * Checks that {@link CombinedReads} succeed and see acknowledged writes, while further writes are
 * in flight. No other producer may write to the metric. Not thread-safe.
 */
public final class ReadsAfterWrites {

  private static final List<String> KEYS =
      IntStream.range(0, 40).mapToObj(number -> "player-" + number).toList();
  private static final int STEPS = 20;
  private static final int WRITES_PER_STEP = 20;

  private final ReadCheck counts = new ReadCheck(KEYS.size());
  private final RankingCheck ranks;
  private final Random random;

  public ReadsAfterWrites(String metric, long seed) {
    ranks = new RankingCheck(metric, System::currentTimeMillis);
    random = new Random(seed);
  }

  /** Writes and reads through a client. */
  public void check(TallyringClient client) {
    try (CombinedReads reads =
        new CombinedReads(client, KEYS, key -> key, counts, ranks, random.nextLong())) {
      for (int step = 0; step < STEPS; step++) {
        write(client).join();
        CompletableFuture<?> inFlight = write(client);
        assertThat(reads.read(/* severalKeys= */ true)).as("failed reads").isEmpty();
        inFlight.join();
      }
      assertThat(counts.descriptions()).isEmpty();
      assertThat(reads.differences()).isEmpty();
    }
  }

  private CompletableFuture<?> write(TallyringClient client) {
    return CompletableFuture.allOf(
        random
            .ints(WRITES_PER_STEP, 0, KEYS.size())
            .mapToObj(key -> write(client, key))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<?> write(TallyringClient client, int key) {
    Sent sent = new Sent(0, ranks.metric, KEYS.get(key), 1, System.currentTimeMillis());
    counts.sending(key, sent.delta());
    ranks.sending(sent);
    return client
        .recordAsync(Increment.of(sent.metric(), sent.key()))
        .thenRun(() -> {
          counts.acknowledged(key, sent.delta());
          ranks.acknowledged(sent);
        });
  }
}
