package org.tallyring.benchmarks.figures;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Collections;
import java.util.List;
import org.tallyring.benchmarks.figures.Figure.Comparison;

/** Formats the figures as Markdown or JSON. The setup is a sentence on how they were measured. */
record Report(String setup, List<Figure> figures) {

  String markdown() {
    StringBuilder table =
        new StringBuilder(
            """
            | Workload | Three nodes | Redis, two replicas | Ratio | Standalone | Redis | Ratio |
            |---|--:|--:|--:|--:|--:|--:|
            """);
    double spread = 1;
    for (Figure figure : figures) {
      table.append("| ").append(figure.title());
      for (Comparison runs : List.of(figure.nodes(), figure.standalone())) {
        table.append(" | ").append(figure.format(runs.tallyring()));
        table.append(" | ").append(figure.format(runs.redis())).append(" | ");
        if (figure.isThroughput()) {
          table.append(Figure.round(runs.ratio(), 2));
          spread = Math.max(spread, Math.max(spread(runs.tallyring()), spread(runs.redis())));
        }
      }
      table.append(" |\n");
    }
    return "%s\n%s The runs of one throughput figure differ by a factor of up to %s."
        .formatted(table, setup, Figure.round(spread, 2));
  }

  private static double spread(List<Double> runs) {
    return Collections.max(runs) / Collections.min(runs);
  }

  String json() {
    ObjectNode report = JsonNodeFactory.instance.objectNode().put("setup", setup);
    ArrayNode rows = report.putArray("figures");
    for (Figure figure : figures) {
      ObjectNode row = rows.addObject().put("title", figure.title()).put("unit", figure.unit());
      put(row, "standalone", figure.standalone().tallyring());
      put(row, "redis", figure.standalone().redis());
      put(row, "nodes", figure.nodes().tallyring());
      put(row, "replicated_redis", figure.nodes().redis());
    }
    return report.toString();
  }

  private static void put(ObjectNode row, String system, List<Double> runs) {
    if (runs.isEmpty()) {
      row.putNull(system);
    } else {
      runs.forEach(row.putObject(system).put("median", Figure.median(runs)).putArray("runs")::add);
    }
  }
}
