package org.tallyring.cli.namespace;

import java.util.List;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.option.StoredCounts;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code tally metric} that change what a metric has counted. */
final class MetricEdits {

  private MetricEdits() {}

  @Command(
      name = "add-label",
      description = "Adds a label to a metric. Earlier increments have the value none.",
      footer = {"", "Examples:", "  tally metric add-label views device --namespace shop"})
  static final class AddLabel extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(index = "0", paramLabel = "METRIC", description = "The metric.")
    private String metric = "";

    @Parameters(index = "1", paramLabel = "LABEL", description = "The label name.")
    private String label = "";

    @Override
    public void run() {
      AddLabelRequest request =
          AddLabelRequest.newBuilder()
              .setNamespace(namespace.name())
              .setMetric(NameArguments.checked("metric", metric))
              .setLabel(NameArguments.checked("label", label))
              .build();
      print(
          NamespaceCommand.listing(
              List.of(callAdmin(stub -> stub.addLabel(request)).getNamespace())));
    }
  }

  @Command(
      name = "delete",
      description = "Deletes a metric with all its counts, and shows the namespace without it.",
      footer = {"", "Examples:", "  tally metric delete trial --namespace shop --dry-run"})
  static final class Delete extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "The metric.")
    private String metric = "";

    @Override
    public void run() {
      NameArguments.checked("name", metric);
      boolean dryRun = !confirmation.allows(console, this::loss);
      print(NamespaceCommand.listing(List.of(delete(dryRun))));
    }

    private NamespaceDefinition delete(boolean dryRun) {
      DeleteMetricRequest request =
          DeleteMetricRequest.newBuilder()
              .setNamespace(namespace.name())
              .setMetric(metric)
              .setDryRun(dryRun)
              .build();
      return callAdmin(stub -> stub.deleteMetric(request)).getNamespace();
    }

    /** Describes what the deletion would remove. Its dry run fails wherever the deletion would. */
    private String loss() {
      return StoredCounts.read(this, delete(true).getName(), metric).describe();
    }
  }
}
