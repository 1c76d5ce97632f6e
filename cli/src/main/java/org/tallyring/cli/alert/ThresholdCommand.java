package org.tallyring.cli.alert;

import java.util.Optional;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.namespace.DefinitionOptions;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.Amounts;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.proto.event.RuleFields;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.topology.window.TimeSelection;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "threshold",
    description = "Manages threshold rules, which fire when a count rises or drops.",
    subcommands = {
      ThresholdCommand.Put.class,
      ThresholdCommand.ListAll.class,
      ThresholdCommand.Delete.class
    },
    footer = {
      "",
      "Examples:",
      "  tally threshold set busy --metric clicks --window day --limit 1000",
      "  tally threshold list"
    })
public final class ThresholdCommand {

  @Command(
      name = "set",
      description = "Adds a rule to a namespace, or replaces the one of the same name.",
      footer = {
        "",
        "Examples:",
        "  tally threshold set busy --metric clicks --window day --limit 1000",
        "  tally threshold set burst --metric clicks --last 5m --limit 100 --rearm-below 50",
        "  tally threshold set stopped --metric sales --total --last 15m --below-percent 20"
      })
  static final class Put extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private MetricOption metric = new MetricOption();

    @Parameters(paramLabel = "NAME", description = "The rule name.")
    private String name = "";

    @Mixin private DefinitionOptions fields = new DefinitionOptions(RuleFields.ALL);

    @Override
    public void run() {
      ThresholdRule.Builder rule =
          RuleFields.parse(fields).setName(NameArguments.checked("name", name));
      checkBeforeConnecting();
      String namespaceName = namespace.name();
      rule.setMetric(metric.name(connection(), namespaceName));
      int scale = Namespaces.scale(connection().namespace(namespaceName), rule.getMetric());
      RuleFields.parseCounts(fields, rule, scale);
      SetThresholdRequest request =
          SetThresholdRequest.newBuilder().setNamespace(namespaceName).setRule(rule).build();
      print(
          RuleListing.of(
              callAdmin(stub -> stub.setThreshold(request)).getNamespace(), output.format()));
    }

    private void checkBeforeConnecting() {
      Optional.ofNullable(fields.text("key")).ifPresent(NameArguments::key);
      String last = fields.text("last");
      if (last != null && !TimeSelection.isSpan(DurationOption.parse("--last", last))) {
        throw CliException.usage("--last", last, TimeSelection.SPAN_RULE);
      }
      String limit = fields.text("limit");
      String rearm = fields.text("rearm_below");
      if (limit != null && Amounts.number("--limit", limit).signum() <= 0) {
        throw CliException.usage("--limit", limit, "above 0");
      }
      if (limit != null
          && rearm != null
          && Amounts.number("--rearm-below", rearm).compareTo(Amounts.number("--limit", limit))
              > 0) {
        throw CliException.usage("--rearm-below", rearm, "at most the limit, " + limit);
      }
    }
  }

  @Command(
      name = "list",
      description = "Shows the rules of a namespace.",
      footer = {"", "Examples:", "  tally threshold list --namespace shop"})
  static final class ListAll extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Override
    public void run() {
      String name = namespace.name();
      print(RuleListing.of(connection().namespace(name), output.format()));
    }
  }

  @Command(
      name = "delete",
      description = "Deletes a rule.",
      footer = {"", "Examples:", "  tally threshold delete busy"})
  static final class Delete extends AdminCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(paramLabel = "NAME", description = "The rule name.")
    private String name = "";

    @Override
    public void run() {
      DeleteThresholdRequest request =
          DeleteThresholdRequest.newBuilder()
              .setNamespace(namespace.name())
              .setName(NameArguments.checked("name", name))
              .build();
      callAdmin(stub -> stub.deleteThreshold(request));
      printDeleted(name);
    }
  }
}
