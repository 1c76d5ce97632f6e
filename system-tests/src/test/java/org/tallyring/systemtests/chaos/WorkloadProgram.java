package org.tallyring.systemtests.chaos;

import io.grpc.InsecureChannelCredentials;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.tallyring.client.TallyringClient;

/**
 * A {@link Workload} as a program, so that it can run with the client library of another release.
 *
 * <p>For each line that it reads it prints for how long writes stood still since the one before.
 * When its input ends it waits for what is unanswered, and ends with 1 if a read was wrong.
 */
final class WorkloadProgram {

  private WorkloadProgram() {}

  /**
   * Begins at once.
   *
   * @param arguments the addresses of the target, in two lists with commas, and its ranges; the
   *     namespace, the file of the journal, the seed and the increments a second
   */
  public static void main(String[] arguments) throws IOException {
    Target target =
        new Target(
            List.of(arguments[0].split(",")),
            List.of(arguments[1].split(",")),
            Integer.parseInt(arguments[2]),
            TallyringClient::builder,
            InsecureChannelCredentials.create());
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
      System.out.println("started");
      String line;
      while ((line = input.readLine()) != null) {
        System.out.printf("%s: worst write gap %d ms%n", line, load.gaps().takeWorst().millis());
      }
      load.settle();
      wrong = load.wrongReads();
      wrong.forEach(System.out::println);
      System.out.printf(
          "%d increments acknowledged, %d reads answered%n",
          load.acknowledged(), load.answeredReads());
    }
    System.exit(wrong.isEmpty() ? 0 : 1);
  }
}
