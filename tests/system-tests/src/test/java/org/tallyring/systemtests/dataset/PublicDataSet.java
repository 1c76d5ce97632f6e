package org.tallyring.systemtests.dataset;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.tallyring.systemtests.process.BuildPaths;

/** The public data sets, with their files, row counts and {@code replay} options. */
public enum PublicDataSet implements DataSet {
  /** Retweets, mentions and replies around the Higgs announcement; in time order, very bursty. */
  HIGGS(
      "higgs",
      "higgs-activity_time.txt.gz",
      563_069,
      0,
      "--format csv --no-header --key 2 --time 3 --time-format epoch_s --metric-column 4"),

  /** Shop clicks and purchases. Grouped by user, so that dates jump; the dates have no year. */
  ALIBABA(
      "alibaba",
      "t_alibaba_data.csv.gz",
      182_880,
      0,
      "--format csv --key brand_id --time visit_datetime --time-format M-d --metric-column type"),

  /** A year of article views, not in time order. One metric name contains a space. */
  DESKDROP(
      "deskdrop",
      "users_interactions.csv.gz",
      72_312,
      0,
      "--format csv --key contentId --time timestamp --time-format epoch_s"
          + " --metric-column eventType"),

  /** Wikipedia edits. Keys contain spaces, quotes and many scripts. */
  WIKITICKER(
      "wikiticker",
      "wikiticker-2015-09-12-sampled.json.gz",
      39_244,
      0,
      "--format jsonl --key page --time time --time-format iso --metric-column isNew") {
    @Override
    String textOf(String type) {
      // The truth files call an edit "new" if its field isNew is true.
      return type.equals("new") ? "true" : "false";
    }
  },

  /** A web server's access log. One of its request targets has 595 bytes. */
  APACHE_LOGS("apache-logs", "apache_logs.gz", 10_000, 0, "--format combined"),

  /** Sessions of a shop's page views, in the SPMF form, with CR LF and without times. */
  BMS_WEBVIEW_2("bms-webview-2", "BMS2.txt.gz", 358_278, 0, "--format items --metric click"),

  /** Sessions of a news portal, without times. */
  KOSARAK(
      "kosarak-prefix",
      "kosarak-first-36682-lines.dat.gz",
      294_009,
      0,
      "--format items --metric click");

  private final String directory;
  private final String file;
  private final int rows;
  private final int invalidRows;
  private final String format;

  PublicDataSet(String directory, String file, int rows, int invalidRows, String format) {
    this.directory = directory;
    this.file = file;
    this.rows = rows;
    this.invalidRows = invalidRows;
    this.format = format;
  }

  /** Skips the calling test if the data sets are absent. */
  public static void assumePresent() {
    assumeTrue(
        Files.isDirectory(BuildPaths.data()),
        () ->
            "optional test data is absent: " + BuildPaths.data() + "; set -Dtally.data=DIRECTORY");
  }

  @Override
  public String namespace() {
    return directory;
  }

  @Override
  public Path file() {
    return path(file);
  }

  @Override
  public int validRows() {
    return rows - invalidRows;
  }

  @Override
  public int invalidRows() {
    return invalidRows;
  }

  @Override
  public List<String> replayOptions() {
    // The delimiter is a space, so it cannot be part of the space-separated options.
    return this == HIGGS
        ? concat(List.of("--delimiter", " "), List.of(format.split(" ")))
        : List.of(format.split(" "));
  }

  @Override
  public Truth truth() {
    return new TruthFiles(this);
  }

  public Path path(String name) {
    return BuildPaths.data().resolve(directory).resolve(name);
  }

  /** Maps an event type of the truth files to its spelling in the data file. */
  String textOf(String type) {
    return type;
  }

  /** The metric name that {@code replay} derives from an event type. */
  String metricOf(String type) {
    return textOf(type).toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9_-]", "_");
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
