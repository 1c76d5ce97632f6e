package org.tallyring.benchmarks.redis;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.load.CallStyle;
import org.tallyring.load.Destination;
import org.tallyring.load.LoadPlan;
import org.tallyring.load.LoadProgress;
import org.tallyring.load.LoadReport;
import org.tallyring.load.ReadPlan;
import org.tallyring.load.TallyringLoad;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.StandaloneProcess;
import org.tallyring.proto.credential.Credentials;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs the same load against Tallyring and Redis, alternating between them. */
@Command(
    name = "benchmarks/run redis",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    subcommands = {NewKeyComparison.class, DecisionComparison.class},
    description = {
      "Sends the same increments to Tallyring and to Redis in turn, and prints both rates and their ratio.",
      "Each run has a new server with every key counted once."
    })
public final class RedisComparison implements Callable<Integer> {

  private static final int SAMPLING = 100;

  @Option(
      names = "--tally-jar",
      required = true,
      paramLabel = "FILE",
      description = "tally.jar, with lib/ next to it.")
  private Path tallyJar = Path.of("tally.jar");

  @Option(
      names = "--redis-server",
      paramLabel = "PROGRAM",
      defaultValue = "redis-server",
      description = "Default: ${DEFAULT-VALUE}.")
  private String redisServer = "redis-server";

  @Option(
      names = "--scenarios",
      paramLabel = "NAME,…",
      split = ",",
      defaultValue =
          "pipelined_everysec,pipelined_always,idempotent_always,unary_everysec,unary_always,callers_always",
      description = "Of ${COMPLETION-CANDIDATES}. Default: all.")
  private List<Scenario> scenarios = List.of(Scenario.values());

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "2",
      description = "The number of runs of each system. Default: ${DEFAULT-VALUE}.")
  private int rounds = 2;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "10",
      description = "How long to measure. Default: ${DEFAULT-VALUE}.")
  private int seconds = 10;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "10",
      description = "How many seconds to send before that. Default: ${DEFAULT-VALUE}.")
  private int warmUp = 10;

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "1000000",
      description = "How many different keys. Default: ${DEFAULT-VALUE}.")
  private int keys = 1_000_000;

  @Option(
      names = "--skew",
      paramLabel = "S",
      defaultValue = "1.0",
      description = "Zipf's exponent. Default: ${DEFAULT-VALUE}.")
  private double skew = 1.0;

  @Option(
      names = "--connections",
      paramLabel = "N",
      defaultValue = "50",
      description = "How many connections the unary scenarios have. Default: ${DEFAULT-VALUE}.")
  private int connections = 50;

  @Option(
      names = "--callers",
      paramLabel = "N",
      defaultValue = "50",
      description =
          "The number of waiting threads in callers_always and decisions. Default: ${DEFAULT-VALUE}.")
  private int callers = 50;

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      defaultValue = "4g",
      description = "The heap of the cluster. Default: ${DEFAULT-VALUE}.")
  private String heap = "4g";

  @Option(
      names = "--shards",
      paramLabel = "N",
      defaultValue = "3",
      description = "How many shards the cluster has. Default: ${DEFAULT-VALUE}.")
  private int shards = 3;

  @Option(
      names = "--ranges",
      paramLabel = "N",
      defaultValue = "8",
      description = "The number of ranges. Default: ${DEFAULT-VALUE}.")
  private int ranges = 8;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Where both keep their data. Default: where temporary files are.")
  private @Nullable Path data;

  private final PrintStream out = System.out;

  /** The launcher script reports whether stderr is a terminal, which Java 17 cannot detect. */
  private final LoadProgress progress =
      new LoadProgress(Boolean.getBoolean("tally.terminal.err"), System.err);

  /** Runs the comparison. */
  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new RedisComparison())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {

    for (Scenario scenario : scenarios) {
      List<LoadReport> ours = new ArrayList<>();
      List<LoadReport> theirs = new ArrayList<>();
      for (int round = 1; round <= rounds; round++) {
        ours.add(show(scenario, round, "tallyring", tallyring(scenario)));
        theirs.add(show(scenario, round, "redis", redis(scenario)));
      }
      out.printf(
          Locale.ROOT,
          "%-19s tallyring / redis: %.2f (%,.0f / %,.0f increments/s, means of %d)%n%n",
          name(scenario),
          mean(ours) / mean(theirs),
          mean(ours),
          mean(theirs),
          rounds);
    }
    return 0;
  }

  StandaloneProcess.Settings cluster() {
    return cluster(heap, ranges);
  }

  ZipfKeys keys() {
    return new ZipfKeys(keys, skew);
  }

  int callers() {
    return callers;
  }

  int warmUpSeconds() {
    return warmUp;
  }

  int seconds() {
    return seconds;
  }

  /** The cluster to start. */
  StandaloneProcess.Settings cluster(String heap, int ranges) {

    return new StandaloneProcess.Settings(
        tallyJar.toAbsolutePath(), heap, List.of(), shards, ranges, false, data);
  }

  /** Starts Redis with {@code members} members in each sorted set. */
  RedisServer redis(RedisServer.Fsync fsync, int members) throws IOException, InterruptedException {
    return RedisServer.start(redisServer, fsync, members, 0, data);
  }

  LoadProgress progress() {
    return progress;
  }

  private LoadReport tallyring(Scenario scenario) throws IOException, InterruptedException {
    try (StandaloneProcess cluster = StandaloneProcess.start(cluster())) {
      Destination destination = scenario.destination(Endpoint.open(cluster.address()), connections);
      return new TallyringLoad(
              plan(scenario, true), destination, new ReadPlan(0, 0, 0, 1), false, false)
          .run(cluster.accounts(Credentials.NONE), progress);
    }
  }

  private LoadReport redis(Scenario scenario) throws IOException, InterruptedException {
    progress.phase("fill", Duration.ZERO);
    try (RedisServer server = redis(scenario.fsync(), keys)) {
      return scenario.run(server, plan(scenario, false), connections, progress);
    }
  }

  /**
   * Builds the load plan. Redis needs no {@code fill}, because it is preloaded in bulk at startup.
   */
  private LoadPlan plan(Scenario scenario, boolean fill) {
    return new LoadPlan(
        0,
        Duration.ofSeconds(warmUp),
        Duration.ofSeconds(seconds),
        keys,
        skew,
        1,
        scenario.style() == CallStyle.WAITING ? callers : 1,
        fill,
        SAMPLING);
  }

  private LoadReport show(Scenario scenario, int round, String system, LoadReport report) {
    progress.close();
    out.printf(
        Locale.ROOT,
        "%-19s round %d %-10s %,10.0f increments/s, server CPU %s ns, driver CPU %s ns, ack p50"
            + " %s ms, p99 %s ms%s%n",
        name(scenario),
        round,
        system,
        report.incrementsPerSecond(),
        figure(report.serverCpuNanos()),
        figure(report.driverCpuNanos()),
        figure(report.ackP50Millis()),
        figure(report.ackP99Millis()),
        report.errors().isEmpty() ? "" : ", errors " + report.errors());
    return report;
  }

  private static String name(Scenario scenario) {
    return scenario.name().toLowerCase(Locale.ROOT);
  }

  private static String figure(@Nullable Double value) {
    return value == null ? "unknown" : String.format(Locale.ROOT, "%,.2f", value);
  }

  private static double mean(List<LoadReport> reports) {
    return reports.stream()
        .mapToDouble(LoadReport::incrementsPerSecond)
        .average()
        .orElse(Double.NaN);
  }
}
