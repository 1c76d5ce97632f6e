package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.docs.Scenes;
import org.tallyring.systemtests.driver.PostgresServer;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Checks that an export has the counts that were asked for and keeps them, or says otherwise. */
@Tag(Tier.INTEGRATIONS)
final class ExportedCountsIT {

  private static final String MARCH = "2024-03-31T10:00:00Z";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  private static Standalone cluster;

  @BeforeAll
  static void start() {
    cluster = Standalone.shared(processes);
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  /** Formats JSON that is written with backticks instead of quotes. */
  private static String json(String template, Object... values) {
    return template.replace('`', '"').formatted(values);
  }

  private static void create(String namespace, String fields) {
    cluster.api().post("/v1/namespaces", json("{`name`:`%s`," + fields + "}", namespace));
  }

  private static String event(String metric, String key, long delta, Object time) {
    return json("{`key`:`%s`,`metric`:`%s`,`delta`:%d,`time`:`%s`}\n", key, metric, delta, time);
  }

  private static void record(String namespace, String events) {
    cluster.api().post("/v1/namespaces/" + namespace + "/events", events);
  }

  /** Moves the event time of every range to the present, which expires keys and buckets. */
  private static void recordNewKeys(String namespace) {
    record(
        namespace,
        IntStream.range(0, 1_000)
            .mapToObj(i -> event("calls", "new" + i, 1, Instant.now()))
            .collect(Collectors.joining()));
  }

  private static Path directory(String namespace) {
    return processes.directory().resolve(namespace);
  }

  private static Tally.Outcome export(String namespace, String options) {
    return cluster
        .tally()
        .run(
            "export",
            "--namespace %s --format csv --to %s %s"
                .formatted(namespace, directory(namespace), options)
                .split(" "));
  }

  private static List<String> ranking(String namespace, String options) {
    return cluster
        .tally()
        .succeed("ranking --output tsv --namespace " + namespace + " " + options)
        .lines();
  }

  @Test
  void datesAreThoseOfTheNamespace() {
    create("zoned", "`time_zone`:`America/New_York`,`metrics`:[`calls`]");
    record(
        "zoned",
        event("calls", "a", 1, "2024-02-15T00:00:00Z")
            + event("calls", "a", 1, "2024-03-15T00:00:00Z")
            + event("calls", "a", 1, "2024-04-15T00:00:00Z"));

    export("zoned", "--window month --start 2024-03-01 --end 2024-04-01").assertSuccess();

    assertThat(directory("zoned").resolve("calls/month").toFile().list())
        .containsExactly("2024-03.csv");
  }

  @Test
  void aRecordedDateIsThatOfTheNamespace() {
    create("zoned-record", "`time_zone`:`America/New_York`,`metrics`:[`calls`]");

    cluster.tally().succeed("record a --namespace zoned-record --time 2024-03-01");

    assertThat(ranking("zoned-record", "--window month --at 2024-03-01"))
        .containsExactly("1\ta\t1");
  }

  @Test
  void aPeriodIsIncompleteIfItExpiredBeforeItsExport() throws IOException {
    create("period", "`metrics`:[`calls`]");
    record("period", event("calls", "a", 1, MARCH));
    String march = "--start 2024-03-01 --end 2024-04-01";
    export("period", march).assertSuccess();
    recordNewKeys("period");

    await()
        .untilAsserted(() ->
            assertThat(export("period", march).assertSuccess().stderr()).contains("have expired"));
    Files.delete(directory("period").resolve("manifest-csv.json"));
    assertThat(export("period", march).exitCode()).isEqualTo(3);
  }

  @Test
  void anImportReadsEscapedKeysBackAndLeavesOtherFilesAlone() throws IOException {
    List<String> keys =
        List.of("=1+1", "'=1+1", "''-5", "'a", "a;@b", "a;'@b", " +1", "#a", "a,-b");
    create("formulas", "`metrics`:[`calls`]");
    record(
        "formulas",
        keys.stream().map(key -> event("calls", key, -2, MARCH)).collect(Collectors.joining()));
    export("formulas", "--window month").assertSuccess();
    Path exported = directory("formulas").resolve("calls/month/2024-03.csv");
    Path ranked =
        Files.writeString(
            directory("ranked.csv"),
            // As in a download from the web UI.
            cluster
                .tally()
                .succeed("ranking --namespace formulas --output csv")
                .stdout()
                .replace("rank,key,count", "\uFEFFrank,key,calls"));
    Path foreign = Files.writeString(directory("foreign.csv"), "key,count\n'=1+1,2\n");
    String replay = "replay --create --metric calls --exact-keys --key key --namespace";

    cluster.tally().succeed(replay, "from-export", "--delta=count", exported.toString());
    cluster.tally().succeed(replay, "from-ranking", "--delta=calls", ranked.toString());
    cluster.tally().succeed(replay, "from-foreign", "--delta=count", foreign.toString());

    assertThat(exported).content().contains(",'=1+1,-2,", ",''=1+1,-2,").doesNotContain(",=1+1");
    assertThat(ranking("formulas", "--metric calls"))
        .hasSameSizeAs(keys)
        .isEqualTo(ranking("from-export", "--metric calls"))
        .isEqualTo(ranking("from-ranking", "--metric calls"));
    assertThat(ranking("from-foreign", "--metric calls")).containsExactly("1\t'=1+1\t2");
  }

  @Test
  void expiredKeysStayInFilesAndInPostgres() throws IOException, SQLException {
    PostgresServer postgres = PostgresServer.begin(processes);
    try {
      postgres.awaitReady();
      String[] toDatabase =
          "--namespace ttl --window month --format postgres --to %s --password-file %s"
              .formatted(
                  postgres.address(),
                  Files.writeString(directory("password"), PostgresServer.PASSWORD))
              .split(" ");
      create("ttl", "`key_ttl`:`1d`,`metrics`:[`calls`]");
      record("ttl", event("calls", "acme", 900, MARCH));
      export("ttl", "--window month");
      cluster.tally().run("export", toDatabase);

      recordNewKeys("ttl");
      await().until(() -> ranking("ttl", "--window month --at " + MARCH).isEmpty());
      for (String ttl : List.of("2d", "none")) {
        cluster.tally().succeed("namespace set ttl --key-ttl " + ttl);
        // The window was older than the TTL at its first export.
        assertThat(export("ttl", "--window month").exitCode()).isEqualTo(3);
        assertThat(cluster.tally().run("export", toDatabase).exitCode()).isEqualTo(3);
      }

      assertThat(directory("ttl").resolve("calls/month/2024-03.csv"))
          .content()
          .contains(",acme,900,");
      try (Connection connection = postgres.connect();
          Statement statement = connection.createStatement();
          ResultSet sum = statement.executeQuery("select sum(count) from tally_counts")) {
        assertThat(sum.next()).isTrue();
        assertThat(sum.getLong(1)).isEqualTo(900);
      }
    } finally {
      postgres.stop();
    }
  }

  @Test
  void aFirstExportAfterTheExpiryOfKeysIsIncomplete() {
    create("ttl-late", "`key_ttl`:`1d`,`metrics`:[`calls`]");
    record("ttl-late", event("calls", "acme", 900, MARCH));
    recordNewKeys("ttl-late");

    Tally.Outcome export = export("ttl-late", "--window month");

    assertThat(export.exitCode()).isEqualTo(3);
    assertThat(export.stderr()).contains("month 2024-03-01T00:00:00Z of calls may lack keys");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rate-limiting", "rate-limiting-recipes"})
  void theNamespaceOfALimiterCanBeBilledLateAndFollowsDeletions(String page) throws IOException {
    Matcher setup =
        Pattern.compile("-d '\\{\"name\":\"\\w+\",(.*)}'")
            .matcher(Files.readString(BuildPaths.root().resolve("docs/guides/" + page + ".md")));
    assertThat(setup.find()).isTrue();
    create(page, setup.group(1));
    record(page, event("calls", "acme", 900, MARCH) + event("calls", "bolt", 400, MARCH));
    recordNewKeys(page);
    Path bill = directory(page).resolve("calls/month/2024-03.csv");

    export(page, "--metric calls --window month").assertSuccess();
    assertThat(bill).content().contains(",acme,900,", ",bolt,400,");

    cluster.tally().succeed("key delete bolt --yes --namespace " + page);
    await()
        .untilAsserted(() -> {
          export(page, "--metric calls --window month").assertSuccess();
          assertThat(bill).content().contains(",acme,900,").doesNotContain("bolt");
        });
  }

  @Test
  void theGuidesCopiesKeepTheCounts() throws IOException {
    create(
        "wiki",
        """
        `metrics`:[`views`, {`name`:`visitors`,`strategy`:`distinct`}, {`name`:`best`,`strategy`:`max`}]
        """);
    String value = "{`key`:`a`,`metric`:`%s`,`value`:%d,`time`:`%s`}\n";
    Map.of(60, 1_000, 35, 5, 10, 200, 1, 30, 0, 4)
        .forEach((days, count) -> {
          Instant time = Instant.now().minus(Duration.ofDays(days));
          record(
              "wiki",
              event("views", "=a", count, time)
                  + json("{`key`:`a`,`metric`:`visitors`,`user`:`ann`,`time`:`%s`}\n", time));
        });
    // This metric has no counts before or after its exported hours.
    record(
        "wiki",
        json(value, "best", 70, Instant.now().minus(Duration.ofDays(2)))
            + json(value, "best", 90, Instant.now().minus(Duration.ofDays(1))));

    String path =
        BuildPaths.root().resolve("deploy/bin") + File.pathSeparator + System.getenv("PATH");
    Scenes.of("guides/export.md")
        .run(processes, Map.of("TALLY_SERVER", cluster.address(), "PATH", path));

    for (String copy : List.of("wiki-copy", "wiki-ny")) {
      assertThat(ranking(copy, "--metric views")).containsExactly("1\t=a\t1239");
      assertThat(ranking(copy, "--metric views --last 5d")).containsExactly("1\t=a\t34");
      assertThat(ranking(copy, "--metric best")).containsExactly("1\ta\t90");
    }
    assertThat(ranking("wiki-copy", "--metric visitors")).containsExactly("1\ta\t1");
  }
}
