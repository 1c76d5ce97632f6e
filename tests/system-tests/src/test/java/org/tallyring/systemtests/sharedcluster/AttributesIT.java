package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.client.Attributes;
import org.tallyring.client.AttributesResult;
import org.tallyring.client.Badge;
import org.tallyring.client.Increment;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/**
 * Attributes through the APIs and commands. {@code DifferentialIT} compares their queries with SQL.
 */
@Tag(Tier.EXTENDED)
final class AttributesIT {
  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void start() {
    cluster = Standalone.shared(processes);
  }

  private static Tenant shop(String more) {
    return new Tenant(cluster).create("'metrics':['sold'],'attributes':['category','name']" + more);
  }

  private static void set(Tenant tenant, String updates) {
    RestResponse response = tenant.post("attributes", updates);
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
  }

  private static void awaitCsv(Tenant tenant, String command, String... lines) {
    await()
        .untilAsserted(() ->
            assertThat(tenant.run(command + " --output csv").lines().stream().skip(1))
                .containsExactly(lines));
  }

  private static String json(JsonNode node) {
    return node.toString().replace('"', '\'');
  }

  private static Path caseFile(String name) {
    Path file = BuildPaths.data().resolveSibling("cases").resolve(name);
    assumeTrue(Files.exists(file), () -> "optional test data is absent: " + file);
    return file;
  }

  @Test
  void aProductInTwoCategoriesCountsOnce() {
    Path orders = caseFile("report-157-product-in-two-categories/orders.jsonl");
    Tenant shop = shop("");
    shop.run("replay " + orders + " --metric sold --key product --event-id order");
    shop.run("key set lamp category=lighting category=sale");
    shop.run("key set desk category=office");

    awaitCsv(shop, "top", "1,desk,3", "2,lamp,2", "3,mug,1");
    awaitCsv(
        shop,
        "top --by category,key",
        "office,1,desk,3",
        "lighting,1,lamp,2",
        "sale,1,lamp,2",
        "none,1,mug,1");
  }

  @Test
  void aPlayerWhoMovesLeavesTheOldBoard() {
    Tenant game =
        new Tenant(cluster)
            .create("'metrics':[{'name':'rating','strategy':'last'}],'attributes':['country']");
    set(
        game,
        "{'key':'ada','attributes':{'country':'RO'}} {'key':'bob','attributes':{'country':'RO'}} {'key':'cy','attributes':{'country':'DE'}}");
    game.record(
        "[{'key':'ada','metric':'rating','value':1900},{'key':'bob','metric':'rating','value':1500},{'key':'cy','metric':'rating','value':1700}]");
    game.run("key set ada country=DE");
    game.record("{'key':'ada','metric':'rating','value':1600}");

    awaitCsv(game, "top --by country,key", "DE,1,cy,1700", "DE,2,ada,1600", "RO,1,bob,1500");
  }

  @Test
  void theJavaClientSetsFiltersShowsAndWatches() {
    Tenant shop = new Tenant(cluster).create("'metrics':['sold']");
    shop.record(
        "[{'key':'lamp','metric':'sold','delta':9},{'key':'desk','metric':'sold','delta':5},{'key':'mug','metric':'sold','delta':3}]");
    try (TallyringClient client = shop.client()) {
      client
          .namespaces()
          .update(NamespaceUpdate.of(shop.name()).attributes("category", "in_stock"));
      assertThat(
              client.setAttributes(
                  Attributes.of("lamp")
                      .set("category", "home/light")
                      .set("in_stock", "true")
                      .version(2),
                  Attributes.of("lamp").set("category", "toys").version(1),
                  Attributes.of("desk")
                      .set("category", List.of("home/office", "sale"))
                      .set("in_stock", "true"),
                  Attributes.of("mug").set("category", "home").set("in_stock", "true")))
          .isEqualTo(new AttributesResult(3, 1));
      Query week = Query.of("sold").window(WindowSelection.last(Duration.ofDays(7)));
      QueryResult.Row desk =
          client
              .query(week.ranksOf("desk").within("category").allLevels().show("category"))
              .rows()
              .getFirst();
      assertThat(desk.within())
          .containsExactly(
              new Badge("home/office", 1, 1), new Badge("home", 2, 3), new Badge("sale", 1, 1));
      assertThat(desk.attributes()).isEqualTo(Map.of("category", List.of("home/office", "sale")));
      assertThat(client.query(week.countsOf(List.of("unknown", "desk"))).rows())
          .map(row -> row.key() + "=" + row.count())
          .containsExactly("unknown=0", "desk=" + desk.count());

      AtomicReference<List<String>> watched = new AtomicReference<>(List.of());
      try (var _ =
          client.watch(
              week.whereUnder("category", "home").where("in_stock=true").rankKeys(),
              result -> watched.set(result.rows().stream().map(QueryResult.Row::key).toList()))) {
        await().until(watched::get, List.of("lamp", "desk", "mug")::equals);
        client.setAttributes(Attributes.of("lamp").remove("in_stock"));
        await().until(watched::get, List.of("desk", "mug")::equals);
      }
      assertThatThrownBy(() -> client.setAttributes(Attributes.of("lamp").set("color", "red")))
          .isInstanceOfSatisfying(
              TallyringException.class,
              e -> assertThat(e.reason()).isEqualTo(ErrorReason.ERROR_REASON_BAD_ATTRIBUTE));
    }
  }

  /** More values than a scan may return, as the variants of a large catalog have. */
  @Test
  void ranksTheTopOf250000Values() {
    Tenant shop = shop("");
    try (TallyringClient client = shop.client()) {
      client.setAttributes(() ->
          IntStream.range(0, 250_003)
              .mapToObj(i -> Attributes.of("v" + i).set("name", i < 250_000 ? "p" + i : "p7"))
              .iterator());
      IntStream.range(0, 250_003).forEach(i -> client.record("sold", "v" + i));
      client.record(Increment.builder("sold", "v249999").delta(2).build());
      client.flush();

      QueryResult top =
          client.query(Query.of("sold").by("name").k(3), Waits.TIMEOUT.multipliedBy(4));
      assertThat(top.rows())
          .map(row -> row.value() + "=" + row.count())
          .containsExactly("p7=4", "p249999=3", "p0=1");
      assertThat(top.others()).isEqualTo(249_997);
    } finally {
      cluster.tally().succeed("namespace delete --yes " + shop.name());
    }
  }

  @Test
  void anInvalidUpdateChangesNothingUnlessTheRequestIsPartial() {
    Tenant shop = shop("");
    String updates =
        "[{'key':'a','attributes':{'name':'A'}},{'key':'a','attributes':{'color':'red'}},{'key':'','attributes':{'name':'B'}},{'key':'a','attributes':{'name':1.5}},{'key':'a','attributes':{'name':'\\n'}},{'key':'a','attributes':{'name':'\\ud800'}},{'key':'a','attributes':{'name':["
            + "'x',".repeat(16)
            + "'x']}},{'key':'a','attributes':{'name':'"
            + "x".repeat(1_025)
            + "'}},{'key':'a','attributes':{'name':'B'},'version':-1},{'key':'a'},7]";

    RestResponse whole = shop.post("attributes", updates);
    assertThat(whole.status()).isEqualTo(400);
    assertThat(whole.body().path("left_out").asInt()).isEqualTo(1);
    assertThat(shop.get("metrics/sold/total?keys=true&zeros=true").path("keys").asInt()).isZero();

    JsonNode partial = shop.post("attributes?partial=true", updates).body();
    assertThat(partial.path("rows")).isEqualTo(whole.body().path("rows"));
    assertThat(partial.path("rows").findValuesAsText("index"))
        .containsExactly("1", "2", "3", "4", "5", "6", "7", "8", "9", "10");
    assertThat(json(shop.get("metrics/sold/counts?key=b&key=a&show=name").path("items")))
        .isEqualTo(
            "[{'key':'b','count':0,'attributes':{'name':null}},{'key':'a','count':0,'attributes':{'name':'A'}}]");
  }

  @Test
  void openApiListsTheFieldsOfAnUpdate() {
    JsonNode fields =
        cluster
            .api()
            .get("/openapi.json")
            .body()
            .at("/components/schemas/AttributeUpdate/properties");

    assertThat(shop("").post("attributes", "{'x':1}").body().path("message").asText())
        .endsWith(
            "(expected: " + String.join(", ", ImmutableList.copyOf(fields.fieldNames())) + ")");
  }

  @Test
  void rejectsWhatCannotBeExactOrIsAmbiguous() {
    Tenant shop =
        new Tenant(cluster)
            .create(
                "'metrics':[{'name':'sold','labels':['country']},{'name':'hot','strategy':'heavy_hitters'}],'attributes':['category']");
    Map.of(
            "hot/top-k?where=category=a", "BAD_STRATEGY",
            "hot/top-k?by=category,key", "BAD_STRATEGY",
            "hot/ranks/a?within=category", "BAD_STRATEGY",
            "sold/top-k?where=country+under+DE", "BAD_ATTRIBUTE",
            "sold/top-k?where=category%3E1", "BAD_PARAMETER",
            "sold/top-k?by=category:0", "BAD_LABEL",
            "sold/top-k?show=country", "BAD_ATTRIBUTE",
            "sold/ranks/a?levels=all", "BAD_PARAMETER",
            "sold/counts?key=a&key=b&include=hot", "BAD_PARAMETER")
        .forEach((query, reason) ->
            assertThat(
                    cluster
                        .api()
                        .get("/v1/namespaces/" + shop.name() + "/metrics/" + query)
                        .body()
                        .path("reason")
                        .asText())
                .as(query)
                .isEqualTo(reason));
    for (String name : List.of("sold", "country", "key", "A", "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p")) {
      assertThat(
              cluster.tally().run("namespace", "set", shop.name(), "--attributes", name).stderr())
          .contains("attributes: ");
    }
    assertThat(shop.attempt("metric create category").stderr()).contains("would also be a metric");
    assertThat(shop.attempt("metric add-label sold category").stderr())
        .contains("would also be a label");

    shop.record("{'key':'a','metric':'hot'}");
    shop.run("key set a category=x");
    awaitCsv(shop, "top --metric hot --show category", "1,a,1,x");
  }

  @Test
  void aRequestAboveTheRateLimitWaitsForIt() {
    String updates =
        IntStream.range(0, 3_000)
            .mapToObj("{'key':'k%d','attributes':{'name':'A'}}"::formatted)
            .collect(Collectors.joining("\n"));

    RestResponse response = shop(",'max_rate':1000").post("attributes", updates);

    assertThat(response.body().path("applied").asInt()).as("%s", response).isEqualTo(3_000);
  }

  @Test
  void newKeysAndValuesCountAgainstLimits() {
    Tenant few = shop(",'max_keys':1");
    set(few, "{'key':'a','attributes':{'name':'A'}}");
    // The other shards learn of the key within a second.
    AtomicInteger next = new AtomicInteger();
    JsonNode rejected =
        await()
            .until(
                () ->
                    few.post(
                            "attributes?partial=true",
                            "{'key':'a','attributes':{'name':'B'}} {'key':'k%s','attributes':{'name':'B'}}"
                                .formatted(next.incrementAndGet()))
                        .body(),
                body -> body.path("rejected").asInt() == 1);
    assertThat(rejected.at("/rows/0/message").asText()).contains("limit of 1 keys");
    assertThat(rejected.path("applied").asInt()).isEqualTo(1);
    Tenant small = shop(",'max_memory':1048576");
    set(small, "{'key':'a','attributes':{'category':'x'}}");

    RestResponse full =
        await()
            .until(
                () ->
                    small.post(
                        "attributes",
                        IntStream.range(0, 200)
                            .mapToObj(i ->
                                "{'key':'k%1$s','attributes':{'name':'%1$s%2$s'}}"
                                    .formatted(next.incrementAndGet(), "n".repeat(1_000)))
                            .collect(Collectors.joining())),
                response -> response.status() != 200);
    assertThat(full.body().path("reason").asText()).isEqualTo("NAMESPACE_FULL");
    set(small, "{'key':'a','attributes':{'category':null}}");
  }

  @Test
  void aChangeOutdatesTheExportOfFinalWindows(@TempDir Path directory) {
    Tenant shop = shop("");
    shop.record(
        "[{'key':'a','metric':'sold','time':'2024-03-01T10:00:00Z'},{'key':'b','metric':'sold','time':'2024-03-01T10:00:00Z'}]");
    String export =
        "export --format csv --window day --by category:1 --where category!=none --to " + directory;
    shop.run("key set a category=home/bath");
    shop.run(export);
    shop.run("key set b category=toys");

    await()
        .untilAsserted(() -> {
          shop.run(export);
          assertThat(Files.readAllLines(directory.resolve("sold/day/2024-03-01.csv")))
              .hasSize(3)
              .anyMatch(line -> line.contains("home"))
              .anyMatch(line -> line.contains("toys"));
        });
  }

  @Test
  void snapshotsAndBackupsKeepAttributesAndVersions(@TempDir Path directory) {
    Tenant shop = shop("");
    set(
        shop,
        IntStream.range(0, 50)
            .mapToObj(i ->
                "{'key':'k%s','attributes':{'category':'c%s'},'version':5}".formatted(i, i % 25))
            .collect(Collectors.joining()));
    shop.run("snapshot create " + shop.name());
    cluster.tally().succeed("backup --to " + directory);
    cluster.tally().succeed("namespace delete --yes " + shop.name());
    // Another name moves the keys to other ranges, and the restore declares the attributes.
    Tenant copy = new Tenant(cluster).create("'metrics':['sold']");
    copy.run("snapshot restore --yes " + shop.name());
    cluster.tally().succeed("restore --namespace " + shop.name() + " " + directory);

    for (Tenant restored : List.of(shop, copy)) {
      assertThat(
              json(
                  restored
                      .post(
                          "attributes", "{'key':'k3','attributes':{'category':'late'},'version':4}")
                      .body()))
          .isEqualTo("{'applied':0,'stale':1}");
      awaitCsv(restored, "top --zeros --where category=c3", "1,k28,0", "2,k3,0");
    }
  }
}
