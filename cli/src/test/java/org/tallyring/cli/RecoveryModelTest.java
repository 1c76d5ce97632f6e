package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Compares a restore and a replay with the state before the loss. The model is the list of rows
 * that have counted. After each recovery, the producers send everything again, which must change
 * nothing.
 */
final class RecoveryModelTest {

  private static final List<String> KEYS = List.of("a1", "a2", "a3", "b1", "b2", "c1", "c2");
  private static final List<String> METRICS = List.of("clicks", "views", "stock", "best", "seen");
  private static final int ROUNDS = Tier.isSoak() ? 40 : 3;
  private static final int HOURS = 3;
  private static final Duration YEAR = Duration.ofDays(365);

  private sealed interface Change {}

  private record Row(String metric, String key, long amount, Instant time) implements Change {}

  private record Deletion(Predicate<Row> matches) implements Change {}

  /** A growing file, and the rows that its imports have counted. */
  private static final class Source {
    final String name;
    final String metric;
    final List<Row> lines = new ArrayList<>();
    final List<String> ids = new ArrayList<>();

    /** Event ids test their release by an undo, but would hide a lost position. */
    final boolean hasIds;

    boolean isUndoable = true;

    Source(String name, String metric, boolean hasIds) {
      this.hasIds = hasIds;
      this.name = name;
      this.metric = metric;
    }
  }

  private final Random random = new Random(Seed.get());
  private final Instant start =
      Instant.now().truncatedTo(ChronoUnit.HOURS).minus(Duration.ofDays(2));
  private final List<Change> changes = new ArrayList<>();
  private final List<Source> sources = new ArrayList<>();

  /** The events with ids whose keys were not deleted. */
  private final List<Increment> identified = new ArrayList<>();

  private final IdentityHashMap<Change, Source> sourceOfRow = new IdentityHashMap<>();

  /** The sources that were undone since the backup. */
  private final Set<Source> undone = new HashSet<>();

  /** A recovery does not release the event ids of a key that was also deleted. */
  private final Set<String> deleted = new HashSet<>();

  private String backup = "";
  private boolean isIncremental;
  private boolean isBackupRecovered;
  private int backedUp;
  private int names;

  @TempDir private Path directory;
  @AutoClose private ArchivedShop shop;

  @BeforeEach
  void start() throws IOException {
    shop = new ArchivedShop(directory, 4, StorageFormat.LATEST);
  }

  @Test
  void aRecoveryReturnsToTheOriginalState() throws IOException {
    shop.create("shop");
    shop.run("metric create stock --minimum 0 --namespace shop");
    shop.run("metric create best --strategy max --namespace shop");
    shop.run("metric create seen --sampled --labels country --namespace shop");
    sources.add(new Source("deliveries", "stock", /* hasIds= */ false));
    sources.add(new Source("log", "clicks", /* hasIds= */ false));
    shop.export("lake");
    backUp();
    List<Runnable> steps =
        new ArrayList<>(
            List.of(
                this::record,
                this::record,
                this::sell,
                this::sell,
                () -> importMore(sources.get(0)),
                () -> importMore(sources.get(sources.size() - 1)),
                () -> importMore(sources.get(sources.size() - 1)),
                this::undo,
                this::deleteKeys,
                this::recordWithAWrongClock,
                () -> shop.export("lake"),
                this::sometimesBackUp));
    for (int round = 0; round < ROUNDS; round++) {
      for (int pass = 0; pass < 2; pass++) {
        Collections.shuffle(steps, random);
        steps.forEach(Runnable::run);
      }
      check(shop, "shop", fold(changes));
      shop.export("lake");
      restoreElsewhere(this::recover);
      // A later recovery follows this one, which has already applied the deletions.
      if (!isBackupRecovered) {
        restoreElsewhere(this::recoverAPeriod);
        shop.run("restore --replace --namespace shop " + backup);
        recoverAPeriod(shop, "shop");
        shop.export("lake");
      }
      shop.run("restore --replace --namespace shop " + backup);
      recover(shop, "shop");
      isBackupRecovered = true;
      sources.forEach(source -> source.isUndoable = false);
    }
  }

  private String key() {
    return KEYS.get(random.nextInt(KEYS.size()));
  }

  private Instant time() {
    return start.plusSeconds(random.nextLong(HOURS * 3600L));
  }

  private static Amount amount(long units) {
    return Amount.newBuilder().setInteger(units).build();
  }

  private void record() {
    List<Increment> events = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      String key = key();
      long units = 1L + random.nextInt(9);
      int kind = random.nextInt(5);
      boolean isTimed = kind != 0 && random.nextBoolean();
      Instant time = isTimed ? time() : Instant.now();
      Increment.Builder event = ArchivedShop.click(key);
      switch (kind) {
        case 0 ->
            event
                .setDelta(0)
                .setLimited(
                    LimitedDelta.newBuilder()
                        .setDelta(amount(units))
                        .setMaximum(amount(1_000_000))
                        .setPer(Window.WINDOW_ALL));
        case 1 -> event.setDelta(units);
        case 2 -> event.setMetric("best").setValue(amount(units));
        case 3 ->
            event.setMetric("seen").setDelta(units).setSampleWeight(10).putLabels("country", "DE");
        default -> {
          event.clearMetric().putAmounts("clicks", amount(units)).putAmounts("views", amount(2));
          changes.add(new Row("views", key, 2, time));
        }
      }
      changes.add(
          new Row(
              kind == 4 ? "clicks" : event.getMetric(), key, kind == 3 ? 10 * units : units, time));
      if (isTimed) {
        event.setEventTimeMillis(time.toEpochMilli());
      }
      // The archive has no trace of the amounts of one event but their id.
      if (kind == 4 || random.nextBoolean()) {
        identified.add(event.setEventId(ByteString.copyFromUtf8("e" + names++)).build());
      }
      events.add(event.build());
    }
    shop.record("shop", events);
  }

  /** Sells all that is in stock, so that a row out of order would fall below the minimum. */
  private void sell() {
    for (String key : KEYS) {
      long stock = count(fold(changes), "stock", key, row -> true);
      if (stock > 0 && random.nextBoolean()) {
        Row sale = new Row("stock", key, -stock, time());
        shop.record(
            "shop",
            List.of(
                ArchivedShop.click(key)
                    .setMetric("stock")
                    .setDelta(sale.amount)
                    .setEventTimeMillis(sale.time.toEpochMilli())
                    .build()));
        changes.add(sale);
      }
    }
  }

  private void recordWithAWrongClock() {
    shop.shiftClock(YEAR);
    shop.record("shop", KEYS.stream().map(key -> ArchivedShop.click(key).build()).toList());
    KEYS.forEach(key -> changes.add(new Row("clicks", key, 1, Instant.now().plus(YEAR))));
    shop.shiftClock(Duration.ZERO);
  }

  private String importOf(Source source, String namespace) {
    return "replay ~/%s.csv --key key --delta n --time at --metric %s --source %1$s --namespace %s%s"
        .formatted(source.name, source.metric, namespace, source.hasIds ? " --event-id id" : "");
  }

  private void importMore(Source source) {
    for (int i = random.nextInt(10); i >= 0; i--) {
      Row line = new Row(source.metric, key(), 1 + random.nextInt(9), time());
      boolean mayBeTaken = !source.isUndoable && deleted.contains(line.key);
      source.ids.add(source.name + (mayBeTaken ? "+" : "-") + source.lines.size());
      source.lines.add(line);
      changes.add(line);
      sourceOfRow.put(line, source);
    }
    StringBuilder text = new StringBuilder("key,n,at,id\n");
    for (int i = 0; i < source.lines.size(); i++) {
      Row line = source.lines.get(i);

      text.append("%s,%d,%s,%s\n".formatted(line.key, line.amount, line.time, source.ids.get(i)));
    }
    try {
      Files.writeString(directory.resolve(source.name + ".csv"), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    shop.run(importOf(source, "shop"));
  }

  /** Undoes the log, which then starts over with other lines at the same positions. */
  private void undo() {
    Source log = sources.get(sources.size() - 1);
    if (!log.isUndoable) {
      sources.add(new Source("log" + names++, "clicks", random.nextBoolean()));
    } else if (!log.lines.isEmpty()) {
      shop.run(importOf(log, "shop") + " --undo --yes");
      List<Row> counted = fold(changes);
      log.lines.stream()
          .filter(line -> counted.stream().anyMatch(row -> isSame(row, line)))
          .map(line -> new Row(line.metric, line.key, -line.amount, line.time))
          .forEach(negated -> {
            changes.add(negated);
            sourceOfRow.put(negated, log);
          });
      undone.add(log);
      log.lines.clear();
      log.ids.clear();
    }
  }

  @SuppressWarnings("ReferenceEquality") // Two lines can be equal.
  private static boolean isSame(Row one, Row other) {
    return one == other;
  }

  private void deleteKeys() {
    boolean byPrefix = random.nextBoolean();
    boolean ofClicks = random.nextBoolean();
    String text = byPrefix ? key().substring(0, 1) : key();
    shop.run(
        "key delete --namespace shop --yes "
            + (ofClicks ? "--metric clicks " : "")
            + (byPrefix ? "--prefix " : "")
            + text);
    changes.add(
        new Deletion(
            row -> row.key.startsWith(text) && (!ofClicks || row.metric.equals("clicks"))));
    KEYS.stream().filter(key -> key.startsWith(text)).forEach(deleted::add);
    identified.removeIf(event -> event.getKey().toStringUtf8().startsWith(text));
  }

  private void sometimesBackUp() {
    if (random.nextInt(3) == 0) {
      backUp();
    }
  }

  private void backUp() {
    backup = "~/backup-" + names++;
    backedUp = changes.size();
    isBackupRecovered = false;
    undone.clear();
    isIncremental = random.nextBoolean();
    shop.run("backup --to " + backup + (isIncremental ? " --incremental" : ""));
  }

  /** Restores into a new cluster, which may partition the keys differently. */
  private void restoreElsewhere(BiConsumer<ArchivedShop, String> recovery) throws IOException {
    try (ArchivedShop other =
        new ArchivedShop(directory, 1 << random.nextInt(4), StorageFormat.LATEST)) {
      boolean renames = !isIncremental && random.nextBoolean();
      other.run(
          renames
              ? "snapshot restore " + backup + "/shop.tally --namespace copy"
              : "restore --namespace shop " + backup);
      recovery.accept(other, renames ? "copy" : "shop");
    }
  }

  /** The end precedes every deletion and undo, so only rows of other sources are recovered. */
  private void recoverAPeriod(ArchivedShop cluster, String namespace) {
    Instant end = time();
    List<Change> kept = new ArrayList<>(changes.subList(0, backedUp));
    changes.stream()
        .skip(backedUp)
        .filter(change -> change instanceof Row row && row.time.isBefore(end))
        .filter(row -> !undone.contains(sourceOfRow.get(row)))
        .forEach(kept::add);
    for (int attempt = 0; attempt < 2; attempt++) {
      cluster.run("replay ~/lake --delete-keys --namespace " + namespace + " --end " + end);
      check(cluster, namespace, fold(kept));
    }
  }

  /** Interrupts a replay at one of the last files. */
  private void replayPartly(ArchivedShop cluster, String replay) {
    try {
      List<Path> files = shop.files("lake", ".parquet");
      Path missing = files.get(files.size() - 1 - random.nextInt(Math.min(3, files.size())));
      Path hidden = Files.move(missing, directory.resolve("hidden"));
      cluster.attempt(replay);
      Files.move(hidden, missing);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void recover(ArchivedShop cluster, String namespace) {
    String replay = "replay ~/lake --delete-keys --namespace " + namespace;
    replayPartly(cluster, replay);
    cluster.run(replay);
    check(cluster, namespace, fold(changes));

    for (Source source : sources) {
      if (!source.lines.isEmpty()) {
        assertThat(cluster.run(importOf(source, namespace)).out())
            .as(source.name)
            .startsWith("recorded 0,");
      }
    }
    if (!identified.isEmpty()) {
      cluster.record(namespace, identified);
    }
    assertThat(cluster.run(replay + " --with-sources").out()).startsWith("recorded 0,");
    check(cluster, namespace, fold(changes));
  }

  private static List<Row> fold(List<Change> changes) {
    List<Row> rows = new ArrayList<>();
    for (Change change : changes) {
      if (change instanceof Deletion deletion) {
        rows.removeIf(deletion.matches);
      } else {
        rows.add((Row) change);
      }
    }
    return rows;
  }

  private static long count(List<Row> rows, String metric, String key, Predicate<Row> isInWindow) {
    LongStream amounts =
        rows.stream()
            .filter(row -> row.metric.equals(metric) && row.key.equals(key))
            .filter(isInWindow)
            .mapToLong(Row::amount);
    return metric.equals("best") ? amounts.max().orElse(0) : amounts.sum();
  }

  /** Compares all time, and hours that the rows of a wrong clock must not expire. */
  private void check(ArchivedShop cluster, String namespace, List<Row> rows) {
    for (String metric : METRICS) {
      assertThat(cluster.counts(namespace, metric, WindowSelector.getDefaultInstance(), KEYS))
          .as("%s of %s", metric, namespace)
          .isEqualTo(KEYS.stream().map(key -> count(rows, metric, key, row -> true)).toList());
      for (Instant hour :
          IntStream.range(0, HOURS).mapToObj(i -> start.plusSeconds(3600L * i)).toList()) {
        WindowSelector window =
            WindowSelector.newBuilder()
                .setWindow(Window.WINDOW_HOUR)
                .setTime(Timestamp.newBuilder().setSeconds(hour.getEpochSecond()))
                .build();
        Predicate<Row> isInHour = row -> row.time.truncatedTo(ChronoUnit.HOURS).equals(hour);
        assertThat(cluster.counts(namespace, metric, window, KEYS))
            .as("%s of %s at %s", metric, namespace, hour)
            .isEqualTo(KEYS.stream().map(key -> count(rows, metric, key, isInHour)).toList());
      }
    }
  }
}
