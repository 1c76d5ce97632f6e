package org.tallyring.cli.ingest;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.base.Joiner;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.LocalDate;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.cli.output.TextTable;
import org.tallyring.files.Preview;
import org.tallyring.files.Preview.Event;
import org.tallyring.files.Replay;

/** Prints the totals of an import, or its preview. */
final class ReplayPrinter {

  /** A preview with more days than this is grouped by month, to stay readable. */
  private static final int MAX_DAYS = 62;

  private static final String NOW = "when recorded";

  private final OutputFormat format;
  private final Console console;

  ReplayPrinter(OutputFormat format, Console console) {
    this.format = format;
    this.console = console;
  }

  /**
   * Prints the result.
   *
   * @param preview null for a real import
   * @param rejected the number of rejected rows
   */
  void print(@Nullable Preview preview, Replay.Totals totals, long rejected) {
    PrintWriter out = console.out();
    if (format == OutputFormat.JSON) {
      JsonLine.print(
          out,
          json -> {
            if (preview != null) {
              writeFields(preview, json);
            }
            json.writeNumberField(preview == null ? "recorded" : "would_record", totals.recorded());
            json.writeNumberField("duplicate", totals.duplicate());
            json.writeNumberField("rejected", rejected);
            json.writeNumberField("left_out", totals.leftOut());
            json.writeNumberField("keys_changed", totals.changedKeys());
          });
      return;
    }
    String line = summary(totals, rejected);
    if (preview == null) {
      out.println(line);
    } else if (format == OutputFormat.TSV) {
      printRows(preview, out);
    } else {
      printTables(preview, out);
    }
    out.flush();
    if (preview != null) {
      // Goes to standard error, because a script may parse standard output.
      console.note("nothing was sent; without --preview: " + line);
    }
  }

  /** The last line of an import. */
  static String summary(Replay.Totals totals, long rejected) {
    return "recorded "
        + totals.recorded()
        + ", duplicate "
        + totals.duplicate()
        + ", rejected "
        + rejected
        + unlessZero(", left out ", totals.leftOut())
        + unlessZero(", keys changed ", totals.changedKeys());
  }

  private static String unlessZero(String prefix, long count) {
    return count == 0 ? "" : prefix + count;
  }

  private static void printTables(Preview preview, PrintWriter out) {
    boolean labelled = preview.first().stream().anyMatch(event -> !event.labels().isEmpty());
    List<String> headers =
        new ArrayList<>(List.of("KEY", "METRIC", "TIME", "DELTA", "USER", "READ AT"));
    if (labelled) {
      headers.add("LABELS");
    }
    TextTable events = new TextTable(headers.toArray(String[]::new));
    for (Event event : preview.first()) {
      List<Object> cells =
          new ArrayList<>(
              List.of(
                  event.key(),
                  event.metric(),
                  time(event),
                  event.delta(),
                  event.user(),
                  event.where()));
      if (labelled) {
        cells.add(Joiner.on(", ").withKeyValueSeparator("=").join(event.labels()));
      }
      events.add(cells.toArray());
    }
    events.print(out);
    SortedMap<LocalDate, Long> days = preview.days();
    if (days.isEmpty()) {
      return;
    }
    out.println();
    TextTable table = new TextTable(days.size() > MAX_DAYS ? "MONTH" : "DAY (UTC)", "EVENTS");
    if (days.size() > MAX_DAYS) {
      SortedMap<YearMonth, Long> months = new TreeMap<>();
      days.forEach((day, count) -> months.merge(YearMonth.from(day), count, Long::sum));
      months.forEach(table::add);
    } else {
      days.forEach(table::add);
    }
    table.print(out);
  }

  private static String time(Event event) {
    Instant time = event.time();
    return time == null ? NOW : time.toString();
  }

  private static void printRows(Preview preview, PrintWriter out) {
    for (Event event : preview.first()) {
      @Nullable Instant time = event.time();
      out.println(
          String.join(
              "\t",
              event.key(),
              event.metric(),
              time == null ? "" : time.toString(),
              event.delta().toString(),
              event.user()));
    }
  }

  private static void writeFields(Preview preview, JsonGenerator json) throws IOException {
    json.writeArrayFieldStart("events");
    for (Event event : preview.first()) {
      json.writeStartObject();
      json.writeStringField("key", event.key());
      json.writeStringField("metric", event.metric());
      Instant time = event.time();
      if (time != null) {
        json.writeStringField("time", time.toString());
      }
      json.writeObjectField("delta", event.delta());
      if (!event.user().isEmpty()) {
        json.writeStringField("user", event.user());
      }
      if (!event.labels().isEmpty()) {
        JsonLine.writeFields(json, Map.of("labels", event.labels()));
      }
      json.writeStringField("where", event.where());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeArrayFieldStart("days");
    for (Map.Entry<LocalDate, Long> day : preview.days().entrySet()) {
      json.writeStartObject();
      json.writeStringField("day", day.getKey().toString());
      json.writeNumberField("events", day.getValue());
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
