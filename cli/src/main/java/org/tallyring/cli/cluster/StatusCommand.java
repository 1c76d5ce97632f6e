package org.tallyring.cli.cluster;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.NodeStatus;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.proto.v1.Survival;
import org.tallyring.query.text.MessageDocument;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = {
      "Shows the cluster's health: a verdict, each problem with its remedy, the nodes, and the failures that it survives.",
      "Exits with 0 only if the cluster is healthy; notices do not count. TSV has only the problems."
    },
    footer = {"", "Examples:", "  tally status", "  tally status --wait"})
public final class StatusCommand extends ReportCommand {

  private static final String DEFAULT_WAIT = "10m";

  @Option(
      names = "--wait",
      arity = "0..1",
      paramLabel = "SPAN",
      fallbackValue = DEFAULT_WAIT,
      description =
          "First wait until all nodes run, no range moves, and all data has its replicas."
              + " Exit with 1 if that takes longer than SPAN. Default: "
              + DEFAULT_WAIT
              + ".")
  private @Nullable String wait;

  @Override
  public void run() {
    GetStatusResponse status =
        wait != null
            ? new Settling(console, connection()).await(DurationOption.parse("--wait", wait))
            : callAdmin(stub -> stub.getStatus(GetStatusRequest.getDefaultInstance()));
    switch (output.format()) {
      case TABLE -> print(status, console.out());
      case TSV -> print(problems(status));
      case JSON -> JsonLine.print(console.out(), MessageDocument.of(status));
    }
    console.out().flush();
    if (wait != null && Settling.obstacle(status).isPresent()) {
      throw CliException.failed(
          "the cluster has not settled within "
              + wait
              + "; see its problems above, or give --wait more time");
    }
    exitCode = status.getVerdict().equals("healthy") ? ExitCode.DONE : ExitCode.FAILED;
  }

  static String describe(StatusProblem problem) {
    String nodes =
        problem.getNodesCount() == 0 ? "" : String.join(", ", problem.getNodesList()) + ": ";
    return "%s%s (%s)".formatted(nodes, TerminalText.of(problem.getMessage()), problem.getCode());
  }

  private static Listing problems(GetStatusResponse status) {
    Listing problems = new Listing("problems", "severity", "code", "nodes", "message", "remedy");
    for (StatusProblem problem : status.getProblemsList()) {
      problems.add(
          problem.getSeverity(),
          problem.getCode(),
          String.join(",", problem.getNodesList()),
          TerminalText.of(problem.getMessage()),
          problem.getRemedy());
    }
    return problems;
  }

  private static void print(GetStatusResponse status, PrintWriter out) {
    out.printf(
        "%s is %s%n",
        ("cluster " + status.getCluster()).strip(), status.getVerdict().toUpperCase(Locale.ROOT));
    if (status.getProblemsCount() > 0) {
      out.println();
    }
    for (StatusProblem problem : status.getProblemsList()) {
      out.printf("%-9s %s%n", problem.getSeverity(), describe(problem));
      out.printf("%-9s %s%n", "", problem.getRemedy());
    }
    if (status.getReportedBy().isEmpty()) {
      return;
    }

    out.println();
    Listing nodes =
        new Listing(
            "nodes",
            "node",
            "state",
            "version",
            "ranges",
            "heap",
            "disk",
            "certificate",
            "can_stop");
    for (NodeStatus node : status.getNodesList()) {
      nodes.add(
          node.getId(),
          node.getState(),
          node.getVersion(),
          node.hasRanges() ? node.getRanges() : Listing.UNKNOWN,
          share(node.getHeapBytes(), node.getHeapLimitBytes()),
          share(node.getDiskTotalBytes() - node.getDiskFreeBytes(), node.getDiskTotalBytes()),
          certificate(node),
          node.getCanStop() ? "yes" : "no: " + node.getStopBlocker());
    }
    nodes.print(OutputFormat.TABLE, out);

    out.println();
    out.printf(
        "ZooKeeper:   %s of %s servers in the quorum%n",
        status.getZookeeperServing(), status.getZookeeperServers());
    out.printf(
        "ranges:      %s of %s writable%n", status.getRangesWritable(), status.getRangesTotal());
    out.printf(
        "replicas:    %s%n",
        status.hasStoredReplicas() ? status.getStoredReplicas() : "not counted");
    if (status.hasSurvives()) {
      print(status.getSurvives(), out);
    }
    out.printf("storage:     format %s%n", status.getStorageFormat());
    out.printf(
        "last backup: %s%n",
        status.hasBackupAgeSeconds() ? UsageCommand.age(status.getBackupAgeSeconds()) : "never");
  }

  private static void print(Survival survival, PrintWriter out) {
    String nodes =
        switch (survival.getNodes()) {
          case 0 -> "no failure";
          case 1 -> "any 1 node";
          default -> "any " + survival.getNodes() + " nodes";
        };
    out.printf("survives:    %s (limit: %s)%n", nodes, TerminalText.of(survival.getLimit()));
    List<String> zones = new ArrayList<>();
    if (survival.getZonesCount() > 0) {
      zones.add("survives the loss of " + String.join(" or ", survival.getZonesList()));
    }
    if (survival.getNeededZonesCount() > 0) {
      zones.add("needs " + String.join(", ", survival.getNeededZonesList()));
    }
    if (!zones.isEmpty()) {
      out.printf("zones:       %s%n", TerminalText.of(String.join("; ", zones)));
    }
  }

  private static String share(long used, long total) {
    return total == 0 ? "" : 100 * used / total + "% of " + UsageCommand.size(total);
  }

  private static String certificate(NodeStatus node) {
    if (!node.hasCertificateLeftSeconds()) {
      return "";
    }
    return node.getCertificateLeftSeconds() < 0
        ? "expired"
        : Duration.ofSeconds(node.getCertificateLeftSeconds()).toDays() + " days";
  }
}
