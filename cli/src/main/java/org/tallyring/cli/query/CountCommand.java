package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.EncodingOption;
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
import org.tallyring.files.InputFile;
import org.tallyring.files.KeyFile;
import org.tallyring.files.Rejections;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetBreakdownRequest;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "count",
    description = "Shows the counts of keys, in the order asked for.",
    footer = {
      "",
      "Examples:",
      "  tally count sku-17 sku-18",
      "  tally count --metric purchases --window month --at 2012-07 sku-17",
      "  tally count --last 24h sku-17",
      "  tally count --metric views --by country sku-17",
      "  cut -f1 products.tsv | tally count --from - --output tsv"
    })
public final class CountCommand implements Callable<Integer> {

  /** Keys a request; the interface allows 10,000. */
  private static final int BATCH = 5_000;

  private final Console console;

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private MetricOption metric = new MetricOption();
  @Mixin private WindowOptions window = new WindowOptions();
  @Mixin private OutputOption output = new OutputOption();
  @Mixin private EncodingOption encoding = new EncodingOption();
  @Mixin private LabelOptions labels = new LabelOptions();
  @Mixin private CompareOption compare = new CompareOption();

  @Parameters(paramLabel = "KEY", arity = "0..*", description = "The keys.")
  private List<String> keys = new ArrayList<>();

  @Option(
      names = "--from",
      paramLabel = "FILE",
      description = "Read the keys from a file, one a line; - is standard input.")
  private @Nullable String from;

  @Option(
      names = "--exact-keys",
      description = "Take the keys in the file as they are, with blanks around them.")
  private boolean exactKeys;

  public CountCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    if ((from == null) == keys.isEmpty()) {
      throw CliException.usage("keys: give them as KEY..., or in a file with --from FILE");
    }
    List<byte[]> given = keys.stream().map(NameChecks::key).toList();
    if (compare.time() != CompareWith.COMPARE_WITH_UNSPECIFIED) {
      return printCompared(given);
    }
    if (labels.isGiven()) {
      return printBreakdowns(given);
    }
    GetCountsRequest.Builder request =
        GetCountsRequest.newBuilder().setNamespace(namespace.name()).setWindow(window.selector());
    InputFile file = from == null ? null : InputFile.of(from, console.in());
    try (ServerConnection connection = server.connection()) {
      request.setMetric(metric.name(connection, request.getNamespace()));
      Answers answers = new Answers(connection, request.build());
      Rejections rejections = new Rejections(console.err(), "");
      if (file == null) {
        given.forEach(answers::ask);
      } else {
        KeyFile.read(file, exactKeys, encoding.charset(), rejections, answers::ask);
      }
      int exitCode = answers.finish();
      return exitCode == ExitCode.DONE && rejections.count() > 0
          ? ExitCode.INPUT_REJECTED
          : exitCode;
    } catch (IOException e) {
      throw CliException.failed("cannot read " + from + ": " + e.getMessage(), e);
    }
  }

  /** A count is compared together with its rank. */
  private int printCompared(List<byte[]> given) {
    if (from != null || labels.isGiven()) {
      throw CliException.usage("--compare: given (expected: without --from, --by and --where)");
    }
    GetRankRequest.Builder request =
        GetRankRequest.newBuilder()
            .setNamespace(namespace.name())
            .setWindow(window.selector())
            .setCompare(compare.time());
    try (ServerConnection connection = server.connection()) {
      request.setMetric(metric.name(connection, request.getNamespace()));
      RankPrinter printer = new RankPrinter(console, output.format());
      for (byte[] key : given) {
        GetRankRequest question = request.setKey(ByteString.copyFrom(key)).build();
        printer.print(
            question,
            connection.call(
                TopKServiceGrpc.newBlockingStub(connection.channel()),
                stub -> stub.getRank(question)));
      }
    }
    return ExitCode.DONE;
  }

  private int printBreakdowns(List<byte[]> given) {
    if (from != null) {
      throw CliException.usage("--from: given (expected: without --by and --where)");
    }
    GetBreakdownRequest.Builder request =
        labels
            .addTo(GetBreakdownRequest.newBuilder())
            .setNamespace(namespace.name())
            .setWindow(window.selector())
            .setK(Limits.RANKED_KEYS);
    try (ServerConnection connection = server.connection()) {
      request.setMetric(metric.name(connection, request.getNamespace()));
      BreakdownPrinter printer = new BreakdownPrinter(console, output.format());
      for (byte[] key : given) {
        printer.ask(connection, request.setKey(ByteString.copyFrom(key)).build());
      }
      printer.adviseWhereNothingIs();
    }
    return ExitCode.DONE;
  }

  /** Asks in batches and writes what is answered. */
  private final class Answers {
    private final ServerConnection connection;
    private final GetCountsRequest template;
    private final CountPrinter printer;
    private final List<ByteString> batch = new ArrayList<>();
    private long missing;

    Answers(ServerConnection connection, GetCountsRequest template) {
      this.connection = connection;
      this.template = template;
      PrintWriter out = console.out();
      printer = CountPrinter.of(output.format(), out, template);
    }

    void ask(byte[] key) {
      batch.add(ByteString.copyFrom(key));
      if (batch.size() == BATCH) {
        send();
      }
    }

    private void send() {
      GetCountsRequest request = template.toBuilder().addAllKeys(batch).build();
      GetCountsResponse response =
          connection.call(
              CounterServiceGrpc.newBlockingStub(connection.channel()),
              stub -> stub.getCounts(request));
      missing += batch.size() - response.getCountsCount();
      printer.print(response);
      batch.clear();
    }

    int finish() {
      if (!batch.isEmpty()) {
        send();
      }
      printer.finish();
      if (missing > 0) {
        console.note(
            missing
                + " keys are left out, because their ranges have no owner at the moment; `tally"
                + " ranges` shows which, ask again soon");
        return ExitCode.FAILED;
      }
      return ExitCode.DONE;
    }
  }
}
