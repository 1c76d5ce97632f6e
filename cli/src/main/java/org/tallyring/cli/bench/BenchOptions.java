package org.tallyring.cli.bench;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.load.CallStyle;
import org.tallyring.load.Destination;
import org.tallyring.load.LoadCredentials;
import org.tallyring.load.LoadPlan;
import org.tallyring.load.ReadPlan;
import org.tallyring.load.TallyringLoad;
import org.tallyring.load.VisibilityProbe;
import picocli.CommandLine.Option;

/** The workload options of {@code bench}. */
final class BenchOptions {

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      defaultValue = "bench",
      description = "The namespace, created if it is missing. Default: ${DEFAULT-VALUE}.")
  private String namespace = "bench";

  @Option(
      names = "--metrics",
      paramLabel = "NAME,…",
      split = ",",
      defaultValue = "clicks",
      description =
          "The metrics, used in turn and created if they are missing. Default: ${DEFAULT-VALUE}.")
  private List<String> metrics = List.of("clicks");

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "0",
      description = {
        "Increments per second, sent on schedule whatever the latency.",
        "0 sends as fast as the cluster accepts them. Default: ${DEFAULT-VALUE}."
      })
  private double rate;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "10",
      description = "Seconds to measure. Default: ${DEFAULT-VALUE}.")
  private int seconds = 10;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "5",
      description = "Seconds of load before the measurement. Default: ${DEFAULT-VALUE}.")
  private int warmUp = 5;

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "1000000",
      description = "The number of 16-byte keys, up to 20,000,000. Default: ${DEFAULT-VALUE}.")
  private int keys = 1_000_000;

  @Option(
      names = "--skew",
      paramLabel = "S",
      defaultValue = "1.0",
      description = "The Zipf exponent, from 0 (uniform) to 4. Default: ${DEFAULT-VALUE}.")
  private double skew = 1.0;

  @Option(
      names = "--labels",
      description = "Add two Zipf-distributed labels: one of 20 countries and one of 5 devices.")
  private boolean labels;

  @Option(names = "--fill", description = "Increment every key once before the load.")
  private boolean fill;

  @Option(
      names = "--connections",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "The number of clients, or of connections with --unary. Default: ${DEFAULT-VALUE}.")
  private int connections = 1;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "The number of sending threads, up to 1,000. Default: 1.")
  private @Nullable Integer threads;

  @Option(
      names = "--callers",
      paramLabel = "N",
      description = {
        "Send from N threads, up to 1,000, that each wait for an acknowledgement",
        "before the next increment."
      })
  private @Nullable Integer callers;

  @Option(
      names = "--unary",
      description = "Send one increment per gRPC call, without the client library.")
  private boolean unary;

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "Calls in flight per connection with --unary. Default: 1.")
  private @Nullable Integer depth;

  @Option(
      names = "--sampling",
      paramLabel = "N",
      defaultValue = "500",
      description = {
        "Measure the latency of every Nth increment, which is sent with recordAsync.",
        "--callers and --unary measure every increment. Default: ${DEFAULT-VALUE}."
      })
  private int sampling = 500;

  @Option(
      names = "--readers",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "The number of threads that read the top K during the load. Default: ${DEFAULT-VALUE}.")
  private int readers;

  @Option(
      names = "--read-rate",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Reads per second of all readers together; 0 is unlimited. Default: ${DEFAULT-VALUE}.")
  private double readRate;

  @Option(
      names = "--watchers",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "The number of subscribers to the top K during the load. Default: ${DEFAULT-VALUE}.")
  private int watchers;

  @Option(
      names = {"-k", "--k"},
      paramLabel = "K",
      defaultValue = "100",
      description = "The number of rows per read or subscription. Default: ${DEFAULT-VALUE}.")
  private int k = 100;

  @Option(
      names = "--visibility",
      description = "Measure how soon the top K shows an acknowledged increment.")
  private boolean visibility;

  @Option(
      names = "--verify",
      description = {
        "Compare the count of every key with what was sent, and exit with 1 if any differs.",
        "No other client may write to the namespace meanwhile."
      })
  private boolean verify;

  String namespace() {
    return NameArguments.checked("--namespace", namespace);
  }

  /** The metrics that the workload increments. */
  List<String> metrics() {
    metrics.forEach(metric -> NameArguments.checked("--metrics", metric));
    return metrics;
  }

  List<String> labels() {
    return labels ? Destination.LABELS : List.of();
  }

  /** The metrics that must exist: those of the workload, and that of the visibility probe. */
  List<String> allMetrics() {
    List<String> all = new ArrayList<>(metrics());
    if (visibility) {
      all.add(VisibilityProbe.METRIC);
    }
    return all;
  }

  /**
   * Builds the load generator, without connecting.
   *
   * @throws CliException if an option is out of bounds or conflicts with another
   */
  TallyringLoad load(String server, LoadCredentials credentials) {
    if (depth != null && !unary) {
      throw CliException.usage("--depth requires --unary");
    }
    if (callers != null && (unary || threads != null)) {
      throw CliException.usage("--callers cannot be used with --unary or --threads");
    }
    if (callers != null && (callers < 1 || callers > LoadPlan.MAX_THREADS)) {
      throw CliException.usage("--callers", callers, "1 to " + LoadPlan.MAX_THREADS);
    }
    try {
      return new TallyringLoad(
          new LoadPlan(
              rate,
              Duration.ofSeconds(warmUp),
              Duration.ofSeconds(seconds),
              keys,
              skew,
              metrics().size(),
              callers != null ? callers : requireNonNullElse(threads, 1),
              fill,
              sampling),
          new Destination(
              server,
              credentials,
              namespace(),
              metrics(),
              connections,
              style(),
              requireNonNullElse(depth, 1),
              labels),
          new ReadPlan(readers, readRate, watchers, k),
          visibility,
          verify);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--" + e.getMessage());
    }
  }

  private CallStyle style() {
    if (unary) {
      return CallStyle.UNARY;
    }
    return callers == null ? CallStyle.PIPELINED : CallStyle.WAITING;
  }
}
