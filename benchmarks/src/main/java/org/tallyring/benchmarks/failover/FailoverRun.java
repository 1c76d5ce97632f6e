package org.tallyring.benchmarks.failover;

import com.google.common.math.Quantiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.failover.Load.Figure;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.GeneratedCluster.ZooKeeperRole;
import org.tallyring.benchmarks.process.Layout;
import org.tallyring.benchmarks.process.Runs;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how long each fault interrupts writes and reads, and prints a table. */
@Command(
    name = "benchmarks/run failover",
    showDefaultValues = true,
    description = {
      "Injects faults into a cluster with default settings, under 1,000 increments/s, and prints",
      "the longest wait of a write and the longest time without a complete read."
    })
public final class FailoverRun implements Callable<Integer> {

  @Option(names = "--root", hidden = true)
  private Path root = Path.of("");

  /** Set by the script, once it has entered its own network namespace. */
  @Option(names = "--private-network", hidden = true)
  private boolean privateNetwork;

  @Option(
      names = "--layouts",
      split = ",",
      paramLabel = "LAYOUT",
      description = "The clusters to run. Processes fail in ONE_HOST, and machines in the others.")
  private List<Layout> layouts = List.of(Layout.values());

  @Option(
      names = "--rows",
      split = ",",
      paramLabel = "FAULT",
      description = "The faults to measure, comma-separated.")
  private List<Fault> rows = List.of(Fault.values());

  @Option(
      names = "--victims",
      split = ",",
      paramLabel = "ROLE",
      description = "The ZooKeeper roles of the failing machine. Each has its own row.")
  private List<ZooKeeperRole> roles = List.of(ZooKeeperRole.values());

  @Option(
      names = "--libraries",
      split = ",",
      paramLabel = "NAME",
      description = "Also write 100 increments/s from each of these: ${COMPLETION-CANDIDATES}.")
  private Set<Library> libraries = Set.of();

  @Option(
      names = "--event-ids",
      paramLabel = "N",
      description = "The number of event ids to store before the warm-up.")
  private long eventIds;

  @Option(
      names = "--idle",
      paramLabel = "N",
      description = "Seconds without load before the memory is measured.")
  private int idle;

  @Option(names = "--runs", paramLabel = "N", description = "The number of runs per row.")
  private int runs = 5;

  @Option(names = "--seconds", paramLabel = "N", description = "The duration of each fault.")
  private int seconds = 15;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      description = "Seconds of load before the first fault.")
  private int warmUp = 60;

  @Option(
      names = "--rest",
      paramLabel = "N",
      description =
          "Seconds between runs, after the cluster is balanced. Failure detection is slower for a shard that has just joined.")
  private int rest = 20;

  @Option(
      names = "--port",
      paramLabel = "P",
      description = "The base port; ports up to P+402 are used.")
  private int port = 17_600;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "The parent of the temporary data directory.")
  private Path data = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(names = "--keep", description = "Keep the data and the logs.")
  private volatile boolean keep;

  @Option(
      names = "--reuse",
      paramLabel = "DIR",
      description =
          "Continue on the kept data of a run with the same layout and port, and without libraries. Only the missing event ids are stored. Implies --keep.")
  private @Nullable Path reuse;

  private FailoverRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new FailoverRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (runs < 1 || seconds < 1 || warmUp < 0 || rest < 0 || idle < 0 || eventIds < 0) {
      System.err.println(
          "--runs and --seconds must be at least 1, and the other numbers at least 0");
      return 2;
    }
    List<Layout> selected = layouts.stream().filter(layout -> !faults(layout).isEmpty()).toList();
    if (selected.isEmpty()) {
      System.err.println(
          "no row applies: machines fail in the layouts hosts and nodes, and processes in one_host");
      return 2;
    }
    if (reuse != null && (selected.size() > 1 || !Files.isDirectory(reuse.resolve("cluster")))) {
      System.err.println("--reuse needs one layout, and a directory that --keep has left");
      return 2;
    }
    if (selected.stream().anyMatch(this::isPartitioned)) {
      if (!privateNetwork) {
        System.err.println(
            "partition_machine needs Linux, root, iproute2 and nftables; without them, select other --rows");
        return 2;
      }
      Firewall.install();
    }
    for (Layout layout : selected) {
      if (!run(layout)) {
        return 1;
      }
    }
    return 0;
  }

  private List<Fault> faults(Layout layout) {
    return rows.stream().filter(fault -> fault.appliesTo(layout)).toList();
  }

  private boolean isPartitioned(Layout layout) {
    return faults(layout).contains(Fault.PARTITION_MACHINE);
  }

  /** Measures all rows on one cluster, and returns whether the counts are exact. */
  private boolean run(Layout layout) throws IOException, InterruptedException {
    Path directory = reuse != null ? reuse : Files.createTempDirectory(data, "tallyring-failover.");
    GeneratedCluster cluster =
        new GeneratedCluster(
            root.resolve("deploy/bin/tally"),
            directory,
            directory.resolve("cluster"),
            port,
            layout,
            name ->
                isPartitioned(layout)
                    ? Firewall.commandPrefix(GeneratedCluster.number(name))
                    : List.of());
    // A hook, so that an interrupted run leaves no paused server behind.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(cluster, directory)));
    boolean exact = false;
    try (cluster) {
      cluster.start();
      cluster.awaitBalanced();
      System.out.printf(Locale.ROOT, "%nLayout %s, with %,d stored event ids%n", layout, eventIds);
      if (Files.exists(Path.of("/proc/self/smaps_rollup"))) {
        Thread.sleep(Duration.ofSeconds(idle).toMillis());
        System.out.printf("PSS after %d s idle: %d MB%n", idle, cluster.pssMegabytes());
      }
      exact = measureAll(cluster);
    } finally {
      if (!exact) {
        keep = true;
      }
    }
    return exact;
  }

  private boolean measureAll(GeneratedCluster cluster) throws IOException, InterruptedException {
    try (Load load = new Load(cluster, eventIds)) {
      Thread.sleep(Duration.ofSeconds(Math.max(0, warmUp - rest)).toMillis());
      System.out.println();
      System.out.println(row("Fault", figure -> figure + ", median | " + figure + ", maximum"));
      System.out.println(row("---", figure -> "--: | --:"));
      for (Fault fault : faults(cluster.layout())) {
        if (cluster.layout() == Layout.ONE_HOST) {
          // Three runs hit the controller and every client's topology source.
          measureRow(cluster, load, fault, fault.title, () -> List.of(1, 2, 3));
        } else {
          for (ZooKeeperRole role : roles) {
            String title = fault.title + ", ZooKeeper " + role.name().toLowerCase(Locale.ROOT);
            measureRow(cluster, load, fault, title, () -> cluster.machines(role));
          }
        }
      }
      return load.verify();
    }
  }

  /** The victim rotates among the candidates. */
  private void measureRow(
      GeneratedCluster cluster,
      Load load,
      Fault fault,
      String title,
      Supplier<List<Integer>> candidates)
      throws IOException, InterruptedException {
    List<Map<Figure, Double>> results = new ArrayList<>();
    while (results.size() < runs) {
      List<Integer> numbers = candidates.get();
      if (!numbers.isEmpty()) {
        int number = numbers.get(results.size() % numbers.size());
        load.connect(cluster.aggregators(number), libraries, root.resolve("benchmarks/clients"));
        Thread.sleep(Duration.ofSeconds(rest).toMillis());
        if (candidates.get().contains(number)) {
          results.add(measure(cluster, load, fault, number));
          continue;
        }
      }
      System.err.println("ZooKeeper held an election without a fault; choosing the victim again");
      cluster.awaitBalanced();
    }
    System.out.println(row(title, figure -> cells(results, figure)));
  }

  /** A run includes the recovery: the victim's return, and the hand-offs that follow. */
  private Map<Figure, Double> measure(GeneratedCluster cluster, Load load, Fault fault, int number)
      throws IOException, InterruptedException {
    Duration duration = Duration.ofSeconds(seconds);
    String controller = cluster.topology(1).getController();
    fault.prepare(cluster, number, duration);
    load.takeFigures();
    log(fault + " of " + fault.victims(cluster, number) + "; the controller is " + controller);
    fault.inject(cluster, number);
    Thread.sleep(duration.toMillis());
    log("the fault ends");
    load.markFaultEnd();
    fault.end(cluster, number);
    cluster.awaitBalanced();
    Map<Figure, Double> result = load.takeFigures();
    log(
        row(
            "balanced",
            figure ->
                String.format(Locale.ROOT, "%s %.2f s", figure, result.getOrDefault(figure, 0.0))));
    return result;
  }

  private static void log(String message) {
    System.err.printf("%tT.%<tL %s%n", LocalTime.now(ZoneId.systemDefault()), message);
  }

  private String row(String title, Function<Figure, String> cell) {
    return Stream.concat(
            Stream.of(Load.WRITE_WAIT, Load.READ_GAP),
            libraries.stream().map(library -> library.title))
        .flatMap(name -> Stream.of(new Figure(name, false), new Figure(name, true)))
        .map(cell)
        .collect(Collectors.joining(" | ", "| " + title + " | ", " |"));
  }

  private static String cells(List<Map<Figure, Double>> results, Figure figure) {
    List<Double> values = results.stream().map(result -> result.getOrDefault(figure, 0.0)).toList();
    return String.format(
        Locale.ROOT,
        "%.1f s | %.1f s",
        Quantiles.median().compute(values),
        Collections.max(values));
  }

  private void cleanUp(GeneratedCluster cluster, Path directory) {
    cluster.close();
    Runs.cleanUp(directory, keep || reuse != null);
  }
}
