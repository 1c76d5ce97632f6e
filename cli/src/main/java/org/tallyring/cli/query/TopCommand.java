package org.tallyring.cli.query;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.option.WindowOptions;
import org.tallyring.cli.output.Console;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.GetBreakdownRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.Ties;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.WindowSelector;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "top",
    description = "Shows the keys with the highest counts.",
    footer = {
      "",
      "Examples:",
      "  tally top",
      "  tally top --metric purchases -k 100 --output tsv",
      "  tally top --window day --at 2012-07-04",
      "  tally top --window hour --at current --watch",
      "  tally top --last 24h",
      "  tally top --last 1h --at 2012-07-04T07:15",
      "  tally top --metric views --include clicks,purchases --where 'purchases>=10'",
      "  tally top --score 0.1*views+1*clicks+10*purchases",
      "  tally top --metric views --where country=DE",
      "  tally top --metric views --by country",
      "  tally top --window day --compare week"
    })
public final class TopCommand implements Callable<Integer> {

  private final Console console;

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private MetricOption metric = new MetricOption();
  @Mixin private WindowOptions window = new WindowOptions();
  @Mixin private CriterionOptions criterion = new CriterionOptions();
  @Mixin private OutputOption output = new OutputOption();
  @Mixin private CompareOption compare = new CompareOption();

  @Option(
      names = "--ties",
      paramLabel = "RANKS",
      description = "equal: keys with equal counts have the same rank: 1, 2, 2, 4.")
  private @Nullable String ties;

  @Option(
      names = "-k",
      paramLabel = "K",
      defaultValue = "10",
      description = "How many, 1 to " + Limits.RANKED_KEYS + ". Default: ${DEFAULT-VALUE}.")
  private int k = 10;

  @Option(
      names = "--by",
      paramLabel = "LABEL",
      description =
          "Show the values of a label with the highest counts, in place of keys: country.")
  private @Nullable String by;

  @Option(names = "--watch", description = "Show it again as it changes, until Ctrl-C.")
  private boolean watch;

  public TopCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    if (k < 1 || k > Limits.RANKED_KEYS) {
      throw CliException.usage("-k", k, "1-1000");
    }
    WindowSelector selector = window.selector();
    if (ties != null && !ties.equals("equal")) {
      throw CliException.usage("--ties", ties, "equal");
    }
    boolean compared = compare.time() != CompareWith.COMPARE_WITH_UNSPECIFIED;
    if (compared && (watch || by != null)) {
      throw CliException.usage("--compare: given (expected: without --watch and --by)");
    }
    if (by != null) {
      return printBreakdown(LabelOptions.name(by), selector);
    }
    GetTopKRequest.Builder criteria = criterion.addTo(GetTopKRequest.newBuilder());
    String namespaceName = namespace.name();
    try (ServerConnection connection = server.connection()) {
      String metricName = metric.name(connection, namespaceName);
      GetTopKRequest request =
          criteria
              .setNamespace(namespaceName)
              .setMetric(metricName)
              .setWindow(selector)
              .setK(k)
              .setCompare(compare.time())
              .setTies(ties == null ? Ties.TIES_BY_KEY : Ties.TIES_EQUAL)
              .build();
      TopPrinter printer = new TopPrinter(console, output.format());
      printer.print(
          request,
          connection.call(
              TopKServiceGrpc.newBlockingStub(connection.channel()),
              stub -> stub.getTopK(request)));
      if (watch) {
        follow(connection, request, printer);
      }
    }
    return ExitCode.DONE;
  }

  private int printBreakdown(String label, WindowSelector selector) {
    if (watch) {
      throw CliException.usage("--watch: given (expected: without --by)");
    }
    GetBreakdownRequest.Builder request =
        GetBreakdownRequest.newBuilder()
            .setNamespace(namespace.name())
            .setWindow(selector)
            .setBy(label)
            .putAllLabels(criterion.onlyLabels())
            .setK(k);
    try (ServerConnection connection = server.connection()) {
      request.setMetric(metric.name(connection, request.getNamespace()));
      BreakdownPrinter printer = new BreakdownPrinter(console, output.format());
      printer.ask(connection, request.build());
      printer.adviseWhereNothingIs();
    }
    return ExitCode.DONE;
  }

  /** A server that is away for a moment does not end the watching. */
  private void follow(ServerConnection connection, GetTopKRequest request, TopPrinter printer) {
    GetTopKResponse.Builder newest = GetTopKResponse.newBuilder();
    connection.follow(
        () -> TopKServiceGrpc.newBlockingStub(connection.channel()).watchTopK(request),
        message -> {
          newest.setLabel(message.getLabel());
          if (!message.getUnchanged()) {
            newest.clearItems().addAllItems(message.getItemsList());
          }
          if (message.hasTotalCount()) {
            newest.setTotalCount(message.getTotalCount());
          }
          printer.redraw(request, newest.build());
        },
        failure -> console.note(String.valueOf(failure.getMessage())));
  }
}
