package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import java.util.Set;
import java.util.Stack;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.option.WindowOptions;
import org.tallyring.cli.output.Console;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.GetRankResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.WindowSelector;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "rank",
    description = {
      "Shows where a key stands in the ranking of all keys.",
      "Not of metrics that count heavy hitters, which do not hold every key."
    },
    footer = {
      "",
      "Examples:",
      "  tally rank sku-17",
      "  tally rank sku-17 --neighbors 3 --output tsv",
      "  tally rank sku-17 --window day --at current --compare week"
    })
public final class RankCommand implements Callable<Integer> {

  private static final int MAX_NEIGHBORS = 100;

  private static final String PREVIOUS = "previous";

  private final Console console;

  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private MetricOption metric = new MetricOption();
  @Mixin private WindowOptions window = new WindowOptions();
  @Mixin private OutputOption output = new OutputOption();

  @Option(
      names = "--neighbors",
      paramLabel = "N",
      defaultValue = "0",
      description = "Rows to show above it and below it, 0 to 100. Default: ${DEFAULT-VALUE}.")
  private int neighbors;

  @Option(
      names = "--compare",
      paramLabel = "WITH",
      arity = "0..1",
      parameterConsumer = ComparedTime.class,
      description = {
        "Show its rank in the window before too, or in the span of the same length before; not with"
            + " --window all.",
        "week, period or year: show its rank and count in the same hours a week before, in the time"
            + " right before, or on the same weekday a year before."
      })
  private @Nullable String compare;

  public RankCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    if (neighbors < 0 || neighbors > MAX_NEIGHBORS) {
      throw CliException.usage("--neighbors", neighbors, "0-" + MAX_NEIGHBORS);
    }
    byte[] keyBytes = NameChecks.key(key);
    WindowSelector selector = window.selector();
    String namespaceName = namespace.name();
    try (ServerConnection connection = server.connection()) {
      GetRankRequest request =
          GetRankRequest.newBuilder()
              .setNamespace(namespaceName)
              .setMetric(metric.name(connection, namespaceName))
              .setWindow(selector)
              .setKey(ByteString.copyFrom(keyBytes))
              .setNeighbors(neighbors)
              .setComparePrevious(PREVIOUS.equals(compare))
              .setCompare(
                  compare == null || compare.equals(PREVIOUS)
                      ? CompareWith.COMPARE_WITH_UNSPECIFIED
                      : CompareOption.time(compare))
              .build();
      GetRankResponse response =
          connection.call(
              TopKServiceGrpc.newBlockingStub(connection.channel()), stub -> stub.getRank(request));
      new RankPrinter(console, output.format()).print(request, response);
    }
    return ExitCode.DONE;
  }

  /** Takes the next word only if it names a time: {@code rank --compare sku-17} has a key there. */
  static final class ComparedTime implements IParameterConsumer {

    private static final Set<String> TIMES = Set.of("week", "period", "year");

    @Override
    public void consumeParameters(Stack<String> words, ArgSpec option, CommandSpec command) {
      boolean named = !words.isEmpty() && TIMES.contains(words.peek());
      option.setValue(named ? words.pop() : PREVIOUS);
    }
  }
}
