package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.content.Content;
import org.tallyring.files.follow.LogPart;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.MappingOptions;
import org.tallyring.mapping.RowOptions;
import org.tallyring.mapping.RowTimes;
import org.tallyring.proto.internal.v1.ImportSegment;
import org.tallyring.proto.internal.v1.LastLine;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricPosition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.proto.v1.TimeZone;

/** Imports files that change between runs into eight ranges that deduplicate by position. */
final class SourceCheckTest {

  private static final String HEADER = "k,t,n\n";
  private static final Instant START = Instant.parse("2026-03-01T00:00:00Z");

  @TempDir Path directory;

  private record Slot(String source, String part, String metric, int range) {}

  /** The highest position of each range. */
  private final Map<Slot, Long> ranges = new HashMap<>();

  private final List<String> notes = new ArrayList<>();
  private InputColumns columns = columns("k", "t");
  private @Nullable String source = "s";
  private @Nullable String metric;
  private long fingerprint;
  private boolean again;
  private NamespaceDefinition namespace =
      NamespaceDefinition.newBuilder()
          .setEventIdHorizonMillis(Duration.ofDays(1).toMillis())
          .build();
  private Instant now = Instant.parse("2026-04-01T00:00:30Z");
  private long counted;
  private List<ImportMatcher.Incomplete> incomplete = List.of();
  private boolean resumes;

  @ParameterizedTest
  @CsvSource({"UTF-8,LF", "UTF-8,CRLF", "UTF-8,CR", "UTF-16LE,CRLF", "UTF-16BE,LF"})
  void aLastRowWithoutALineEndingCountsOnce(Charset charset, String name) throws IOException {
    String ending = name.replace("CR", "\r").replace("LF", "\n");
    for (int rows = 1; rows <= 3; rows++) {
      String text = ("\uFEFF" + HEADER + rows(0, rows)).replace("\n", ending);
      assertThat(replay(file("a.csv", text.stripTrailing().getBytes(charset)))).isEqualTo(1);
      assertThat(replay(file("a.csv", text.getBytes(charset)))).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void anAppendToACountedRowUndoesItsSegment(int rows) throws IOException {
    String text = (HEADER + rows(0, rows)).strip();
    replay(text);

    assertThat(replay(text + "5\n" + rows(10, 20))).isEqualTo(rows + 10);
    assertThat(incomplete)
        .extracting(ImportMatcher.Incomplete::line)
        .containsExactly(new CountedLines.Extended(rows + 1, row(rows - 1).strip(), text.length()));
  }

  @Test
  void anAccessLogContinuesAfterALineThatWasCountedIncomplete() throws IOException {
    columns = columns(null, null);
    String text = requests(0, 3).strip();

    assertThat(replay(text)).isEqualTo(3);
    assertThat(replay(text + "0\n" + requests(3, 5))).isEqualTo(2);
    assertThat(notes).anyMatch(note -> note.endsWith("has grown since. It is not counted again"));
    assertThat(replay(text + "0\n" + requests(3, 50))).isEqualTo(45);
  }

  @Test
  void theLastLineOfAFollowedFileWaitsForItsEnding() throws IOException {
    String text = (HEADER + rows(0, 3)).strip();

    assertThat(replay(followed(text))).isEqualTo(2);
    assertThat(notes).anyMatch(note -> note.contains("a.csv:4 has no line ending"));
    assertThat(replay(followed(text + "5\n"))).isEqualTo(1);
    assertConflict(() -> replay(followed(text + "6\n")), "has changed");
  }

  @Test
  void aFileThatGrowsWhileItIsReadIsBeingWritten() throws IOException {
    InputFile file = file("a.csv", HEADER);
    try (Content content = file.content(bytes -> {})) {
      content.head();
      assertThat(file.isBeingWritten()).isFalse();
      Files.writeString(Path.of(file.name()), "k", StandardOpenOption.APPEND);
      assertThat(file.isBeingWritten()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"3,1", "3,2", "4000,1", "4000,3000", "4000,3999"})
  void aCorrectedRowIsAConflictInEveryKindOfInput(int rows, int corrected) throws IOException {
    replay(HEADER + rows(0, rows));
    String text =
        HEADER + rows(0, rows + 5).replace(row(corrected), row(corrected).replace(",1\n", ",2\n"));

    assertConflict(() -> replay(text), "has changed");
    assertConflict(() -> replay(gzip(text)), "has changed");
    assertConflict(() -> replay(pipe(text)), "has changed");
    assertConflict(() -> replay(file("b.csv", HEADER + rows(9000, 9005)), pipe(text)), "changed");

    assertThat(replay(pipe(HEADER + rows(0, rows + 5)))).isEqualTo(5);
    assertThat(replay(gzip(HEADER + rows(0, rows + 7)))).isEqualTo(2);
  }

  @Test
  void aDownloadWithoutSomeOldRowsIsAConflict() throws IOException {
    replay(HEADER + rows(0, 500));

    assertConflict(() -> replay(HEADER + rows(20, 600)), "overlaps");
    assertConflict(() -> replay(HEADER + rows(0, 200) + rows(220, 600)), "has changed");
    assertConflict(() -> replay(HEADER + rows(500, 600) + rows(0, 480)), "overlaps");
    assertConflict(() -> replay(HEADER + rows(0, 400)), "is shorter");
    assertThat(replay(HEADER + rows(500, 600))).isEqualTo(100);
  }

  @Test
  void theElementsOfJsonArraysResumeAndAreChecked() throws IOException {
    columns = columns("items.k", "t");
    String line = "{\"t\":\"2026-03-0%dT00:00:00Z\",\"items\":[{\"k\":\"a\"},{\"k\":\"%s\"}]}\n";
    String text = line.formatted(1, "a") + line.formatted(2, "b");

    assertThat(replay(text.strip())).isEqualTo(4);
    assertThat(replay(text + line.formatted(3, "c"))).isEqualTo(2);
    assertConflict(() -> replay(text + line.formatted(3, "d")), "in line 3");
  }

  @Test
  void rotatedLogsAreNewFilesAndJoinedOnesAreAConflict() throws IOException {
    columns = columns(null, null);
    replay(file("a.log", requests(0, 100)));

    assertThat(replay(file("a.log", requests(150, 2000)), gzip(requests(0, 150)))).isEqualTo(1900);
    assertThat(replay(file("a.log.1", requests(150, 1990)))).as("a copytruncate's copy").isZero();
    assertThat(replay(file("a.log", requests(2000, 2100)))).isEqualTo(100);
    assertConflict(() -> replay(requests(2050, 2200)), "overlaps");
  }

  @Test
  void filesThatShareOnlyTheirFirstRowCanBeImportedTogether() throws IOException {
    InputFile a = file("a.csv", HEADER + rows(0, 30));
    InputFile b = file("b.csv", HEADER + row(0) + rows(100, 130));
    assertThat(replay(a, b)).isEqualTo(61);
    assertThat(replay(b, a)).isZero();

    ranges.clear();
    replay(a);
    assertThat(replay(b)).isEqualTo(31);
    assertThat(replay(b, a)).isZero();
  }

  @ParameterizedTest
  @CsvSource({"s,t,2", "s,t,3", "s,t,5000", "s,,3", "s,,5000", ",t,3", ",,3", ",,5000"})
  void aCorrectedFirstRowIsAConflict(@Nullable String name, @Nullable String time, int rows)
      throws IOException {
    source = name;
    columns = columns("k", time);
    replay(HEADER + rows(0, rows));
    String corrected = HEADER + row(0).replace(",1\n", ",2\n");

    assertConflict(() -> replay(corrected + rows(1, rows)), "has the rows of a file");
  }

  /** One key leaves one position, which says nothing about the rows before it. */
  @ParameterizedTest
  @CsvSource({"1,201", "10,210", "150,350", "199,400", "-150,50", "-199,1", "60,100"})
  void aShiftedDownloadIsAConflictInEitherOrder(int from, int to) throws IOException {
    for (boolean descending : List.of(false, true)) {
      ranges.clear();
      replay(days(0, 200, descending));

      assertConflict(() -> replay(days(from, to, descending)), "overlaps");
      assertThat(replay(days(200, 400, descending))).isEqualTo(200);
      assertThat(replay(days(-200, 0, descending))).isEqualTo(200);
    }
  }

  @Test
  void aShiftedDownloadWithoutTimesIsAConflict() throws IOException {
    source = null;
    columns = columns("k", null);
    List<String> keys = keys(1, 3_000, 50);
    replay("k\n" + String.join("", keys.subList(0, 2_000)));

    assertConflict(() -> replay("k\n" + String.join("", keys.subList(1_400, 3_000))), "overlaps");
  }

  @ParameterizedTest
  @CsvSource({"4,300", "20,2000", "500,2000"})
  void unrelatedFilesWithTheSameFirstRowAllCount(int products, int rows) throws IOException {
    source = null;
    columns = columns("k", null);
    for (int seed = 0; seed < 10; seed++) {
      String text = "k\nkey-0\n" + String.join("", keys(seed, rows, products));

      assertThat(replay(text)).isEqualTo(rows + 1);
      assertThat(replay(text)).isZero();
    }
  }

  @Test
  void aSortedCopyIsAConflict() throws IOException {
    columns = columns("k", null);
    replay("k\nb\nc\na\nc\n");

    assertConflict(() -> replay("k\na\nb\nc\nc\n"), "has the rows of");
  }

  @Test
  void eachPeriodOfAFileCountsOnce() throws IOException {
    String text = HEADER + rows(0, 300);
    select(200, null);
    assertThat(replay(text)).isEqualTo(100);

    select(null, null);
    assertConflict(() -> replay(text), "with another --start, --end or --at");
    select(100, 201);
    assertConflict(() -> replay(pipe(text)), "with another --start, --end or --at");

    select(null, 200);
    assertThat(replay(text)).isEqualTo(200);
    assertThat(replay(text)).isZero();
    select(200, null);
    assertThat(replay(text + rows(300, 310))).isEqualTo(10);
  }

  @Test
  void aPeriodCanSelectTheNewRowsOfAnOverlappingDownload() throws IOException {
    replay(HEADER + rows(0, 200));
    replay(HEADER + rows(0, 300));

    select(300, null);
    assertThat(replay(HEADER + rows(100, 400))).isEqualTo(100);
  }

  @Test
  void otherOptionsApplyOnlyToOtherRowsOrMetrics() throws IOException {
    replay(HEADER + rows(0, 100));

    fingerprint = 1;
    assertConflict(() -> replay(HEADER + rows(0, 150)), "with other options");
    select(100, null);
    assertThat(replay(HEADER + rows(0, 150))).isEqualTo(50);

    fingerprint = 2;
    metric = "views";
    select(null, null);
    assertThat(replay(HEADER + rows(0, 150))).isEqualTo(150);
  }

  @Test
  void reportsThatAnOptionDatesAreSeparate() throws IOException {
    columns = columns("k", null);
    dateAt(0);
    replay("k,n\na,1\nb,2\nc,3\n");

    dateAt(86_400);
    assertThat(replay("k,n\na,1\nb,2\nc,3\n")).isEqualTo(3);
    assertThat(replay("k,n\na,1\nb,2\nc,3\n")).isZero();
    dateAt(2 * 86_400);
    assertThat(replay("k,n\na,1\nb,2\nc,4\n")).isEqualTo(3);
  }

  @Test
  void theDefaultSourceIsComparedWithNamedOnes() throws IOException {
    replay(HEADER + rows(0, 50));
    source = "t";
    assertThat(replay(HEADER + rows(0, 50))).isEqualTo(50);

    source = null;
    assertConflict(() -> replay(HEADER + rows(0, 60)), "already imported with --source");
    assertThat(replay(HEADER + rows(50, 60))).isEqualTo(10);
    assertThat(replay(pipe(HEADER + rows(50, 60)))).as("a pipe is not remembered").isEqualTo(10);

    source = "s";
    assertConflict(() -> replay(HEADER + rows(50, 60)), "already imported without --source");
  }

  @Test
  void theFilesOfOneCommandAreComparedWithEachOther() throws IOException {
    source = null;
    InputFile a = file("a.csv", HEADER + rows(0, 100));

    assertConflict(() -> replay(a, file("b.csv", HEADER + rows(50, 150))), "a.csv: both cover");
    assertThat(replay(a, gzip(HEADER + rows(0, 100)))).isEqualTo(100);
    assertConflict(
        () ->
            replay(
                file("a.csv.1", HEADER + rows(0, 110)),
                file("a.csv.2", HEADER + rows(0, 100) + rows(200, 220))),
        "has changed");
  }

  @Test
  void anInterruptedCopyResumesInEveryFile() throws IOException {
    InputFile a = file("a.csv", HEADER + rows(0, 10));
    InputFile b = file("b.csv", HEADER + rows(10, 30));
    replay(a, b);

    again = true;
    assertThat(replay(a, b)).isEqualTo(30);
    String partOfB = ranges.keySet().stream().map(Slot::part).max(String::compareTo).orElseThrow();
    ranges.keySet().removeIf(slot -> slot.part.equals(partOfB));
    again = false;
    assertThat(replay(a, b)).isEqualTo(20);
    assertThat(replay(a, b)).isZero();
    assertConflict(() -> replay(HEADER + rows(0, 9) + row(40)), "has changed");
  }

  @Test
  void eventIdsPermitAnOverlapOnlyWhileTheyAreRetained() throws IOException {
    columns =
        MappingOptions.parse(
            Map.of("key", List.of("k"), "time", List.of("t"), "event_id", List.of("t")),
            name -> name);
    replay(HEADER + rows(0, 100));

    now = now.plus(Duration.ofHours(23));
    assertThat(replay(HEADER + rows(50, 150))).as("sent for deduplication").isEqualTo(100);
    now = now.plus(Duration.ofHours(2));
    assertConflict(() -> replay(HEADER + rows(20, 170)), "overlaps");
    assertThat(replay(HEADER + rows(100, 200))).isEqualTo(100);
  }

  @Test
  void aJsonDocumentResumesAndCountsNothingIfItIsDamaged() throws IOException {
    String element = "{\"k\":\"key-%d\",\n\"t\":\"2026-03-%1$02dT00:00:00Z\"}";
    List<String> all = IntStream.range(1, 21).mapToObj(element::formatted).toList();

    assertConflict(() -> replay("[" + String.join(",", all)), "cannot read");
    assertThat(replay(all.subList(0, 15).toString())).isEqualTo(15);
    assertThat(replay(all.subList(0, 15).toString())).isZero();
    assertConflict(() -> replay(all.toString()), "overlaps");
  }

  @Test
  void serversThatShareAHealthCheckDoNotOverlap() throws IOException {
    source = null;
    replay(HEADER + rows(0, 20));

    assertThat(replay(file("b.csv", HEADER + rows(0, 20).replaceAll("key-(?!7,)", "b-"))))
        .isEqualTo(20);
  }

  @Test
  void theRowsThatAFileGainedAreRemembered() throws IOException {
    source = null;
    replay(HEADER + rows(0, 100));
    assertThat(replay(HEADER + rows(0, 6_000))).isEqualTo(5_900);

    assertConflict(() -> replay(file("b.csv", HEADER + rows(1_000, 4_000))), "b.csv overlaps");
  }

  @ParameterizedTest
  @ValueSource(ints = {31, 3_000})
  void oneDayOfAnEarlierFileIsAConflict(int days) throws IOException {
    source = null;
    replay(days(0, days, false));

    assertConflict(() -> replay(file("b.csv", days(9, 10, false))), "b.csv overlaps");
  }

  @Test
  void filesThatWereSplitWithinADayAllCount() throws IOException {
    source = null;
    replay(days(0, 400, false));

    assertThat(replay(file("b.csv", days(399, 800, false).replace("lamp", "mug")))).isEqualTo(401);
  }

  @ParameterizedTest
  @CsvSource({",", ",t", "s,"})
  void aFileThatBeginsLikeAnotherOneIsNotTakenForIt(@Nullable String name, @Nullable String time)
      throws IOException {
    source = name;
    columns = columns("k", time);
    InputFile monday = file("monday.csv", HEADER + rows(0, 2));
    InputFile tuesday = file("tuesday.csv", HEADER + rows(0, 3));
    assertConflict(() -> replay(monday, tuesday), "tuesday.csv begins with all lines of");
    replay(monday);

    assertConflict(() -> replay(tuesday), "monday.csv. Nothing was counted");
    resumes = true;
    assertThat(replay(tuesday)).isEqualTo(1);
    resumes = false;
    assertThat(replay(tuesday)).isZero();
    source = "another";
    assertThat(replay(file("wednesday.csv", HEADER + rows(0, 3)))).isEqualTo(3);
  }

  @Test
  void aRenamedOrRotatedFileResumes() throws IOException {
    source = null;
    replay(HEADER + rows(0, 10));
    assertThat(replay(file("a.csv.1", HEADER + rows(0, 12)))).isEqualTo(2);
    Path moved = Files.move(directory.resolve("a.csv.1"), directory.resolve("done.csv"));

    assertThat(replay(settled(moved))).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.csv", "tuesday.csv"})
  void dailyFilesThatShareOnlyTheirFirstRowCount(String name) throws IOException {
    source = null;
    columns = columns("k", null);
    replay("k\nlamp\nmug\ndesk\n");

    assertThat(replay(file(name, "k\nlamp\nrug\nbed\n"))).isEqualTo(3);
    assertThat(replay(file(name, "k\nlamp\nrug\nbed\n"))).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "s=paid,s=shipped,true",
    "s=paid,s!=paid,true",
    "n<2,n>=2,true",
    "n<=2,n>=2,false",
    "s=paid,n>0,false"
  })
  void conditionsThatExcludeEachOtherBothCount(String first, String second, boolean counts)
      throws IOException {
    String text = "k,t,s,n\na,2026-03-01,paid,1\na,2026-03-01,shipped,2\n";
    where(first);
    replay(text);
    where(second);

    if (counts) {
      assertThat(replay(text)).isEqualTo(1);
    } else {
      assertConflict(() -> replay(text), "with other options");
    }
  }

  @Test
  void aJobOutlivesTheFilesThatANamespaceRemembers() throws IOException {
    source = null;
    InputFile first = file("first.csv", HEADER + rows(0, 10));
    replay(first);
    ImportSegment filler =
        ImportSegment.newBuilder().setLast(LastLine.getDefaultInstance()).build();
    String name = Segment.of(ImportHistory.MAX_SEGMENTS, filler).name();
    ranges.put(new Slot(ImportHistory.DEFAULT_SOURCE, name, "other", 0), 1L);
    assertThat(replay(first)).isZero();

    assertThat(replay(HEADER + rows(10, 20))).isEqualTo(10);
    assertConflict(() -> replay(first), "no longer those up to 2026-03-01T00:00:09Z");
    // The ranges drop the part, and later segments pass its time on.
    ranges.keySet().removeIf(slot -> slot.part.compareTo(name) < 0);
    assertThat(replay(HEADER + rows(10, 30))).isEqualTo(10);
    assertConflict(() -> replay(first), "no longer those up to 2026-03-01T00:00:09Z");
  }

  @Test
  void aFileWithoutTimesGrowsOnlyIfTheUserSaysSo() throws IOException {
    source = null;
    columns = columns("k", null);
    replay("k\nlamp\nmug\n");

    assertConflict(() -> replay("k\nlamp\nmug\ndesk\n"), "has grown, add --resume");
    resumes = true;
    assertThat(replay("k\nlamp\nmug\ndesk\n")).isEqualTo(1);
  }

  /** Release 0.10.0 has stored this part and these positions for three rows. */
  @Test
  void aFileFromTheLastReleaseResumesAndGuardsItsTimes() throws IOException {
    String part =
        "35-7d6a568abb1ec1164610443b99915636~1cwnp65~~~~0~0~~2l~v0knSQLgk6DiAxak6W7eDAAAAABpo4GA3UYQpGmjgYGIyi2SaaOBglk46RI+";
    source = null;
    fingerprint = Long.parseLong("1cwnp65", Character.MAX_RADIX);
    for (int row = 1; row < 3; row++) {
      long position = row == 1 ? 38_280_364 : 68_866_020;
      ranges.put(
          new Slot(ImportHistory.DEFAULT_SOURCE, part, "clicks", range("key-" + row)), position);
    }

    assertThat(replay(HEADER + rows(0, 3))).as("the row that was not sent").isEqualTo(1);
    assertThat(replay(file("renamed.csv", HEADER + rows(0, 5)))).isEqualTo(2);
    assertThat(ranges.keySet()).extracting(Slot::part).containsOnly(part);
    assertConflict(() -> replay(HEADER + rows(2, 9)), "cannot be compared");
    assertConflict(() -> replay(HEADER + row(0) + rows(20, 30)), "has changed");
    assertThat(replay(HEADER + rows(5, 9))).isEqualTo(4);
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 200})
  void aShortFileWithinALongImportIsComparedWithThatFile(int hours) throws IOException {
    source = null;
    replay(HEADER + every(60, 0, hours * 60));

    assertConflict(() -> replay(file("b.csv", HEADER + every(60, 1_000, 1_015))), "overlaps");
    assertThat(replay(file("b.csv", HEADER + "late," + START.plusSeconds(60_000) + ",1\n")))
        .isEqualTo(1);
  }

  @Test
  void aShortFileCannotBeComparedWithALongImportWhoseFileHasChanged() throws IOException {
    source = null;
    replay(HEADER + every(3_600, 0, 3_000));
    Files.writeString(directory.resolve("a.csv"), HEADER);

    assertConflict(() -> replay(file("b.csv", HEADER + every(3_600, 9, 11))), "cannot be compared");
  }

  @Test
  void anOverlapIsFoundAlthoughAnOptionChangesEveryRow() throws IOException {
    source = null;
    replay(HEADER + every(3_600, 0, 720));
    columns =
        MappingOptions.parse(
            Map.of("key", List.of("k"), "time", List.of("t"), "user", List.of("n")), name -> name);
    fingerprint = 1;

    String download = HEADER + every(3_600, 24, 744);
    assertConflict(() -> replay(file("b.csv", download)), "the same rows");
    assertThat(replay(file("c.csv", download.replace("key-", "other-")))).isEqualTo(720);
  }

  @Test
  void theAdvisedStartFollowsAllEarlierDownloads() throws IOException {
    replay(HEADER + rows(0, 200));
    select(200, null);
    replay(HEADER + rows(20, 220));
    select(null, null);

    assertConflict(() -> replay(HEADER + rows(40, 240)), "--start " + START.plusSeconds(220));
    assertConflict(() -> replay(HEADER + rows(40, 100)), "Nothing was counted. To replace");
  }

  @Test
  void theAdviceDoesNotLoseTheRestOfADay() throws IOException {
    replay(days(0, 30, false));

    assertConflict(
        () -> replay(days(1, 31, false) + "mug,2024-06-30,1\n"),
        "repeat it with --end 2024-06-30T00:00:00Z");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.csv", "tuesday.csv"})
  void aFileThatIsDatedAsAdvisedCounts(String name) throws IOException {
    source = null;
    columns = columns("k", null);
    InputFile monday = file("a.csv", "k\nlamp\nmug\n");
    replay(monday);
    dateAt(0);
    assertConflict(() -> replay(monday), "with another --start, --end or --at");

    InputFile tuesday = file(name, "k\nlamp\nmug\ndesk\n");
    Files.setLastModifiedTime(Path.of(tuesday.name()), FileTime.from(START.plusSeconds(86_400)));
    setTimes(RowTimes.NONE);
    assertConflict(() -> replay(tuesday), "date them with --at");
    dateAt(86_400);
    assertThat(replay(tuesday)).isEqualTo(3);
    assertThat(replay(tuesday)).isZero();
  }

  @Test
  void anotherDayWithoutTimesIsNotTakenForTheEndOfALine() throws IOException {
    source = null;
    columns = columns("k", null);
    replay("k\nkey-1");

    assertConflict(() -> replay("k\nkey-12"), "has grown, add --resume");
  }

  @Test
  void anEqualFileFromOneArchiveIsNotTakenForADeletedOne() throws IOException {
    source = null;
    InputFile south = file("south.csv", HEADER + rows(0, 3));
    replay(file("north.csv", HEADER + rows(0, 3)));
    Files.delete(directory.resolve("north.csv"));

    assertConflict(() -> replay(south), "--source");
  }

  /** Release 0.10.0 has stored this part for the rows of {@code keys(1, 300, 50)}. */
  @Test
  void aFileWithoutTimesFromTheLastReleaseIsFoundInOtherFiles() throws IOException {
    String part =
        "9-f31fc1619d6aad950cd289aa976b5f88~1k6fue4~~~~0~0~mynqueg0~1kb~76FQpy__OXyDPciqF6OtQgAAACAAAAAAQVb9QgAAAABFYqBvAAAAAD1jhIoAAAAAuwOwpwAAAAAhhzIgAAAAAEDHoUsAAAAASL1s7QAAAACAovDkAAAAADR2byEAAAAAmj2hPQAAAADQo4xE+";
    source = null;
    columns = columns("k", null);
    ranges.put(new Slot(ImportHistory.DEFAULT_SOURCE, part, "clicks", 0), 1_049_100_288L);
    List<String> keys = keys(1, 400, 50);
    String sorted = keys.stream().limit(300).sorted().collect(Collectors.joining());

    assertConflict(() -> replay("k\n" + sorted), "repeats rows of");
    assertConflict(
        () -> replay("k\n" + String.join("", keys.subList(100, 400))), "repeats rows of");
    assertThat(replay("k\n" + keys.getFirst() + String.join("", keys(2, 300, 50)))).isEqualTo(301);
  }

  private static String every(int seconds, int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> row(i * seconds)).collect(Collectors.joining());
  }

  private void where(String condition) {
    columns =
        MappingOptions.parse(
            Map.of("key", List.of("k"), "time", List.of("t"), "where", List.of(condition)),
            name -> name);
    fingerprint = condition.hashCode();
  }

  @Test
  void aRowWithAStrayQuoteKeepsItsOwnPosition() throws IOException {
    columns = columns("k", null);

    assertThat(replay("k\tn\na\t\"5 inch\na\t2\na\t3\n")).isEqualTo(3);
  }

  @Test
  void strayQuotesBeyondTheHeadMergeNoRows() throws IOException {
    columns = columns("k", null);
    String text = "k\tn\n" + "a\t1\n".repeat(20_000) + "a\t\"x\nb\t2\nc\t27\"\n";

    assertThat(replay(pipe(text))).isEqualTo(20_003);
    assertThat(replay(text)).isZero();
  }

  @Test
  void aLogWithLegacyPositionsResumesAndGainsAChecksum() throws IOException {
    columns = columns(null, null);
    byte[] old = requests(0, 2).getBytes(UTF_8);
    String part = LogPart.name(old, old.length);
    Map<Slot, Long> legacy =
        Map.of(
            new Slot("s", part, "get", range("/0")), (long) requests(0, 1).length() << 20,
            new Slot("s", part, "get", range("/1")), (long) old.length << 20);
    ranges.putAll(legacy);

    assertThat(replay(requests(0, 3).strip())).isEqualTo(1);
    assertThat(replay(requests(0, 40))).isEqualTo(37);
    assertThat(Maps.filterKeys(ranges, slot -> slot.part.equals(part)))
        .as("for an undo")
        .isEqualTo(legacy);
    assertConflict(() -> replay(requests(0, 10) + requests(11, 50)), "has changed");
  }

  @Test
  void aTableWhosePartHasNoDialectIsNotResumed() {
    byte[] old = (HEADER + row(0)).getBytes(UTF_8);
    ranges.put(
        new Slot("s", LogPart.name(old, old.length), "clicks", range("key-0")),
        (long) old.length << 20);

    assertConflict(() -> replay(HEADER + rows(0, 3)), "with tally 0.9.0");
  }

  @Test
  void aSortedDownloadWithOneEqualPairOfRowsIsAConflict() throws IOException {
    replay(HEADER + row(0) + rows(0, 1000));
    List<String> lines = (row(0) + rows(0, 1010)).lines().toList();

    assertConflict(() -> replay(HEADER + String.join("\n", Lists.reverse(lines))), "overlaps");
  }

  @Test
  void aFileThatWasSavedWithAnotherLayoutIsAConflict() throws IOException {
    replay(HEADER + rows(0, 200));

    assertConflict(() -> replay((HEADER + rows(0, 200)).replace("\n", ",x\n")), "has the rows of");
  }

  @Test
  void aRowBeforeAShortFileWithoutTimesIsAConflict() throws IOException {
    columns = columns("k", null);
    String rows = String.join("", keys(1, 15, 1000));
    replay("k\n" + rows);

    assertConflict(() -> replay("k\nnew\n" + rows), "overlaps");
  }

  @Test
  void anOverlappingDownloadThatWasAppendedIsAConflict() throws IOException {
    replay(HEADER + rows(0, 200));

    assertConflict(() -> replay(HEADER + rows(0, 200) + rows(100, 300)), "its own earlier lines");
  }

  @Test
  void aLogMayRepeatItsLastLineAfterARotation() throws IOException {
    columns = columns(null, null);
    String boundary = requests(7, 8).replace(":00 +", ":01 +");
    String later = requests(100, 200).replace(":00 +", ":02 +");

    assertThat(
            replay(file("a.log.1", requests(0, 100) + boundary), file("a.log", boundary + later)))
        .isEqualTo(202);
  }

  @Test
  void aLateTimeWithoutAnOffsetFailsBeforeAnythingCounts() {
    namespace =
        namespace.toBuilder()
            .setTimeZone(TimeZone.newBuilder().setName("Asia/Tokyo").addOffsetSeconds(32_400))
            .build();

    assertConflict(() -> replay(HEADER + rows(0, 60) + "a,2026-03-02T10:00:00,1\n"), "--time-zone");
  }

  private void assertConflict(ThrowingCallable replay, String message) {
    long before = counted;
    assertThatThrownBy(replay).isInstanceOf(ConnectorException.class).hasMessageContaining(message);
    assertThat(counted).isEqualTo(before);
  }

  private static String row(int i) {
    return "key-" + i % 50 + "," + START.plusSeconds(i) + ",1\n";
  }

  private static String rows(int from, int to) {
    return IntStream.range(from, to).mapToObj(SourceCheckTest::row).collect(Collectors.joining());
  }

  private static String days(int from, int to, boolean descending) {
    List<String> days =
        IntStream.range(from, to)
            .mapToObj(day -> "lamp," + LocalDate.of(2024, 6, 1).plusDays(day) + ",1\n")
            .toList();
    return HEADER + String.join("", descending ? Lists.reverse(days) : days);
  }

  private static List<String> keys(int seed, int rows, int products) {
    return new Random(seed).ints(rows, 0, products).mapToObj(i -> "key-" + i + "\n").toList();
  }

  private void select(@Nullable Integer start, @Nullable Integer end) {
    setTimes(new RowTimes(null, millis(start), millis(end), false));
  }

  private void dateAt(int second) {
    setTimes(new RowTimes(millis(second), null, null, false));
  }

  private void setTimes(RowTimes times) {
    columns = columns.with(new RowOptions(List.of(), List.of(), null, false, false, false, times));
  }

  private static @Nullable Long millis(@Nullable Integer second) {
    return second == null ? null : START.plusSeconds(second).toEpochMilli();
  }

  private static String requests(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(
            i -> "192.0.2.7 - - [01/Mar/2026:10:00:00 +0000] \"GET /" + i + " HTTP/1.1\" 200 5\n")
        .collect(Collectors.joining());
  }

  private static InputColumns columns(@Nullable String key, @Nullable String time) {
    return DelimitedReaderTest.columns(key, time, null, null);
  }

  private InputFile file(String name, String text) throws IOException {
    return file(name, text.getBytes(UTF_8));
  }

  private InputFile file(String name, byte[] bytes) throws IOException {
    return settled(Files.write(directory.resolve(name), bytes));
  }

  private InputFile gzip(String text) throws IOException {
    Path path = directory.resolve("a.csv.gz");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(path))) {
      out.write(text.getBytes(UTF_8));
    }
    return settled(path);
  }

  private static InputFile settled(Path path) throws IOException {
    Files.setLastModifiedTime(path, FileTime.from(START));
    return InputFile.of(path.toString(), InputStream.nullInputStream());
  }

  private static InputFile pipe(String text) {
    return InputFile.of("-", new ByteArrayInputStream(text.getBytes(UTF_8)));
  }

  private InputFile followed(String text) throws IOException {
    return InputFile.growing(
        file("a.csv", text).name(), new ByteArrayInputStream(text.getBytes(UTF_8)));
  }

  private static int range(String key) {
    return Math.floorMod(key.hashCode(), 8);
  }

  private long replay(String text) throws IOException {
    return replay(file("a.csv", text));
  }

  /** Returns the number of rows that counted. */
  private long replay(InputFile... files) {
    Rejections rejections = new Rejections(line -> {});
    ReplayPlan plan =
        new ReplayPlan(
            /* format= */ null,
            columns,
            /* delimiter= */ null,
            /* header= */ true,
            /* timeFormat= */ null,
            /* timeZone= */ null,
            metric,
            /* charset= */ null,
            /* sheet= */ null,
            /* logFormat= */ null,
            /* exactKeys= */ false,
            /* quoting= */ null,
            /* totalRows= */ null,
            NewMetrics.DEFAULT,
            fingerprint,
            again,
            resumes);
    Replay replay = new Replay(plan, rejections, Progress.SILENT, now, notes::add);
    replay.check(List.of(files));
    SourceCheck check =
        new SourceCheck(history(), replay, namespace, /* follows= */ false, notes::add);
    LogPositions positions = check.positions();
    long before = counted;
    NamespaceMetrics metrics =
        new NamespaceMetrics(
            namespace.toBuilder()
                .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
                .build(),
            List.of(),
            name -> MetricDefinition.getDefaultInstance());
    replay.files().settle(metrics, positions, /* detectsMarks= */ true);
    check.check(metrics);
    incomplete = check.incomplete();
    assertThat(replay.run(metrics, positions, new Sink()).failure()).isNull();
    assertThat(rejections.count()).isZero();
    return counted - before;
  }

  private ImportHistory history() {
    return new ImportHistory(
        source,
        ranges.entrySet().stream()
            .map(each -> {
              Slot slot = each.getKey();
              return SourcePosition.newBuilder()
                  .setOtherSource(slot.source)
                  .setPart(slot.part)
                  .setPosition(each.getValue())
                  .addByMetric(
                      MetricPosition.newBuilder()
                          .setMetric(slot.metric)
                          .setPosition(each.getValue()))
                  .build();
            })
            .toList());
  }

  private final class Sink implements IncrementSink {

    @Override
    public boolean record(InputRow row, LogPositions.@Nullable Position position) {
      if (position == null) {
        counted++;
        return true;
      }
      Slot slot =
          new Slot(
              position.source(),
              position.part(),
              row.amounts().get(0).metric(),
              range(new String(row.key(), UTF_8)));
      if (position.value() > ranges.getOrDefault(slot, -1L)) {
        ranges.put(slot, position.value());
        counted++;
      }
      return true;
    }

    @Override
    public Outcome finish() {
      return new Outcome(0, 0, 0, null, false);
    }
  }
}
