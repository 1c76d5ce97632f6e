package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** {@code tally replay --attribute}. */
@Tag(Tier.EXTENDED)
final class CatalogImportIT {

  private static final String PRODUCTS =
      """
      {"id":"lamp","brand":{"name":"Lux"},"tags":["new","sale"],"in":[{"path":"home"},{"path":"gifts"}],"variants":[{"sku":"lamp-s","size":1},{"sku":"lamp-l","size":2}]}
      {"id":"mug","brand":null,"tags":[],"in":[{"path":"home"}],"variants":[{"sku":"mug-s","size":null}]}
      """;

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @TempDir Path directory;

  private final Tenant shop = new Tenant(cluster);

  @BeforeAll
  static void start() {
    cluster = Standalone.shared(processes);
  }

  private Tally.Outcome replay(String content, String options) throws IOException {
    return shop.attempt(
        "replay " + Files.writeString(directory.resolve("catalog"), content) + " " + options);
  }

  /** The shown attributes of some keys, with single quotes. */
  private List<String> shown(String show, String... keys) {
    return shop.post(
            "query", "{'show':'%s','counts_of':['%s']}".formatted(show, String.join("','", keys)))
        .body()
        .path("items")
        .valueStream()
        .map(item -> item.path("attributes").toString().replace('"', '\''))
        .toList();
  }

  @Test
  void setsListsAndRemovesAndRejectsOnlyInvalidRows() throws IOException {
    String options =
        "--key sku --attribute name=title --attribute tags --split tags=| --attribute shelf=a --attribute shelf=b";
    replay("sku,title,tags,a,b\nmug,Mug,old,x,y\ndesk,Desk,,,\npen,Pen,,,\n", options + " --create")
        .assertSuccess();

    Tally.Outcome outcome =
        replay(
            "SKU,Title,Tags,A,B,Status\n lamp ,\"Lamp, tall\",new| sale,x,y,on\nmug,N/A,,,z,on\n,Nothing,,,,on\ndesk,Table,"
                + "t|".repeat(17)
                + ",,,on\ndesk,Short\npen,Quill,,,,off\n",
            options + " --null N/A --where status=on");

    assertThat(outcome.stdout())
        .isEqualTo("recorded 2, duplicate 0, rejected 3, left out 1, keys changed 1\n");
    assertThat(outcome.exitCode()).isEqualTo(3);
    assertThat(outcome.stderr())
        .contains(
            "catalog:4: rejected: key",
            "catalog:5: rejected: tags: 17 values",
            "catalog:6: rejected: columns")
        .doesNotContain("--fill-down");
    assertThat(shown("name,tags,shelf", "lamp", "mug", "desk", "pen"))
        .containsExactly(
            "{'name':'Lamp, tall','tags':['new','sale'],'shelf':['x','y']}",
            "{'name':null,'tags':null,'shelf':['z']}",
            "{'name':'Desk','tags':null,'shelf':null}",
            "{'name':'Pen','tags':null,'shelf':null}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"FORMAT json", "FORMAT json, ARRAY true", "FORMAT parquet"})
  void aListIsAValueUnlessItHasTheKeys(String format) throws IOException, SQLException {
    Path lines = Files.writeString(directory.resolve("products.jsonl"), PRODUCTS);
    Path file = directory.resolve("products");
    try (Connection duckDb = DriverManager.getConnection("jdbc:duckdb:");
        Statement statement = duckDb.createStatement()) {
      statement.execute("COPY (FROM read_json('%s')) TO '%s' (%s)".formatted(lines, file, format));
    }
    shop.create("'attributes':['brand','tags','size']")
        .run("key set mug-s brand=Old tags=old size=9");

    Tally.Outcome outcome =
        shop.run(
            "replay "
                + file
                + " --create --key variants.sku --attribute product=id --attribute brand=brand.name --attribute tags --attribute category=in.path --attribute size=variants.size");

    assertThat(outcome.lastLine()).isEqualTo("recorded 3, duplicate 0, rejected 0");
    assertThat(shown("product,brand,tags,category,size", "lamp-s", "lamp-l", "mug-s"))
        .containsExactly(
            "{'product':'lamp','brand':'Lux','tags':['new','sale'],'category':['home','gifts'],'size':'1'}",
            "{'product':'lamp','brand':'Lux','tags':['new','sale'],'category':['home','gifts'],'size':'2'}",
            "{'product':'mug','brand':null,'tags':null,'category':['home'],'size':null}");
    assertThat(
            shop.attempt("replay " + file + " --key id --attribute tags --where tags=new").stderr())
        .contains("a list");
  }

  @Test
  void aMissingJsonFieldLeavesItsAttribute() throws IOException {
    shop.create("'attributes':['name','seller']").run("key set a seller=ada");

    Tally.Outcome outcome =
        replay(
            "{\"id\":\"a\",\"name\":\"A\"}\n{\"id\":\"a\",\"name\":\"\\ud800\"}\n",
            "--key id --attribute name --attribute seller=typo");

    assertThat(outcome.stderr()).contains("--attribute seller has no effect", "valid Unicode");
    assertThat(shown("name,seller", "a")).containsExactly("{'name':'A','seller':'ada'}");
  }

  @Test
  void aLowerVersionIsADuplicate() throws IOException {
    Tally.Outcome outcome =
        replay(
            "id,name,v\na,new,10\na,old,9\nb,new,2026-01-01T00:00:00Z\nb,old,1767225599999\na,none,\na,zero,0\n",
            "--create --key id --attribute name --version-column v");

    assertThat(outcome.lastLine()).isEqualTo("recorded 2, duplicate 2, rejected 2");
    assertThat(shown("name", "a", "b")).containsExactly("{'name':'new'}", "{'name':'new'}");
  }

  @Test
  void theLastRowOfAKeyWinsAcrossConcurrentRequests() throws IOException {
    String rows =
        IntStream.range(0, 40_100)
            .mapToObj(i -> "k" + i % 100 + "," + i / 100 + "\n")
            .collect(Collectors.joining());

    assertThat(replay("id,round\n" + rows, "--create --key id --attribute round").lastLine())
        .isEqualTo("recorded 40100, duplicate 0, rejected 0");
    assertThat(
            shown("round", IntStream.range(0, 100).mapToObj(i -> "k" + i).toArray(String[]::new)))
        .hasSize(100)
        .containsOnly("{'round':'400'}");
  }

  @Test
  void aCatalogOfMoreThanTheRateLimitCompletes() throws IOException {
    shop.create("'attributes':['name'],'max_rate':2000");
    String rows =
        IntStream.range(0, 6_000).mapToObj(i -> "k" + i + ",n\n").collect(Collectors.joining());

    assertThat(replay("id,name\n" + rows, "--key id --attribute name --deadline 30s").lastLine())
        .isEqualTo("recorded 6000, duplicate 0, rejected 0");
  }

  @Test
  void reportsTheLinesThatTheClusterRejects() throws IOException {
    shop.create("'attributes':['name'],'max_keys':1");
    String rows =
        IntStream.range(0, 200).mapToObj(i -> "k" + i + ",n\n").collect(Collectors.joining());

    Tally.Outcome outcome = replay("id,name\n" + rows, "--key id --attribute name");

    assertThat(outcome.exitCode()).isEqualTo(3);
    assertThat(outcome.stderr()).containsPattern("catalog:\\d+: rejected: .*limit of 1 keys");
  }

  @ParameterizedTest
  @CsvSource({
    "--attribute name --preview --create, 0, 'without --preview: recorded 1, duplicate 0'",
    "--attribute name, 1, does not exist",
    "--attribute name=title --create, 2, 'one of the columns id, name'",
    "--attribute name --create --label name, 2, --label cannot be used with --attribute",
    "--attribute name --create --undo, 2, --undo cannot be used with --attribute",
    "--attribute name --create --split tags=;, 2, one of the attributes name",
    "--create --version-column id, 2, need --attribute"
  })
  void aPreviewOrAnInvalidCommandCreatesNothing(String options, int exitCode, String message)
      throws IOException {
    Tally.Outcome outcome = replay("id,name\na,A\n", "--key id " + options);

    assertThat(outcome.stderr()).contains(message);
    assertThat(outcome.exitCode()).isEqualTo(exitCode);
    assertThat(cluster.api().get("/v1/namespaces/" + shop.name()).status()).isEqualTo(404);
  }

  @Test
  void aPreviewShowsTheUpdates() throws IOException {
    assertThat(
            replay(
                    "id,tags,v\na,x;y,7\n",
                    "--key id --attribute tags --split tags=; --version-column v --preview --output json")
                .stdout())
        .startsWith(
            "{\"updates\":[{\"key\":\"a\",\"attributes\":{\"tags\":[\"x\",\"y\"]},\"version\":7}],\"would_record\":1,");
  }

  @Test
  void bestSellersInStockOmitWhatIsSoldOutNow() throws IOException {
    shop.create("'metrics':['sold',{'name':'stock','minimum':0}]");
    Instant now = Instant.now();
    String event = "{'key':'%s','amounts':{%s},'time':'%s'}";
    Map.of("lamp", 9, "desk", 50, "mug", 40)
        .forEach((key, stock) ->
            shop.record(event.formatted(key, "'stock':" + stock, now.minus(20, ChronoUnit.DAYS))));
    Map.of("lamp", 9, "desk", 5, "mug", 3)
        .forEach((key, sold) ->
            shop.record(
                event.formatted(
                    key,
                    "'sold':%1$s,'stock':-%1$s".formatted(sold),
                    now.minus(2, ChronoUnit.DAYS))));
    shop.record(event.formatted("mug", "'stock':10", now.minus(1, ChronoUnit.DAYS)));
    replay(
            "sku,in_stock\nlamp,false\ndesk,true\nmug,true\n",
            "--create --key sku --attribute in_stock")
        .assertSuccess();

    for (String filter : List.of("stock>0", "in_stock=true")) {
      awaitCsv("top --metric sold --last 7d --where " + filter, "1,desk,5", "2,mug,3");
    }
  }

  @Test
  void variantsRankAsTheirProduct() throws IOException {
    Path script =
        BuildPaths.data()
            .resolveSibling("cases")
            .resolve("report-218-best-sellers-by-parent-product/variants.py");
    assumeTrue(Files.exists(script), () -> "optional test data is absent: " + script);
    Prerequisites.programs("python3");
    TallyProcess python =
        processes.startProgram("variants", List.of("python3", script.toString()), Map.of());
    assertThat(python.awaitExit(Waits.TIMEOUT)).isZero();

    replay(python.stdout(), "--create --metric sold --key sku --delta qty").assertSuccess();
    replay(python.stdout(), "--create --key sku --attribute product").assertSuccess();

    awaitCsv("top --by product --k 2", "new,200", "p2223,36");
    assertThat(shop.get("metrics/sold/top-k?by=product&k=2").path("others").asLong())
        .isEqualTo(60_134 - 236);
  }

  private void awaitCsv(String command, String... lines) {
    await()
        .untilAsserted(() ->
            assertThat(shop.run(command + " --output csv").lines().stream().skip(1))
                .containsExactly(lines));
  }
}
