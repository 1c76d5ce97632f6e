package org.tallyring.systemtests.queries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Increment;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.QueryWatch;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.chaos.ReadsAfterWrites;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Every generated query returns the document that SQL over the raw increments gives. For other
 * queries, set {@code -Dtally.seed} and {@code -Dtally.queries}.
 */
@Tag(Tier.INTEGRATIONS)
final class DifferentialIT {

  private static final long SEED = Seed.get();
  private static final int QUERIES =
      Integer.getInteger("tally.queries", Tier.isSoak() ? 2_000 : 400);

  @RegisterExtension static final Processes processes = new Processes();

  private static final Map<Shop, TallyringClient> clients = new EnumMap<>(Shop.class);

  @SuppressWarnings("NullAway.Init")
  private static Standalone cluster;

  @SuppressWarnings("NullAway.Init")
  private static Warehouse warehouse;

  @BeforeAll
  static void load() throws SQLException {
    cluster = Standalone.withHeadBytes(processes, 64 << 10);
    warehouse = new Warehouse();
    Random random = new Random(SEED);
    for (Shop shop : Shop.values()) {
      List<Fact> facts = shop.facts(random);
      if (shop == Shop.BERLIN) {
        TallyringClient client = create(shop.namespace(), Corrections.definition(shop));
        clients.put(shop, client);
        facts = Corrections.load(shop, facts, client, some -> record(client, some));
      } else {
        clients.put(shop, record(create(shop.namespace(), shop.definition()), facts));
      }
      warehouse.load(shop.namespace(), shop.zone(), facts);
    }
    // One moment for all metrics: an idle ranking advances its as_of only every few seconds.
    Instant loaded = Instant.now();
    for (Shop shop : Shop.values()) {
      for (String metric : Shop.METRICS) {
        String top = "/v1/namespaces/" + shop.namespace() + "/metrics/" + metric + "/top-k";
        await(top)
            .until(() ->
                Instant.parse(cluster.api().get(top).body().path("as_of").asText())
                    .isAfter(loaded));
      }
      await("history files of " + shop)
          .until(() ->
              Scrape.of(cluster.address())
                      .sum("tallyring_metric_disk_bytes", "namespace=\"" + shop.namespace() + "\"")
                  > 0);
    }
  }

  private static TallyringClient create(String namespace, Map<String, Object> definition) {
    JsonNode created =
        cluster
            .api()
            .post("/v1/namespaces", Documents.JSON.valueToTree(definition).toString())
            .body();
    assertThat(created.has("reason")).as("%s", created).isFalse();
    return TallyringClient.builder()
        .servers(cluster.address())
        .namespace(namespace)
        .deadline(TIMEOUT)
        .build();
  }

  private static TallyringClient record(TallyringClient client, List<Fact> facts) {
    return record(client, facts, Fact::increment);
  }

  private static TallyringClient record(
      TallyringClient client, List<Fact> facts, Function<Fact, Increment> increment) {
    // Several batches, so that a bucket is spread over history files and the head.
    for (List<Fact> batch : Lists.partition(facts, facts.size() / 4)) {
      List<CompletableFuture<RecordResult>> results =
          batch.stream().map(fact -> client.recordAsync(increment.apply(fact))).toList();
      results.forEach(CompletableFuture::join);
    }
    return client;
  }

  @AfterAll
  static void close() throws SQLException {
    clients.values().forEach(TallyringClient::close);
    if (warehouse != null) {
      warehouse.close();
      cluster.close();
    }
  }

  private static Stream<QuerySpec> generate(long seed) {
    return Stream.generate(new QueryGenerator(new Random(seed))::next);
  }

  @Test
  void generatedQueriesEqualSql() {
    Findings findings = new Findings();
    Surfaces surfaces = new Surfaces(cluster);
    generate(SEED).limit(QUERIES).toList().parallelStream()
        .forEach(query ->
            findings.check(
                "GET", query, ExpectedDocument.of(warehouse, query), surfaces.get(query)));
    findings.assertNone();
  }

  @Test
  void allSurfacesEqualSql() {
    Findings findings = new Findings();
    Surfaces surfaces = new Surfaces(cluster);
    Set<String> commandsRun = new HashSet<>();
    // Only the commands have defaults for k and the page size that differ from the general form.
    for (QuerySpec query :
        generate(SEED + 1).filter(query -> !query.is("ranking")).limit(100).toList()) {
      Map<String, Object> expected = ExpectedDocument.of(warehouse, query);
      findings.check("GET", query, expected, surfaces.get(query));
      findings.check("POST", query, expected, surfaces.post(query));
      Query built = JavaQueries.of(query);
      findings.check(
          "Java", query, expected, JavaQueries.document(built, client(query).query(built)));
      // A JVM reads its arguments in the locale's encoding, which may be ASCII.
      if (query.parameters().size() > 3
          && query.toString().matches("\\p{ASCII}*")
          && commandsRun.add(query.command())) {
        findings.check("CLI", query, expected, surfaces.cli(query));
      }
    }
    QuerySpec ranking =
        generate(SEED)
            .filter(query ->
                query.is("ranking")
                    && !query.has("page_size")
                    && query.toString().matches("\\p{ASCII}*"))
            .findFirst()
            .orElseThrow();
    findings.check("CLI", ranking, ExpectedDocument.of(warehouse, ranking), surfaces.cli(ranking));
    findings.assertNone();
  }

  @Test
  void seriesWithoutAStepEqualSql() {
    Findings findings = new Findings();
    Surfaces surfaces = new Surfaces(cluster);
    for (Unit step : List.of(Unit.HOUR, Unit.DAY, Unit.MONTH)) {
      generate(SEED + 4)
          .filter(query -> query.is("series") && query.step().equals(Optional.of(step)))
          .filter(query -> query.automaticStep() == step)
          .limit(5)
          .forEach(query -> {
            Map<String, Object> expected = ExpectedDocument.of(warehouse, query);
            Query built = JavaQueries.of(query).autoStep();
            findings.check("GET", query, expected, surfaces.get(query.withStep("")));
            findings.check("POST", query, expected, surfaces.post(query.withStep("auto")));
            findings.check(
                "Java", query, expected, JavaQueries.document(built, client(query).query(built)));
          });
    }
    findings.assertNone();
  }

  @Test
  void ranksOfSeveralKeysEqualSqlAndTheirOwnQueries() {
    Surfaces surfaces = new Surfaces(cluster);
    Random random = new Random(SEED);
    List<QuerySpec> queries =
        generate(SEED + 2)
            .filter(query -> query.is("rank") && !query.has("by") && !query.has("step"))
            .limit(QUERIES / 14)
            .toList();
    Findings findings = new Findings();
    for (QuerySpec query : queries) {
      SeveralRanks ranks = SeveralRanks.draw(query, random);
      Map<String, Map<String, Object>> expected = new HashMap<>();
      for (QuerySpec own : ranks.ownQueries()) {
        Map<String, Object> document = ExpectedDocument.of(warehouse, own);
        expected.put(own.key(), document);
        findings.check("GET", own, document, surfaces.get(own));
      }
      Map<String, Object> all = ranks.combine(expected);
      QuerySpec ranking = ranks.ranking();
      Query built = JavaQueries.of(ranking).ranksOf(ranks.keys());
      Map.of(
              "GET", surfaces.getRanks(ranking, ranks.keys()),
              "POST", surfaces.postRanks(ranking, ranks.keys()),
              "Java", JavaQueries.document(built, client(query).query(built)))
          .forEach((surface, actual) ->
              findings.check(surface + " " + ranks.keys(), ranking, all, actual));
    }
    findings.assertNone();
  }

  @Test
  void ranksOfLabelValuesEqualSql() {
    Surfaces surfaces = new Surfaces(cluster);
    Findings findings = new Findings();
    for (QuerySpec ranking :
        generate(SEED + 3)
            .filter(query -> query.is("ranking") && query.has("by") && !query.has("keys"))
            .limit(QUERIES / 35)
            .toList()) {
      List<?> rows =
          (List<?>) Objects.requireNonNull(ExpectedDocument.of(warehouse, ranking).get("rows"));
      for (String value : ranking.option("by").equals("country") ? Shop.COUNTRIES : Shop.DEVICES) {
        ValueRank rank = new ValueRank(ranking, rows, value);
        QuerySpec query = rank.query();
        Query built = JavaQueries.of(query);
        Map.of(
                "GET",
                surfaces.get(query),
                "POST",
                surfaces.post(query),
                "Java",
                JavaQueries.document(built, client(query).query(built)))
            .forEach((surface, actual) ->
                findings.check(surface, query, rank.expected(), rank.comparable(actual)));
      }
    }
    findings.assertNone();
  }

  @Test
  void combinedReadsSeeAcknowledgedWrites() {
    try (TallyringClient client =
        create("board", Map.of("name", "board", "metrics", List.of("points")))) {
      new ReadsAfterWrites("points", SEED).check(client);
    }
  }

  @Test
  void rankingsOfValuesEqualSql() throws SQLException {
    Random random = new Random(SEED);
    List<Fact> facts = ValueQueries.facts(random);
    record(
            create(ValueQueries.NAMESPACE, ValueQueries.definition()),
            facts,
            ValueQueries::increment)
        .close();
    warehouse.load(ValueQueries.NAMESPACE, ValueQueries.SHOP.zone(), facts);

    for (int i = 0; i < QUERIES / 10; i++) {
      ValueQueries.Pair query = ValueQueries.next(random);
      assertThat(rows(query.path(), "items", "/rank", "/id", "/count"))
          .as(query.path())
          .isEqualTo(warehouse.select(query.sql()));
    }
  }

  /**
   * Each round repeats the queries of the one before, whose results and views are then outdated.
   */
  @Test
  void queriesByAttributesEqualAJoin() throws SQLException {
    CatalogQueries catalog = new CatalogQueries(new Random(SEED));
    List<CatalogQueries.Case> queries = new ArrayList<>();
    try (TallyringClient client = create(CatalogQueries.NAMESPACE, CatalogQueries.definition())) {
      for (int round = 0; round < 3; round++) {
        catalog.change(client, warehouse);
        Instant changed = Instant.now();
        Stream.generate(catalog::next).limit(QUERIES / 10).forEach(queries::add);
        for (CatalogQueries.Case query : queries) {
          String path = "/v1/namespaces/catalog/metrics/" + query.path();
          JsonNode document =
              await(path)
                  .pollDelay(Duration.ZERO)
                  .pollInSameThread()
                  .until(
                      () -> cluster.api().get(path).body(),
                      body ->
                          body.has("reason")
                              || Instant.parse(body.path("as_of").asText()).isAfter(changed));
          assertThat(CatalogQueries.cells(query, document))
              .as("%s: %s", path, document)
              .isEqualTo(CatalogQueries.ordered(query, warehouse.select(query.sql())));
        }
      }
    }
  }

  @Test
  void aGroupingByTwoLabelsEqualsSql() {
    assertThat(
            rows(
                "/v1/namespaces/utc/metrics/views/total?by=device,country",
                "rows",
                "/values/device",
                "/values/country",
                "/count"))
        .containsExactlyInAnyOrderElementsOf(
            warehouse.select(
                "SELECT device, country, sum(delta) FROM utc WHERE metric = 'views' GROUP BY ALL HAVING sum(delta) <> 0"));
  }

  private static List<List<String>> rows(String path, String array, String... pointers) {
    JsonNode document = cluster.api().get(path).body();
    assertThat(document.has(array)).as("%s: %s", path, document).isTrue();
    return document
        .path(array)
        .valueStream()
        .map(row -> Stream.of(pointers).map(pointer -> row.at(pointer).asText()).toList())
        .toList();
  }

  @Test
  void aStreamEqualsSql() {
    QuerySpec query =
        generate(SEED)
            .filter(spec -> spec.is("top") && spec.has("by") && spec.has("compare"))
            .findFirst()
            .orElseThrow();
    Query built = JavaQueries.of(query);
    CompletableFuture<QueryResult> first = new CompletableFuture<>();
    try (QueryWatch watch = client(query).watch(built, first::complete)) {
      await().until(() -> first.isDone() || watch.ended().isDone());
      assertThat(first).isDone();
    }
    assertThat(
            Documents.differences(
                ExpectedDocument.of(warehouse, query), JavaQueries.document(built, first.join())))
        .isEmpty();
  }

  private static TallyringClient client(QuerySpec query) {
    return Objects.requireNonNull(clients.get(query.shop()));
  }

  @Test
  void cohortsAndFunnelsOfDeskdropEqualSql() throws IOException, SQLException {
    PublicDataSet.assumePresent();
    List<Fact> facts = Deskdrop.facts().stream().sorted(Comparator.comparing(Fact::time)).toList();
    record(create("desk", Map.of("name", "desk", "metrics", Deskdrop.METRICS)), facts).close();
    warehouse.load("desk", ZoneOffset.UTC, facts);
    ZonedDateTime end = LocalDate.of(2017, 3, 1).atStartOfDay(ZoneOffset.UTC);

    for (Unit step : List.of(Unit.WEEK, Unit.MONTH, Unit.QUARTER)) {
      for (int months : List.of(12, 5)) {
        Interval time = new Interval(end.minusMonths(months), end);
        assertDeskdrop(
            "metrics/view/cohorts?step=" + step.text(),
            time,
            ExpectedActivity.cohorts(warehouse, "desk", "view", time, step));
      }
    }
    // With the default retention, hours reach back 40 days, and days 400.
    Map<Integer, Unit> resolutions =
        Map.of(1, Unit.MINUTE, 28, Unit.HOUR, 365, Unit.DAY, 425, Unit.MONTH);
    for (List<String> steps :
        List.of(
            List.of("view", "like", "comment_created"),
            List.of("bookmark", "view", "follow", "like"))) {
      resolutions.forEach((days, resolution) -> {
        Interval time = new Interval(end.minusDays(days), end);
        assertDeskdrop(
            "funnel?steps=" + String.join(",", steps),
            time,
            ExpectedActivity.funnel(warehouse, "desk", steps, time, resolution));
      });
    }
  }

  private static void assertDeskdrop(String route, Interval time, Map<String, Object> expected) {
    String path =
        "/v1/namespaces/desk/"
            + route
            + "&start="
            + time.start().toLocalDate()
            + "&end="
            + time.end().toLocalDate();
    ObjectNode actual = (ObjectNode) cluster.api().get(path).body();
    assertThat(actual.has("reason")).as("%s", actual).isFalse();
    assertThat(Documents.differences(expected, actual.retain(expected.keySet())))
        .as(path)
        .isEmpty();
  }
}
