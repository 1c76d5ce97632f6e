package org.tallyring.cli.ingest;

import com.google.common.collect.ImmutableMap;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.cli.output.TextTable;
import org.tallyring.files.Replay;
import org.tallyring.proto.v1.AttributeUpdate;

/** Collects and prints the first updates of a catalog. */
final class CatalogPreview {

  private final List<String> names;
  private final List<Map<String, Object>> documents = new ArrayList<>();
  private final List<List<String>> rows = new ArrayList<>();

  CatalogPreview(List<String> names) {
    this.names = names;
  }

  void add(AttributeUpdate update) {
    Map<String, Object> values = new LinkedHashMap<>();
    update
        .getAttributesMap()
        .forEach((name, value) ->
            values.put(
                name,
                value.getList() ? value.getValuesList() : String.join("", value.getValuesList())));
    String key = update.getKey().toStringUtf8();
    documents.add(
        ImmutableMap.of("key", key, "attributes", values, "version", update.getVersion()));
    List<String> cells = new ArrayList<>(List.of(key));
    names.forEach(name -> cells.add(values.getOrDefault(name, "(unchanged)").toString()));
    cells.add(update.getVersion() == 0 ? "" : Long.toString(update.getVersion()));
    rows.add(cells);
  }

  void print(OutputFormat format, Console console, Replay.Totals totals, long rejected) {
    switch (format) {
      case JSON ->
          JsonLine.print(
              console.out(),
              ImmutableMap.of(
                  "updates", documents,
                  "would_record", totals.recorded(),
                  "rejected", rejected,
                  "left_out", totals.leftOut(),
                  "keys_changed", totals.changedKeys()));
      case TSV -> rows.forEach(cells -> console.println(String.join("\t", cells)));
      case TABLE -> {
        TextTable table =
            new TextTable(
                Stream.of(List.of("key"), names, List.of("version"))
                    .flatMap(List::stream)
                    .map(name -> name.toUpperCase(Locale.ROOT))
                    .toArray(String[]::new));
        rows.forEach(cells -> table.add(cells.toArray()));
        table.print(console.out());
        console.out().flush();
      }
    }
    console.note("nothing was sent; without --preview: " + ReplayPrinter.summary(totals, rejected));
  }
}
