package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ArchiveSql;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Archives, lists and replays the increments of a namespace. */
@Tag(Tier.EXTENDED)
final class ArchivedEventsIT {

  /** An import would trim and normalize it. */
  private static final String ODD_KEY = " e\u0301 ";

  /** What the commits of 0.9.0 lack. */
  private static final List<String> NEW_FIELDS =
      List.of("deletions_file", "hashes", "prefix_length");

  @RegisterExtension static final Processes processes = new Processes();

  private final Standalone cluster = Standalone.shared(processes);
  private final Tenant shop =
      new Tenant(cluster)
          .create(
              """
              'metrics':[{'name':'views','labels':['country']},{'name':'revenue','scale':2},{'name':'level','strategy':'last'},
              {'name':'users','strategy':'distinct'},{'name':'hits','sampled':true},{'name':'stock','minimum':0},'cart','purchase']\
              """);
  private final Tenant copy = new Tenant(cluster);
  private final Path archive = processes.directory().resolve(shop.name());

  @AfterEach
  void closeCluster() {
    try (cluster) {
      shop.attempt("export --events --retain 0s --to " + archive);
      cluster.tally().run("snapshot", "delete", shop.name());
    }
  }

  private void export() {
    shop.run("export --events --to " + archive);
  }

  private Tally.Outcome exportAndReplay() {
    export();
    return copy.run("replay --create --delete-keys " + archive);
  }

  private void assertCopyEqualsSource() {
    for (String query :
        List.of(
            "views/top-k?by=country,key",
            "revenue/top-k?step=hour&last=2d",
            "level/top-k?k=9",
            "users/top-k?k=9",
            "hits/top-k?k=9")) {
      String route = "metrics/" + query + "&key=a&key=b&key=p1&key=p2&key=%20e%CC%81%20";
      await()
          .untilAsserted(() ->
              assertThat(copy.get(route).findValues("items"))
                  .as(query)
                  .isEqualTo(shop.get(route).findValues("items")));
    }
  }

  @Test
  void aReplayEqualsItsSourceAsTheArchiveGrows() throws SQLException {
    String events =
        """
        {'key':'a','metric':'views','labels':{'country':'DE'},'delta':4,'event_id':'e1'}
        {'key':'a','amounts':{'revenue':19.99,'views':2,'users':1},'user':'ada','event_id':'e2'}
        {'key':'b','metric':'level','value':7}{'key':'b','metric':'level','value':0}
        {'key':'b','metric':'hits','delta':2,'sample_weight':2.5}
        {'key':'b','metric':'views','maximum':1,'per':'all'}
        {'key':'p1','metric':'views'}{'key':'p2','metric':'revenue','delta':-0.05}\
        """;
    export();
    shop.record(events);
    assertThat(shop.post("events?partial=true", events).body().get("duplicate").asInt())
        .isEqualTo(2);
    try (TallyringClient client = shop.client()) {
      IntStream.range(0, 1_000).forEach(i -> client.record("views", ODD_KEY));
    }
    shop.run("key delete p1 --yes");
    shop.record("{'key':'p1','metric':'views','delta':5}");

    assertThat(exportAndReplay().stdout()).contains("duplicate 0, rejected 0, left out 2");
    assertCopyEqualsSource();
    assertThat(
            ArchiveSql.rows(
                archive,
                "SELECT key, sum(amount)::INT, sum(repeats), max(event_id), max(labels['country']) FROM events WHERE metric = 'views' GROUP BY 1 ORDER BY 1"))
        .containsExactly(
            ODD_KEY + "\t1000\t1000\tnull\tnull",
            "a\t6\t2\te2\tDE",
            "b\t1\t1\tnull\tnull",
            "p1\t7\t3\tnull\tnull");

    shop.run("key delete --prefix p --yes");
    shop.run("key delete a --metric revenue --yes");
    shop.run("metric delete hits --yes");
    shop.run("metric create hits --sampled");
    shop.run("metric add-label revenue channel");
    cluster.awaitDefinition(shop.name(), definition -> definition.getRevision() >= 4);
    shop.record(
        "{'key':'p2','metric':'revenue','delta':3,'labels':{'channel':'web'}}{'key':'a','metric':'hits'}");
    assertThat(exportAndReplay().stdout()).startsWith("recorded 2,");
    assertThat(exportAndReplay().stdout()).startsWith("recorded 0,");
    assertCopyEqualsSource();
    assertThat(shop.get("events?key=a").findValuesAsText("metric"))
        .containsExactly("hits", "views", "users", "views");
    assertThat(shop.get("events?key=b").findValuesAsText("metric")).doesNotContain("hits");
    assertThat(shop.run("events --key p2 --output tsv").lines())
        .singleElement()
        .asString()
        .contains("revenue\tdelta\t3.00");
    assertThat(shop.attempt("replay " + archive).stderr()).contains("another namespace");
  }

  @Test
  void deletedKeysAreOnlyInFilesThatCanBeErased() throws IOException {
    recordAndDeleteAfterASnapshot();
    assertThat(filesThatNameErika()).isNotEmpty().allMatch(file -> file.startsWith("_deletions"));
    recover().assertSuccess();
    assertThat(cartsOf(shop)).containsExactly(0L, 0L, 2L);

    MoreFiles.deleteRecursively(archive.resolve("_deletions"));
    assertThat(filesThatNameErika()).isEmpty();
    copy.run("replay --create " + archive);
    assertThat(cartsOf(copy)).containsExactly(0L, 0L, 2L);
    Tally.Outcome incomplete = recover();
    assertThat(incomplete.stderr()).contains("no longer names all keys");
    assertThat(incomplete.exitCode()).isEqualTo(3);
    assertThat(cartsOf(shop)).as("only what the snapshot has").containsExactly(7L, 1L, 2L);
  }

  @Test
  void replaysTheDeletionsOfEarlierReleases() throws IOException {
    recordAndDeleteAfterASnapshot();
    ObjectMapper json = new ObjectMapper();
    for (Path file : MoreFiles.listFiles(archive.resolve("_deletions"))) {
      ObjectNode commit = (ObjectNode) json.readTree(file.toFile());
      commit.findParents("hashes").forEach(change -> ((ObjectNode) change).remove(NEW_FIELDS));
      String name = "_commits/%010d.json".formatted(commit.get("number").asLong());
      json.writeValue(archive.resolve(name).toFile(), commit.without(NEW_FIELDS));
      Files.delete(file);
    }

    copy.run("replay --create " + archive);
    assertThat(cartsOf(copy)).containsExactly(0L, 0L, 2L);
    assertThat(recover().stderr()).doesNotContain("no longer names");
    assertThat(cartsOf(shop)).containsExactly(0L, 0L, 2L);
  }

  private void recordAndDeleteAfterASnapshot() {
    String erika =
        "{'key':'erika@mail.example','metric':'cart','delta':7}{'key':'erika/2','metric':'cart'}";
    export();
    shop.record(erika);
    shop.run("snapshot create " + shop.name());
    shop.record(erika + "{'key':'erika','metric':'cart','delta':2}");
    shop.run("key delete erika@mail.example --yes");
    shop.run("key delete --prefix erika/ --yes");
    export();
  }

  private Tally.Outcome recover() {
    shop.run("snapshot restore --replace " + shop.name());
    cluster.awaitLatestDefinition(shop.name());
    return shop.attempt("replay --delete-keys " + archive);
  }

  private List<Long> cartsOf(Tenant tenant) {
    List<String> keys = List.of("erika@mail.example", "erika/2", "erika");
    Map<String, Long> counts = cluster.api().counts(tenant.name(), "cart", keys);
    return keys.stream().map(counts::get).toList();
  }

  private List<Path> filesThatNameErika() throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(archive)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".json")).toList()) {
        if (Files.readString(file).contains("erika")) {
          found.add(archive.relativize(file));
        }
      }
    }
    return found;
  }

  @Test
  void aReplayTakesTheNegativeDeltasFromBeforeASwap() {
    export();
    shop.record("{'key':'a','metric':'cart','delta':7}{'key':'a','metric':'cart','delta':-2}");
    shop.run("metric swap cart --strategy heavy_hitters --discard-counts");
    exportAndReplay();

    assertThat(cluster.api().counts(copy.name(), "cart", List.of("a")).values())
        .containsExactly(5L);
  }

  @Test
  void aDeletionEndsAListing() {
    export();
    shop.record("{'key':'a','metric':'views'}".repeat(3));
    String token = shop.get("events?key=a&page_size=1").get("next_page_token").asText();
    shop.run("key delete a --yes");

    assertThat(shop.attempt("events --key a --page-token " + token).stderr()).contains("expired");
    assertThat(shop.get("events?key=a").get("items")).isEmpty();
  }

  @Test
  void finishesAnInterruptedCommitAndReportsGapsAndRestores() throws IOException, SQLException {
    export();
    shop.record("{'key':'a','metric':'views'}");
    export();
    int idle =
        (Integer.parseInt(ArchiveSql.rows(archive, "SELECT range_id FROM events").get(0)) + 1)
            % Standalone.RANGES;
    ObjectMapper json = new ObjectMapper();
    List<Path> commits =
        MoreFiles.listFiles(archive.resolve("_commits")).stream().sorted().toList();
    Path last = commits.get(commits.size() - 1);
    JsonNode commit = json.readTree(last.toFile());
    Files.move(
        archive.resolve(commit.get("file").asText()),
        archive.resolve(commit.get("pending_file").asText()));
    ((ObjectNode) commit.at("/ranges/" + idle + "/next/entry")).put("segment", 0);
    json.writeValue(last.toFile(), commit);

    assertThat(shop.attempt("export --events --to " + archive).stderr())
        .contains(
            "has a gap",
            Instant.ofEpochMilli(commit.at("/ranges/" + idle + "/until_millis").asLong())
                .toString());
    String lagging = "an event archive of namespace " + shop.name() + " has exceeded";
    await().until(() -> cluster.tally().run("status").stdout().contains(lagging));
    shop.run("export --events --skip-gap --to " + archive);
    await().until(() -> !cluster.tally().run("status").stdout().contains(lagging));
    assertThat(ArchiveSql.rows(archive, "SELECT key FROM events")).containsExactly("a");

    shop.run("snapshot create " + shop.name());
    shop.run("snapshot restore --replace " + shop.name());
    shop.record("{'key':'b','metric':'views'}");
    Tally.Outcome replay = exportAndReplay();
    assertThat(replay.stderr())
        .contains("a restore replaced the counts", "metric stock no minimum");
    assertThat(replay.stdout()).startsWith("recorded 1, duplicate 0, rejected 0, left out 1");
    assertThat(cluster.tally().run("snapshot", "delete", shop.name()).exitCode()).isZero();
  }

  @Test
  void theGuideFindsStrictSequencesAndAnUnorderedFunnelIsExact() throws IOException, SQLException {
    export();
    long now = System.currentTimeMillis();
    Map.of(
            "a",
            "views cart purchase",
            "b",
            "purchase cart views",
            "c",
            "cart views purchase cart",
            "d",
            "views purchase",
            "e",
            "cart")
        .forEach((user, steps) ->
            shop.record(
                Splitter.on(' ')
                    .splitToStream(steps)
                    .map(step -> "{'key':'%s','metric':'%s','time':%d}".formatted(user, step, now))
                    .collect(Collectors.joining())));
    shop.record("{'key':'d','metric':'cart','time':%d}".formatted(now - 3_600_000));
    export();

    assertThat(ArchiveSql.rows(archive, sqlOfTheGuide("WITH steps"))).containsExactly("4\t2\t1");
    for (String time : List.of("", "&last=2d")) {
      JsonNode funnel = shop.get("funnel?steps=views,cart,purchase&order=any" + time);
      assertThat(funnel.findValuesAsText("users")).containsExactly("4", "4", "4");
      assertThat(funnel.get("exact").asBoolean()).isTrue();
    }
  }

  @Test
  void theViewOfTheGuideHasNumericHoursAndTheSameDaysInEveryTimeZone()
      throws IOException, SQLException {
    shop.record("{'key':'acme','metric':'cart','time':'2026-03-01T02:00:00Z'}");
    export();
    // DuckDB takes only an hour before 10 for a string.
    Path lake = processes.directory().resolve("lake");
    Path hour = Files.createDirectories(lake.resolve("date=2026-03-01/hour=05"));
    try (Stream<Path> files = Files.walk(archive)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".parquet")).toList()) {
        Files.copy(file, hour.resolve(file.getFileName()));
      }
    }
    String commit = "_commits/0000000001.json";
    MoreFiles.createParentDirectories(lake.resolve(commit));
    Files.copy(archive.resolve(commit), lake.resolve(commit));
    String view = "SET TimeZone = 'America/Los_Angeles'; " + viewOfTheGuide(lake);

    assertThat(
            ArchiveSql.rows(
                lake, view + sqlOfTheGuide("SELECT (event_time").replace("tokens", "cart")))
        .singleElement()
        .asString()
        .startsWith("2026-03-01\t1");
    assertThat(ArchiveSql.rows(lake, view + "SELECT hour FROM events WHERE hour < 12"))
        .containsExactly("5");
  }

  @Test
  void theViewOfTheGuideOmitsOnlyTheCopiesOfARecovery() throws IOException, SQLException {
    String sum = "SELECT sum(amount)::INT FROM events";
    export();
    shop.record("{'key':'erika','metric':'cart'}");
    shop.run("snapshot create " + shop.name());
    shop.record("{'key':'erika','metric':'cart','delta':20}");
    export();
    recover().assertSuccess();
    shop.record("{'key':'erika','metric':'cart','delta':300}");
    export();

    assertThat(cartsOf(shop)).containsExactly(0L, 0L, 321L);
    assertThat(ArchiveSql.rows(archive, sum)).as("with the copy").containsExactly("341");
    assertThat(ArchiveSql.rows(archive, viewOfTheGuide(archive) + sum)).containsExactly("321");
  }

  private static String viewOfTheGuide(Path lake) throws IOException {
    return sqlOfTheGuide("CREATE VIEW")
        .replace("CREATE", "CREATE OR REPLACE")
        .replace("'lake/", "'" + lake + "/");
  }

  /** The first statement that starts with the given words. */
  private static String sqlOfTheGuide(String words) throws IOException {
    String guide = Files.readString(BuildPaths.root().resolve("docs/guides/archive.md"));
    int start = guide.indexOf(words);
    return guide.substring(start, guide.indexOf(';', start) + 1);
  }
}
