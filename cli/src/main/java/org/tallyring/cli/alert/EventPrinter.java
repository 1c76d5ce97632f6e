package org.tallyring.cli.alert;

import java.util.Map;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.LineCells;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventGap;

/** Prints each event on its own line, and flushes after each. */
final class EventPrinter {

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
    JsonLine.print(console.out(), EventText.fields(gap));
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
                          LineCells.scope(event.getNamespace(), event.getMetric()),
                          LineCells.orDash(key),
                          LineCells.details(details))));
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
                      LineCells.details(details)));
      case JSON -> JsonLine.print(console.out(), EventText.fields(event));
    }
    console.out().flush();
  }
}
