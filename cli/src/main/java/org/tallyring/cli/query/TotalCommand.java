package org.tallyring.cli.query;

import java.util.Locale;
import java.util.concurrent.Callable;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.option.WindowOptions;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.MetadataFormatter;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ComparedTime;
import org.tallyring.proto.v1.GetBreakdownRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "total",
    description = "Shows what the counts of all keys add up to.",
    footer = {
      "",
      "Examples:",
      "  tally total",
      "  tally total --metric purchases --window day --at current",
      "  tally total --last 24h --output tsv",
      "  tally total --metric views --by country",
      "  tally total --window day --at current --compare week"
    })
public final class TotalCommand implements Callable<Integer> {

  private final Console console;

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private MetricOption metric = new MetricOption();
  @Mixin private WindowOptions window = new WindowOptions();
  @Mixin private OutputOption output = new OutputOption();
  @Mixin private LabelOptions labels = new LabelOptions();
  @Mixin private CompareOption compare = new CompareOption();

  public TotalCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    boolean compared = compare.time() != CompareWith.COMPARE_WITH_UNSPECIFIED;
    if (compared && labels.isSpread()) {
      throw CliException.usage("--compare: given (expected: without --by)");
    }
    if (labels.isGiven() && !compared) {
      GetBreakdownRequest.Builder spread =
          labels
              .addTo(GetBreakdownRequest.newBuilder())
              .setNamespace(namespace.name())
              .setWindow(window.selector())
              .setK(Limits.RANKED_KEYS);
      try (ServerConnection connection = server.connection()) {
        spread.setMetric(metric.name(connection, spread.getNamespace()));
        BreakdownPrinter printer = new BreakdownPrinter(console, output.format());
        printer.ask(connection, spread.build());
        printer.adviseWhereNothingIs();
      }
      return ExitCode.DONE;
    }
    GetTopKRequest.Builder question =
        GetTopKRequest.newBuilder()
            .setNamespace(namespace.name())
            .setWindow(window.selector())
            .putAllLabels(labels.values())
            .setCompare(compare.time());
    try (ServerConnection connection = server.connection()) {
      GetTopKRequest request =
          question.setMetric(metric.name(connection, question.getNamespace())).build();
      // A total comes with every ranking.
      GetTopKResponse response =
          connection.call(
              TopKServiceGrpc.newBlockingStub(connection.channel()), stub -> stub.getTopK(request));
      if (!response.hasTotalCount()) {
        throw CliException.failed(
            "metric: "
                + request.getMetric()
                + " has no total (expected: one whose counts add up within 64 bits, and not one of"
                + " users or heavy hitters)");
      }
      print(request, response);
    }
    return ExitCode.DONE;
  }

  /** For example {@code +12.5 % from 800 in day 2026-12-14T00:00:00Z to 2026-12-15T00:00:00Z}. */
  private static String before(long total, GetTopKResponse response) {
    ComparedTime then = response.getCompared();
    if (!then.hasTotalCount()) {
      return "the time to compare with is not kept any more, or not with these edges";
    }
    long was = then.getTotalCount();
    String change =
        was > 0
            ? String.format(Locale.ROOT, "%+.1f %% from ", 100.0 * (total - was) / was)
            : "from ";
    return change + was + " in " + new MetadataFormatter(then.getLabel()).window();
  }

  private void print(GetTopKRequest request, GetTopKResponse response) {
    MetadataFormatter label = new MetadataFormatter(response.getLabel());
    long total = response.getTotalCount();
    switch (output.format()) {
      case TABLE -> {
        console
            .out()
            .println(request.getNamespace() + "/" + request.getMetric() + ", " + label.window());
        console.out().println(total);
        if (request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED) {
          console.out().println(before(total, response));
        }
        console.out().println(label.quality());
      }
      case TSV ->
          console
              .out()
              .println(
                  response.getCompared().hasTotalCount()
                      ? total + "\t" + response.getCompared().getTotalCount()
                      : total);
      case JSON ->
          JsonLine.print(
              console.out(),
              json -> {
                json.writeStringField("namespace", request.getNamespace());
                json.writeStringField("metric", request.getMetric());
                label.writeFields(json);
                json.writeNumberField("total", total);
                if (response.hasCompared()) {
                  json.writeObjectFieldStart("compared");
                  new MetadataFormatter(response.getCompared().getLabel()).writeFields(json);
                  if (response.getCompared().hasTotalCount()) {
                    json.writeNumberField("total", response.getCompared().getTotalCount());
                  }
                  json.writeEndObject();
                }
              });
    }
    console.out().flush();
    if (!label.isComplete()) {
      console.note(label.incomplete());
    }
    if (response.getItemsCount() == 0) {
      console.note(TopPrinter.adviceWhereNothingIs(request, response));
    }
  }
}
