package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.dhatim.fastexcel.Workbook;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.ExitCode;

/** Tests {@code replay --preview}, which needs no server, on files as real tools save them. */
final class PreviewTest {

  @TempDir Path directory;

  private final Shell shell = new Shell();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "--key product                 | product;n~a;1~b;2~",
        "--key 1                       | product;n~a;1~b;2~",
        "--key 1                       | sep=;~product;n~a;1~b;2~",
        "--key product                 | product\tn~a\t1~b\t2~",
        "--key product --delta n       | `product,n\ra,1\rb,1\r`",
        "--key product                 | Report of November,~~Made by,Ann~product,n~a,1~b,2~",
        "--key product                 | Product~product,n~a,1~b,2~",
        "--key 1                       | Report of November,~product,n~a,1~b,2~",
        "--key product_id              | n, Product ID~1, a~2, \"b\"~",
        "--key product                 | n,product,note~1,a~,,~2,b,,~",
        "--key product                 | product,n~a,1~product,n~b,2~",
        "--key product                 | \"the~first\",product~1,a~2,b~",
        "--key product                 | {\"product\":\"a\"}~{\"product\":\"b\",}~",
        "--key product                 | [{\"product\":\"a\"},{\"product\":\"b\"}]",
        "--key product                 | {~ \"product\": \"a\"~}~{~ \"product\": \"b\"~}~",
        "--key items.sku               | {\"n\":1,\"items\":[{\"sku\":\"a\"},{\"sku\":\"b\"}]}~",
        "--key rows.product            | {\"rows\":[~{\"product\":\"a\"},~{\"product\":\"b\"}~]}~",
        "--key product --delta n       | product,n~a,1~b,2~Total,3~",
        "--no-header --key 2           | 1,a~2,b~",
        "--no-header --key 2           | 1 a~2 b~",
        "--key product_id              | {\"item\":1,\"productId\":\"a\"}~{\"productId\":\"b\"}~",
        "--format tsv --key k          | k\tn~\"a\"\t1~b\t2~",
      })
  void findsTheSameKeysInEveryFileLayout(String options, String text) throws IOException {
    Path file = Files.writeString(directory.resolve("f"), text.replace('~', '\n'));

    Shell.Outcome outcome = preview(file, options);

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.outLines())
        .extracting(line -> line.split("\t", 2)[0])
        .containsExactly("a", "b");
  }

  @ParameterizedTest
  @CsvSource({"UTF-16LE, encoding UTF-16LE", "windows-1252, encoding windows-1252"})
  void detectsAndReportsTheEncoding(String encoding, String note) throws IOException {
    Path file =
        Files.write(
            directory.resolve("f"),
            "größe,Menge\nCafé,3\nXL,2\n".getBytes(Charset.forName(encoding)));

    Shell.Outcome outcome = preview(file, "--key größe");

    assertThat(outcome.outLines())
        .extracting(line -> line.split("\t", 2)[0])
        .containsExactly("Café", "XL");
    assertThat(outcome.err()).contains("f: " + note + "\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "--key k --time t | k,t~a,03/04/2026~b,05/06/2026~ | --time-format dmy for 3 April 2026",
        "--key k          | стул~лампа~                    | --encoding: not given",
        "--key x          | k,t~a,1~                       | one of the columns k, t",
        "--key x          | {\"k\":1,\"t\":2}~               | one of the columns k, t",
        "--key k --time t | k,t~a,6-4~b,6-5~               | the format of the times, since ",
        "--delta n        | k,n~a,1~                       | --key: missing (expected: the column of the key, one of k, n)",
        "--key k --time t | k,t~a,46350~                   | excel, since ",
        "--key k --sheet s| k,t~a,1~                       | an Excel workbook",
        "--delta 2        | 1 2 3~4 5~                     | --format: not given (expected: items, since ",
        "--key sku        | {\"items\":[{\"sku\":\"a\"}]}~   | one of the columns items.sku",
        "--key k --time t | k,t~a,2026-11-24 05:10 CET~    | f:2: time: 2026-11-24 05:10 CET (expected: --time-zone ",
      })
  void rejectsAmbiguousInputAndSuggestsAnOption(String options, String text, String message)
      throws IOException {
    Path file =
        Files.write(
            directory.resolve("f"),
            text.replace('~', '\n').getBytes(Charset.forName("windows-1251")));

    Shell.Outcome outcome = preview(file, options);

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.out()).isEmpty();
    assertThat(outcome.errLines()).singleElement().asString().contains(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      nullValues = "-",
      value = {
        "--key k             |         | the file is empty",
        "--key k             | k,t~    | no row follows the header; --no-header ",
        "--key 1 --no-header | ~       | there is no event",
        "--key k             | []      | there is no event",
      })
  void reportsAFileWithoutEvents(String options, @Nullable String text, String cause)
      throws IOException {
    Path file =
        Files.writeString(directory.resolve("f"), text == null ? "" : text.replace('~', '\n'));

    Shell.Outcome outcome = preview(file, options);

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.err()).contains("f: nothing to count, " + cause);
  }

  @ParameterizedTest
  @ValueSource(strings = {"[", "[{\"k\":1}", "[{\"k\":1},", "{~\"k\":1"})
  void reportsTruncatedJsonWhereverItEnds(String text) throws IOException {
    Path file = Files.writeString(directory.resolve("f"), text.replace('~', '\n'));

    Shell.Outcome outcome = preview(file, "--key k");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(outcome.err()).endsWith("f: truncated inside a string, an object or an array\n");
  }

  @Test
  void readsALineOfIdsAsOneKeyIfAKeyColumnIsGiven() throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "1 2 3\n4 5\n");

    Shell.Outcome outcome = preview(file, "--no-header --key 1");

    assertThat(outcome.outLines()).extracting(line -> line.split("\t", 2)[0]).contains("1 2 3");
    assertThat(outcome.err()).contains("f: several ids on a line; --format items counts each");
  }

  @Test
  void skipsTheSeparatorLinesOfAnAsciiTable() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("f"),
            "| product | n |\n|---|--:|\n| a | 1 |\n|---+---|\n| - | 2 |\n");

    assertThat(preview(file, "--key product").outLines())
        .extracting(line -> line.split("\t", 2)[0])
        .containsExactly("a", "-");
  }

  @Test
  void failsOnKeysInScientificNotation() throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "id,n\n1.23457E+15,1\nb,2\n");

    Shell.Outcome outcome = preview(file, "--key id");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err())
        .contains("f:2 has the key 1.23457E+15, a number that a spreadsheet has shortened");
    assertThat(preview(file, "--key id --exact-keys").outLines()).hasSize(2);
  }

  @Test
  void severalSheetsWithTheColumnsNeedAChoice() throws IOException {
    Path file = directory.resolve("f.xlsx");
    try (OutputStream out = Files.newOutputStream(file);
        Workbook workbook = new Workbook(out, "test", null)) {
      for (String month : List.of("May", "June")) {
        var sheet = workbook.newWorksheet(month);
        sheet.value(0, 0, "k");
        sheet.value(1, 0, "lamp");
      }
    }

    assertThat(preview(file, "--key k").err()).contains("in several sheets: May, June");
    assertThat(preview(file, "--key k --sheet June").outLines()).hasSize(1);
  }

  @Test
  void reportsTotalRows() throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "id,n\na,1\nb,2\ntotal:,3\n");

    Shell.Outcome outcome = preview(file, "--key id --delta n");

    assertThat(outcome.err())
        .contains(
            "f: line 4 is a total row (total:), and is skipped; --total-rows count counts it\n",
            "recorded 2, duplicate 0, rejected 0, left out 1\n");
    assertThat(preview(file, "--key id --delta n --exact-keys").outLines()).hasSize(3);
    Files.writeString(file, "total,5\n", StandardOpenOption.APPEND);
    assertThat(preview(file, "--key id --delta n").outLines()).hasSize(3);
  }

  @Test
  void failsOnADataRowInPlaceOfTheHeader() throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "a,2\nb,3\n");

    assertThat(preview(file, "--key 1").err())
        .contains("line 1 does not look like a header (a, 2). Add --no-header");
  }

  @Test
  void detectsTheDayMonthOrderFromALateRow() throws IOException {
    String text = "k,t\n" + "a,03/04/2026\n".repeat(10_000) + "a,13/04/2026\n";
    Path file = Files.writeString(directory.resolve("f"), text);

    assertThat(preview(file, "--key k --time t").outLines().get(0))
        .contains("2026-04-03T00:00:00Z");
  }

  @Test
  void findsTheTableInAWorkbookAndReadsItsDates() throws IOException {
    Path file = directory.resolve("book.xlsx");
    try (OutputStream out = Files.newOutputStream(file);
        Workbook workbook = new Workbook(out, "test", null)) {
      workbook.newWorksheet("About").value(0, 0, "Made by Ann");
      var sheet = workbook.newWorksheet("Sales");
      sheet.value(0, 0, "Sales of November");
      sheet.value(2, 1, "Product");
      sheet.value(2, 2, "Sold on");
      sheet.value(3, 1, "oak-desk ");
      sheet.value(3, 2, LocalDate.of(2026, 11, 24));
      sheet.style(3, 2).format("dd/mm/yyyy").set();
    }

    Shell.Outcome outcome = preview(file, "--key product --time sold_on --time-format dd/MM/yyyy");

    assertThat(outcome.out()).isEqualTo("oak-desk\tclicks\t2026-11-24T00:00:00Z\t1\t\n");
    assertThat(outcome.err())
        .contains(
            "Excel workbook, sheet Sales (--sheet names another)\n",
            "rejected 0, keys changed 1\n");
  }

  @Test
  void eventsAndDaysAreShown() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("f.csv"),
            "k,d,c,u\na,24/11/2026,23:30,ann\nb,25/11/2026,00:30,\nb,25/11/2026,1:30 PM,\n,x,y,\n");

    List<String> options =
        List.of("--key", "k", "--time", "d", "--time", "c", "--user", "u", "--time-zone", "+01:00");
    List<String> all = new ArrayList<>(List.of("replay", "--preview", file.toString()));
    all.addAll(options);
    Shell.Outcome outcome = shell.run(all.toArray(String[]::new));

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.INPUT_REJECTED);
    assertThat(outcome.outLines())
        .extracting(line -> line.replace(directory.toString() + "/", "").replaceAll(" +", " "))
        .containsExactly(
            "KEY METRIC TIME DELTA USER READ AT",
            "a clicks 2026-11-24T22:30:00Z 1 ann f.csv:2",
            "b clicks 2026-11-24T23:30:00Z 1 f.csv:3",
            "b clicks 2026-11-25T12:30:00Z 1 f.csv:4",
            "",
            "DAY (UTC) EVENTS",
            "2026-11-24 2",
            "2026-11-25 1");
    assertThat(outcome.err())
        .endsWith(
            "tally: nothing was sent; without --preview: recorded 3, duplicate 0, rejected 1\n");

    all.addAll(List.of("--output", "json"));
    assertThat(shell.run(all.toArray(String[]::new)).out())
        .contains(
            "{\"key\":\"a\",\"metric\":\"clicks\",\"time\":\"2026-11-24T22:30:00Z\",\"delta\":1,")
        .contains("\"days\":[{\"day\":\"2026-11-24\",\"events\":2},")
        .endsWith(
            "],\"would_record\":3,\"duplicate\":0,\"rejected\":1,\"left_out\":0,\"keys_changed\":0}\n");
  }

  @Test
  void anAccessLogNeedsNoOption() throws IOException {
    String line = "%s%s - - [24/Nov/2026:05:10:00 +0100] %s 200 5 \"-\" \"-\"%n";
    Path file =
        Files.writeString(
            directory.resolve("access.log"),
            String.format(line, "a.example ", "192.0.2.7", "\"GET / HTTP/1.1\"")
                + String.format(line, "b.example ", "192.0.2.8", "\"GET / HTTP/1.1\"")
                + String.format(line, "b.example ", "192.0.2.8", "\"-\""));

    Shell.Outcome outcome = preview(file, "--user address");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.outLines())
        .containsExactly(
            "a.example/\tget\t2026-11-24T04:10:00Z\t1\t192.0.2.7",
            "b.example/\tget\t2026-11-24T04:10:00Z\t1\t192.0.2.8");
    assertThat(outcome.err()).contains("rejected 0, left out 1\n");
    assertThat(preview(file, "--key host --metric views").outLines().get(0))
        .startsWith("a.example\tviews\t");
  }

  @Test
  void controlCharactersOfAFileDoNotReachTheTerminal() throws IOException {
    Path file =
        Files.write(directory.resolve("f"), "k,n\na,\u001b[2J\n".getBytes(StandardCharsets.UTF_8));

    assertThat(preview(file, "--key k --delta n").err())
        .contains("delta: \\u001b[2J")
        .doesNotContain("\u001b");
  }

  private Shell.Outcome preview(Path file, String options) {
    List<String> all = new ArrayList<>(List.of("replay", "--preview", "--output", "tsv"));
    all.add(file.toString());
    all.addAll(Arrays.asList(options.strip().split(" +")));
    return shell.run(all.toArray(String[]::new));
  }
}
