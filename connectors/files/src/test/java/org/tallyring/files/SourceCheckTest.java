package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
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
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Imports files that change between runs into eight ranges that deduplicate by position. */
final class SourceCheckTest {

  private static final String HEADER = "k,t,n\n";
  private static final Instant START = Instant.parse("2026-03-01T00:00:00Z");

  @TempDir Path directory;

  /** The highest position, by part and range. */
  private final Map<String, Map<Integer, Long>> ranges = new HashMap<>();

  private final List<String> notes = new ArrayList<>();
  private InputColumns columns = columns("k", "t");
  private long counted;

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
  void anAppendToACountedRowIsAConflict(int rows) throws IOException {
    String text = (HEADER + rows(0, rows)).strip();
    replay(text);

    assertConflict(
        () -> replay(text + "5\n" + rows(10, 20)),
        "a.csv:%d was counted as '%s'".formatted(rows + 1, row(rows - 1).strip()));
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
    assertConflict(() -> replay(HEADER + rows(500, 600) + rows(0, 480)), "line 102 is already");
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
    assertConflict(() -> replay(b, a), "line 2 is already counted");

    // Without a time, an equal row need not be the same event.
    columns = columns("k", null);
    assertThat(replay(b, a)).isEqualTo(31);
    assertThat(replay(b, a)).isZero();
  }

  @Test
  void recurringLinesAreNotAnOverlap() throws IOException {
    replay(HEADER + rows(0, 20).repeat(3));

    assertThat(replay(HEADER + rows(5, 20) + rows(0, 20).repeat(2))).isEqualTo(55);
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
    Map<Integer, Long> legacy =
        Map.of(
            range("/0"), (long) requests(0, 1).length() << 20,
            range("/1"), (long) old.length << 20);
    String part = LogPart.name(old, old.length);
    ranges.put(part, new HashMap<>(legacy));

    assertThat(replay(requests(0, 3).strip())).isEqualTo(1);
    assertThat(replay(requests(0, 40))).isEqualTo(37);
    assertThat(ranges.get(part)).as("for an undo").isEqualTo(legacy);
    assertConflict(() -> replay(requests(0, 10) + requests(11, 50)), "has changed");
  }

  @Test
  void aTableWhosePartHasNoDialectIsNotResumed() {
    byte[] old = (HEADER + row(0)).getBytes(UTF_8);
    ranges.put(LogPart.name(old, old.length), Map.of(range("key-0"), (long) old.length << 20));

    assertConflict(() -> replay(HEADER + rows(0, 3)), "with tally 0.9.0");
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
    Path path = directory.resolve("a.gz");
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
        ReplayPlan.of(
            columns,
            /* timeFormat= */ null,
            /* timeZone= */ null,
            /* metric= */ null,
            NewMetrics.DEFAULT);
    Replay replay = new Replay(plan, rejections, Progress.SILENT, Instant.now(), notes::add);
    replay.check(List.of(files));
    Map<String, Set<Long>> stored = new HashMap<>();
    ranges.forEach((part, positions) -> stored.put(part, Set.copyOf(positions.values())));
    LogPositions positions = new SourceCheck("s", stored, notes::add).check(replay);
    long before = counted;
    NamespaceMetrics metrics =
        new NamespaceMetrics(
            NamespaceDefinition.getDefaultInstance(),
            List.of(),
            metric -> MetricDefinition.getDefaultInstance());
    replay.files().settle(metrics, positions, /* detectsMarks= */ true);
    assertThat(replay.run(metrics, new Sink(positions)).failure()).isNull();
    assertThat(rejections.count()).isZero();
    return counted - before;
  }

  private final class Sink implements IncrementSink {
    private final LogPositions positions;

    Sink(LogPositions positions) {
      this.positions = positions;
    }

    @Override
    public boolean tracksPositions() {
      return true;
    }

    @Override
    public boolean begin(InputFile file, Supplier<byte[]> head) {
      return positions.begin(file, head);
    }

    @Override
    public boolean record(InputRow row) {
      LogPositions.Position position = positions.next(row);
      Map<Integer, Long> part = ranges.computeIfAbsent(position.part(), absent -> new HashMap<>());
      int range = range(new String(row.key(), UTF_8));
      if (position.value() > part.getOrDefault(range, -1L)) {
        part.put(range, position.value());
        counted++;
      }
      return true;
    }

    @Override
    public Outcome finish() {
      return new Outcome(0, 0, 0, null, false);
    }

    @Override
    public void close() {}
  }
}
