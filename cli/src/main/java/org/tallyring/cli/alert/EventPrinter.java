package org.tallyring.cli.alert;

import com.google.common.base.Joiner;
import java.util.Map;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.console.terminal.TerminalText;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventGap;

/** Prints each event on its own line, and flushes after each. */
final class EventPrinter {

  private static final String EMPTY_CELL = "-";

  private final Console console;
  private final OutputFormat format;

  EventPrinter(Console console, OutputFormat format) {
    this.console = console;
    this.format = format;
  }

  void print(EventGap gap) {
    if (format != OutputFormat.JSON) {
      console.note(
          "missed "
              + gap.getMissed()
              + " events and "
              + gap.getMissedHits()
              + " hits of range "
              + gap.getRangeId());
      return;
    }
    printJson(EventText.fields(gap));
  }

  void print(Event event) {
    Map<String, Object> details = EventText.details(event);
    String time = EventText.time(event.getJournalTimeMillis());
    String key = event.getKey().toStringUtf8();
    switch (format) {
      case TABLE ->
          console
              .out()
              .println(
                  TerminalText.of(
                      String.format(
                          "%-24s  %-18s  %s  %s  %s",
                          time,
                          EventText.name(event.getKind()),
                          scope(event),
                          orDash(key),
                          formatDetails(details))));
      case TSV ->
          console
              .out()
              .println(
                  String.join(
                      "\t",
                      time,
                      EventText.name(event.getKind()),
                      Integer.toString(event.getRangeId()),
                      Long.toString(event.getNumber()),
                      event.getNamespace(),
                      event.getMetric(),
                      key,
                      formatDetails(details)));
      case JSON -> printJson(EventText.fields(event));
    }
    console.out().flush();
  }

  private void printJson(Map<String, Object> fields) {
    JsonLine.print(
        console.out(),
        json -> {
          for (Map.Entry<String, Object> field : fields.entrySet()) {
            json.writeObjectField(field.getKey(), field.getValue());
          }
        });
  }

  private static String scope(Event event) {
    return event.getMetric().isEmpty()
        ? event.getNamespace()
        : event.getNamespace() + "/" + event.getMetric();
  }

  private static String orDash(String text) {
    return text.isEmpty() ? EMPTY_CELL : text;
  }

  private static String formatDetails(Map<String, Object> details) {
    return Joiner.on(" ").withKeyValueSeparator("=").join(details);
  }
}
