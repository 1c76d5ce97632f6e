package org.tallyring.systemtests.dataset;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;

/**
 * Reads the expected results of a public data set from the files next to it. These files were made
 * with sort and uniq, without any product code.
 *
 * <p>Rows of type {@code *} (all types together) are skipped: no metric sums up the others, and
 * each type is checked separately. Keys over 2,048 bytes are skipped too, because the cluster must
 * reject them.
 */
final class TruthFiles implements Truth {

  private static final String ALL_TYPES = "*";

  private final PublicDataSet set;

  TruthFiles(PublicDataSet set) {
    this.set = set;
  }

  @Override
  public Map<String, Map<String, Long>> counts() {
    Map<String, Map<String, Long>> counts = new LinkedHashMap<>();
    read(
        "truth_counts.tsv.gz",
        columns -> {
          String key = columns[1];
          if (!columns[0].equals(ALL_TYPES)
              && key.getBytes(StandardCharsets.UTF_8).length <= LONGEST_KEY_BYTES) {
            counts
                .computeIfAbsent(set.metricOf(columns[0]), metric -> new LinkedHashMap<>())
                .put(key, Long.valueOf(columns[2]));
          }
        });
    return counts;
  }

  @Override
  public Map<String, List<String>> top20() {
    Map<String, List<String>> tops = new LinkedHashMap<>();
    read(
        "truth_top20.tsv",
        columns -> {
          if (!columns[0].equals(ALL_TYPES)) {
            tops.computeIfAbsent(set.metricOf(columns[0]), metric -> new ArrayList<>())
                .add(String.join("\t", columns[1], columns[2], columns[3]));
          }
        });
    return tops;
  }

  @Override
  public Map<NamedWindow, List<String>> windows() {
    Map<NamedWindow, List<String>> tops = new LinkedHashMap<>();
    if (!Files.exists(set.path("truth_windows_top10.tsv"))) {
      return tops;
    }
    read(
        "truth_windows_top10.tsv",
        columns -> {
          if (!columns[1].equals(ALL_TYPES)) {
            tops.computeIfAbsent(
                    NamedWindow.of(columns[0], set.metricOf(columns[1])),
                    window -> new ArrayList<>())
                .add(String.join("\t", columns[2], columns[3], columns[4]));
          }
        });
    return tops;
  }

  @Override
  public List<TypeUsers> users() {
    List<TypeUsers> users = new ArrayList<>();
    read(
        "truth_totals.tsv",
        columns -> {
          if (!columns[0].equals("scope") && !columns[2].equals(ALL_TYPES)) {
            users.add(
                new TypeUsers(
                    set.textOf(columns[2]),
                    columns[0],
                    columns[1].equals("-") ? "" : NamedWindow.of(columns[1], "").at(),
                    Long.parseLong(columns[5])));
          }
        });
    return users;
  }

  private void read(String name, Consumer<String[]> row) {
    Path file = set.path(name);
    try (InputStream raw = Files.newInputStream(file);
        InputStream plain = name.endsWith(".gz") ? new GZIPInputStream(raw) : raw;
        BufferedReader lines =
            new BufferedReader(new InputStreamReader(plain, StandardCharsets.UTF_8))) {
      lines.lines().map(line -> line.split("\t", -1)).forEach(row);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
