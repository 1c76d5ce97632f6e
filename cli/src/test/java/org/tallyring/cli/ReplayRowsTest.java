package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.dhatim.fastexcel.Workbook;
import org.dhatim.fastexcel.Worksheet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.ExitCode;

/** Checks which rows an import counts, and what it reports about the others. */
final class ReplayRowsTest {

  private static final String BROWSER = "Mozilla/5.0 (X11; Linux x86_64) Firefox/141.0";
  private static final String ORDERS =
      "id,state,item,n\n1,paid,desk,2\n1,,rug,3\n2,,vase,5\n3,open,rug,7\n";

  private static final String COUNT_NOW = "rows without a time count now";

  @TempDir Path directory;

  /**
   * The outcome of a preview.
   *
   * @param events the events, as {@code key delta}
   * @param times the time of each event
   * @param notes standard error, without the directory and the final totals
   */
  private record Result(
      int exitCode, List<String> events, List<String> times, List<String> notes) {}

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "kind=view            | a 1",
        "kind!=view           | b 1;c 1;d 1",
        "kind^=v              | a 1;b 1",
        "kind!^=v             | c 1;d 1",
        "Kind in (view, cart) | a 1;c 1",
        "kind=                | d 1",
      })
  void conditionsSelectTheSameRowsInEveryFormat(String condition, String events)
      throws IOException {
    String json =
        """
        {"k":"a","kind":"view"}
        {"k":"b","kind":"visit"}
        {"k":"c","kind":"cart"}
        {"k":"d"}
        """;
    for (String text : List.of("k,kind\na, view\nb,visit\nc,cart\nd,\n", json)) {
      assertThat(preview(text, "--key k", "--where", condition).events())
          .containsExactly(events.split(";"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"n", "=1", "n>=x", "n==1", "n<1,000", "n<>1", "n>", ">1"})
  void anInvalidConditionIsAUsageError(String condition) throws IOException {
    Result result = preview(ORDERS, "--key item", "--where", condition);

    assertThat(result.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(result.notes().get(0))
        .isEqualTo(
            "--where: "
                + condition
                + " (expected: COL=VALUE, COL!=VALUE, COL^=PREFIX, COL!^=PREFIX, 'COL in (A,B)', or <, <=, > or >= and a number such as 1250.5)");
  }

  @Test
  void rowsAreDatedAndSelectedByTheirTime() throws IOException {
    String rows = "k,t\na,2024-04-30 23:59\nb,2024-05-01 00:00\nc,\nd,2024-05-03 00:00\n";

    Result result =
        preview(
            rows,
            "--key k --time t --time-zone +02:00 --at 2024-05-02 --start 2024-05-01 --end 2024-05-03");

    assertThat(result.events()).containsExactly("b 1", "c 1");
    assertThat(result.times()).containsExactly("2024-04-30T22:00:00Z", "2024-05-01T22:00:00Z");
    assertThat(result.notes())
        .containsExactly("--start skipped 1 row", "--end skipped 1 row", "--at dated 1 row");
    assertThat(
            preview("{\"k\":\"a\"}\n{\"k\":\"b\",\"t\":null}\n", "--key k --time t --at 2024-05-02")
                .times())
        .containsExactly("2024-05-02T00:00:00Z", "2024-05-02T00:00:00Z");
    assertThat(preview(rows, "--key k --end 2024-05-03").notes().get(0))
        .contains("name its column with --time");
  }

  @Test
  void anImportWithoutTimesSaysThatItsRowsCountNow() {
    assertThat(
            new Shell().runWithInput("k\na\nb\n", "replay", "--preview", "--key", "k", "-").err())
        .containsOnlyOnce(COUNT_NOW);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      value = {
        "`\"ada\",\"1200\",\"bob\",\"950\"`       ; --no-header --key 1 --delta 2 ; paste - -",
        "`\"ada\",\"1200\",\"bob\",\"950\"`       ; --key 1 --delta 2             ; paste - -",
        "`\"zo\\xc3\\xab\",\"700\"`               ; --no-header --key 1 --delta 2 ; paste - -",
        "ada~1200~bob~950                         ; --no-header --key 1 --delta 2 ; paste - -",
        "k\tn~NULL\t1                             ; --key k --delta n ; --null 'NULL'",
        "k\tn~a\\\\b\t1                           ; --key k --delta n ; mysql --batch --raw",
        "a\t1~\\N\t2                              ; --no-header --key 1 --delta 2 ; --null '\\N'",
        "k | n~----+--~a|b | 1~c | 2~(2 rows)     ; --key k --delta n ; psql --csv",
        "a|1~\"b\"|2                              ; --no-header --key 1 --delta 2 ; --quote none",
        "k    n~---  --~a b  1                    ; --key k --delta n ; sqlite3 -csv -header",
        "-[ RECORD 1 ]~k | a~n | 1                ; --key k --delta n ; psql --csv",
      })
  void theDefaultOutputOfADatabaseGetsTheAdviceThatFitsIt(
      String text, String options, String advice) throws IOException {
    assertThat(preview(text.replace('~', '\n') + "\n", options).notes())
        .anyMatch(note -> note.contains(advice));
  }

  @Test
  void anOrdinaryFileIsNotTakenForTheOutputOfADatabase() throws IOException {
    String options = "--no-header --key 1 --delta 2";
    assertThat(preview("\"lamp\",2,\"red\",3\n", options).events()).containsExactly("lamp 2");
    assertThat(preview("x = 1,5\ny = 2,7\n", options).events()).hasSize(2);
    assertThat(preview("\"a\",\"1\",\"b\",\"2\"\n", options + " --format csv").events())
        .containsExactly("a 1");
  }

  @Test
  void logFiltersSkipBotsStaticFilesAndErrors() throws IOException {
    String log =
        request("a.test 10.0.0.1 -", "/old", 200, "Mozilla/5.0 (compatible; bingbot/2.0)")
            + request("a.test 10.0.0.1 -", "/app.JS?v=2", 200, BROWSER)
            + request("a.test 10.0.0.1 -", "/lost", 404, BROWSER)
            + request("a.test 10.0.0.1 -", "/plans?gclid=1.css", 200, BROWSER)
            + request("b.test:443 10.0.0.1 -", "/plans", 200, BROWSER);

    Result result = preview(log, "--where status=200 --skip-bots --skip-static --drop-query");

    assertThat(result.events()).containsExactly("a.test/plans 1", "b.test/plans 1");
    assertThat(result.notes())
        .containsExactly(
            "f: access log",
            "--where status=200 skipped 1 row",
            "--skip-bots skipped 1 row",
            "--skip-static skipped 1 row");
    assertThat(preview(log, "--where host=b.test").events()).containsExactly("b.test/plans 1");
    assertThat(preview(log, "").events()).hasSize(5);
  }

  @Test
  void aKeyThatMergesHostsIsReportedOnce() throws IOException {
    String log =
        (request("10.0.0.1 a.test", "/", 200, BROWSER) + request("::1 b.test", "/", 200, BROWSER))
            .repeat(2);

    assertThat(preview(log, "").events())
        .containsExactly("a.test/ 1", "b.test/ 1", "a.test/ 1", "b.test/ 1");
    assertThat(preview(log, "--key path").notes())
        .containsExactly(
            "f: --key path merges the pages of several hosts, such as / of a.test and b.test; to keep them apart, omit --key, and add --drop-query to remove query strings",
            "f: access log");
    assertThat(preview(log, "--key path --label host").notes()).containsExactly("f: access log");
    assertThat(preview(log, "--key address").notes()).containsExactly("f: access log");
    assertThat(preview(request("10.0.0.1 ann", "/", 200, BROWSER), "").events())
        .containsExactly("/ 1");
  }

  @Test
  void loadBalancerLogsAreDetected() throws IOException {
    String log =
        """
        h2 2024-03-01T08:00:00.250000Z app/web/1f 10.0.0.1:5 10.0.1.1:80 0.1 0.1 0.0 200 200 1 2 "GET https://a.test:443/x?y=1 HTTP/2.0" "Safari" - -
        2024-03-01T08:00:01.000000Z classic 10.0.0.2:5 - -1 -1 -1 503 0 0 0 "GET http://b.test:80/ HTTP/1.1" "Googlebot/2.1" - -
        2024-03-01T08:00:02.000000Z classic 10.0.0.2:5 10.0.1.1:80 0.1 0.1 0.1 - - 8 9 "- - - " "-" - -
        """;

    Result result = preview(log, "");

    assertThat(result.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(result.events()).containsExactly("a.test/x?y=1 1", "b.test/ 1");
    assertThat(result.times()).containsExactly("2024-03-01T08:00:00.250Z", "2024-03-01T08:00:01Z");
    assertThat(preview(log, "--key address --where status=503").events())
        .containsExactly("10.0.0.2 1");
    assertThat(preview(log, "--key agent --skip-bots").events()).containsExactly("Safari 1");
  }

  @Test
  void aW3cLogTakesItsOwnFieldNames() throws IOException {
    String log =
        """
        #Version: 1.0
        #Fields: date time cs-method cs-uri-stem sc-bytes x-edge-location
        2024-03-01 08:00:00 GET /a 70 FRA
        2024-03-01 08:00:01 GET /b 90 LHR
        """;

    assertThat(
            preview(log, "--key cs-uri-stem --delta sc-bytes --where X-Edge-Location=LHR").events())
        .containsExactly("/b 90");
    assertThat(preview(log, "--key cs-url").notes().get(0))
        .endsWith("or of #Fields: date, time, cs-method, cs-uri-stem, sc-bytes, x-edge-location)");
  }

  @Test
  void anEmptyRequestIsRejectedWithItsCauseUnlessAConditionSkipsIt() throws IOException {
    String log =
        request("10.0.0.1 -", "/", 200, BROWSER).repeat(2)
            + "10.0.0.1 - - [01/Mar/2024:08:00:00 +0000] \"\" 400 0\n";

    assertThat(preview(log, "").notes())
        .containsExactly(
            "f: access log",
            "f:3: rejected: request: empty, because the client sent no HTTP request; --where 'method!=' skips such lines");
    assertThat(preview(log, "--where method!=").exitCode()).isEqualTo(ExitCode.DONE);
  }

  @Test
  void emptyCellsAreFilledBeforeConditionsApply() throws IOException {
    String paid = "--key item --delta n --where state=paid";

    assertThat(preview(ORDERS, paid + " --fill-down state").events())
        .containsExactly("desk 2", "rug 3", "vase 5");
    assertThat(preview(ORDERS, paid + " --fill-down state --fill-within id").events())
        .containsExactly("desk 2", "rug 3");
    assertThat(preview(ORDERS, "--key item --label state").notes())
        .containsExactly(
            "--label state: column state is empty in 2 rows; if the value above applies, add --fill-down 'state'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "--delta n | k,n~a,1~b,2~~# Events~e,count~x,9~         | a 1;b 2     | f: line 6 starts another table (e, count), whose rows are skipped; name its columns to import it",
        "--delta n | k,n~a,1~,~\"e\",count~x,9~~k,n~b,2~        | a 1;b 2     | f: line 4 starts another table (e, count), whose rows are skipped; name its columns to import it",
        "``        | k,n~a,1~~e,count~x,9~                      | a 1;e 1;x 1 | f: line 4 may start another table (e, count), but the rows below it are read as part of the first; if it does, split the file there",
        "--delta n | k,n~a,1~~b,2~                              | a 1;b 2     |",
        "--delta n | k,n~~a,1~~b,many~~c,2~                     | a 1;c 2     | f:5: rejected: delta: many (expected: a 64-bit integer; if the word means no value, add --null many and --default n=0)",
        "--delta n | k,n~Total,3~a,1~b,2~                       | a 1;b 2     | f: line 2 is a total row (Total), and is skipped; --total-rows count counts it",
        "--delta n | k,n~Total,4~a,1~b,2~                       | Total 4;a 1;b 2 | f: line 2 may be a total row (Total), but is counted as the key Total; --total-rows skip skips such rows",
        "--time t  | t,k~2024-03-01,a~Grand total,~             | a 1         | f: line 3 is a summary row without a key or a time, and is skipped",
        "--time t  | k,t~a,2024-03-01~Total,~                   | a 1         | f: line 3 is a summary row without a key or a time, and is skipped",
        "--fill-down n           | k,n~a,1~                     | a 1 | f: --fill-down n has no effect: no other option reads this column",
        "--where n=1             | k,n~a,1~                     | a 1 | --where n=1 has no effect: it skipped no row",
        "--drop-query            | k,n~a,1~                     | a 1 | --drop-query has no effect: no key has a query string",
        "--time t --time-zone +02:00 | k,t~a,2024-03-01T08:00:00Z~ | a 1 | --time-zone has no effect: no row has a time without an offset",
        "--time t --time-zone +02:00 | k,t~a,2024-03-01T08:00:00~  | a 1 |",
      })
  void reportsNonEventRowsAndOptionsWithoutEffect(
      String options, String text, String events, @Nullable String note) throws IOException {
    Result result = preview(text.replace('~', '\n'), "--key k " + options);

    assertThat(result.events()).containsExactly(events.split(";"));
    assertThat(result.notes()).isEqualTo(note == null ? List.of() : List.of(note));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      commentCharacter = '§',
      quoteCharacter = '`',
      textBlock =
          """
          k>q>n~a>'x>1~b>y>2~c>27'>3 # `` # a 1;b 2;c 3 # ordinary characters, like that in line 2
          k>q>n~a>'x>1~b>27'>2 # --delimiter \\t # a 1;b 2 # ordinary characters
          k>n>'q~a>1>x~b>2>27' # `` # a 1;b 2 #
          k>q>n~'a>27'>1 # `` # 'a 1 # ordinary characters
          k>n~'H'>1~H>2~'H'_(x)>3 # `` # 'H' 1;H 2;'H'_(x) 3 # like that in line 4
          k>n~'H'>1~27'>2 # `` # 'H' 1;27' 2 # like that in line 3
          k>n~'H'>1~'x>2 # `` # 'H' 1;'x 2 # like that in line 3
          k>n~'H'>1~H>2 # --quote none # 'H' 1;H 2 #
          k>n~'a, b'>1~'15'' c'>2 # `` # a, b 1;15' c 2 #
          k>q>n~a>'x~y'>1~b>'x>y'>2 # `` # a 1;b 2 #
          'k'>q>n~a>'x>1~b>y'>2 # `` # `` # Set --quote to none or double
          'k'>q>n~a>'x>1~b>y'>2 # --quote double # a 2 #
          k>n>q~a>1>'x~b>2~c>3>y' # `` # `` # the quote in line 2 starts a field of several lines
          k>n>q~a>1>'x ''y'''~b>2>'x~c>4~d>8>27' # `` # `` # the quote in line 3 starts a field of several lines
          k,q,n~a,'x,1~b,y',2 # `` # a 2 # joins lines 2 to 3
          k,q,n~a,'x,1~b,y',2 # --quote none # a 1;b 2 #
          """)
  void quotingFollowsTheEvidenceOfTheFile(
      String text, String options, String events, @Nullable String note) throws IOException {
    assertPreview(text.replace('>', '\t'), "--key k --delta n " + options, events, note);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      commentCharacter = '§',
      quoteCharacter = '`',
      textBlock =
          """
          s,k,n~on,a,310~on,b,90~Total: Campaigns, --,400~Total: Account,,900 # `` # a 310;b 90 # line 5 is a total row
          k,s,n~a,on,3~b,on,4~a,Total: Search,3~,Total: All,7~b,Total: Video,9 # `` # a 3;b 4 # line 4 is a total row
          k,s,n~a,on,3~a,Total: All,3 # `` # a 3 # line 3 is a total row
          k,n~Total,1003~a,600~b,400 # `` # a 600;b 400 # line 2 is a total row
          k,n~Total,1003~a,600~b,400~Grand total,1003 # --source s # a 600;b 400 # line 2 is a total row
          k,n~a,600~b,400~Total,999 # --where k!=a # b 400 # line 4 is a total row
          k,n~a,1~b,2~Subtotal,3~c,4~Subtotal,4~Total,7 # `` # a 1;b 2;c 4 # line 7 is a total row
          k,n~a,1~Sum: a,1~Sum: b,0~Sum: c,0~Sum: d,0~Sum: e,0 # `` # a 1 # 5 total rows
          k,n~a,60~b,70~East Total,130 # `` # a 60;b 70 # line 4 is a total row
          k,n~a,1~b,2~\u0418\u0442\u043E\u0433\u043E,3~\u5408\u8A08,3 # `` # a 1;b 2 # line 5 is a total row
          k,n~,3,Grand total~a,1~b,2 # `` # a 1;b 2 # line 2 is a total row
          k,n~a,1~b,2~Total Recall,3~Totally,6 # `` # a 1;b 2;Total Recall 3;Totally 6 #
          k,s,n~a,Campaign Total,3~b,x,1~c,x,2 # `` # a 3;b 1;c 2 #
          k,s,n~a,f,1~a,m,2~a,Total,3 # --where s=Total # a 3 # may be a total row
          k,n~a,1~Total: x,9~b,2 # `` # a 1;Total: x 9;b 2 # may be a total row
          k,n~Total,3~a,1~Total,2 # `` # Total 3;a 1;Total 2 # may be a total row
          k,s,n~a,Shell,30~b,Total,20~c,Total,51~d,Esso,5 # `` # a 30;b 20;c 51;d 5 # line 3 may be a total row
          k,n~a,300~Total,200~b,1~Total,501 # `` # a 300;Total 200;b 1 # line 5 is a total row
          k,n~a,5~b,6~Total,11~c,7~Total,7~d,1~e,2~Total,3 # `` # a 5;b 6;c 7;d 1;e 2 # line 6 is a total row
          k,n~a,1~Subtotal,9 # --source s # a 1 # line 3 is a total row
          k,n~a,1~b,2~Total,3 # --total-rows count # a 1;b 2;Total 3 #
          k,n~a,1~b,2~Total,9 # --total-rows skip # a 1;b 2 # line 4 is a total row
          k,n~k total,3~a,1~b,2 # `` # a 1;b 2 # line 2 is a total row (k total)
          k,Account name,n~x,Account Total,3~a,y,3 # `` # a 3 # line 2 is a total row
          k,n~k total,3~a,1~b,2 # --source s # a 1;b 2 # line 2 is a total row
          k,n~k total,9~a,1~b,2 # --total-rows skip # a 1;b 2 # line 2 is a total row
          k,n~k total,9~a,1~b,2 # --total-rows skip --source s # a 1;b 2 # line 2 is a total row
          k,n~k total,9~a,1~b,2 # `` # k total 9;a 1;b 2 # line 2 may be a total row
          k,n~Colgate Total,3~a,1~b,2~Total,6 # `` # Colgate Total 3;a 1;b 2 # line 5 is a total row
          """)
  void aTotalNeedsANameAndASum(String text, String options, String events, @Nullable String note)
      throws IOException {
    assertPreview(text, "--key k --delta n " + options, events, note);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      commentCharacter = '§',
      quoteCharacter = '`',
      textBlock =
          """
          k,n~a ,1~,2~b, # --key n # a|1 1;|2 1;b| 1 #
          {'k':'a','i':[{'n':1},{'n':2}]}~{'k':'b'} # --key i.n # a|1 1;a|2 1 # i.n: missing
          k,n~/a?x,1 # --key n --drop-query # /a|1 1 #
          k,n~a,9~b,10.0~c,$11~d, -- # --where n>=10 # b 1;c 1 # skipped 2 rows
          k,n~a,-1~b,0~c,1~d, # --where n>-1 --where n<1 # b 1 # skipped 2 rows
          k,n~a,1~b,many # --where n<=1 # a 1 # n: many (expected: a number, for --where n<=1)
          k;n~a;1.250~b;0,5 # --where n>2 # a 1 # decimal comma
          k;n~a;1.250~b;0 # --where n>1 # a 1 # skipped 1 row
          k;n~a;1.250~b;3 # --where n>2 # `` # Set --decimal-mark
          k;n~a;1.250~b;3 # --where n>2 --decimal-mark point # b 1 # skipped 1 row
          {'k':'a','n':1.250}~{'k':'b','n':3} # --where n>2 # b 1 # skipped 1 row
          """)
  void keysJoinAndConditionsCompareNumbers(
      String text, String options, String events, @Nullable String note) throws IOException {
    assertPreview(text, "--key k " + options, events, note);
  }

  @Test
  void theTotalOfACostReportIsSkippedInItsTimeColumn() throws IOException {
    assertPreview(
        "Service,k,n~Service total,a,3~2026-03-01,a,1~2026-03-02,a,2",
        "--key k --time Service --delta n",
        "a 1;a 2",
        "line 2 is a total row (Service total)");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      commentCharacter = '§',
      quoteCharacter = '`',
      textBlock =
          """
          k,n~a,02:09:10~b,26:00:00~c,-0:00:13 # `` # a 7750;b 93600;c -13 # n has durations, which count as seconds: 02:09:10 is 7750
          {'k':'a','n':'0:01:00'} # `` # a 60 # count as seconds
          k,n~a,0:00:01.250 # --scale 3 --decimal-mark comma # a 1.250 # count as seconds
          k,n~a,0:00:29~b,0:00:30 # --where n>=30 # b 30 # skipped 1 row
          k,n~a,06:48.0~b,1:27.452~c,90:00.5 # --scale 3 # a 408.000;b 87.452;c 5400.500 # 06:48.0 is 408.0
          k,n~a,1~b,1:60.5 # `` # a 1 # 1:60.5 (expected: a 64-bit integer)
          k,n~a,1~b,09:10 # `` # a 1 # a duration of two parts is ambiguous
          k,n~a,1~b,1:60:00 # `` # a 1 # 1:60:00 (expected: a 64-bit integer)
          """)
  void aDurationCountsAsSeconds(String text, String options, String events, String note)
      throws IOException {
    assertPreview(text, "--key k --delta n " + options, events, note);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      commentCharacter = '§',
      quoteCharacter = '`',
      textBlock =
          """
          k,n~a,1~b,Included # --default n=5 # a 1 # no value, add --null Included)
          k,n~a,1~b, Included~c,Free # --default n=5 --null Included --null Free # a 1;b 5;c 5 #
          k,n~a,1~b,included # --default n=5 --null Included # a 1 # add --null included
          k,n~a,1~b,Included # --null Included # a 1 # delta: empty
          k,n~a,1~NULL,2 # --null NULL --fill-down k # a 1;a 2 #
          k,n~a,1~b,none # --null none --where n>0 # a 1 # skipped 1 row
          k,n~a,1~b,2~~c,Free~d,3 # --null Free --default n=5 # a 1;b 2;c 5;d 3 # may start another table
          {'k':'a','n':'Free'}~{'k':'b','n':-9} # --null Free --null=-9 --default n=5 # a 5;b 5 # JSON
          k,n~a,1 # --null= # `` # --null: empty
          """)
  void aNullWordIsAnEmptyCell(String text, String options, String events, @Nullable String note)
      throws IOException {
    assertPreview(text, "--key k --delta n " + options, events, note);
  }

  @Test
  void aNullWordAppliesToAnAccessLog() throws IOException {
    String log =
        request("10.0.0.1 -", "/a", 200, BROWSER) + request("10.0.0.1 -", "/b", 404, BROWSER);

    assertPreview(log, "--null 404 --where status!=", "/a 1", "skipped 1 row");
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s~%s~%s", "[%s,~%s,~%s]"})
  void anExtremeExponentRejectsOnlyItsChangeEvent(String layout) throws IOException {
    String text =
        layout.formatted(
            "{'op':'c','after':{'k':'a','n':1}}",
            "{'after':{'k':'b','n':1e99999999999,'tags':[{}]},'op':'c'}",
            "{'op':'c','after':{'k':'c','n':3}}");

    assertPreview(
        text,
        "--key k --delta n --changes debezium",
        "a 1;c 3",
        "f:2: rejected: number: 1e99999999999");
  }

  @Test
  void anAccessLogJoinsKeysAndComparesNumbers() throws IOException {
    String log =
        request("10.0.0.1 -", "/a", 200, BROWSER) + request("10.0.0.1 -", "/b", 404, BROWSER);

    assertPreview(log, "--key path --key status --where status>=400", "/b|404 1", "skipped 1 row");
  }

  /** A tilde stands for a line break, and an apostrophe for a double quote. */
  private void assertPreview(String text, String options, String events, @Nullable String note)
      throws IOException {
    Result result = preview(text.replace('~', '\n').replace('\'', '"') + "\n", options);

    assertThat(String.join(";", result.events())).isEqualTo(events.replace('\'', '"'));
    assertThat(result.exitCode() == ExitCode.WRONG_USAGE).isEqualTo(events.isEmpty());
    if (note == null) {
      assertThat(result.notes()).isSubsetOf("f: fields separated by tabs");
    } else {
      assertThat(result.notes()).anyMatch(each -> each.contains(note));
    }
  }

  @Test
  void aTableIsFoundFarBelowAnother() throws IOException {
    String text = "day,users\n" + "d,5\n".repeat(200) + "\nk,n\na,3\n";

    assertThat(preview(text, "--key k --delta n").events()).containsExactly("a 3");
  }

  @Test
  void aSheetIsFilteredFilledAndSplitLikeCsv() throws IOException {
    try (OutputStream out = Files.newOutputStream(directory.resolve("f"));
        Workbook workbook = new Workbook(out, "test", "1.0")) {
      Worksheet sheet = workbook.newWorksheet("orders");
      List<String> rows = (ORDERS + "\nregion,state,name,sales\n4,paid,north,9").lines().toList();
      for (int row = 0; row < rows.size(); row++) {
        String[] cells = rows.get(row).split(",", -1);
        for (int column = 0; column < cells.length; column++) {
          sheet.value(row, column, cells[column]);
        }
      }
    }

    Result result =
        run("--key item --delta n --where state=paid --fill-down state --encoding UTF-8");

    assertThat(result.events()).containsExactly("desk 2", "rug 3", "vase 5");
    assertThat(result.notes()).contains("f: --encoding has no effect on a file of format xlsx");
  }

  @ParameterizedTest
  @CsvSource({
    "2024030108, 2024030123, 2024-03-01T08:00:00Z",
    "2024-03-01T08, 2024-03-01T09, 2024-03-01T08:00:00Z",
    "20240301 08, 20240301 9, 2024-03-01T08:00:00Z",
    "1709280000, 1709280001, 2024-03-01T08:00:00Z",
  })
  void datesWithAnHourAreRead(String first, String second, String time) throws IOException {
    Result result = preview("k,t\na," + first + "\nb," + second + "\n", "--key k --time t");

    assertThat(result.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(result.times().get(0)).isEqualTo(time);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--where size=1   | 2 | --where: size (expected: one of the columns id, state, item, n)",
        "--skip-bots      | 2 | --skip-bots needs an access log, and f is not read as one; use --where to skip rows of other files",
        "--fill-within id | 2 | --fill-within needs --fill-down, which names the columns to fill",
        "--format parquet | 2 | --format parquet is given, but f is not a Parquet file",
        "--label clicks=n | 1 | label clicks has the name of a metric; rename it with --label NAME=COL",
        "--label a=1 --label b=1 --label c=1 --label d=1 --label e=1 | 1 | --label: 5 labels (expected: at most 4)",
      })
  void optionsThatCannotApplyStopThePreview(String options, int exitCode, String error)
      throws IOException {
    Result result = preview(ORDERS, "--key item " + options);

    assertThat(result.exitCode()).isEqualTo(exitCode);
    assertThat(result.notes().get(0)).isEqualTo(error);
  }

  @Test
  void thePreviewRejectsWhatTheImportRejects() throws IOException {
    assertThat(preview("k,t\na,2024-03-01\nb,2999-01-01\n", "--key k --time t").notes())
        .containsExactly(
            "f:3: rejected: time: 2999-01-01T00:00:00Z (expected: from the year 1 to 5 minutes after now)");
    assertThat(preview("k\na\nb", "--key k --source web").events()).containsExactly("a 1", "b 1");
    assertThat(preview("[{\"k\":\"a\"},\n", "--key k").exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(preview(ORDERS, "--key item --metric A!").exitCode()).isEqualTo(ExitCode.FAILED);
  }

  private static String request(String client, String target, int status, String agent) {
    return client
        + " - [01/Mar/2024:08:00:00 +0000] \"GET "
        + target
        + " HTTP/1.1\" "
        + status
        + " 5 \"-\" \""
        + agent
        + "\"\n";
  }

  private Result preview(String text, String options, String... more) throws IOException {
    Files.writeString(directory.resolve("f"), text);
    return run(options, more);
  }

  private Result run(String options, String... more) {
    String file = directory.resolve("f").toString();
    List<String> arguments =
        new ArrayList<>(List.of("replay", "--preview", "--output", "tsv", file));
    if (!options.isBlank()) {
      arguments.addAll(List.of(options.strip().split(" +")));
    }
    arguments.addAll(List.of(more));
    Shell.Outcome outcome = new Shell().run(arguments.toArray(String[]::new));
    List<String[]> events = outcome.outLines().stream().map(line -> line.split("\t", -1)).toList();
    return new Result(
        outcome.exitCode(),
        events.stream().map(event -> event[0] + " " + event[3]).toList(),
        events.stream().map(event -> event[2]).toList(),
        outcome.errLines().stream()
            .map(line -> line.replace(file, "f").replaceFirst("^tally: ", ""))
            .filter(line -> !line.startsWith("nothing was sent") && !line.startsWith(COUNT_NOW))
            .toList());
  }
}
