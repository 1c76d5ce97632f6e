package org.tallyring.cli.namespace;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.option.StoredCounts;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.SwapMetricRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "metric",
    description = "Creates, changes, shows and deletes metrics.",
    subcommands = {
      MetricCommand.Create.class,
      MetricCommand.Swap.class,
      MetricEdits.AddLabel.class,
      MetricCommand.ListAll.class,
      MetricCommand.Describe.class,
      MetricEdits.Delete.class
    },
    footer = {
      "",
      "Examples:",
      "  tally metric create purchases --namespace shop",
      "  tally metric create visitors --strategy distinct",
      "  tally metric swap clicks --strategy morris --base 1.02",
      "  tally metric list"
    })
public final class MetricCommand {

  @Command(
      name = "create",
      description =
          "Adds a metric to a namespace. If it exists with the same options, nothing changes; with others, the command fails.",
      footer = {
        "",
        "Examples:",
        "  tally metric create purchases --namespace shop",
        "  tally metric create visitors --strategy distinct",
        "  tally metric create views --labels country,device"
      })
  static final class Create extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private DefinitionOptions fields = new DefinitionOptions(MetricFields.ALL);

    @Parameters(paramLabel = "NAME", description = "The metric name.")
    private String name = "";

    @Override
    public void run() {
      MetricDefinition metric = MetricFields.parse(NameArguments.checked("name", name), fields);
      CreateMetricRequest request =
          CreateMetricRequest.newBuilder().setNamespace(namespace.name()).setMetric(metric).build();
      print(
          NamespaceCommand.listing(
              List.of(callAdmin(stub -> stub.createMetric(request)).getNamespace())));
    }
  }

  @Command(
      name = "swap",
      description = {
        "Changes the strategy of a metric while the cluster runs.",
        "If the strategy stays the same, the parameters that you omit keep their values."
      },
      footer = {
        "",
        "Examples:",
        "  tally metric swap clicks --strategy morris --base 1.02",
        "  tally metric swap clicks --strategy distinct --discard-counts"
      })
  static final class Swap extends ReportCommand {
    @Mixin private Confirmation confirmation = new Confirmation();
    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private DefinitionOptions fields = new DefinitionOptions(MetricFields.STRATEGY);

    @Parameters(paramLabel = "NAME", description = "The metric name.")
    private String name = "";

    @Option(
        names = "--discard-counts",
        description = "Allow a swap that cannot convert all counts. Without it, such a swap fails.")
    private boolean discardCounts;

    @Override
    public void run() {
      SwapMetricRequest request =
          SwapMetricRequest.newBuilder()
              .setNamespace(namespace.name())
              .setMetric(MetricFields.parseSwap(NameArguments.checked("name", name), fields))
              .setDiscardCounts(discardCounts)
              .build();
      if (!confirmation.allows(console, this::loss)) {
        return;
      }
      print(
          NamespaceCommand.listing(
              List.of(callAdmin(stub -> stub.swapMetric(request)).getNamespace())));
    }

    private @Nullable String loss() {
      if (discardCounts) {
        return StoredCounts.read(this, namespace.name(), name).describe()
            + " The swap discards the counts that it cannot convert.";
      }
      return confirmation.isDryRun()
          ? "Without --discard-counts, the swap fails unless it can convert all counts."
          : null;
    }
  }

  @Command(
      name = "list",
      description = "Shows the metrics of a namespace, with their strategy and size.",
      footer = {"", "Examples:", "  tally metric list --namespace shop --output tsv"})
  static final class ListAll extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Override
    public void run() {
      GetMetricStatsResponse stats = stats(this, namespace.name());
      show(this, stats, stats.getMetricsList());
    }
  }

  @Command(
      name = "describe",
      description = "Shows the strategy and size of one metric.",
      footer = {"", "Examples:", "  tally metric describe clicks"})
  static final class Describe extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(paramLabel = "NAME", description = "The metric name.")
    private String name = "";

    @Override
    public void run() {
      NameArguments.checked("name", name);
      GetMetricStatsResponse stats = stats(this, namespace.name());
      List<MetricStats> found =
          stats.getMetricsList().stream()
              .filter(metric -> metric.getMetric().getName().equals(name))
              .toList();
      if (found.isEmpty()) {
        throw CliException.failed(
            "metric: " + name + " (expected: a metric of " + namespace.name() + ")");
      }
      show(this, stats, found);
    }
  }

  private static GetMetricStatsResponse stats(AdminCommand command, String namespace) {
    GetMetricStatsRequest request =
        GetMetricStatsRequest.newBuilder().setNamespace(namespace).build();
    return command.callAdmin(stub -> stub.getMetricStats(request));
  }

  private static void show(
      ReportCommand command, GetMetricStatsResponse stats, List<MetricStats> metrics) {
    Listing listing =
        new Listing("metrics", "name", "strategy", "hits", "keys", "entries", "pruned", "bytes");
    for (MetricStats metric : metrics) {
      listing.add(
          metric.getMetric().getName(),
          MetricFields.summary(metric.getMetric()),
          metric.getHits(),
          metric.getKeys(),
          metric.getEntries(),
          metric.getPruned(),
          metric.getBytes());
    }
    command.print(listing);
    if (stats.getRangesIncluded() < stats.getRangesTotal()) {
      command.console.note(
          "only "
              + stats.getRangesIncluded()
              + " of "
              + stats.getRangesTotal()
              + " ranges are in this result; `tally ranges` shows which have no owner");
    }
  }
}
