package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.common.collect.ObjectArrays;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.client.Counts;
import org.tallyring.client.Increment;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Chromium;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.PostgresServer;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** A metric with a scale is written and read exactly in REST, the CLI, gRPC and Java. */
@Tag(Tier.EXTENDED)
final class DecimalsIT {

  private static final String NAMESPACE = "decimals";
  private static final String PATH = "/v1/namespaces/" + NAMESPACE;
  private static final String REVENUE = PATH + "/metrics/revenue/";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void recordSales() {
    cluster = Standalone.shared(processes);
    // Its day is final, so it can be exported.
    Instant time = Instant.now().minus(Duration.ofDays(2));
    assertThat(
            cluster
                .api()
                .post(
                    "/v1/namespaces",
                    """
                    {"name": "decimals", "metrics": [
                      {"name": "revenue", "scale": 2, "labels": ["country"]}, "orders",
                      {"name": "credit", "scale": 2, "minimum": -0.5}]}\
                    """)
                .status())
        .isBetween(200, 201);
    assertThat(
            tally(
                "threshold", "set", "big", "--window", "all", "--limit", "30.5", "--output", "tsv"))
        .containsExactly("big\trevenue\tall\t30.50\t30.50\t");
    tally("record", "lamp", "--delta", "19.99", "--label", "country=DE", "--time", time.toString());
    assertThat(
            cluster
                .api()
                .post(
                    PATH + "/events",
                    """
                    [{"metric": "revenue", "key": "mug", "delta": 8, "time": "%1$s"},
                     {"metric": "revenue", "key": "lamp", "delta": 9.99, "time": "%1$s"},
                     {"metric": "orders", "key": "lamp", "delta": 2}, {"metric": "orders", "key": "mug"}]\
                    """
                        .formatted(time))
                .status())
        .isEqualTo(200);
    try (TallyringClient client = client()) {
      client
          .recordAsync(
              Increment.builder("revenue", "lamp")
                  .delta(1_000)
                  .eventTimeMillis(time.toEpochMilli())
                  .build())
          .join();
    }
    cluster.api().awaitFreshRankings(NAMESPACE, "revenue");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          revenue/top-k?window=all                           | /items/0/count            | "39.98"
          revenue/top-k?window=all                           | /items/1/count            | "8.00"
          revenue/top-k?window=all                           | /total_count              | "47.98"
          revenue/top-k?window=all                           | /scale                    | 2
          revenue/top-k?window=all&by=country&k=1            | /others                   | "19.99"
          revenue/counts/lamp?window=all                     | /count                    | "39.98"
          revenue/ranks/mug?window=all                       | /count                    | "8.00"
          revenue/total?window=all&where=revenue%3E8         | /total                    | "39.98"
          revenue/total?window=all&where=revenue%3C39.98     | /total                    | "8.00"
          revenue/top-k?window=all&score=0.5*revenue%2B1*orders | /items/0/score         | 21.99
          revenue/top-k?window=all&score=revenue/orders      | /items/0/score            | 19.99
          revenue/top-k?window=all&score=orders/revenue      | /items/0/score            | 0.125
          orders/top-k?window=all&include=revenue            | /items/0/included/revenue | "39.98"
          orders/top-k?window=all&include=revenue            | /items/0/count            | "2"
          orders/top-k?window=all                            | /scale                    | ''
          """)
  void restShowsDecimals(String query, String field, String json) {
    ClusterApi.RestResponse response =
        cluster.api().get(PATH + "/metrics/" + query + "&numbers=text");

    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
    assertThat(response.body().at(field)).hasToString(json);
  }

  @ParameterizedTest
  @CsvSource({
    "revenue, 19.999, BAD_DELTA",
    "revenue, 19.990000000000000001, BAD_DELTA",
    "revenue, 0.00, BAD_DELTA",
    "revenue, 92233720368547759, BAD_DELTA",
    "orders, 1.5, BAD_DELTA",
    "missing, 1.5, METRIC_NOT_FOUND",
    "credit, -0.51, BELOW_MINIMUM"
  })
  void restRejectsADelta(String metric, String delta, String reason) {
    String event = "{\"key\": \"pen\", \"metric\": \"%s\", \"delta\": %s}".formatted(metric, delta);

    assertThat(cluster.api().post(PATH + "/events", event).body().path("reason").asText())
        .isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource({
    "top-k?window=all&where=revenue%3E1.001",
    "top-k?window=all&score=0.00001*revenue",
    "trending?min_count=0.001"
  })
  void aQueryIsRejectedInsteadOfRounded(String query) {
    assertThat(cluster.api().get(REVENUE + query).body().path("reason").asText())
        .isEqualTo("BAD_PARAMETER");
  }

  @Test
  void theCommandLineShowsDecimals() {
    assertThat(tally("top", "--window", "all", "--include", "orders", "--output", "csv"))
        .containsExactly("rank,key,count,orders", "1,lamp,39.98,2", "2,mug,8.00,1");
    assertThat(tally("count", "lamp", "mug", "--output", "tsv"))
        .containsExactly("lamp\t39.98", "mug\t8.00");
  }

  @Test
  void anImportChoosesTheScaleFromTheWholeFile() throws IOException {
    Path orders =
        Files.writeString(
            processes.directory().resolve("orders.csv"),
            "product,amount\n"
                + "mug,8.00\n".repeat(20_000)
                + "lamp,19.99\nlamp,19.99\ngift,0.00\n");

    Tally.Outcome outcome =
        cluster
            .tally()
            .replay(
                orders, "orders", "--metric", "revenue", "--key", "product", "--delta", "amount");

    assertThat(outcome.lastLine())
        .as(outcome.stderr())
        .isEqualTo("recorded 20002, duplicate 0, rejected 0, left out 1");
    assertThat(outcome.stderr()).contains("new metric revenue gets scale 2");
    assertThat(cluster.api().counts("orders", "revenue", List.of("lamp", "mug")))
        .isEqualTo(Map.of("lamp", 3_998L, "mug", 16_000_000L));
  }

  @Test
  void javaGetsMinorUnitsWithTheScale() {
    try (TallyringClient client = client()) {
      Counts counts = client.count("revenue", List.of("lamp"), WindowSelection.allTime());
      QueryResult top = client.query(Query.of("revenue").rankKeys().where("revenue<=8"));

      assertThat(counts.byKey()).isEqualTo(Map.of("lamp", 3_998L));
      assertThat(counts.label().decimal(3_998)).hasToString("39.98");
      assertThat(top.label().scale()).isEqualTo(2);
      assertThat(top.totalCount()).hasValue(4_798);
      assertThat(top.rows()).extracting(QueryResult.Row::count).containsExactly(800L);
    }
  }

  @Test
  void aThresholdEventShowsDecimals() {
    TallyProcess events =
        cluster
            .tally()
            .begin(
                "events", "--namespace", NAMESPACE, "--kinds", "threshold_exceeded", "--kept", "1");
    try {
      events.awaitOutput("limit=30.50 count=39.98", TIMEOUT);
    } finally {
      events.kill9();
    }
  }

  @Test
  @Tag(Tier.INTEGRATIONS)
  void theWebUiShowsEveryDigit() {
    try (BrowserContext browser = Chromium.shared().newContext()) {
      Page page = browser.newPage();
      page.navigate(
          "http://" + cluster.address() + "/?namespace=decimals&metric=revenue&window=all");

      PlaywrightAssertions.assertThat(page.locator("td.count"))
          .hasText(new String[] {"39.98", "8.00"});
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          csv     | read_csv('%s/revenue/day/*.csv', all_varchar = true)
          jsonl   | read_json('%s/revenue/day/*.jsonl', columns = {rank: 'bigint', count: 'decimal(9, 2)'})
          parquet | read_parquet('%s/revenue/day/*.parquet')
          """)
  void anExportHasDecimals(String format, String table) throws SQLException {
    Path directory = processes.directory().resolve(format);
    export(format, directory.toString());

    try (Connection duckDb = DriverManager.getConnection("jdbc:duckdb:")) {
      assertThat(counts(duckDb, table.formatted(directory))).containsExactly("39.98", "8.00");
    }
  }

  @Test
  @Tag(Tier.INTEGRATIONS)
  void postgresGetsDecimals() throws IOException, SQLException {
    PostgresServer postgres = PostgresServer.begin(processes);
    try {
      postgres.awaitReady();
      Path password =
          Files.writeString(processes.directory().resolve("password"), PostgresServer.PASSWORD);
      export("postgres", postgres.address(), "--password-file", password.toString());

      try (Connection connection = postgres.connect()) {
        assertThat(counts(connection, "tally_counts")).containsExactly("39.98", "8.00");
      }
    } finally {
      postgres.stop();
    }
  }

  private static void export(String format, String to, String... options) {
    tally(
        "export",
        ObjectArrays.concat(
            new String[] {"--format", format, "--to", to, "--metric", "revenue", "--window", "day"},
            options,
            String.class));
  }

  private static List<String> counts(Connection database, String table) throws SQLException {
    List<String> counts = new ArrayList<>();
    try (Statement statement = database.createStatement();
        ResultSet rows =
            statement.executeQuery("select count::text from " + table + " order by rank")) {
      while (rows.next()) {
        counts.add(rows.getString(1));
      }
    }
    return counts;
  }

  private static TallyringClient client() {
    return TallyringClient.builder().servers(cluster.address()).namespace(NAMESPACE).build();
  }

  private static List<String> tally(String command, String... options) {
    return cluster
        .tally()
        .run(
            command,
            ObjectArrays.concat(options, new String[] {"--namespace", NAMESPACE}, String.class))
        .assertSuccess()
        .lines();
  }
}
