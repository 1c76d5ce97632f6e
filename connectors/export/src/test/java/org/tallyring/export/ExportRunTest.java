package org.tallyring.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.parquet.ParquetFile;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.StoreException;
import org.tallyring.topology.window.WindowLevel;

/** Tests exports to a directory across corrections, expiry and crashes. */
final class ExportRunTest {

  private static final NamespaceDefinition SHOP =
      NamespaceDefinition.newBuilder().setUid(1).build();

  @TempDir
  @SuppressWarnings("NullAway.Init")
  Path exportDirectory;

  @SuppressWarnings("NullAway.Init")
  private FakeRankings rankings;

  private final List<String> notifications = new ArrayList<>();
  private int probes;
  private Runnable onCaughtUp = () -> {};
  private boolean lockHasExpired;
  private boolean replaces;

  @BeforeEach
  void start() throws IOException {
    rankings = new FakeRankings();
  }

  @AfterEach
  void stop() {
    rankings.close();
  }

  private ExportedSeries export(long top, String... where) {
    return run(top, where).once().get(0);
  }

  private ExportRun run(long top, String... where) {
    ExportListener listener =
        new ExportListener() {
          @Override
          public void progress(long done, long total) {}

          @Override
          public void probed() {
            probes++;
          }

          @Override
          public void written(MetricWindow window, long revision, long keys) {
            notifications.add(window.name() + " " + revision + " " + keys);
          }

          @Override
          public void retired(MetricWindow firstRetained, boolean missed) {
            notifications.add((missed ? "missed " : "retired ") + firstRetained.name());
          }

          @Override
          public void incomplete(MetricWindow window, String reason) {
            notifications.add("incomplete " + window.name());
          }

          @Override
          public void frozen(MetricWindow last) {
            notifications.add("frozen " + last.name());
          }

          @Override
          public void skippedSlidingMetric(String metric) {
            notifications.add("without windows");
          }

          @Override
          public void waiting(ConnectorException cause) {
            notifications.add("waiting");
          }

          @Override
          public void caughtUp(List<ExportedSeries> all) {
            onCaughtUp.run();
          }
        };
    Scope scope =
        new Scope(
            "shop",
            List.of(),
            List.of(WindowLevel.HOUR),
            0,
            WindowLevel.MAX_TIME_MILLIS,
            top,
            Stream.of(where).flatMap(text -> FilterText.parse(text).stream()).toList(),
            List.of());
    return new ExportRun(
        rankings::connection, scope, target(scope.describeRows("top " + top)), replaces, listener);
  }

  private ExportTarget.Opener target(String rows) {
    return DirectoryTarget.at(this::store, new JsonLinesFormat(), "shop", rows);
  }

  /** A directory whose lock can expire, like that of S3. */
  private ObjectStore store() {
    ObjectStore store = new DirectoryStore(exportDirectory);
    lockHasExpired = false;
    return Reflection.newProxy(
        ObjectStore.class,
        (proxy, method, arguments) -> {
          if (lockHasExpired && method.getName().matches("commit|write|delete")) {
            throw new StoreException("the lock has expired", "Check the connection", null);
          }
          try {
            return method.invoke(store, arguments);
          } catch (InvocationTargetException e) {
            throw e.getTargetException();
          }
        });
  }

  /** The {@code key=count} rows of each file, by file name. */
  private Map<String, List<String>> files() throws IOException {
    Map<String, List<String>> keys = new TreeMap<>();
    try (Stream<Path> files = Files.walk(exportDirectory)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".jsonl")).toList()) {
        keys.put(
            file.getFileName().toString(),
            Files.readAllLines(file).stream()
                .map(line -> line.replaceAll(".*\"key\":\"(.*)\",\"count\":(-?\\d+),.*", "$1=$2"))
                .toList());
      }
    }
    return keys;
  }

  @Test
  void writesOnlyNewAndCorrectedWindows() throws IOException {
    rankings.count(1, 0, Map.of("a", 5L));
    rankings.count(30, 2, Map.of("b", 7L));
    assertThat(export(Scope.ALL).written()).isEqualTo(2);
    assertThat(notifications)
        .containsExactly("clicks/hour/2023-11-13T16 2 1", "clicks/hour/2023-11-14T21 0 1");
    notifications.clear();

    assertThat(export(Scope.ALL).written()).isZero();
    rankings.count(30, 3, Map.of("c", 1L));
    assertThat(export(Scope.ALL).written()).isEqualTo(1);

    assertThat(notifications).containsExactly("clicks/hour/2023-11-13T16 3 1");
    assertThat(files())
        .isEqualTo(
            Map.of("2023-11-13T16.jsonl", List.of("c=1"), "2023-11-14T21.jsonl", List.of("a=5")));
  }

  @Test
  void aFollowerLocksAgainAfterItsLockHasExpired() throws IOException {
    ExportRun run = run(Scope.ALL);
    onCaughtUp =
        () -> {
          lockHasExpired = true;
          rankings.count(-1, 0, Map.of("a", 5L));
          rankings.advance(1);
          onCaughtUp = run::stop;
        };

    run.follow();

    assertThat(notifications).containsOnlyOnce("waiting");
    assertThat(files()).isEqualTo(Map.of("2023-11-14T23.jsonl", List.of("a=5")));
  }

  @Test
  void probesANewWindowOnlyIfItsTotalIsZero() throws IOException {
    IntStream.rangeClosed(1, 20).forEach(before -> rankings.count(before, 0, Map.of("a", 1L)));
    rankings.count(7, 0, new TreeMap<>(Map.of("a", 5L, "b", -5L)));

    assertThat(export(Scope.ALL).written()).isEqualTo(20);

    assertThat(files()).containsValue(List.of("a=5", "b=-5"));
    assertThat(probes)
        .as("the latest hour, the seventh, and the one before the first")
        .isEqualTo(3);
  }

  @Test
  void restartsAWindowWhenItsCursorExpires() throws IOException {
    Map<String, Long> counts = new TreeMap<>(Map.of("a", 9L, "b", 8L, "c", 7L, "d", 6L, "e", 5L));
    rankings.count(1, 0, counts);
    rankings.expireCursors(2);

    export(Scope.ALL);

    assertThat(files())
        .isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("a=9", "b=8", "c=7", "d=6", "e=5")));
  }

  @Test
  void filtersRowsAndResumesWithAnEquivalentFilter() throws IOException {
    rankings.count(1, 0, new TreeMap<>(Map.of("DE1", 9L, "FR1", 8L, "US1", 7L)));
    rankings.count(2, 0, Map.of("US1", 7L));

    export(Scope.ALL, "country in (DE,FR)");

    assertThat(files()).isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("DE1=9", "FR1=8")));
    assertThat(export(Scope.ALL, "country in (FR, DE)").written()).isZero();
  }

  @Test
  void rejectsChangedFiltersForADirectory() throws IOException {
    rankings.count(1, 0, new TreeMap<>(Map.of("DE1", 9L, "FR1", 8L)));
    export(Scope.ALL, "country=DE");

    assertThatThrownBy(() -> export(Scope.ALL, "country=FR"))
        .hasMessageContaining(
            "with --where country=DE and cannot be continued with --where country=FR");
    assertThatThrownBy(() -> export(Scope.ALL)).hasMessageContaining("continued without --where");
    assertThat(files()).isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("DE1=9")));
  }

  @Test
  void aFilterCannotBeAddedToADirectory() {
    export(Scope.ALL);

    assertThatThrownBy(() -> export(Scope.ALL, "country=DE"))
        .hasMessageContaining("was exported without --where");
  }

  @Test
  void aMetricWithoutTheLabelIsRejected() {
    assertThatThrownBy(() -> export(Scope.ALL, "device=phone"))
        .hasMessageStartingWith("--where: device is not a label of clicks");
  }

  @Test
  void writesTheTopKeysAndRewritesWhenTheLimitChanges() throws IOException {
    rankings.count(1, 0, new TreeMap<>(Map.of("a", 9L, "b", 8L, "c", 7L, "d", 6L)));

    export(3);
    assertThat(files()).isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("a=9", "b=8", "c=7")));
    export(Scope.ALL);

    assertThat(files())
        .isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("a=9", "b=8", "c=7", "d=6")));
  }

  @Test
  void rejectsTheFilesOfAnEarlierNamespaceWithTheSameName() throws IOException {
    rankings.count(1, 0, Map.of("a", 5L));
    export(Scope.ALL);

    rankings.replaceNamespace();

    assertThatThrownBy(() -> export(Scope.ALL)).hasMessageContaining("--replace");
    assertThat(files()).isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("a=5")));
  }

  @Test
  void replacesTheFilesOfAnEarlierNamespaceOnRequest() throws IOException {
    rankings.count(1, 0, Map.of("a", 5L));
    rankings.count(2, 0, Map.of("b", 5L));
    export(Scope.ALL);

    rankings.replaceNamespace();
    rankings.count(2, 0, Map.of("c", 5L));
    replaces = true;
    export(Scope.ALL);
    replaces = false;
    export(Scope.ALL);

    assertThat(files()).isEqualTo(Map.of("2023-11-14T20.jsonl", List.of("c=5")));
  }

  @Test
  void rewritesTheFilesOfARestoredNamespace() throws IOException {
    rankings.count(1, 0, Map.of("a", 5L));
    export(Scope.ALL);

    rankings.restoreNamespace();
    rankings.count(1, 0, Map.of("a", 4L));
    export(Scope.ALL);

    assertThat(files()).isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("a=4")));
  }

  @Test
  void continuesAfterASecondRestoreOfOneBackup() throws IOException {
    for (long count = 1; count <= 2; count++) {
      rankings.restoreDeletedNamespace();
      rankings.count(1, 0, Map.of("a", count));
      export(Scope.ALL);
    }

    assertThat(files()).isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("a=2")));
  }

  @Test
  void replacesTheFilesOfARecreatedMetricOnlyOnRequest() throws IOException {
    rankings.count(1, 1, Map.of("a", 5L));
    rankings.count(2, 1, Map.of("b", 5L));
    export(Scope.ALL);
    Map<String, List<String>> before = files();

    rankings.recreateMetric();
    rankings.count(2, 1, Map.of("c", 5L));
    for (int run = 0; run < 2; run++) {
      assertThatThrownBy(() -> export(Scope.ALL)).hasMessageContainingAll("clicks", "--replace");
    }
    assertThat(files()).isEqualTo(before);

    replaces = true;
    export(Scope.ALL);
    replaces = false;
    export(Scope.ALL);
    assertThat(files()).isEqualTo(Map.of("2023-11-14T20.jsonl", List.of("c=5")));
  }

  @Test
  void continuesAndProtectsAManifestWithoutMetricDeletions() throws IOException {
    rankings.recreateMetric();
    rankings.count(1, 1, Map.of("a", 5L));
    export(Scope.ALL);
    Path manifest = exportDirectory.resolve("manifest-jsonl.json");
    Files.writeString(manifest, Files.readString(manifest).replaceFirst(",\"deletions.*", "}"));

    export(Scope.ALL);
    rankings.recreateMetric();

    assertThatThrownBy(() -> export(Scope.ALL)).hasMessageContaining("--replace");
  }

  @Test
  void reportsExpiredWindowsAndKeepsExistingFiles() throws IOException {
    rankings.count(9, 0, Map.of("a", 5L));
    export(Scope.ALL);
    notifications.clear();

    // The export is complete up to the latest hour.
    rankings.expireHoursBefore(5);
    export(Scope.ALL);
    assertThat(notifications).containsExactly("retired clicks/hour/2023-11-14T17");
    notifications.clear();

    // The hours in between expire before they are exported.
    rankings.advance(90);
    rankings.expireHoursBefore(-50);
    export(Scope.ALL);
    assertThat(notifications).containsExactly("missed clicks/hour/2023-11-17T00");
    assertThat(files()).containsOnlyKeys("2023-11-14T13.jsonl");
  }

  @Test
  void aKeyTtlFreezesOnlyTheWindowsThatItCanHaveReached() throws IOException {
    rankings.count(22, 0, Map.of("a", 5L));
    rankings.count(23, 0, Map.of("b", 5L));
    rankings.count(24, 0, new TreeMap<>(Map.of("b", 5L, "c", 4L)));
    export(Scope.ALL);
    notifications.clear();

    // Keys that were idle since 2023-11-14T00:00Z expire, and a is deleted.
    rankings.setKeyTtl(Duration.ofHours(1_005));
    rankings.count(22, 1, Map.of());
    rankings.count(23, 1, Map.of());
    rankings.count(24, 1, Map.of("c", 4L));
    export(Scope.ALL);

    assertThat(notifications)
        .containsExactly("clicks/hour/2023-11-14T00 1 0", "frozen clicks/hour/2023-11-13T23");
    assertThat(files())
        .isEqualTo(
            Map.of(
                "2023-11-13T22.jsonl",
                List.of("b=5", "c=4"),
                "2023-11-13T23.jsonl",
                List.of("b=5")));
  }

  @Test
  void aFrozenWindowOutlastsTheTtlAndARestoreAndRejectsOtherOptions() throws IOException {
    rankings.count(30, 0, Map.of("a", 5L));
    export(Scope.ALL);
    rankings.setKeyTtl(Duration.ofHours(1_005));
    export(Scope.ALL);

    rankings.count(30, 1, Map.of());
    rankings.setKeyTtl(null);
    export(Scope.ALL);
    assertThatThrownBy(() -> export(3)).hasMessageContaining("cannot be rewritten");
    rankings.restoreNamespace();
    export(Scope.ALL);

    assertThat(files()).isEqualTo(Map.of("2023-11-13T16.jsonl", List.of("a=5")));
  }

  @Test
  void expiredKeysStayInFilesWhoseManifestIsLost() throws IOException {
    rankings.count(30, 0, new TreeMap<>(Map.of("a", 5L, "b", 4L)));
    export(Scope.ALL);
    Files.delete(exportDirectory.resolve("manifest-jsonl.json"));

    rankings.setKeyTtl(Duration.ofHours(1_005));
    rankings.count(30, 1, Map.of("b", 4L));
    export(Scope.ALL);

    assertThat(files()).isEqualTo(Map.of("2023-11-13T16.jsonl", List.of("a=5", "b=4")));
  }

  @Test
  void reportsWindowsThatAKeyTtlHasReachedBeforeTheirFirstExport() {
    rankings.setKeyTtl(Duration.ofHours(1_005));
    rankings.count(1, 0, Map.of("a", 5L));
    rankings.count(30, 1, Map.of("a", 5L));
    rankings.count(31, 1, Map.of());

    for (int run = 0; run < 2; run++) {
      notifications.clear();
      export(Scope.ALL);

      assertThat(notifications)
          .filteredOn(each -> each.startsWith("incomplete"))
          .containsExactly(
              "incomplete clicks/hour/2023-11-13T15", "incomplete clicks/hour/2023-11-13T16");
    }
  }

  @Test
  void rewritesTheFilesOfAKilledExport() throws IOException {
    rankings.count(1, 0, Map.of("a", 5L));
    MetricWindow window = new MetricWindow("clicks", WindowLevel.HOUR, FakeRankings.hour(1));
    try (ExportTarget target = target("top " + Scope.ALL).open(SHOP)) {
      // Simulate a crash: one file is complete but not in the manifest, and another is half
      // written.
      write(target, window, true);
      assertThat(Files.exists(exportDirectory.resolve("manifest-jsonl.json"))).isFalse();
      write(target, window.at(FakeRankings.hour(2)), false);
      Files.writeString(exportDirectory.resolve(".part"), "{\"half\":");
      assertThatThrownBy(() -> target("").open(SHOP))
          .isInstanceOf(ConnectorException.class)
          .hasMessageContaining("locked by another export");
    }
    Files.delete(exportDirectory.resolve("manifest-jsonl.json"));

    export(Scope.ALL);

    assertThat(files()).isEqualTo(Map.of("2023-11-14T21.jsonl", List.of("a=5")));
  }

  private static void write(ExportTarget target, MetricWindow window, boolean finished) {
    try (ExportTarget.Writing writing = Objects.requireNonNull(target.begin(window, 0, 0))) {
      writing.write(List.of(RankedRow.newBuilder().setRank(1).setCount(3).build()), Map.of());
      if (finished) {
        writing.finish();
      }
    }
  }

  @Test
  void rejectsASecondNamespaceInADirectory() {
    target("").open(SHOP).close();
    rankings.count(1, 0, Map.of("a", 5L));
    export(Scope.ALL);

    assertThatThrownBy(() ->
            DirectoryTarget.at(
                    () -> new DirectoryStore(exportDirectory), new JsonLinesFormat(), "other", "")
                .open(SHOP))
        .isInstanceOf(ConnectorException.class)
        .hasMessageContaining("holds an export of namespace shop; use a separate directory");
  }

  @Test
  void aParquetDirectoryIsADatasetAndResumesFromAnUnprefixedManifest() throws IOException {
    Files.writeString(
        exportDirectory.resolve("manifest-parquet.json"),
        """
        {"subject": {"namespace": "shop", "namespaceUid": 1, "rows": "all"},
         "revisions": {"clicks/hour/2023-11-14T21": 7}}
        """);

    for (int run = 0; run < 2; run++) {
      try (ExportTarget target =
          DirectoryTarget.at(
                  () -> new DirectoryStore(exportDirectory),
                  new ParquetFormat(List.of(), notifications::add),
                  "shop",
                  "all")
              .open(SHOP)) {
        assertThat(target.revisions().values()).containsExactly(7L);
      }
    }

    assertThat(exportDirectory.toFile().list()).containsOnly(".lock", "_manifest-parquet.json");
  }

  @Test
  void aParquetDirectoryGetsOneTypeForMetricsOfAllScales() throws IOException {
    try (ExportTarget target = parquet(exportDirectory)) {
      write(target, "clicks", Long.MAX_VALUE, 0);
      assertThat(parquetRows("clicks"))
          .containsExactly(parquetRow("clicks", "9223372036854775807"));
      write(target, "revenue", -1_999, 2);
    }
    try (ExportTarget target = parquet(exportDirectory)) {
      write(target, "views", 5, 0);
    }

    assertThat(parquetRows("clicks", "revenue", "views"))
        .containsExactly(
            parquetRow("clicks", "9223372036854775807.00"),
            parquetRow("revenue", "-19.99"),
            parquetRow("views", "5.00"));
    assertThat(ExportedParquet.files(new DirectoryStore(exportDirectory)))
        .map(file -> ExportedParquet.countType(new DirectoryStore(exportDirectory), file))
        .containsOnly(new CountType(19, 2));
    assertThat(notifications).singleElement().asString().contains("DECIMAL(21,2)");
  }

  @Test
  void parquetFilesOfSeveralTypesAreConvertedWithoutTheCluster(@TempDir Path other)
      throws IOException {
    // Separate directories give each metric its own type, as earlier releases did in one.
    for (int scale : List.of(0, 2, 6)) {
      String metric = "m" + scale;
      try (ExportTarget target = parquet(other.resolve(metric))) {
        write(target, metric, 7, scale);
      }
      Files.move(other.resolve(metric).resolve(metric), exportDirectory.resolve(metric));
    }
    Files.writeString(exportDirectory.resolve("m0/hour/notes.parquet"), "not written by an export");

    parquet(exportDirectory).close();

    assertThat(parquetRows("m0", "m2", "m6"))
        .containsExactly(
            parquetRow("m0", "7.000000"),
            parquetRow("m2", "0.070000"),
            parquetRow("m6", "0.000007"));
    assertThat(ExportedParquet.files(new DirectoryStore(exportDirectory)))
        .map(file -> ExportedParquet.countType(new DirectoryStore(exportDirectory), file))
        .containsOnly(new CountType(19, 6));
  }

  @Test
  void reportsThePathOfATruncatedParquetFile() throws IOException {
    Files.createDirectories(parquetFile("clicks").getParent());
    Files.writeString(parquetFile("clicks"), "PAR1 and half of a page");

    assertThatThrownBy(() -> parquet(exportDirectory))
        .hasMessageStartingWith("--to: cannot read " + parquetFile("clicks"));
  }

  @Test
  void aFileInPlaceOfTheDirectoryIsNamed() throws IOException {
    Path file = Files.createFile(exportDirectory.resolve("counts.csv"));

    assertThatThrownBy(() -> parquet(file))
        .hasMessage("--to: " + file + " is not a directory. Remove it, or choose another path");
  }

  private ExportTarget parquet(Path directory) {
    return DirectoryTarget.at(
            () -> new DirectoryStore(directory),
            new ParquetFormat(List.of(), notifications::add),
            "shop",
            "all")
        .open(SHOP);
  }

  private static void write(ExportTarget target, String metric, long count, int scale) {
    MetricWindow window = new MetricWindow(metric, WindowLevel.HOUR, 0);
    try (ExportTarget.Writing writing = Objects.requireNonNull(target.begin(window, 3, scale))) {
      writing.write(
          List.of(
              RankedRow.newBuilder()
                  .setRank(1)
                  .setKey(ByteString.copyFromUtf8(" ä"))
                  .setCount(count)
                  .build()),
          Map.of());
      writing.finish();
    }
  }

  private Path parquetFile(String metric) {
    return exportDirectory.resolve(metric + "/hour/1970-01-01T00.parquet");
  }

  private static String parquetRow(String metric, String count) {
    return "shop,"
        + metric
        + ",hour,1970-01-01T00:00:00Z,1970-01-01T01:00:00Z,1, ä,"
        + count
        + ",3";
  }

  private List<String> parquetRows(String... metrics) throws IOException {
    List<String> rows = new ArrayList<>();
    for (String metric : metrics) {
      try (ParquetFile file = ParquetFile.open(parquetFile(metric))) {
        List<List<String>> cells =
            Stream.<List<String>>generate(ArrayList::new).limit(file.names().size()).toList();
        while (file.next(IntStream.range(0, cells.size()).toArray(), cells)) {
          rows.add(cells.stream().flatMap(List::stream).collect(Collectors.joining(",")));
        }
      }
    }
    return rows;
  }

  @Test
  void fsyncsTheDirectoryEntriesOfAFileBeforeItsManifest(@TempDir Path scratch) throws IOException {
    rankings.count(1, 0, Map.of("a", 5L));
    Path events = scratch.resolve("events.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      export(Scope.ALL);
      recording.dump(events);
    }

    assertThat(RecordingFile.readAllEvents(events))
        .map(event -> exportDirectory.relativize(Path.of(event.getString("path"))).toString())
        .containsExactly(".part", "", "clicks", "clicks/hour", ".write", "");
  }
}
