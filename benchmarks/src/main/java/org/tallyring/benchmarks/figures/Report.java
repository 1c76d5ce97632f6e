package org.tallyring.benchmarks.figures;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.common.math.Quantiles;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** Collects the samples, and formats their medians as a Markdown table. */
final class Report {

  /** A system under test. */
  enum Server {
    STANDALONE("Standalone"),
    REDIS("Redis"),
    NODES("Three nodes");

    private final String title;

    Server(String title) {
      this.title = title;
    }
  }

  private record Cell(Server server, Call call) {}

  private final ListMultimap<Cell, Sample> samples = ArrayListMultimap.create();

  void add(Server server, Call call, Sample sample) {
    samples.put(new Cell(server, call), sample);
  }

  boolean hasFailures() {
    return samples.values().stream().anyMatch(sample -> sample.failures() > 0);
  }

  String markdown() {
    StringBuilder table = new StringBuilder("| Call |");
    for (Server server : Server.values()) {
      table.append(" %1$s, calls/s | %1$s, p99 |".formatted(server.title));
    }
    table.append("\n|---|").append("--:|--:|".repeat(Server.values().length));
    double spread = 1;
    for (Call call : Call.values()) {
      table.append("\n| ").append(call.title).append(" |");
      for (Server server : Server.values()) {
        List<Sample> runs = samples.get(new Cell(server, call));
        List<Double> rates = Lists.transform(runs, Sample::perSecond);
        table.append(
            " %s | %s ms |"
                .formatted(median(rates), median(Lists.transform(runs, Sample::p99Millis))));
        spread = Math.max(spread, Collections.max(rates) / Collections.min(rates));
      }
    }
    return table + "\n\nThe runs of one rate differ by a factor of up to " + round(spread) + ".";
  }

  private static String median(List<Double> runs) {
    return round(Quantiles.median().compute(runs));
  }

  /** Formats a value with two significant digits. */
  private static String round(double value) {
    BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(2));
    return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
  }
}
