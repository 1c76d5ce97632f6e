package org.tallyring.cli.query;

import java.io.PrintWriter;
import java.util.Locale;
import java.util.Map;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.MetadataFormatter;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.cli.output.TextTable;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.terminal.TerminalText;
import org.tallyring.proto.v1.GetBreakdownRequest;
import org.tallyring.proto.v1.GetBreakdownResponse;
import org.tallyring.proto.v1.LabelCount;
import org.tallyring.proto.v1.TopKServiceGrpc;

/** Shows how counts spread over the values of a label. */
final class BreakdownPrinter {

  private static final String OTHERS = "others";

  private final Console console;
  private final OutputFormat format;
  private Map<String, String> foundNothing = Map.of();
  private boolean foundAnything;

  BreakdownPrinter(Console console, OutputFormat format) {
    this.console = console;
    this.format = format;
  }

  /** Asks, and shows the answer. */
  void ask(ServerConnection connection, GetBreakdownRequest request) {
    GetBreakdownResponse response =
        connection.call(
            TopKServiceGrpc.newBlockingStub(connection.channel()),
            stub -> stub.getBreakdown(request));
    print(request, response);
    if (response.getTotal() == 0) {
      foundNothing = request.getLabelsMap();
    } else {
      foundAnything = true;
    }
  }

  /**
   * Says what may be wrong with the conditions if no answer has anything. One key may well be 0.
   */
  void adviseWhereNothingIs() {
    if (!foundAnything && !foundNothing.isEmpty()) {
      console.note(LabelOptions.adviceWhereNothingHas(foundNothing));
    }
  }

  private void print(GetBreakdownRequest request, GetBreakdownResponse response) {
    MetadataFormatter label = new MetadataFormatter(response.getLabel());
    PrintWriter out = console.out();
    switch (format) {
      case TABLE -> printTable(out, request, response, label);
      case TSV -> {
        if (request.getBy().isEmpty()) {
          out.println(response.getTotal());
        } else {
          response
              .getRowsList()
              .forEach(row -> out.println(row.getValue() + "\t" + row.getCount()));
          out.println(OTHERS + "\t" + response.getOthers());
        }
      }
      case JSON -> printJson(out, request, response, label);
    }
    out.flush();
    if (format != OutputFormat.TABLE && !label.isComplete()) {
      console.note(label.incomplete());
    }
  }

  private static void printTable(
      PrintWriter out,
      GetBreakdownRequest request,
      GetBreakdownResponse response,
      MetadataFormatter label) {
    out.println(
        request.getNamespace()
            + "/"
            + request.getMetric()
            + (request.getKey().isEmpty()
                ? ""
                : " of " + TerminalText.of(request.getKey().toStringUtf8()))
            + (request.getBy().isEmpty() ? "" : " by " + request.getBy())
            + ", "
            + label.window());
    if (request.getBy().isEmpty()) {
      out.println(response.getTotal());
    } else {
      TextTable table = new TextTable(request.getBy().toUpperCase(Locale.ROOT), "COUNT", "SHARE");
      for (LabelCount row : response.getRowsList()) {
        table.add(row.getValue(), row.getCount(), share(row.getCount(), response.getTotal()));
      }
      table.add(
          "(" + OTHERS + ")",
          response.getOthers(),
          share(response.getOthers(), response.getTotal()));
      table.add("(total)", response.getTotal(), "");
      table.print(out);
    }
    if (response.getUnknown() != 0) {
      out.println(
          response.getUnknown()
              + " were counted without a value that is known: there were too many different ones");
    }
    out.println(label.quality());
    if (!label.isComplete()) {
      out.println(label.incomplete());
    }
  }

  private static String share(long count, long total) {
    return total <= 0 || count < 0
        ? ""
        : String.format(Locale.ROOT, "%.1f %%", 100.0 * count / total);
  }

  private static void printJson(
      PrintWriter out,
      GetBreakdownRequest request,
      GetBreakdownResponse response,
      MetadataFormatter label) {
    JsonLine.print(
        out,
        json -> {
          json.writeStringField("namespace", request.getNamespace());
          json.writeStringField("metric", request.getMetric());
          label.writeFields(json);
          if (!request.getKey().isEmpty()) {
            json.writeStringField("id", request.getKey().toStringUtf8());
            json.writeNumberField("count", response.getTotal());
          }
          if (!request.getBy().isEmpty()) {
            json.writeStringField("by", request.getBy());
            json.writeArrayFieldStart("rows");
            for (LabelCount row : response.getRowsList()) {
              json.writeStartObject();
              json.writeStringField("value", row.getValue());
              json.writeNumberField("count", row.getCount());
              json.writeEndObject();
            }
            json.writeEndArray();
            json.writeNumberField(OTHERS, response.getOthers());
          }
          if (!request.getBy().isEmpty() || request.getKey().isEmpty()) {
            json.writeNumberField("total", response.getTotal());
          }
          json.writeNumberField("unknown", response.getUnknown());
        });
  }
}
