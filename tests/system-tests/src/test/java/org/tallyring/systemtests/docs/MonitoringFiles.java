package org.tallyring.systemtests.docs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.systemtests.process.BuildPaths;

/** Reads the Prometheus rules and the Grafana dashboard. */
public final class MonitoringFiles {

  private static final Pattern METRIC = Pattern.compile("\\b(?:tallyring|process|jvm)_\\w+");

  private MonitoringFiles() {}

  static Path prometheus() {
    return BuildPaths.root().resolve("deploy/prometheus");
  }

  static String rules() {
    return read(prometheus().resolve("tallyring.rules.yml"));
  }

  /** The dashboard's PromQL queries. */
  static List<String> dashboardQueries() {
    try {
      JsonNode dashboard =
          new ObjectMapper()
              .readTree(read(BuildPaths.root().resolve("deploy/grafana/tallyring.json")));
      return dashboard.findValuesAsText("expr");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The server metrics that the rules and the dashboard use. */
  public static Set<String> metricNames() {
    Set<String> names = new TreeSet<>();
    for (String text : List.of(rules(), String.join("\n", dashboardQueries()))) {
      for (Matcher metric = METRIC.matcher(text); metric.find(); ) {
        names.add(metric.group());
      }
    }
    return names;
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
