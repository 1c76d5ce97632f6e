package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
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
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.PostgresServer;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * Checks that exports match the counts, although exports are killed midway and final hours are
 * corrected before and after they resume. DuckDB and PostgreSQL read the results.
 */
@Tag(Tier.INTEGRATIONS)
final class ExportIT {

  private static final String NAMESPACE = "export";
  private static final long HOUR = 3_600;
  private static final int HOURS = 60;

  private static final List<String> KEYS =
      List.of("=1+1", "a, \"b\"", "-5", "@x", " led", "0012", "null", "\u00fcn\u00ef \u2603", "z");

  @RegisterExtension static final Processes processes = new Processes();

  /** The export formats, each with the SQL table expression that reads it. */
  enum Format {
    CSV(
        "(select * replace (regexp_replace(key, '^''([=@-])', '\\1') as key)"
            + " from read_csv('%s/clicks/hour/*.csv', quote = '\"', types = {'key': 'VARCHAR'}))"),
    JSONL("read_json('%s/clicks/hour/*.jsonl')"),
    PARQUET("read_parquet('%s/clicks/hour/*.parquet')"),
    POSTGRES("tally_counts");

    final String table;

    Format(String table) {
      this.table = table;
    }

    /** The output directory. */
    Path directory() {
      return processes.directory().resolve(name());
    }
  }

  private record Row(long hour, long rank, String key, long count, long revision) {}

  private static final Map<Long, Map<String, Long>> truth = new TreeMap<>();

  private static List<Row> expected = List.of();

  @SuppressWarnings("NullAway.Init")
  private static Standalone cluster;

  @SuppressWarnings("NullAway.Init")
  private static PostgresServer postgres;

  /** The first hour's start in epoch seconds: days ago, so that all hours are final. */
  private static long begin;

  @BeforeAll
  static void export() throws IOException, SQLException {
    postgres = PostgresServer.begin(processes);
    cluster = Standalone.shared(processes);
    begin = Instant.now().getEpochSecond() / HOUR * HOUR - (HOURS + 48) * HOUR;
    countManyHours();
    postgres.awaitReady();

    // Kills one export of each kind of destination: a directory and a database.
    begin(EnumSet.of(Format.CSV, Format.POSTGRES))
        .forEach((format, export) -> {
          await(format + " to begin")
              .pollInterval(Duration.ofMillis(10))
              .until(() -> hasBegun(format));
          export.kill9();
        });
    correct(begin + 3 * HOUR);

    Map<Format, TallyProcess> exports = begin(EnumSet.allOf(Format.class), "--follow");
    exports.values().forEach(export -> export.awaitOutput("WRITTEN", TIMEOUT));
    dropIdleConnections();
    correct(begin + 7 * HOUR);
    String corrected = "hour " + Instant.ofEpochSecond(begin + 7 * HOUR) + ", revision";
    exports.values().forEach(export -> export.awaitOutput(corrected, TIMEOUT));
    exports.values().forEach(TallyProcess::sendSigterm);
    expected = expected();
    exports.values().forEach(export -> assertThat(export.awaitExit(TIMEOUT)).isZero());
  }

  @AfterAll
  static void stop() {
    if (postgres != null) {
      postgres.stop();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private static Map<Format, TallyProcess> begin(Set<Format> formats, String... options)
      throws IOException {
    Path password =
        Files.writeString(processes.directory().resolve("password"), PostgresServer.PASSWORD);
    Map<Format, TallyProcess> exports = new EnumMap<>(Format.class);
    for (Format format : formats) {
      List<String> all = new ArrayList<>(List.of(options));
      all.addAll(List.of("--namespace", NAMESPACE, "--format", format.name(), "--to"));
      if (format != Format.POSTGRES) {
        all.add(format.directory().toString());
      } else {
        all.addAll(List.of(postgres.address(), "--password-file", password.toString()));
      }
      exports.put(format, cluster.tally().begin("export", all.toArray(String[]::new)));
    }
    return exports;
  }

  private static boolean hasBegun(Format format) {
    if (format != Format.POSTGRES) {
      return Files.isDirectory(format.directory().resolve("clicks/hour"));
    }
    try (Connection connection = postgres.connect();
        Statement statement = connection.createStatement();
        ResultSet first = statement.executeQuery("select 1 from tally_windows limit 1")) {
      return first.next();
    } catch (SQLException noTableYet) {
      return false;
    }
  }

  /** As idle_session_timeout or a connection pooler does while --follow waits. */
  private static void dropIdleConnections() throws SQLException {

    try (Connection connection = postgres.connect();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "select pg_terminate_backend(pid) from pg_stat_activity where state = 'idle'");
    }
  }

  private static void countManyHours() {
    cluster
        .api()
        .admin()
        .createNamespace(
            CreateNamespaceRequest.newBuilder()
                .setNamespace(
                    NamespaceDefinition.newBuilder()
                        .setName(NAMESPACE)
                        .addMetrics(MetricDefinition.newBuilder().setName("clicks")))
                .build());
    Random random = new Random(1);
    Map<Long, Map<String, Long>> counts = new HashMap<>();
    for (int hour = 0; hour < HOURS; hour++) {
      for (String key : KEYS) {
        counts
            .computeIfAbsent(begin + hour * HOUR, _ -> new HashMap<>())
            .put(key, 1L + random.nextInt(5));
      }
    }
    count(counts);
  }

  /** Adds a key, removes another, and changes the count of a third. */
  private static void correct(long hour) {
    long gone = -truth.getOrDefault(hour, Map.of()).getOrDefault("=1+1", 0L);
    count(Map.of(hour, Map.of("late", 100L, "=1+1", gone, "z", 2L)));
  }

  private static void count(Map<Long, Map<String, Long>> counts) {
    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(NAMESPACE);
    counts.forEach((hour, keys) ->
        keys.forEach((key, delta) -> {
          truth
              .computeIfAbsent(hour, _ -> new HashMap<>())
              .merge(key, delta, (a, b) -> a + b == 0 ? null : Long.valueOf(a + b));
          request.addIncrements(
              Increment.newBuilder()
                  .setMetric("clicks")
                  .setKey(ByteString.copyFromUtf8(key))
                  .setDelta(delta)
                  .setEventTimeMillis((hour + 60) * 1_000));
        }));
    cluster.api().counters().record(request.build());
  }

  @ParameterizedTest
  @EnumSource
  void exportsEveryHourOnceWithItsCorrectedCounts(Format format) throws SQLException {
    assertThat(rows(format)).isEqualTo(expected);
  }

  private static List<Row> rows(Format format) throws SQLException {
    String seconds = "cast(extract(epoch from start) as bigint)";
    String query =
        "select " + seconds + ", rank, key, count, revision from %s order by start, rank";
    List<Row> rows = new ArrayList<>();
    try (Connection connection = connect(format);
        Statement statement = connection.createStatement();
        ResultSet found =
            statement.executeQuery(query.formatted(format.table.formatted(format.directory())))) {
      while (found.next()) {
        rows.add(
            new Row(
                found.getLong(1),
                found.getLong(2),
                found.getString(3),
                found.getLong(4),
                found.getLong(5)));
      }
    }
    return rows;
  }

  private static List<Row> expected() {
    List<Row> rows = new ArrayList<>();
    truth.forEach((hour, counts) -> {
      long revision = revision(hour);
      List<Map.Entry<String, Long>> ranked = new ArrayList<>(counts.entrySet());
      // Descending count, then ascending key bytes.
      ranked.sort(
          Map.Entry.<String, Long>comparingByValue()
              .reversed()
              .thenComparing(
                  entry -> ByteString.copyFromUtf8(entry.getKey()),
                  ByteString.unsignedLexicographicalComparator()));
      for (Map.Entry<String, Long> entry : ranked) {
        rows.add(
            new Row(hour, ranked.indexOf(entry) + 1L, entry.getKey(), entry.getValue(), revision));
      }
    });
    return rows;
  }

  private static long revision(long hour) {
    return cluster
        .api()
        .rankings()
        .getTopK(
            GetTopKRequest.newBuilder()
                .setNamespace(NAMESPACE)
                .setWindow(
                    WindowSelector.newBuilder()
                        .setWindow(Window.WINDOW_HOUR)
                        .setTime(Timestamp.newBuilder().setSeconds(hour)))
                .build())
        .getLabel()
        .getRevision();
  }

  @ParameterizedTest
  @EnumSource
  void exportsLabelColumns(Format format) throws SQLException, IOException {
    String namespace = "labels-" + format.name().toLowerCase(Locale.ROOT);
    cluster
        .api()
        .post(
            "/v1/namespaces",
            "{\"name\":\"%s\",\"metrics\":[{\"name\":\"clicks\",\"labels\":[\"country\",\"device\"]}]}"
                .formatted(namespace));
    String event =
        "{\"key\":\"%s\",\"metric\":\"clicks\",\"delta\":%d,\"time\":%d,\"labels\":{\"country\":\"%s\"}}\n";
    cluster
        .api()
        .post(
            "/v1/namespaces/" + namespace + "/events",
            event.formatted("lamp", 2, begin * 1_000, "Korea, Republic of")
                + event.formatted("lamp", 3, begin * 1_000, "DE")
                + event.formatted("desk", 4, begin * 1_000, "DE")
                // An hour whose only key nets to 0.
                + event.formatted("sofa", 5, (begin + HOUR) * 1_000, "DE")
                + event.formatted("sofa", -5, (begin + HOUR) * 1_000, "FR"));
    Path directory = processes.directory().resolve(namespace);
    Path password =
        Files.writeString(processes.directory().resolve("password"), PostgresServer.PASSWORD);
    boolean toDatabase = format == Format.POSTGRES;
    List<String> options =
        new ArrayList<>(
            List.of(
                "--namespace",
                namespace,
                "--format",
                format.name(),
                "--by",
                "country,device",
                "--to"));
    options.addAll(
        toDatabase
            ? List.of(postgres.address(), "--password-file", password.toString())
            : List.of(directory.toString()));

    cluster.tally().succeed("export", options.toArray(String[]::new));
    String table =
        toDatabase
            ? "(select *, labels->>'country' as country, labels->>'device' as device from tally_label_counts) as labelled"
            : format.table.formatted(directory);
    List<String> rows = new ArrayList<>();
    try (Connection connection = connect(format);
        Statement statement = connection.createStatement();
        ResultSet found =
            statement.executeQuery(
                "select concat_ws('|', country, device, rank, key, count) from " + table)) {
      while (found.next()) {
        rows.add(found.getString(1));
      }
    }
    assertThat(rows)
        .containsExactlyInAnyOrder(
            "DE|none|1|desk|4",
            "DE|none|2|lamp|3",
            "Korea, Republic of|none|1|lamp|2",
            "DE|none|1|sofa|5",
            "FR|none|1|sofa|-5");
  }

  @ParameterizedTest
  @EnumSource(names = {"CSV", "POSTGRES"})
  void aRecreatedNamespaceOrMetricReplacesAnExportOnlyOnRequest(Format format) throws Exception {
    String namespace = "lost-" + format.name().toLowerCase(Locale.ROOT);
    Path directory = processes.directory().resolve(namespace);
    Path password =
        Files.writeString(processes.directory().resolve("password"), PostgresServer.PASSWORD);
    String to =
        format == Format.POSTGRES
            ? postgres.address() + "?currentSchema=lost --password-file " + password
            : directory.toString();
    String export = "--namespace %s --format %s --to %s".formatted(namespace, format, to);
    String table =
        format == Format.POSTGRES ? "lost.tally_counts" : format.table.formatted(directory);
    try (Connection connection = connect(format);
        Statement statement = connection.createStatement()) {
      statement.execute("create schema lost");
      createWithOneKey(namespace, "old", begin);
      cluster.tally().succeed("export " + export);
      cluster.tally().succeed("namespace delete " + namespace);
      createWithOneKey(namespace, "new", begin + HOUR);

      Tally.Outcome rejected = cluster.tally().run("export", export.split(" "));
      assertThat(rejected.exitCode()).isOne();
      assertThat(rejected.stderr()).contains("add --replace");
      assertThat(keys(statement, table)).isEqualTo("old");

      cluster.tally().succeed("export --replace " + export);
      cluster.tally().succeed("export " + export);
      assertThat(keys(statement, table)).isEqualTo("new");

      cluster.tally().succeed("metric create other --namespace " + namespace);
      cluster.tally().succeed("metric delete clicks --yes --namespace " + namespace);
      cluster.tally().succeed("metric create clicks --namespace " + namespace);
      recordOneKey(namespace, "newer", begin + HOUR);
      assertThat(cluster.tally().run("export", export.split(" ")).stderr())
          .contains("a deleted metric named clicks");
      cluster.tally().succeed("export --replace " + export);
      cluster.tally().succeed("export " + export);
      assertThat(keys(statement, table)).isEqualTo("newer");

      cluster.tally().succeed("snapshot create " + namespace + " --namespace " + namespace);
      for (int restore = 0; restore < 2; restore++) {
        cluster.tally().succeed("namespace delete " + namespace);
        cluster.tally().succeed("snapshot restore " + namespace);
        cluster.awaitLatestDefinition(namespace);
        cluster.tally().succeed("export " + export);
      }
      assertThat(keys(statement, table)).isEqualTo("newer");
    }
  }

  private static void createWithOneKey(String namespace, String key, long seconds) {
    cluster.tally().succeed("namespace create " + namespace + " --metrics clicks");
    recordOneKey(namespace, key, seconds);
  }

  private static void recordOneKey(String namespace, String key, long seconds) {
    cluster.awaitLatestDefinition(namespace);
    cluster
        .api()
        .post(
            "/v1/namespaces/" + namespace + "/events",
            "{\"key\":\"%s\",\"metric\":\"clicks\",\"time\":%d}".formatted(key, seconds * 1_000));
  }

  private static String keys(Statement statement, String table) throws SQLException {
    try (ResultSet found = statement.executeQuery("select string_agg(key, ',') from " + table)) {
      found.next();
      return found.getString(1);
    }
  }

  @Test
  void aFilterExportsWindowsWhoseKeysNetToZero() throws IOException {
    cluster
        .api()
        .post(
            "/v1/namespaces",
            "{\"name\":\"moved\",\"metrics\":[{\"name\":\"stock\",\"labels\":[\"site\"]}]}");
    String event =
        "{\"key\":\"lamp\",\"metric\":\"stock\",\"delta\":%d,\"time\":\"2024-03-05T12:00:00Z\",\"labels\":{\"site\":\"%s\"}}\n";
    cluster
        .api()
        .post("/v1/namespaces/moved/events", event.formatted(5, "a") + event.formatted(-5, "b"));
    Path directory = processes.directory().resolve("moved");

    cluster
        .tally()
        .run(
            "export",
            "--namespace=moved",
            "--format=csv",
            "--window=hour,day,month",
            "--where=site=b",
            "--to=" + directory);

    for (String window : List.of("hour/2024-03-05T12", "day/2024-03-05", "month/2024-03")) {
      assertThat(Files.readString(directory.resolve("stock/" + window + ".csv")))
          .contains(",1,lamp,-5,");
    }
  }

  private static Connection connect(Format format) throws SQLException {
    return format == Format.POSTGRES
        ? postgres.connect()
        : DriverManager.getConnection("jdbc:duckdb:");
  }

  @Test
  void aCompleteRankingHasEveryKeyAndAddsUpToTheTotals() throws IOException {
    cluster.api().post("/v1/namespaces", "{\"name\":\"complete\",\"metrics\":[\"sold\",\"seen\"]}");
    int keys = 2_500;
    cluster
        .api()
        .post(
            "/v1/namespaces/complete/events",
            IntStream.range(0, keys)
                .mapToObj(key ->
                    "{\"key\":\"k%d\",\"amounts\":{\"sold\":%d,\"seen\":1}}\n".formatted(key, key))
                .collect(Collectors.joining()));
    List<String> expected = new ArrayList<>(List.of("rank,key,count,seen"));
    for (int key = keys - 1; key >= 0; key--) {
      expected.add("%d,k%d,%d,1".formatted(keys - key, key, key));
    }

    URI url =
        URI.create(
            "http://"
                + cluster.address()
                + "/v1/namespaces/complete/metrics/sold/ranking?include=seen&format=csv&page_size=all");
    try (InputStream body = url.toURL().openStream()) {
      assertThat(new String(body.readAllBytes(), StandardCharsets.UTF_8).lines())
          .isEqualTo(expected);
    }
    assertThat(
            cluster
                .tally()
                .run(
                    "ranking",
                    "--namespace",
                    "complete",
                    "--metric",
                    "sold",
                    "--include",
                    "seen",
                    "--page-size",
                    "all",
                    "--output",
                    "csv")
                .lines())
        .isEqualTo(expected);
  }
}
