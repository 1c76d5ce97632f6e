package org.tallyring.systemtests.chaos;

import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/** Runs a {@link Workload} with the client library of an earlier release. Not thread-safe. */
public final class EarlierClients {

  /** Longer than an increment's deadline, so that every increment completes. */
  private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(6);

  private final TallyProcess process;

  private EarlierClients(TallyProcess process) {
    this.process = process;
  }

  /**
   * Creates the namespace and starts the load.
   *
   * @param jar the release's program, which includes the client library
   * @param journal the file for the {@link SentJournal}
   */
  public static EarlierClients start(
      Processes processes,
      Path jar,
      ProcessCluster cluster,
      String namespace,
      Path journal,
      long seed,
      int perSecond) {
    Workload.createNamespace(cluster.api(), namespace, new GeneratedTraffic(seed));
    Target target = Target.of(cluster);
    TallyProcess process =
        processes.startMain(
            "earlier-clients",
            testClasses() + File.pathSeparator + jar,
            WorkloadProgram.class,
            List.of(
                String.join(",", target.servers()),
                String.join(",", target.possibleShards()),
                Integer.toString(target.ranges()),
                namespace,
                journal.toString(),
                Long.toString(seed),
                Integer.toString(perSecond),
                cluster.security().argument()));
    process.awaitOutput("started", TIMEOUT);
    return new EarlierClients(process);
  }

  /** The class path of the workload classes, without this build's client library. */
  private static String testClasses() {
    return WorkloadProgram.class.getProtectionDomain().getCodeSource().getLocation().getPath();
  }

  /** Prints the worst write gap since the previous call. */
  public void printGap(String label) throws IOException {
    OutputStream input = process.stdin();
    input.write((label + "\n").getBytes(StandardCharsets.UTF_8));
    input.flush();
    process.awaitOutput(label + ": ", TIMEOUT);
    process
        .stdout()
        .lines()
        .filter(line -> line.startsWith(label + ": "))
        .forEach(line -> Figures.print("%s", line));
  }

  /**
   * Waits for all increments in flight and ends the process.
   *
   * @return the exit code, 0 if no read was wrong
   */
  public int end() throws IOException {
    process.stdin().close();
    int exitCode = process.awaitExit(EXIT_TIMEOUT);
    Figures.print("%s", process.stdout().lines().reduce((first, last) -> last).orElse(""));
    return exitCode;
  }
}
