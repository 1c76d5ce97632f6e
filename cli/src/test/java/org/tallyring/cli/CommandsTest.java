package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/** Tests the commands that call a cluster, against a fake that counts in a map. */
final class CommandsTest {

  private static final String DEFAULT_RETENTION = "minute=26h,hour=40d,day=400d";

  @TempDir Path directory;

  @AutoClose private final FakeCluster cluster = FakeCluster.start();
  private final Shell shell = new Shell();

  @Test
  void ranksAndCountsRecordedIncrements() {
    run("record", "a");
    run("record", "a", "--delta", "4");
    run("record", "ä b", "--time", "2012-07-04T07:15:00Z");

    assertThat(run("top", "--output", "tsv").out()).isEqualTo("1\ta\t5\n2\tä b\t1\n");
    assertThat(run("count", "ä b", "c", "a", "--output", "tsv").out())
        .isEqualTo("ä b\t1\nc\t0\na\t5\n");
    assertThat(cluster.records().get(2).getIncrements(0).getEventTimeMillis())
        .isEqualTo(1_341_386_100_000L);
  }

  @Test
  void retriesAnIncrementUntilAcknowledgedAndCountsItOnce() {
    cluster.failRecordCalls(2);

    Shell.Outcome outcome = run("record", "a", "--output", "tsv");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.out()).isEqualTo("0\t1\n");
    assertThat(outcome.err()).contains("retrying");
    assertThat(cluster.count("default", "clicks", "a")).isEqualTo(1);
    assertThat(cluster.records()).hasSize(3);
    assertThat(cluster.records()).extracting("requestId").containsOnly(requestId());
  }

  @Test
  void sendsTheEventIdWithTheIncrement() {
    run("record", "a", "--event-id", "0x0102");
    run("record", "a", "--event-id", "00000000-0000-0001-0000-000000000002");

    assertThat(cluster.records().get(0).getIncrements(0).getEventId().toByteArray())
        .containsExactly(1, 2);
    assertThat(cluster.records().get(1).getIncrements(0).getEventId().size()).isEqualTo(16);
  }

  @Test
  void reportsADuplicateEventId() {
    assertThat(run("record", "a", "--event-id", "x").out())
        .isEqualTo("recorded default/clicks of a +1\n");
    assertThat(run("record", "a", "--event-id", "x").out())
        .isEqualTo("already recorded default/clicks of a +1\n");
    assertThat(run("record", "a", "--event-id", "x", "--output", "tsv").out()).isEqualTo("0\t1\n");
    assertThat(cluster.count("default", "clicks", "a")).isEqualTo(1);
  }

  private Object requestId() {
    assertThat(cluster.records().get(0).getRequestId().size()).isEqualTo(16);
    return cluster.records().get(0).getRequestId();
  }

  @Test
  void printsTheMetadataOfARanking() {
    run("record", "a");

    assertThat(run("top").outLines())
        .containsExactly(
            "default/clicks, all time",
            "RANK  KEY  COUNT",
            "   1  a        1",
            "as of 2001-09-09T01:46:40Z, still counting, exact, 2 of 2 ranges");
    assertThat(run("top", "--output", "json").out())
        .isEqualTo(
            "{\"window\":\"all\",\"start\":null,"
                + "\"end\":null,\"as_of\":\"2001-09-09T01:46:40Z\",\"final\":false,\"revision\":0,"
                + "\"exact\":true,\"ranges_total\":2,\"ranges_included\":2,"
                + "\"namespace\":\"default\",\"metric\":\"clicks\","
                + "\"items\":[{\"id\":\"a\",\"count\":1,\"rank\":1}]}\n");
  }

  @Test
  void reportsAnIncompleteResult() {
    cluster.includeRanges(1);

    Shell.Outcome top = run("top", "--output", "tsv");
    assertThat(top.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(top.err())
        .isEqualTo(
            "tally: INCOMPLETE: only 1 of 2 ranges are in this result; `tally ranges` shows which have no owner\n");
    Shell.Outcome table = run("top");
    assertThat(table.out())
        .startsWith("INCOMPLETE: only 1 of 2 ranges")
        .endsWith("still counting, INCOMPLETE, 1 of 2 ranges\n");
    assertThat(table.err()).isEqualTo(top.err());

    Shell.Outcome count = run("count", "lost", "found", "--output", "tsv");
    assertThat(count.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(count.out()).isEqualTo("found\t0\n");
    assertThat(count.err()).contains("1 keys are omitted");
  }

  @Test
  void printsAdviceForAnEmptyResult() {
    assertThat(run("top", "--window", "day").err()).contains("--at current", "--window all");
    assertThat(run("top", "--window", "day", "--at", "current").err())
        .contains("--window all")
        .doesNotContain("--at current");
    assertThat(run("top", "--last", "24h").err()).contains("nothing was counted in this span");
    assertThat(run("top").err()).contains("tally record KEY");
  }

  @Test
  void queriesASpanAndPrintsItsBounds() {
    run("record", "a");

    assertThat(run("top", "--last", "24h", "--at", "2012-07-04T07:00").outLines())
        .startsWith("default/clicks, 2012-07-03T07:00:00Z to 2012-07-04T07:00:00Z, whole minutes");
    assertThat(run("count", "a", "--last", "90s", "--output", "json").out())
        .contains("\"window\":\"span\",\"bucket\":\"minute\",\"start\":");
    run("top", "--last", "7d", "--at", "sealed");
    run("count", "--last", "7d", "--at", "current", "a");

    assertThat(cluster.selectors())
        .extracting(selector -> selector.getLast().getSeconds())
        .containsExactly(86_400L, 90L, 604_800L, 604_800L);
    assertThat(cluster.selectors())
        .extracting(WindowSelector::getAtCase)
        .containsExactly(
            WindowSelector.AtCase.TIME,
            WindowSelector.AtCase.AT_NOT_SET,
            WindowSelector.AtCase.SEALED,
            WindowSelector.AtCase.CURRENT);
    assertThat(cluster.selectors())
        .extracting(WindowSelector::getWindow)
        .containsOnly(Window.WINDOW_UNSPECIFIED);
    assertThat(run("top", "--last", "24h", "--metric", "clicks", "--namespace", "default").err())
        .isEmpty();
  }

  @Test
  void aSeriesHasARowForEveryStep() {
    cluster
        .queries()
        .respond(
            """
            namespace: "default" metric: "clicks" dimensions { kind: KIND_TIME }
            label { window: WINDOW_HOUR start_time { seconds: 1341381600 } end_time { seconds: 1341388800 }
              as_of_time { seconds: 1000000000 } exact: true ranges_total: 2 ranges_included: 2 }
            total { rows { start_time { seconds: 1341381600 } count: 4 } rows { start_time { seconds: 1341385200 } count: 0 } }
            """);
    String[] series = {
      "series", "a", "--step", "hour", "--start", "2012-07-04T06:00", "--end", "2012-07-04T08"
    };

    assertThat(run(with(series, "--output", "tsv")).out())
        .isEqualTo("2012-07-04T06:00:00Z\t4\n2012-07-04T07:00:00Z\t0\n");
    assertThat(run(series).outLines())
        .containsExactly(
            "default/clicks, a, 2012-07-04T06:00:00Z to 2012-07-04T08:00:00Z by hour",
            "START                 COUNT",
            "2012-07-04T06:00:00Z      4",
            "2012-07-04T07:00:00Z      0",
            "as of 2001-09-09T01:46:40Z, still counting, exact, 2 of 2 ranges");
    assertThat(run(with(series, "--output", "json")).out())
        .isEqualTo(
            "{\"window\":\"hour\","
                + "\"start\":\"2012-07-04T06:00:00Z\",\"end\":\"2012-07-04T08:00:00Z\","
                + "\"as_of\":\"2001-09-09T01:46:40Z\",\"final\":false,\"revision\":0,\"exact\":true,"
                + "\"ranges_total\":2,\"ranges_included\":2,"
                + "\"namespace\":\"default\",\"metric\":\"clicks\",\"id\":\"a\",\"points\":["
                + "{\"start\":\"2012-07-04T06:00:00Z\",\"count\":4},{\"start\":\"2012-07-04T07:00:00Z\",\"count\":0}]}\n");
    run("series", "a");
    assertThat(cluster.queries().last().getWindow().getLast().getSeconds()).isEqualTo(86_400);
    run("series", "a", "--step", "month");
    assertThat(cluster.queries().last().getWindow().hasLast()).isFalse();
  }

  private static String[] with(String[] arguments, String... more) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of(more));
    return all.toArray(String[]::new);
  }

  @Test
  void countsOfAFileKeepItsOrderOverManyRequests() throws IOException {
    List<String> keys = new ArrayList<>();
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 12_345; i++) {
      keys.add("k" + (i * 7919 % 12_345));
      expected.add(keys.get(i) + "\t0");
    }
    Path file = Files.write(directory.resolve("keys"), keys);

    assertThat(run("count", "--from", file.toString(), "--output", "tsv").outLines())
        .isEqualTo(expected);
  }

  @Test
  void skipsAnInvalidKeyInAFileButRejectsItAsAnArgument() {
    Shell.Outcome outcome =
        shell.runWithInput(
            "a\n\nb\tc\nd\n",
            "count",
            "--from",
            "-",
            "--output",
            "tsv",
            "--server",
            cluster.address());

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.INPUT_REJECTED);
    assertThat(outcome.out()).isEqualTo("a\t0\nd\t0\n");
    assertThat(outcome.err()).startsWith("-:3: rejected: key: ");
    assertThat(run("count", "b\tc").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
  }

  @Test
  void countsAreWrittenAsTableAndJsonToo() {
    run("record", "a");

    assertThat(run("count", "a", "bb").outLines())
        .startsWith("default/clicks, all time", "KEY  COUNT", "a        1", "bb       0");
    assertThat(run("count", "a", "--output", "json").out())
        .startsWith(
            "{\"namespace\":\"default\",\"metric\":\"clicks\",\"items\":[{\"id\":\"a\",\"count\":1}],"
                + "\"window\":\"all\"");
  }

  @Test
  void namespacesAreCreatedListedDescribedAndDeleted() {
    assertThat(run("namespace", "create", "shop", "--metrics", "views,buys", "--lateness", "5m"))
        .satisfies(outcome ->
            assertThat(outcome.outLines())
                .containsExactly(
                    "NAME  METRICS     LATENESS  RETENTION                     EVENT ID"
                        + " HORIZON",
                    "shop  views,buys  5m        " + DEFAULT_RETENTION + "  1h"));
    assertThat(run("namespace", "create", "shop").exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run("metric", "create", "carts", "--namespace", "shop").exitCode()).isZero();
    assertThat(run("namespace", "list", "--output", "tsv").out())
        .isEqualTo(
            "default\tclicks\t1m\t%1$s\t1h\nshop\tviews,buys,carts\t5m\t%1$s\t1h\n"
                .formatted(DEFAULT_RETENTION));
    assertThat(run("namespace", "describe", "shop", "--output", "json").out())
        .isEqualTo(
            "{\"namespaces\":[{\"name\":\"shop\",\"metrics\":\"views,buys,carts\","
                + "\"lateness\":\"5m\",\"retention\":\""
                + DEFAULT_RETENTION
                + "\",\"event_id_horizon\":\"1h\"}]}\n");
    assertThat(run("namespace", "delete", "shop").out()).isEqualTo("deleted shop\n");
    Shell.Outcome gone = run("namespace", "describe", "shop");
    assertThat(gone.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(gone.errLines()).singleElement().asString().contains("tally namespace list");
  }

  @Test
  void setsLimitsAndShowsThemWithUsage() {
    run("namespace", "create", "shop", "--max-rate", "50000", "--max-watchers", "9");
    assertThat(
            run("namespace", "set", "shop", "--max-keys", "1000", "--max-watchers", "none")
                .outLines())
        .containsExactly(
            "NAME  METRICS  LATENESS  RETENTION                     EVENT ID HORIZON",
            "shop  clicks   1m        " + DEFAULT_RETENTION + "  1h",
            "",
            "LIMIT     VALUE  USED",
            "max_rate  50000    12",
            "max_keys   1000   345");
    assertThat(run("namespace", "describe", "shop").err()).contains("only 2 of 3 shards");
    assertThat(run("namespace", "describe", "shop", "--output", "tsv").outLines())
        .endsWith("max_rate\t50000\t12", "max_keys\t1000\t345");
    assertThat(run("namespace", "describe", "shop", "--output", "json").out())
        .endsWith(
            "\"event_id_horizon\":\"1h\"}],\"limits\":["
                + "{\"limit\":\"max_rate\",\"value\":50000,\"used\":12},"
                + "{\"limit\":\"max_keys\",\"value\":1000,\"used\":345}]}\n");
  }

  @Test
  void setsRetentionPerLevelAndShowsAllLevels() {
    assertThat(
            run("namespace", "create", "archive", "--retention", "hour=400d,day=10000d").outLines())
        .containsExactly(
            "NAME     METRICS  LATENESS  RETENTION                        EVENT ID HORIZON",
            "archive  clicks   1m        minute=26h,hour=400d,day=10000d  1h");
    assertThat(run("namespace", "describe", "archive", "--output", "tsv").out())
        .isEqualTo("archive\tclicks\t1m\tminute=26h,hour=400d,day=10000d\t1h\n");
  }

  @Test
  void showsOptionalColumnsLastAndOnlyIfInUse() {
    run(
        "namespace",
        "create",
        "shop",
        "--key-ttl",
        "90d",
        "--time-zone",
        "Asia/Kolkata",
        "--retention",
        "hour=400d",
        "--retention",
        "day=500d");

    assertThat(run("namespace", "list", "--output", "tsv").outLines())
        .containsExactly(
            "default\tclicks\t1m\t" + DEFAULT_RETENTION + "\t1h\tUTC\tnone",
            "shop\tclicks\t1m\tminute=26h,hour=400d,day=500d\t1h\tAsia/Kolkata\t90d");
  }

  @Test
  void anInvalidDefinitionIsAUsageErrorThatNamesTheOption() {
    Shell.Outcome outcome = run("metric", "create", "hits", "--map-size", "64");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err()).contains("--map-size: requires the strategy heavy_hitters");
  }

  @Test
  void setsAndShowsTheDeduplicationWindow() {
    run("namespace", "create", "orders", "--event-id-horizon", "36h");

    assertThat(run("namespace", "describe", "orders", "--output", "tsv").out())
        .isEqualTo("orders\tclicks\t1m\t" + DEFAULT_RETENTION + "\t36h\n");
  }

  @Test
  void metricsAreCreatedSwappedAndShownWithTheirStrategies() {
    run("namespace", "create", "shop", "--metrics", "views");
    assertThat(
            run(
                    "metric",
                    "create",
                    "hits",
                    "--namespace",
                    "shop",
                    "--strategy",
                    "sliding_window",
                    "--horizon",
                    "30m")
                .exitCode())
        .isZero();
    run("metric", "swap", "views", "--namespace", "shop", "--strategy", "morris", "--base", "1.02");
    assertThat(run("namespace", "describe", "shop", "--output", "tsv").out())
        .startsWith("shop\tviews (morris 1.02),hits (sliding_window 30m)\t");
    assertThat(run("metric", "list", "--namespace", "shop", "--output", "tsv").outLines())
        .containsExactly(
            "views\tmorris 1.02\t9\t2\t4\t1\t80", "hits\tsliding_window 30m\t9\t2\t4\t1\t80");
    assertThat(run("metric", "describe", "hits", "--namespace", "shop", "--output", "json").out())
        .isEqualTo(
            "{\"metrics\":[{\"name\":\"hits\",\"strategy\":\"sliding_window 30m\",\"hits\":9,"
                + "\"keys\":2,\"entries\":4,\"pruned\":1,\"bytes\":80}]}\n");
    assertThat(run("metric", "describe", "other", "--namespace", "shop").exitCode())
        .isEqualTo(ExitCode.FAILED);
  }

  @Test
  void aMetricIsShownWithItsOwnBuckets() {
    run("namespace", "create", "shop", "--metrics", "views");
    assertThat(
            run(
                    "metric",
                    "create",
                    "pings",
                    "--namespace",
                    "shop",
                    "--strategy",
                    "fixed_window",
                    "--bucket",
                    "90s")
                .exitCode())
        .isZero();
    assertThat(run("namespace", "describe", "shop", "--output", "tsv").out())
        .startsWith("shop\tviews,pings (fixed_window 90s)\t");
  }

  @Test
  void theMetricIsTheFirstOfTheNamespaceUnlessGiven() {
    run("namespace", "create", "shop", "--metrics", "views,buys");
    run("record", "a", "--namespace", "shop");
    run("record", "a", "--namespace", "shop", "--metric", "buys", "--delta", "2");

    assertThat(run("count", "a", "--namespace", "shop", "--output", "tsv").out())
        .isEqualTo("a\t1\n");
    assertThat(cluster.count("shop", "buys", "a")).isEqualTo(2);
    Shell.Outcome missing = run("top", "--metric", "other");
    assertThat(missing.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(missing.err()).contains("metric: other", "tally metric create");
  }

  @Test
  void shardsAndRangesAreListed() {
    assertThat(run("shards", "--output", "tsv").out())
        .isEqualTo("shard-1\t" + cluster.address() + "\t1\t\t2\ttrue\tACTIVE\t\n");
    assertThat(run("ranges").outLines())
        .containsExactly(
            "RANGE  OWNER    EPOCH  STATE        KEYS  INCREMENTS  JOURNAL BYTES  COPIES  DEGRADED"
                + "  INCREMENTS PER SECOND  BYTES  STORED REPLICAS",
            "    0  shard-1      1  SERVING         3           5             70       1  -       "
                + "                     12    340  -",
            "    1  shard-1      1  UNAVAILABLE     0           0              0       0  -       "
                + "                      0      0  -");
  }

  @Test
  void listsDisconnectedShardsWithAWarning() {
    cluster.disconnectFromZooKeeper();

    Shell.Outcome outcome = run("shards", "--output", "tsv");

    assertThat(outcome.exitCode()).isZero();
    assertThat(outcome.out()).startsWith("shard-1\t");
    assertThat(outcome.err()).startsWith("tally: this list may be stale");
  }

  private Shell.Outcome run(String... arguments) {
    return shell.runOn(cluster, arguments);
  }

  @ParameterizedTest
  @CsvSource({
    "--to, backup --to gs://key:secret@bucket/x --server SERVER",
    "DIR, restore gs://bucket/x --server SERVER",
    "--to, snapshot export s --to gs://bucket/x --server SERVER",
    "NAME|FILE, snapshot restore file:///x --server SERVER",
    "--to, export --format csv --to hdfs:/x --server SERVER",
    "FILE, replay - S3A://bucket/x --key a --server SERVER",
    "--from, count --from s3://bucket/x --server SERVER",
    "--token-file, top --token-file s3://bucket/x --server SERVER",
    "--data, standalone --data s3://bucket/x",
    "DIR, init cluster s3://bucket/x",
    "--file, token create --role read:* --file s3://bucket/x",
    "--config, bookie --config s3://bucket/x",
    "bookie.data-dir, bookie --set bookie.data-dir=s3://bucket/x",
    "history.cache-dir, shard-server --set history.cache-dir=s3://bucket/x",
    "audit.file, aggregator --set audit.file=s3://bucket/x",
  })
  void aUrlIsNotAPath(String name, String commandLine) {
    Shell.Outcome outcome = shell.run(commandLine.replace("SERVER", cluster.address()).split(" "));

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err())
        .startsWith("tally: " + name + ": ")
        .contains("(expected: a local path, not a URL)")
        .doesNotContain("secret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"12:00", "s3:/bucket"})
  void aPathMayContainAColon(String name) {
    assertThat(shell.run("standalone", "--data", directory + "/" + name).exitCode()).isZero();
  }
}
