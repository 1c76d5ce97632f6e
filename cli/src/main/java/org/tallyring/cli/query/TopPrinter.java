package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.MetadataFormatter;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.cli.output.TextTable;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ComparedTime;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.RankedKey;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/** Shows a ranking, once or again and again in the same place. */
public final class TopPrinter {

  /** Cursor to the top left, then clear to the end of the screen: no flicker. */
  private static final String HOME = "\u001b[H\u001b[J";

  private final Console console;
  private final OutputFormat format;

  public TopPrinter(Console console, OutputFormat format) {
    this.console = console;
    this.format = format;
  }

  /** Over the one before on a terminal, below it elsewhere. */
  public void redraw(GetTopKRequest request, GetTopKResponse response) {
    if (console.terminal().out()) {
      console.out().print(HOME);
    }
    print(request, response);
  }

  void print(GetTopKRequest request, GetTopKResponse response) {
    MetadataFormatter label = new MetadataFormatter(response.getLabel());
    PrintWriter out = console.out();
    switch (format) {
      case TABLE -> printTable(out, request, response, label);
      case TSV -> {
        for (RankedKey item : response.getItemsList()) {
          List<Object> cells = cells(request, item);
          if (response.hasCompared()) {
            // Empty for a key that was none of the first then; 0 for one that was not counted.
            cells.add(item.hasCompared() ? item.getCompared().getRank() : "");
            cells.add(item.hasCompared() ? item.getCompared().getCount() : "");
          }
          out.println(cells.stream().map(Object::toString).collect(Collectors.joining("\t")));
        }
      }
      case JSON ->
          JsonLine.print(
              out,
              json -> {
                json.writeStringField("namespace", request.getNamespace());
                json.writeStringField("metric", request.getMetric());
                label.writeFields(json);
                if (response.hasTotalCount()) {
                  json.writeNumberField("total_count", response.getTotalCount());
                }
                if (response.hasCompared()) {
                  ComparedTime then = response.getCompared();
                  json.writeObjectFieldStart("compared");
                  new MetadataFormatter(then.getLabel()).writeFields(json);
                  if (then.hasTotalCount()) {
                    json.writeNumberField("total_count", then.getTotalCount());
                  }
                  json.writeEndObject();
                }
                json.writeArrayFieldStart("items");
                for (RankedKey item : response.getItemsList()) {
                  json.writeStartObject();
                  json.writeStringField("id", text(item.getKey()));
                  json.writeNumberField("count", item.getCount());
                  json.writeNumberField("rank", item.getRank());
                  if (item.hasCompared()) {
                    json.writeObjectFieldStart("compared");
                    json.writeNumberField("rank", item.getCompared().getRank());
                    json.writeNumberField("count", item.getCompared().getCount());
                    json.writeEndObject();
                  } else if (response.hasCompared()) {
                    json.writeNullField("compared");
                  }
                  if (isScored(request)) {
                    json.writeNumberField("score", CriterionText.decimal(item.getScoreMicros()));
                  }
                  if (request.getIncludeCount() > 0) {
                    json.writeObjectFieldStart("included");
                    for (int i = 0; i < request.getIncludeCount(); i++) {
                      json.writeNumberField(request.getInclude(i), item.getIncluded(i));
                    }
                    json.writeEndObject();
                  }
                  json.writeEndObject();
                }
                json.writeEndArray();
              });
    }
    out.flush();
    if (format != OutputFormat.TABLE && !label.isComplete()) {
      console.note(label.incomplete());
    }
    if (response.getItemsCount() == 0) {
      console.note(adviceWhereNothingIs(request, response));
    }
  }

  /** What else can be asked, but for what just was. */
  static String adviceWhereNothingIs(GetTopKRequest request, GetTopKResponse response) {
    if (request.getLabelsCount() > 0 && response.getTotalCount() == 0) {
      return LabelOptions.adviceWhereNothingHas(request.getLabelsMap());
    }
    if (request.getWhereCount() > 0) {
      return "no key meets the conditions of --where in this time; without it all keys are shown";
    }
    WindowSelector window = request.getWindow();
    if (window.hasLast()) {
      return "nothing was counted in this span; --at 2012-07-04 lets it end in the past, --window"
          + " all shows everything";
    }
    if (window.getWindow() == Window.WINDOW_ALL) {
      return "nothing is counted in "
          + request.getMetric()
          + " yet; tally record KEY counts something, tally replay FILE a whole file, tally metric"
          + " list shows what is in other metrics";
    }
    return "nothing was counted in this window; "
        + (window.getCurrent() ? "" : "--at current shows the open one, ")
        + "--at 2012-07-04 the one of a day in the past, --window all everything";
  }

  private static void printTable(
      PrintWriter out, GetTopKRequest request, GetTopKResponse response, MetadataFormatter label) {
    out.println(request.getNamespace() + "/" + request.getMetric() + ", " + label.window());
    List<String> headings = new ArrayList<>(List.of("RANK", "KEY", "COUNT"));
    if (isScored(request)) {
      headings.add("SCORE");
    }
    request.getIncludeList().forEach(metric -> headings.add(metric.toUpperCase(Locale.ROOT)));
    if (response.hasCompared()) {
      headings.addAll(List.of("SHARE", "WAS", "MOVE", "COUNT THEN", "SHARE THEN"));
    }
    TextTable table = new TextTable(headings.toArray(String[]::new));
    for (RankedKey item : response.getItemsList()) {
      List<Object> cells = cells(request, item);
      if (response.hasCompared()) {
        cells.addAll(compared(item, response));
      }
      table.add(cells.toArray());
    }
    table.print(out);
    if (response.hasCompared()) {
      out.println(
          "compared with " + new MetadataFormatter(response.getCompared().getLabel()).window());
    } else if (request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED) {
      out.println("the time to compare with is not kept any more, or not with these edges");
    }
    out.println(label.quality());
    if (!label.isComplete()) {
      out.println(label.incomplete());
    }
  }

  /** The share now, then the rank, movement, count and share in the time that is compared with. */
  private static List<Object> compared(RankedKey item, GetTopKResponse response) {
    String share = share(item.getCount(), response.hasTotalCount(), response.getTotalCount());
    if (!item.hasCompared()) {
      return List.of(share, "over 1000", "", "", "");
    }
    long was = item.getCompared().getRank();
    long gained = was - item.getRank();
    ComparedTime then = response.getCompared();
    return List.of(
        share,
        was == 0 ? "-" : was,
        was == 0 ? "new" : gained > 0 ? "+" + gained : gained == 0 ? "=" : gained,
        item.getCompared().getCount(),
        share(item.getCompared().getCount(), then.hasTotalCount(), then.getTotalCount()));
  }

  private static String share(long count, boolean hasTotal, long total) {
    return hasTotal && total > 0 && count >= 0
        ? String.format(Locale.ROOT, "%.1f %%", 100.0 * count / total)
        : "";
  }

  /** Rank, key and count, then the score if there is one, then the counts included. */
  private static List<Object> cells(GetTopKRequest request, RankedKey item) {
    List<Object> cells = new ArrayList<>();
    cells.add(item.getRank());
    cells.add(text(item.getKey()));
    cells.add(item.getCount());
    if (isScored(request)) {
      cells.add(CriterionText.decimal(item.getScoreMicros()).toPlainString());
    }
    cells.addAll(item.getIncludedList());
    return cells;
  }

  private static boolean isScored(GetTopKRequest request) {
    return request.getScoreCount() > 0;
  }

  private static String text(ByteString key) {
    return key.toStringUtf8();
  }
}
