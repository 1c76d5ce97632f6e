package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.text.QueryForm;

/** The requests that query commands send, and how they print given responses. */
final class QueryCommandsTest {
  @AutoClose private final FakeCluster cluster = FakeCluster.start();
  private final Shell shell = new Shell();

  @ParameterizedTest
  @EnumSource(value = QueryForm.class, mode = EnumSource.Mode.EXCLUDE, names = "QUERY")
  void helpListsEveryParameterOfTheForm(QueryForm form) {
    String help = shell.run(form.name().toLowerCase(Locale.ROOT), "--help").out();

    assertThat(form.parameters())
        .allSatisfy(parameter -> assertThat(help).contains("--" + parameter.replace('_', '-')));
  }

  @ParameterizedTest
  @ValueSource(strings = {"top --except a", "rank a b", "total", "shards"})
  void aClusterBeforeThePreviousReleaseIsRejected(String command) {
    cluster.version("0.9.0");

    Shell.Outcome outcome = run(command);

    assertThat(outcome.out()).isEmpty();
    assertThat(outcome.err()).contains("a release before 0.10.0. Upgrade its servers");
  }

  @Test
  void aQueryAllowsAPartialResultOnlyOnRequest() {
    run("top");
    assertThat(cluster.queries().last().getAllowPartial()).isFalse();

    run("top --allow-partial");
    assertThat(cluster.queries().last().getAllowPartial()).isTrue();
    assertThat(cluster.queries().last().getRequireComplete()).isFalse();
  }

  @Test
  void optionsBecomeTheQuery() {
    run(
        "top --where country=DE --where device!=phone --prefix /b -k 3 --order asc --keys --require-complete --start 2026-11-01");

    QueryRequest request = cluster.queries().last();
    assertThat(request.getWhereList())
        .extracting(FilterText::format)
        .containsExactly("country=DE", "device!=phone");
    assertThat(request.getPrefix().toStringUtf8()).isEqualTo("/b");
    assertThat(request.getK()).isEqualTo(3);
    assertThat(
            List.of(
                request.getAscending(),
                request.getCountKeys(),
                request.getRequireComplete(),
                request.getWindow().getLocalStart()))
        .containsOnly(true);
    assertThat(run("ranking --page-size 0").err()).startsWith("tally: --page-size: 0 (expected");
  }

  @Test
  void aComparedScoreIsAScoreAndSharesAreOfCounts() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_KEY } total_count: 8 compared { total_count: 4 }
            total { rows { key: "a" rank: 1 count: 6 score_micros: 12000000 included: 70
                           compared { rank: 3 count: 2 score_micros: 5000000 included: 1 } } }
            """);

    String top = "top --window day --include views --score 2*clicks --compare period";
    assertThat(run(top + " --output tsv").out()).isEqualTo("1\ta\t6\t12\t70\t3\t5\n");
    assertThat(run(top).outLines())
        .contains(
            "RANK  KEY  COUNT  SCORE  VIEWS  SHARE   WAS  MOVE  SCORE THEN  SHARE THEN",
            "   1  a        6     12     70  75.0 %    3  +2             5  50.0 %");
    assertThat(run(top + " --output csv").outLines())
        .containsExactly(
            "rank,key,count,score,views,compared_rank,compared_count,compared_score,compared_views",
            "1,a,6,12,70,3,2,5,1");
    assertThat(run(top + " --output json").out())
        .contains("\"rank\":1,\"score\":12,\"included\":{\"views\":70},\"compared\":{\"rank\":3,");
  }

  @Test
  void anIncompleteComparisonFails() {
    cluster
        .queries()
        .respond(
            "total { count: 5 compared { count: 1 } } compared { label { ranges_total: 2 ranges_included: 1 } }");

    Shell.Outcome total = run("total --window day --compare week --output tsv");

    assertThat(total.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(total.out()).isEqualTo("5\t1\n");
    assertThat(total.err()).startsWith("tally: INCOMPLETE: only 1 of 2 ranges");
  }

  @Test
  void aTotalWithZerosCountsTheKeysAtZero() {
    cluster.queries().respond("zeros: true total { count: 0 keys: 1 }");
    Shell.Outcome total = run("total --zeros --keys --where clicks=0 --output tsv");
    assertThat(total.out()).isEqualTo("0\t1\n");
    assertThat(total.err()).isEmpty();
  }

  @Test
  void anExpiredComparisonAddsNoColumns() {
    run("record a");

    assertThat(run("top --window day --compare week --output tsv").out()).isEqualTo("1\ta\t1\n");
    assertThat(run("top --window day --compare week").outLines())
        .contains(
            "RANK  KEY  COUNT",
            "the comparison period has expired, or is retained only in coarser buckets");
  }

  @Test
  void printsAComparedTotal() {
    cluster
        .queries()
        .respond(
            """
            total { count: 5 compared { count: 4 } } compared { label { window: WINDOW_DAY } }
            """);

    String total = "total --window day --compare week";
    assertThat(run(total + " --output tsv").out()).isEqualTo("5\t4\n");
    assertThat(run(total).out()).contains("\n5\n+25.0 % from 4 in day ");
    assertThat(run(total + " --output json").out())
        .contains("\"total\":5,\"compared\":{", "\"total\":4}}");
  }

  @Test
  void aBreakdownEndsWithOthersAlsoWhenWatched() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_LABEL name: "country" } others: 2 notes: "a note"
            total { count: 7 rows { value: "DE" rank: 1 count: 5 } }
            """);

    assertThat(run("total --by country").outLines())
        .startsWith(
            "default/clicks by country, all time",
            "COUNTRY   COUNT  SHARE",
            "DE            5  71.4 %",
            "(others)      2  28.6 %",
            "(total)       7");
    assertThat(run("top --by country --watch --output tsv").out())
        .isEqualTo("DE\t5\nothers\t2\n".repeat(3));
    assertThat(run("top --by country --watch --output csv").out())
        .isEqualTo("country,count\n" + "DE,5\n".repeat(3));
    assertThat(run("count a b --by country").errLines()).containsExactly("tally: a note");
  }

  @Test
  void countsKeepTheirLayoutAndNameTheirKeys() {
    cluster
        .queries()
        .respond(
            """
            total { count: 7 } total_count: 7
            """);

    assertThat(run("count a b --where country=DE --output tsv").out()).isEqualTo("7\n7\n");
    assertThat(run("count a b --where country=DE --output csv").out())
        .isEqualTo("key,count\na,7\nb,7\n");
    assertThat(run("count =a b --output csv").out()).isEqualTo("key,count\n'=a,0\nb,0\n");
    assertThat(run("count a --where country=DE --output json").out())
        .endsWith("\"id\":\"a\",\"count\":7,\"unknown\":0}\n");
    assertThat(
            shell
                .runWithInput("a\nb\n", words("count --from - --where country=DE --output tsv"))
                .out())
        .isEqualTo("a\t7\nb\t7\n");
    assertThat(run("count a --at 2012-07-04").err()).contains("at has no effect");
  }

  @Test
  void countsTheKeysOfAWeekInOneQuery() {
    cluster.queries().respond("total { rows { key: 'b' count: 7 } rows { key: 'a' count: -2 } }");

    assertThat(run("count a c b a --window week --output tsv").out())
        .isEqualTo("a\t-2\nc\t0\nb\t7\na\t-2\n");
    QueryRequest query = cluster.queries().last();
    assertThat(query.getKeysList())
        .map(ByteString::toStringUtf8)
        .containsExactly("a", "c", "b", "a");
    assertThat(query.getAllowPartial()).as("a missing range would show as 0").isFalse();
  }

  @Test
  void printsAdviceForAnEmptyResult() {
    assertThat(run("top --where clicks>=5").err())
        .contains("no key meets the conditions of --where");
    assertThat(run("top --prefix x").err()).contains("matches --prefix");
    assertThat(run("trending --min-count 2000").err())
        .contains("no key with a count of 2000 or more this hour is trending");

    cluster.queries().respond("total { count: 0 } total_count: 0");
    for (String command : List.of("total", "count a b")) {
      assertThat(run(command + " --where country=de").err())
          .containsOnlyOnce("nothing was counted with country=de")
          .contains("--by country lists");
    }
  }

  @Test
  void onlyTheKeyOfARankIsCompared() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_KEY } compared { label { window: WINDOW_DAY } }
            total { keys: 41270 rows { key: "n" rank: 36 count: 64 }
                    rows { key: "a" rank: 37 count: 63 compared { rank: 52 count: 9 } } }
            """);

    assertThat(run("rank a --compare week --output tsv").out())
        .isEqualTo("36\tn\t64\n37\ta\t63\t52\t9\n");
    assertThat(run("count a --compare=year").out())
        .contains("#37 of 41,270, was #52 with 9 in day");
    assertThat(run("rank a --compare --output tsv").out()).isEqualTo("36\tn\t64\n37\ta\t63\n");
    for (String rank :
        List.of("a --compare", "--compare a", "a --compare previous", "--compare previous a")) {
      assertThat(run("rank " + rank).outLines())
          .as(rank)
          .contains("#37 of 41,270, was #52", "  37  a       63");
    }
    assertThat(run("rank a --compare --output json").out())
        .contains("\"id\":\"a\",\"rank\":37,\"total\":41270,\"count\":63,\"previous_rank\":52,");
  }

  @Test
  void printsATrend() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_KEY } baseline { hours: 24 }
            total { rows { key: "a" rank: 1 count: 40 baseline_count: 12 expected: 16 score_micros: 5833957 } }
            """);

    assertThat(run("trending --output tsv").out()).isEqualTo("1\ta\t40\t12\t0.50\t5.833957\n");
    assertThat(run("trending").out())
        .containsPattern("COUNT +USUAL +CHANGE +SCORE")
        .containsPattern("40 +16 +\\+150.0 %")
        .contains("against 24 hours before");
    assertThat(run("trending --output json").out())
        .contains(
            "\"baseline_count\":12,\"baseline_mean\":0.5,\"expected\":16,\"change_percent\":150.0,\"score\":5.833957");
  }

  @Test
  void printsTheNextPageToken() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_KEY } next_page_token: "T2"
            total { keys: 2 rows { key: "a" rank: 1 count: 4 } }
            """);

    Shell.Outcome page = run("ranking --page-size 1 --page-token T1 --output tsv");

    assertThat(cluster.queries().last().getPageToken()).isEqualTo("T1");
    assertThat(page.out()).isEqualTo("1\ta\t4\n");
    assertThat(page.err()).isEqualTo("tally: next page: --page-token T2\n");
    assertThat(run("ranking").outLines()).endsWith("next page: --page-token T2");
  }

  @Test
  void aSeriesWithoutAKeyIsThatOfTheTotal() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_TIME }
            total { rows { start_time {} count: 4 } rows { start_time { seconds: 86400 } count: 5 compared { count: 1 } } }
            """);

    String series = "series --step day --last 2d --compare week";
    assertThat(run(series + " --output tsv").out())
        .isEqualTo("1970-01-01T00:00:00Z\t4\n1970-01-02T00:00:00Z\t5\t1\n");
    assertThat(run(series).outLines())
        .contains("START                 COUNT  THEN", "1970-01-01T00:00:00Z      4  unavailable");
    assertThat(cluster.queries().last().getKeysList()).isEmpty();
  }

  @Test
  void cohortsHaveAColumnPerLaterPeriod() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_COHORT } dimensions { kind: KIND_TIME }
            total { count: 130
              rows { start_time {} count: 100 rows { count: 100 } rows { count: 7 } }
              rows { start_time { seconds: 2678400 } count: 30 rows { count: 30 } } }
            """);

    assertThat(run("cohorts").outLines())
        .containsSequence(
            "COHORT                USERS   +1",
            "1970-01-01T00:00:00Z    100    7",
            "1970-02-01T00:00:00Z     30");
    assertThat(cluster.queries().last().getStep()).isEqualTo(Window.WINDOW_MONTH);
    assertThat(run("cohorts --output csv").outLines()).hasSize(4).startsWith("cohort,start,users");
  }

  @Test
  void aFunnelStatesItsResolution() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_FUNNEL_STEP } label { bucket: WINDOW_HOUR }
            total { count: 8 rows { value: "clicks" count: 8 uncertain: 0 } rows { value: "buys" count: 2 uncertain: 1 } }
            """);

    assertThat(run("funnel clicks,buys").outLines())
        .containsSequence(
            "STEP    USERS  OF FIRST  OF PREVIOUS  UNCERTAIN",
            "clicks      8  100.0 %                        0",
            "buys        2  25.0 %    25.0 %               1",
            "resolution: hour; steps in the same bucket count as in order");
    Shell.Outcome tsv = run("funnel --steps clicks,buys --output tsv");
    assertThat(tsv.out()).isEqualTo("clicks\t8\nbuys\t2\n");
    assertThat(tsv.err()).contains("resolution: hour");
  }

  @Test
  void anUnorderedFunnelHasNoResolution() {
    cluster
        .queries()
        .respond(
            """
            dimensions { kind: KIND_FUNNEL_STEP } any_order: true
            total { count: 8 rows { value: "clicks" count: 8 } rows { value: "buys" count: 2 } }
            """);

    assertThat(run("funnel clicks,buys --order any").out())
        .contains("steps count in any order")
        .doesNotContain("resolution");
  }

  private Shell.Outcome run(String commandLine) {
    return shell.run(words(commandLine));
  }

  private String[] words(String commandLine) {
    return (commandLine + " --server " + cluster.address()).split(" ");
  }
}
