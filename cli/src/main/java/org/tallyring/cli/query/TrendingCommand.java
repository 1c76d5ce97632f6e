package org.tallyring.cli.query;

import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.MetadataFormatter;
import org.tallyring.cli.output.TextTable;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.GetTrendingRequest;
import org.tallyring.proto.v1.GetTrendingResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TrendingKey;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "trending",
    description = {
      "Shows the keys that grow most, against this hour of the weekday or the hours before.",
      "It takes as many weeks and hours as are kept.",
      "The score is in standard deviations; above 3 it is seldom chance, as far as counts are exact.",
      "Not of metrics that count heavy hitters."
    },
    footer = {
      "",
      "Examples:",
      "  tally trending",
      "  tally trending --metric purchases -k 20 --min-count 50",
      "  tally trending --baseline-hours 168 --output tsv"
    })
public final class TrendingCommand implements Callable<Integer> {

  private static final int MAX_BASELINE_HOURS = 168;

  private final Console console;

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private MetricOption metric = new MetricOption();
  @Mixin private OutputOption output = new OutputOption();

  @Option(
      names = "-k",
      paramLabel = "K",
      defaultValue = "10",
      description = "How many, 1 to " + Limits.RANKED_KEYS + ". Default: ${DEFAULT-VALUE}.")
  private int k = 10;

  @Option(
      names = "--min-count",
      paramLabel = "N",
      defaultValue = "10",
      description = "Leave out keys with a lower count in this hour. Default: ${DEFAULT-VALUE}.")
  private long minCount = 10;

  @Option(
      names = "--baseline-hours",
      paramLabel = "HOURS",
      description =
          "How many hours right before to compare with, 1 to 168. Default: the same hour of the"
              + " weekday in up to four weeks; 24 if nothing is known of it.")
  private @Nullable Integer baselineHours;

  public TrendingCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    if (k < 1 || k > Limits.RANKED_KEYS) {
      throw CliException.usage("-k", k, "1-1000");
    }
    if (minCount < 1) {
      throw CliException.usage("--min-count", minCount, "at least 1");
    }
    if (baselineHours != null && (baselineHours < 1 || baselineHours > MAX_BASELINE_HOURS)) {
      throw CliException.usage("--baseline-hours", baselineHours, "1-" + MAX_BASELINE_HOURS);
    }
    String namespaceName = namespace.name();
    try (ServerConnection connection = server.connection()) {
      GetTrendingRequest.Builder asked =
          GetTrendingRequest.newBuilder()
              .setNamespace(namespaceName)
              .setMetric(metric.name(connection, namespaceName))
              .setK(k)
              .setMinCount(minCount);
      if (baselineHours != null) {
        asked.setBaselineHours(baselineHours);
      }
      GetTrendingRequest request = asked.build();
      print(
          request,
          connection.call(
              TopKServiceGrpc.newBlockingStub(connection.channel()),
              stub -> stub.getTrending(request)));
    }
    return ExitCode.DONE;
  }

  private void print(GetTrendingRequest request, GetTrendingResponse response) {
    MetadataFormatter label = new MetadataFormatter(response.getLabel());
    PrintWriter out = console.out();
    switch (output.format()) {
      case TABLE -> {
        out.println(request.getNamespace() + "/" + request.getMetric() + ", " + label.window());
        TextTable table = new TextTable("RANK", "KEY", "COUNT", "BEFORE", "PER HOUR", "SCORE");
        for (TrendingKey item : response.getItemsList()) {
          table.add(cells(item));
        }
        table.print(out);
        out.println(label.quality() + ", " + baseline(response));
      }
      case TSV -> {
        for (TrendingKey item : response.getItemsList()) {
          Object[] cells = cells(item);
          StringBuilder line = new StringBuilder().append(cells[0]);
          for (int i = 1; i < cells.length; i++) {
            line.append('\t').append(cells[i]);
          }
          out.println(line);
        }
      }
      case JSON ->
          JsonLine.print(
              out,
              json -> {
                json.writeStringField("namespace", request.getNamespace());
                json.writeStringField("metric", request.getMetric());
                label.writeFields(json);
                json.writeNumberField("baseline_hours", response.getBaselineHours());
                if (response.getBaselineWeeks() > 0) {
                  json.writeNumberField("baseline_weeks", response.getBaselineWeeks());
                }
                if (response.hasBaselineStartTime()) {
                  json.writeStringField(
                      "baseline_start", label.border(response.getBaselineStartTime()));
                }
                json.writeArrayFieldStart("items");
                for (TrendingKey item : response.getItemsList()) {
                  json.writeStartObject();
                  json.writeStringField("id", item.getKey().toStringUtf8());
                  json.writeNumberField("count", item.getCount());
                  json.writeNumberField("baseline_count", item.getBaselineCount());
                  json.writeNumberField("baseline_mean", item.getBaselineMean());
                  json.writeNumberField("score", CriterionText.decimal(item.getScoreMicros()));
                  json.writeNumberField("rank", item.getRank());
                  json.writeEndObject();
                }
                json.writeEndArray();
              });
    }
    out.flush();
    if (!label.isComplete()) {
      console.note(label.incomplete());
    }
    if (response.getItemsCount() == 0) {
      console.note(
          "no key that was counted "
              + request.getMinCount()
              + " times or more this hour rises"
              + (request.getMinCount() > 1 ? "; --min-count 1 takes in those with less" : ""));
    }
  }

  private static String baseline(GetTrendingResponse response) {
    return response.getBaselineWeeks() > 0
        ? "against this hour of the weekday in " + response.getBaselineWeeks() + " weeks before"
        : "against " + response.getBaselineHours() + " hours before";
  }

  /** Rank, key, count, count before, the same per hour, score. */
  private static Object[] cells(TrendingKey item) {
    return new Object[] {
      item.getRank(),
      item.getKey().toStringUtf8(),
      item.getCount(),
      item.getBaselineCount(),
      String.format(Locale.ROOT, "%.2f", item.getBaselineMean()),
      CriterionText.decimal(item.getScoreMicros()).toPlainString()
    };
  }
}
