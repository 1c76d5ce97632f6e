package org.tallyring.systemtests.chaos;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.tallyring.systemtests.cluster.ClusterSecurity;

/**
 * Runs a {@link Workload} in its own process, so that it can use another release's client.
 *
 * <p>For each input line, it prints the worst write gap since the previous line. At the end of the
 * input it waits for increments in flight, and exits with 1 if a read was wrong.
 */
final class WorkloadProgram {

  private WorkloadProgram() {}

  /**
   * Starts the load immediately.
   *
   * @param arguments servers and possible shards (both comma-separated), range count, namespace,
   *     journal file, seed, increments per second, and {@link ClusterSecurity#argument}
   */
  public static void main(String[] arguments) throws IOException {
    ClusterSecurity security = ClusterSecurity.parse(arguments[7]);
    Target target =
        new Target(
            List.of(arguments[0].split(",")),
            List.of(arguments[1].split(",")),
            Integer.parseInt(arguments[2]),
            security::client,
            security.channelCredentials());
    long seed = Long.parseLong(arguments[5]);
    List<String> wrong;
    try (SentJournal journal = new SentJournal(Path.of(arguments[4]));
        Workload load =
            new Workload(
                target,
                arguments[3],
                journal,
                new GeneratedTraffic(seed),
                seed,
                Integer.parseInt(arguments[6]));
        BufferedReader input =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      load.start();
      load.startCombinedReads(/* severalKeys= */ false);
      System.out.println("started");
      String line;
      while ((line = input.readLine()) != null) {
        System.out.printf("%s: worst write gap %d ms%n", line, load.gaps().takeWorst().millis());
      }
      load.settle();
      wrong =
          load.successfulCombinedReads() > 0
              ? load.wrongReads()
              : List.of("no combined read succeeded");
      wrong.forEach(System.out::println);
      System.out.printf(
          "%d increments acknowledged, %d reads and %d combined reads answered%n",
          load.acknowledged(), load.successfulReads(), load.successfulCombinedReads());
    }
    System.exit(wrong.isEmpty() ? 0 : 1);
  }
}
