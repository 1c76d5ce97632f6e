package org.tallyring.systemtests.queries;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.tallyring.systemtests.dataset.PublicDataSet;

/** Reads the public data set {@code deskdrop}, keyed by user. */
final class Deskdrop {

  static final List<String> METRICS =
      List.of("view", "like", "bookmark", "comment_created", "follow");

  private Deskdrop() {}

  static List<Fact> facts() throws IOException {
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(PublicDataSet.DESKDROP.open(), StandardCharsets.UTF_8))) {
      return lines.lines().skip(1).map(line -> line.split(",", 5)).map(Deskdrop::fact).toList();
    }
  }

  private static Fact fact(String[] fields) {
    String metric = fields[1].toLowerCase(Locale.ROOT).replace(' ', '_');
    return new Fact(
        metric, fields[3], Instant.ofEpochSecond(Long.parseLong(fields[0])), 1, Map.of());
  }
}
