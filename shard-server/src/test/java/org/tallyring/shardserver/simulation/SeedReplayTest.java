package org.tallyring.shardserver.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Identity hash codes and the order of {@code Set.of} differ between JVMs, and must not matter. */
final class SeedReplayTest {
  @Test
  void aSeedGivesTheSameTraceInAnotherJvm() throws Exception {
    int runs = Tier.isSoak() ? 100 : 4;
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                SeedReplayTest.class.getName(),
                Long.toString(Seed.get()),
                Integer.toString(runs))
            .redirectErrorStream(true)
            .start();
    try {
      List<Long> digests = digests(Seed.get(), runs);

      assertThat(digests).doesNotHaveDuplicates();
      assertThat(other.inputReader().lines()).contains(digests.toString());
    } finally {
      other.destroyForcibly();
    }
  }

  private static List<Long> digests(long first, int runs) {
    return LongStream.range(first, first + runs)
        .mapToObj(seed -> FaultRun.run(seed).digest())
        .toList();
  }

  /** Prints the digests, given the first seed and the number of runs. */
  public static void main(String[] arguments) {
    System.out.println(digests(Long.parseLong(arguments[0]), Integer.parseInt(arguments[1])));
  }
}
