package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Checks the Prometheus and Grafana files, with {@code promtool} if it is installed. */
@Tag(Tier.INTEGRATIONS)
final class MonitoringIT {

  private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");
  private static final Pattern RUNBOOK = Pattern.compile("runbook: (\\S+)#(\\S+)");

  @TempDir private Path directory;

  private static void promtool(String... arguments) throws IOException, InterruptedException {
    Prerequisites.programs("promtool");
    List<String> command = new ArrayList<>(List.of("promtool"));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command)
            .directory(MonitoringFiles.prometheus().toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"check config prometheus.yml", "test rules tallyring.rules.test.yml"})
  void configAndRuleTestsPassPromtool(String command) throws Exception {
    promtool(command.split(" ", -1));
  }

  @Test
  void dashboardQueriesAreValidPromQl() throws Exception {
    StringBuilder rules = new StringBuilder("groups:\n  - name: board\n    rules:\n");
    for (String query : MonitoringFiles.dashboardQueries()) {
      rules
          .append("      - record: board:query:")
          .append(rules.length())
          .append("\n        expr: '")
          .append(query.replace("'", "''"))
          .append("'\n");
    }
    Path file = Files.writeString(directory.resolve("board.yml"), rules);
    promtool("check", "rules", file.toString());
  }

  @Test
  void eachAlertHasARunbookAndEachRunbookAnAlert() throws IOException {
    String page = Files.readString(BuildPaths.root().resolve("docs/guides/runbooks.md"));
    List<String> alerts = new ArrayList<>();
    List<String> runbooks = new ArrayList<>();
    for (Matcher alert = ALERT.matcher(MonitoringFiles.rules()); alert.find(); ) {
      alerts.add(alert.group(1));
    }
    for (Matcher runbook = RUNBOOK.matcher(MonitoringFiles.rules()); runbook.find(); ) {
      assertThat(runbook.group(1)).isEqualTo("docs/guides/runbooks.md");
      runbooks.add(runbook.group(2));
    }
    assertThat(alerts).hasSizeGreaterThan(10);
    assertThat(runbooks)
        .isEqualTo(alerts.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList());
    assertThat(page.lines().filter(line -> line.startsWith("## ")))
        .containsExactlyElementsOf(alerts.stream().map("## "::concat).toList());
  }
}
