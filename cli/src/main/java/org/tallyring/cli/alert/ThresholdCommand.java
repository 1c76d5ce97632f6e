package org.tallyring.cli.alert;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationText;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.Amounts;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.WindowOptions;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "threshold",
    description = "Manages threshold rules, which fire when a count reaches a limit.",
    footer = {
      "",
      "Examples:",
      "  tally threshold set busy --metric clicks --window day --limit 1000",
      "  tally threshold list"
    })
public final class ThresholdCommand {

  private ThresholdCommand() {}

  public static CommandLine commandLine(Console console) {
    return new CommandLine(new ThresholdCommand())
        .addSubcommand(new Put(console))
        .addSubcommand(new ListAll(console))
        .addSubcommand(new Delete(console));
  }

  private static void print(Console console, OutputOption output, NamespaceDefinition namespace) {
    List<ThresholdRule> rules = namespace.getRulesList();
    // The where column appears only if a rule has filters, so that existing scripts keep working.
    boolean filtered = rules.stream().anyMatch(rule -> rule.getWhereCount() > 0);
    List<String> columns =
        new ArrayList<>(List.of("name", "metric", "window", "limit", "rearm_below", "key"));
    if (filtered) {
      columns.add("where");
    }
    Listing listing = new Listing("rules", columns.toArray(String[]::new));
    for (ThresholdRule rule : rules) {
      int scale = Namespaces.scale(namespace, rule.getMetric());
      Object[] cells = {
        rule.getName(),
        rule.getMetric(),
        time(rule),
        Decimals.of(rule.getLimit(), scale),
        Decimals.of(rule.hasRearmBelow() ? rule.getRearmBelow() : rule.getLimit(), scale),
        rule.getKey().toStringUtf8(),
        EventText.where(rule.getWhereList())
      };
      listing.add(Arrays.copyOf(cells, columns.size()));
    }
    listing.print(output.format(), console.out());
  }

  /** Formats the rule's window or span: {@code day}, {@code last 5m}. */
  private static String time(ThresholdRule rule) {
    return rule.getSpanMillis() == 0
        ? rule.getWindow().name().substring("WINDOW_".length()).toLowerCase(Locale.ROOT)
        : "last " + DurationText.format(Duration.ofMillis(rule.getSpanMillis()));
  }

  @Command(
      name = "set",
      description = "Adds a rule to a namespace, or replaces the one of the same name.",
      footer = {
        "",
        "Examples:",
        "  tally threshold set busy --metric clicks --window day --limit 1000",
        "  tally threshold set sold --metric purchases --window all --limit 100 --key sku-17",
        "  tally threshold set busy-de --window day --limit 1000 --where country=DE",
        "  tally threshold set burst --metric clicks --last 5m --limit 100 --rearm-below 50",
        "  tally threshold set surge --metric clicks --window hour --limit 100 --above-usual 5"
      })
  private static final class Put extends AdminCommand {
    private static final Set<String> WINDOWS = Set.of("hour", "day", "month", "all");

    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private MetricOption metric = new MetricOption();
    @Mixin private OutputOption output = new OutputOption();

    @Parameters(paramLabel = "NAME", description = "The rule name.")
    private String name = "";

    @Option(
        names = "--window",
        paramLabel = "WINDOW",
        description =
            "The window of the count: hour, day, month or all. The rule rearms with each"
                + " new window.")
    private @Nullable String window;

    @Option(
        names = "--last",
        paramLabel = "SPAN",
        description =
            "Instead of --window: a sliding span of 1 to 1440 of the metric's base"
                + " buckets, at most 24h. It ends with the bucket of each increment.")
    private @Nullable String last;

    @Option(
        names = "--limit",
        paramLabel = "N",
        required = true,
        description = "Fire when a count rises to N or more; N must be above 0.")
    private String limit = "";

    @Option(
        names = "--key",
        paramLabel = "KEY",
        description = "Watch only this key. Default: every key.")
    private @Nullable String key;

    @Option(
        names = "--where",
        paramLabel = "FILTER",
        description =
            "Count only increments with these label values: country=DE, country!=DE or"
                + " 'country in (DE,FR)'. Repeatable; all must hold.")
    private List<String> where = new ArrayList<>();

    @Option(
        names = "--rearm-below",
        paramLabel = "N",
        description =
            "Fire again only after the count has fallen below N, which is at most the"
                + " limit. Default: the limit.")
    private @Nullable String rearmBelow;

    @Option(
        names = "--above-usual",
        paramLabel = "N",
        description =
            "For the window hour: fire only if the count is also N standard deviations"
                + " above the baseline for this hour and weekday.")
    private @Nullable Double aboveUsual;

    @Option(
        names = "--weeks",
        paramLabel = "N",
        description =
            "The number of earlier weeks in the baseline of --above-usual, 2 to 12 and"
                + " within the retention of hours. Default: 4.")
    private @Nullable Integer weeks;

    Put(Console console) {
      super(console);
    }

    @Override
    public void run() {
      ThresholdRule.Builder rule =
          ThresholdRule.newBuilder().setName(NameChecks.checked("name", name));
      setTime(rule);
      BigDecimal parsedLimit = Amounts.number("--limit", limit);
      if (parsedLimit.signum() <= 0) {
        throw CliException.usage("--limit", limit, "above 0");
      }
      if (rearmBelow != null
          && Amounts.number("--rearm-below", rearmBelow).compareTo(parsedLimit) > 0) {
        throw CliException.usage("--rearm-below", rearmBelow, "at most the limit, " + limit);
      }

      if (aboveUsual != null) {
        rule.setAboveUsual(aboveUsual);
      }
      if (weeks != null) {
        rule.setWeeks(weeks);
      }
      if (key != null) {
        rule.setKey(ByteString.copyFrom(NameChecks.key(key)));
      }
      where.forEach(text -> rule.addAllWhere(filters(text)));
      String namespaceName = namespace.name();
      try (ServerConnection connection = server.connection()) {
        rule.setMetric(metric.name(connection, namespaceName));
        GetNamespaceRequest lookup =
            GetNamespaceRequest.newBuilder().setName(namespaceName).build();
        int scale =
            Namespaces.scale(
                connection.admin(stub -> stub.getNamespace(lookup)).getNamespace(),
                rule.getMetric());
        rule.setLimit(Amounts.minorUnits("--limit", limit, scale));
        if (rearmBelow != null) {
          rule.setRearmBelow(Amounts.minorUnits("--rearm-below", rearmBelow, scale));
        }
        SetThresholdRequest request =
            SetThresholdRequest.newBuilder().setNamespace(namespaceName).setRule(rule).build();
        print(console, output, connection.admin(stub -> stub.setThreshold(request)).getNamespace());
      }
    }

    private void setTime(ThresholdRule.Builder rule) {
      if (last != null && window != null) {
        throw CliException.usage("--last", last, "either --last or --window, not both");
      }
      if (last != null) {
        rule.setSpanMillis(WindowOptions.span(last).toMillis());
      } else if (window != null && WINDOWS.contains(window)) {
        rule.setWindow(Window.valueOf("WINDOW_" + window.toUpperCase(Locale.ROOT)));
      } else {
        throw CliException.usage(
            "--window",
            window == null ? "missing" : window,
            "hour, day, month or all, or a span with --last");
      }
    }

    private static List<Filter> filters(String text) {
      try {
        return FilterText.parse(text);
      } catch (IllegalArgumentException malformed) {
        throw CliException.usage(
            "--where", text, "label filters, for example country=DE,device!=phone");
      }
    }
  }

  @Command(
      name = "list",
      description = "Shows the rules of a namespace.",
      footer = {"", "Examples:", "  tally threshold list --namespace shop"})
  private static final class ListAll extends AdminCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private OutputOption output = new OutputOption();

    ListAll(Console console) {
      super(console);
    }

    @Override
    public void run() {
      GetNamespaceRequest request =
          GetNamespaceRequest.newBuilder().setName(namespace.name()).build();
      print(console, output, callAdmin(stub -> stub.getNamespace(request)).getNamespace());
    }
  }

  @Command(
      name = "delete",
      description = "Deletes a rule.",
      footer = {"", "Examples:", "  tally threshold delete busy"})
  private static final class Delete extends AdminCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(paramLabel = "NAME", description = "The rule name.")
    private String name = "";

    Delete(Console console) {
      super(console);
    }

    @Override
    public void run() {
      DeleteThresholdRequest request =
          DeleteThresholdRequest.newBuilder()
              .setNamespace(namespace.name())
              .setName(NameChecks.checked("name", name))
              .build();
      callAdmin(stub -> stub.deleteThreshold(request));
      printDeleted(name);
    }
  }
}
