package org.tallyring.cli.namespace;

import io.grpc.Status.Code;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.option.StoredCounts;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.namespace.NamespaceFields;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.namespace.NamespacePages;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "namespace",
    description = "Creates, changes, shows and deletes namespaces.",
    subcommands = {
      NamespaceCommand.Create.class,
      NamespaceCommand.Set.class,
      NamespaceCommand.ListAll.class,
      NamespaceCommand.Describe.class,
      NamespaceCommand.Delete.class
    },
    footer = {
      "",
      "Examples:",
      "  tally namespace create shop --metrics views,purchases --lateness 60s",
      "  tally namespace set shop --max-rate 50000",
      "  tally namespace list"
    })
public final class NamespaceCommand {

  /** Adds an optional column only if it is in use: scripts read columns by position. */
  static Listing listing(List<NamespaceDefinition> namespaces) {
    List<String> columns = new ArrayList<>(List.of("name", "metrics"));
    columns.addAll(NamespaceFields.format(NamespaceDefinition.getDefaultInstance()).keySet());
    if (namespaces.stream().anyMatch(NamespaceDefinition::hasTimeZone)) {
      columns.add("time_zone");
    }
    List<Map<String, String>> rows = namespaces.stream().map(NamespaceCommand::row).toList();
    for (String field : DefinitionField.names(NamespaceFields.ALL)) {
      if (!columns.contains(field) && rows.stream().anyMatch(row -> row.containsKey(field))) {
        columns.add(field);
      }
    }
    Listing listing = new Listing("namespaces", columns.toArray(String[]::new));
    for (Map<String, String> row : rows) {
      listing.add(
          columns.stream().map(column -> row.getOrDefault(column, NamespaceFields.NONE)).toArray());
    }
    return listing;
  }

  private static Map<String, String> row(NamespaceDefinition namespace) {
    Map<String, String> row = new HashMap<>(NamespaceFields.format(namespace));
    row.put("name", namespace.getName());
    row.put("time_zone", namespace.hasTimeZone() ? namespace.getTimeZone().getName() : "UTC");
    StringJoiner metrics = new StringJoiner(",");
    for (MetricDefinition metric : namespace.getMetricsList()) {
      String summary = MetricFields.summary(metric);
      metrics.add(metric.getName() + (summary.equals("fixed_window") ? "" : " (" + summary + ")"));
    }
    row.put("metrics", metrics.toString());
    return row;
  }

  /** Describes the data that a change of durations deletes; null if it deletes nothing. */
  private static @Nullable String describeLoss(
      NamespaceDefinition before, NamespaceDefinition after) {
    List<String> lost = new ArrayList<>();
    if (Namespaces.minuteRetentionMillis(after) < Namespaces.minuteRetentionMillis(before)) {
      lost.add("older minutes");
    }
    if (Namespaces.hourRetentionMillis(after) < Namespaces.hourRetentionMillis(before)) {
      lost.add("older hours");
    }
    if (Namespaces.dayRetentionMillis(after) < Namespaces.dayRetentionMillis(before)) {
      lost.add("older days");
    }
    if (Namespaces.eventIdHorizonMillis(after) < Namespaces.eventIdHorizonMillis(before)) {
      lost.add("older event ids");
    }
    if (after.hasKeyTtlMillis()
        && (!before.hasKeyTtlMillis() || after.getKeyTtlMillis() < before.getKeyTtlMillis())) {
      lost.add("idle keys with all their counts");
    }
    return lost.isEmpty()
        ? null
        : "The change deletes from " + before.getName() + ": " + String.join(", ", lost) + ".";
  }

  /** Prints a namespace, with its limits and their usage. */
  private static void show(ReportCommand command, NamespaceDefinition namespace) {
    OutputFormat format = command.output.format();
    Listing definition = listing(List.of(namespace));
    PrintWriter out = command.console.out();
    if (!namespace.hasLimits()) {
      definition.print(format, out);
      return;
    }
    GetNamespaceUseRequest request =
        GetNamespaceUseRequest.newBuilder().setNamespace(namespace.getName()).build();
    GetNamespaceUseResponse use = command.callAdmin(stub -> stub.getNamespaceUse(request));
    if (use.getShardsIncluded() < use.getShardsTotal()) {
      command.console.note(
          "the usage is incomplete: only %s of %s shards have reported all their ranges"
              .formatted(use.getShardsIncluded(), use.getShardsTotal()));
    }
    Listing limits = new Listing("limits", "limit", "value", "used");
    for (NamespaceLimit limit : NamespaceLimit.values()) {
      if (limit.isSet(namespace.getLimits())) {
        limits.add(limit.text(), limit.of(namespace.getLimits()), limit.useIn(use));
      }
    }
    if (format == OutputFormat.JSON) {
      JsonLine.print(
          out,
          json -> {
            definition.writeTo(json);
            limits.writeTo(json);
          });
      return;
    }
    definition.print(format, out);
    if (format == OutputFormat.TABLE) {
      out.println();
    }
    limits.print(format, out);
  }

  @Command(
      name = "create",
      description = "Creates a namespace.",
      footer = {
        "",
        "Examples:",
        "  tally namespace create shop --metrics views,purchases --lateness 5m",
        "  tally namespace create archive --retention hour=400d,day=10000d"
      })
  static final class Create extends ReportCommand {
    @Mixin private DefinitionOptions fields = new DefinitionOptions(NamespaceFields.ALL);
    @Mixin private LimitOptions limits = new LimitOptions();

    @Parameters(paramLabel = "NAME", description = "The namespace name.")
    private String name = "";

    @Option(
        names = "--metrics",
        paramLabel = "A,B",
        split = ",",
        description = "The metrics to create, comma-separated. Default: clicks.")
    private List<String> metrics = new ArrayList<>();

    @Option(
        names = "--time-zone",
        paramLabel = "ZONE",
        description =
            "The time zone of its hours, days and months, such as Asia/Kolkata. It"
                + " cannot be changed later. Default: UTC.")
    private @Nullable String timeZone;

    @Override
    public void run() {
      NamespaceDefinition.Builder definition =
          NamespaceDefinition.newBuilder().setName(NameArguments.checked("name", name));
      for (String metric : metrics) {
        definition.addMetrics(
            MetricDefinition.newBuilder().setName(NameArguments.checked("--metrics", metric)));
      }
      if (timeZone != null) {
        definition.setTimeZone(TimeZone.newBuilder().setName(timeZone));
      }
      Namespaces.update(definition, NamespaceFields.parse(fields));
      NamespaceLimits given = limits.limits();
      if (!given.equals(NamespaceLimits.getDefaultInstance())) {
        definition.setLimits(given);
      }
      CreateNamespaceRequest request =
          CreateNamespaceRequest.newBuilder().setNamespace(definition).build();
      show(this, callAdmin(stub -> stub.createNamespace(request)).getNamespace());
    }
  }

  @Command(
      name = "set",
      description = {
        "Changes the durations, attributes and limits of a namespace. Those not given stay as they are.",
        "A limit below the present use applies to new keys, metrics and watchers."
      },
      footer = {
        "",
        "Examples:",
        "  tally namespace set shop --max-rate 50000 --max-keys 1000000",
        "  tally namespace set shop --retention day=1000d --key-ttl 90d"
      })
  static final class Set extends ReportCommand {
    @Mixin private Confirmation confirmation = new Confirmation();
    @Mixin private DefinitionOptions fields = new DefinitionOptions(NamespaceFields.ALL);
    @Mixin private LimitOptions limits = new LimitOptions();

    @Parameters(paramLabel = "NAME", description = "The namespace name.")
    private String name = "";

    @Override
    public void run() {
      SetNamespaceLimitsRequest request =
          SetNamespaceLimitsRequest.newBuilder()
              .setNamespace(NameArguments.checked("name", name))
              .setLimits(limits.limits())
              .addAllRemoved(limits.removed())
              .build();
      boolean hasLimits =
          request.getRemovedCount() > 0
              || !request.getLimits().equals(NamespaceLimits.getDefaultInstance());
      UpdateNamespaceRequest.Builder update = NamespaceFields.parse(fields);
      boolean hasDurations = !update.build().equals(UpdateNamespaceRequest.getDefaultInstance());
      if (!hasLimits && !hasDurations) {
        throw CliException.usage("settings", "none", "at least one, such as --max-rate 50000");
      }
      if (hasLimits && confirmation.isDryRun()) {
        throw CliException.usage("--dry-run cannot be used with limits");
      }
      NamespaceDefinition changed = NamespaceDefinition.getDefaultInstance();
      if (hasDurations) {
        changed = update(update.setNamespace(name));
      }
      if (hasLimits) {
        changed = callAdmin(stub -> stub.setNamespaceLimits(request)).getNamespace();
      }
      show(this, changed);
    }

    private NamespaceDefinition update(UpdateNamespaceRequest.Builder update) {
      UpdateNamespaceRequest dryRun = update.clone().setDryRun(true).build();
      update.setDryRun(!confirmation.allows(console, () -> loss(dryRun)));
      UpdateNamespaceRequest request = update.build();
      return callAdmin(stub -> {
        NamespaceDefinition updated = stub.updateNamespace(request).getNamespace();
        String ignored = AttributeRules.ignored(request, updated);
        if (ignored != null) {
          throw Errors.of(
              Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_UPGRADE_REQUIRED, ignored);
        }
        return updated;
      });
    }

    private @Nullable String loss(UpdateNamespaceRequest dryRun) {
      return describeLoss(
          connection().namespace(name),
          callAdmin(stub -> stub.updateNamespace(dryRun)).getNamespace());
    }
  }

  @Command(
      name = "list",
      description = "Shows all namespaces.",
      footer = {"", "Examples:", "  tally namespace list --output tsv"})
  static final class ListAll extends ReportCommand {

    @Override
    public void run() {
      print(listing(NamespacePages.all(page -> callAdmin(stub -> stub.listNamespaces(page)))));
    }
  }

  @Command(
      name = "describe",
      description = "Shows one namespace, with its limits and their usage.",
      footer = {"", "Examples:", "  tally namespace describe shop"})
  static final class Describe extends ReportCommand {

    @Parameters(
        paramLabel = "NAME",
        arity = "0..1",
        defaultValue = Namespaces.DEFAULT,
        description = "The namespace name. Default: `${DEFAULT-VALUE}`.")
    private String name = "";

    @Override
    public void run() {
      NameArguments.checked("name", name);
      show(this, connection().namespace(name));
    }
  }

  @Command(
      name = "delete",
      description = "Deletes a namespace and all its counts, immediately and permanently.",
      footer = {"", "Examples:", "  tally namespace delete shop"})
  static final class Delete extends AdminCommand {
    @Mixin private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "The namespace name.")
    private String name = "";

    @Override
    public void run() {
      DeleteNamespaceRequest request =
          DeleteNamespaceRequest.newBuilder().setName(NameArguments.checked("name", name)).build();
      if (name.equals(Namespaces.DEFAULT)) {
        throw CliException.usage("name", name, "a namespace other than default");
      }
      if (confirmation.allows(console, () -> StoredCounts.read(this, name, null).describe())) {
        callAdmin(stub -> stub.deleteNamespace(request));
        printDeleted(name);
      }
    }
  }
}
