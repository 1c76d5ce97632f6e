package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.UID;
import static org.tallyring.shardserver.engine.ModelCounts.DAY;

import com.google.common.collect.ImmutableList;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.SourceReset;
import org.tallyring.proto.internal.v1.TimeReturned;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecoveredOrigins;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.ModelCounts.Hit;
import org.tallyring.shardserver.engine.apply.HistoryDiscards;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.engine.bucket.BucketWalk;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Runs random sequences of all namespace operations on ranges that flush, evict and crash, and
 * compares counts, duplicates and expiries with {@link ModelCounts}. Add each new operation to
 * {@link Run#operations}. The seed is fixed, and {@code -Djqwik.tries.default=1000} explores more
 * runs. Retries of requests pass through a whole shard, so {@code RetryModelTest} covers them.
 */
class AllOperationsModelTest {

  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long LATENESS = 5 * MINUTE;

  /** Time moves in minutes, so no retry falls into the 16 s by which an id may expire late. */
  private static final long HORIZON = 3 * DAY + 30_000;

  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final long RIGHT_JUMP = 4 * DAY;
  private static final int KEYS = 14;
  private static final int STEPS = 120;

  /** The first two swap between all strategies. The others have, or will get, a label. */
  private static final ImmutableList<String> METRICS = ImmutableList.of("a", "b", "sales", "users");

  @Property
  void everyMixOfOperationsMatchesTheModel(@ForAll long seed) {
    new Run(seed).run();
  }

  /** Restores copies of a keyless id that have different times, with a flush between them. */
  @Example
  void aFlushDuringARestoreDoesNotDecideWhichCopyOfAnIdStays() {
    new Run(-106978).run();
  }

  /** Redefines the namespace while a key has only attributes, and then sends it an old row. */
  @Example
  void aDefinitionDoesNotPostponeTheExpiryOfAKeyWithAttributes() {
    new Run(4248470).run();
  }

  private static final class Run {
    private final Random random;
    private final ViewChecks views;
    private final ModelCounts model = new ModelCounts();
    private final ModelAttributes attributes = new ModelAttributes();
    private final NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setLatenessMillis(LATENESS)
            .addAllAttributes(ModelAttributes.NAMES)
            .setEventIdHorizonMillis(HORIZON);

    /** Events by id. Several keys share one, as the items of an order do. */
    private final List<Hit> events = new ArrayList<>();

    /** The events from before a discard of ids. A restore can bring back other ranges' copies. */
    private final List<Hit> beforeDiscard = new ArrayList<>();

    /** Imported files by part, and the parts that can be undone. */
    private final Map<String, List<Hit>> files = new LinkedHashMap<>();

    private final Set<String> undoable = new TreeSet<>();

    /** Metrics whose counts may be estimates, because of a swap or a discard. */
    private final Set<String> inexact = new HashSet<>();

    private ModelCluster cluster;
    private long now = Batches.NOON;
    private int lastId;
    private int wrongJumps;

    /** Whether keys may lack a tracked activity, which lets them outlive their TTL. */
    private boolean hadHeavyHitters;

    /** Whether a restore may have started the TTL of keys at the watermark of a wrong clock. */
    private boolean hasLateTtlStart;

    private final List<Runnable> operations =
        List.of(
            this::write,
            this::write,
            this::write,
            this::write,
            this::writeWithAge,
            this::advanceEventTime,
            this::passTime,
            this::passTime,
            this::stepClock,
            this::importFile,
            this::recoverFile,
            this::undo,
            this::deleteKeys,
            this::deleteFromMetric,
            this::setAttributes,
            this::setAttributes,
            this::swap,
            this::swapWhenFull,
            this::changeTtl,
            this::changeMetric,
            this::flush,
            this::discard,
            this::restore);

    Run(long seed) {
      random = new Random(seed);
      views = new ViewChecks(seed);
      cluster = new ModelCluster(1 << random.nextInt(2), StorageFormat.LATEST, seed);
      cluster.evict(pick(List.of(FlushingEngine.Eviction.values())));
      METRICS.forEach(name -> definition.addMetricsBuilder().setName(name));
      metric("users").setDistinct(Distinct.getDefaultInstance());
      metric("sales").setSampled(true);
      metric("a").setWhenFull(WhenFull.WHEN_FULL_HEAVY_HITTERS);
      if (random.nextBoolean()) {
        metric("users").addLabels("country");
      }
      definition
          .addRulesBuilder()
          .setName("popular")
          .setMetric("users")
          .setWindow(Window.WINDOW_DAY)
          .setLimit(2);
      definition
          .addRulesBuilder()
          .setName("busy")
          .setMetric("sales")
          .setSpanMillis(HOUR)
          .setLimit(3);
      definition
          .addRulesBuilder()
          .setName("daily")
          .setMetric("sales")
          .setWindow(Window.WINDOW_DAY)
          .setLimit(4);
      definition
          .addRulesBuilder()
          .setName("doubled")
          .setMetric("sales")
          .setWindow(Window.WINDOW_DAY)
          .setAbovePercent(200)
          .setRecovery(true);
    }

    void run() {
      define();
      for (int step = 0; step < STEPS; step++) {
        pick(operations).run();
        views.check(cluster, definition, now);
        attributes.check(cluster, random);
        cluster.owner(random.nextInt(cluster.ranges())).step();
        IntStream.range(0, cluster.ranges())
            .forEach(id -> BucketWalk.check(cluster.owner(id).engine));
        check(key());
      }
      IntStream.range(0, KEYS).forEach(i -> check("k" + i));
      cluster.assertOwnersEqualReplicas();
      cluster.assertBackupsRestore();
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private String key() {
      return "k" + random.nextInt(KEYS);
    }

    private MetricDefinition.Builder metric(String name) {
      return definition.getMetricsBuilder(METRICS.indexOf(name));
    }

    private void passTime() {
      now += pick(List.of(MINUTE, 20 * MINUTE, 5 * HOUR, DAY, 4 * DAY));
    }

    /**
     * Steps the clock ahead, or ends such a step: it is confirmed, undone, or repaired too late.
     */
    private void stepClock() {
      long lead = cluster.unconfirmedMillis;
      if (lead == 0) {
        // No run reaches the time of a wrong jump, of which a sliding window retains no hits.
        cluster.unconfirmedMillis = random.nextInt(3) == 0 ? RIGHT_JUMP : 600 * DAY * ++wrongJumps;
        now += cluster.unconfirmedMillis;
        return;
      }
      cluster.unconfirmedMillis = 0;
      if (lead == RIGHT_JUMP) {
        return;
      }
      boolean repair = random.nextInt(3) == 0;
      if (repair) {
        write();
        // Ids from before a repair have expired, or are retained for up to twice the horizon.
        events.clear();
      }
      now -= lead;
      cluster.applyEverywhere(
          JournalEntry.newBuilder()
              .setTimeReturned(TimeReturned.newBuilder().setMillis(now).setRepair(repair))
              .build(),
          now);
      // Admission would reject these rows now.
      events.removeIf(hit -> hit.timeMillis > now);
      files.values().removeIf(rows -> rows.get(0).timeMillis > now);
      undoable.retainAll(files.keySet());
      if (hadHeavyHitters) {
        // Their keys count as active at the watermark, which has returned.
        model.activeDays.replaceAll((key, day) -> Math.min(day, now / DAY));
      }
      if (repair) {
        define();
      }
    }

    private Hit draw(String metric, String id, long maxAge) {
      String country = metric(metric).getLabelsCount() == 0 ? "" : pick(List.of("DE", "FR", ""));
      return new Hit(
          metric, key(), now - random.nextLong(maxAge), 1 + random.nextInt(3), country, id);
    }

    private void write() {
      long maxAge = pick(List.of(1L, 30 * MINUTE, 2 * DAY, 12 * DAY));
      List<Hit> hits = new ArrayList<>();
      for (int i = random.nextInt(8); i >= 0; i--) {
        events.add(draw(pick(METRICS), "order-" + lastId++, maxAge));
        Hit event = pick(events.subList(Math.max(0, events.size() - 30), events.size()));
        hits.add(event);
        hits.add(
            new Hit(event.metric, key(), event.timeMillis, event.delta, event.country, event.id));
        hits.add(draw(pick(METRICS), "", maxAge));
      }
      send(hits, null, false, hit -> model.add(hit, now, HORIZON + cluster.unconfirmedMillis));
    }

    /** Sends hits without event times, in batches that have waited at the producer. */
    private void writeWithAge() {
      int age = (int) random.nextLong(2 * DAY);
      Hit drawn = draw(pick(METRICS), "", 1);
      Hit hit = new Hit(drawn.metric, drawn.key, now - age, drawn.delta, drawn.country, "");
      AcceptedBatch timed =
          Batches.batch()
              .acceptedAt(now)
              .row(hit.metric, hit.key, "u" + hit.delta, hit.delta, hit.timeMillis)
              .labels("country", hit.country)
              .accepted();
      AcceptedBatch untimed =
          Batches.changed(
              timed,
              message ->
                  message
                      .clearBaseTimeMillis()
                      .clearTimeOffsetsMillis()
                      .addSampleWeights(isSampled(hit) ? 2 : 1));
      model.add(hit, now, HORIZON + cluster.unconfirmedMillis);
      record(
          cluster.rangeOf(hit.key),
          untimed.toBuilder().setAgeMillis(age).build(),
          List.of(),
          Set.of());
    }

    /** Journals the empty batch that a rejection for memory leaves. */
    private void advanceEventTime() {
      AcceptedBatch empty =
          Batches.changed(
              Batches.batch().acceptedAt(now).accepted(),
              message ->
                  message
                      .clear()
                      .setNamespace(Batches.NAMESPACE)
                      .addMetrics(pick(METRICS))
                      .setBaseTimeMillis(now));
      record(random.nextInt(cluster.ranges()), empty, List.of(), Set.of());
    }

    /** Imports a new file, or one that was counted, in which case every row is a duplicate. */
    private void importFile() {
      if (!files.isEmpty() && random.nextBoolean()) {
        String part = pick(List.copyOf(files.keySet()));
        send(rowsOf(part), part, false, hit -> false);
        return;
      }
      String part = "file-" + now + "-" + random.nextInt();
      String metric = pick(METRICS);
      files.put(part, Stream.generate(() -> draw(metric, "", 5 * DAY)).limit(6).toList());
      if (metric(metric).hasSlidingWindow()
          || metric(metric).hasFixedWindow()
          || metric.equals("sales")) {
        undoable.add(part);
      }
      send(
          rowsOf(part),
          part,
          false,
          hit -> model.add(hit, now, HORIZON + cluster.unconfirmedMillis));
    }

    /** Recovers a file, twice, together with a row of a wrong clock. */
    private void recoverFile() {
      String part = "file-" + now + "-" + random.nextInt();
      String metric = pick(METRICS);
      List<Hit> hits = Stream.generate(() -> draw(metric, "", 5 * DAY)).limit(6).toList();
      files.put(part, hits);
      List<Hit> archived = new ArrayList<>(hits);
      archived.add(new Hit(metric, key(), now + 100_000 * DAY, 1, "", ""));
      SourceOrigin.Builder origin =
          SourceOrigin.newBuilder().setSource("import").setPart(part).setMetric(metric);
      if (random.nextBoolean()) {
        origin.setNamespace("other").setRangeCount(1);
      }
      Consumer<RecordBatch.Builder> asRecovered =
          batch -> {
            RecoveredOrigins.Builder recovered = batch.getRecoveredBuilder().addOrigins(origin);
            for (int row = 0; row < batch.getKeyLengthsCount(); row++) {
              long position =
                  batch.getSourceParts(0).getBasePosition() + batch.getPositionOffsets(row);
              recovered.addPositionsBuilder().setRow(row).setPosition(position);
            }
          };
      String inArchive = "archive-" + part;
      // Heavy hitters do not track the activity of every key, so the wrong time may have no effect.
      Predicate<Hit> counts =
          hit ->
              (hit.timeMillis > now && metric(metric).hasHeavyHitters())
                  ? model.counted.add(hit)
                  : model.add(hit, now, HORIZON);
      send(archived, inArchive, false, asRecovered, counts);
      send(archived, inArchive, false, asRecovered, hit -> false);
    }

    private List<Hit> rowsOf(String part) {
      return Objects.requireNonNull(files.get(part));
    }

    private void undo() {
      if (undoable.isEmpty()) {
        return;
      }
      String part = pick(List.copyOf(undoable));
      undoable.remove(part);
      send(rowsOf(part), part, true, model.counted::remove);
      files.remove(part);
      cluster.applyEverywhere(
          JournalEntry.newBuilder()
              .setSourceReset(
                  SourceReset.newBuilder().setNamespaceUid(UID).setSource("import").setPart(part))
              .build(),
          now);
    }

    private void send(List<Hit> hits, @Nullable String part, boolean undo, Predicate<Hit> counts) {
      send(hits, part, undo, batch -> {}, counts);
    }

    /** Sends one batch to each range, and compares its duplicates with the model's. */
    private void send(
        List<Hit> hits,
        @Nullable String part,
        boolean undo,
        Consumer<RecordBatch.Builder> change,
        Predicate<Hit> counts) {
      for (int range = 0; range < cluster.ranges(); range++) {
        Batches batch = Batches.batch().acceptedAt(now);
        List<Integer> duplicates = new ArrayList<>();
        Set<String> corrected = new HashSet<>();
        List<Double> weights = new ArrayList<>();
        int rows = 0;
        for (int position = 0; position < hits.size(); position++) {
          Hit hit = hits.get(position);
          if (cluster.rangeOf(hit.key) != range) {
            continue;
          }
          batch
              .row(
                  hit.metric,
                  hit.key,
                  "u" + hit.delta,
                  undo ? -hit.delta : hit.delta,
                  hit.timeMillis)
              .eventId(hit.id)
              .labels("country", hit.country);
          if (part != null) {
            batch.readFrom("import", part, position);
          }
          if (!counts.test(hit)) {
            duplicates.add(rows);
          } else if (hit.timeMillis + LATENESS + 15 * MINUTE < now && now - hit.timeMillis < HOUR) {
            corrected.add(hit.metric);
          }
          weights.add(isSampled(hit) ? 2.0 : 1.0);
          rows++;
        }
        if (rows > 0) {
          AcceptedBatch accepted =
              Batches.changed(
                  batch.accepted(),
                  message ->
                      message
                          .addAllSampleWeights(weights)
                          .getSourcePartsBuilderList()
                          .forEach(each -> each.setUndo(undo)));
          record(range, Batches.changed(accepted, change), duplicates, corrected);
        }
      }
    }

    private void record(
        int range, AcceptedBatch batch, List<Integer> duplicates, Set<String> corrected) {
      Map<String, Long> before = lateCorrections(range);
      long expiryDay = expiryDay(range);
      assertThat(cluster.record(range, batch)).as("duplicate rows").isEqualTo(duplicates);
      Map<String, Long> after = lateCorrections(range);
      for (String metric : corrected) {
        if (metric(metric).hasSlidingWindow()) {
          assertThat(after.getOrDefault(metric, 0L))
              .as("corrections, which invalidate cached spans")
              .isGreaterThan(before.getOrDefault(metric, 0L));
        }
      }
      checkExpiry(range, expiryDay);
    }

    private Map<String, Long> lateCorrections(int range) {
      return cluster.owner(range).engine.reads().publish(now, 3).lateCorrections().stream()
          .collect(Collectors.toMap(late -> late.metric(), late -> late.batches()));
    }

    private long expiryDay(int range) {
      long watermark = cluster.owner(range).engine.reads().expiryMillis(UID);
      return definition.hasKeyTtlMillis() && watermark > 0
          ? (watermark - definition.getKeyTtlMillis()) / DAY
          : 0;
    }

    /** An active key never expires, and an idle key expires when the expiry day advances. */
    private void checkExpiry(int range, long dayBefore) {
      long day = expiryDay(range);
      long confirmed = now - cluster.unconfirmedMillis;
      Interval hour = Interval.window(WindowLevel.HOUR, WindowLevel.HOUR.start(confirmed + HOUR));
      assertThat(cluster.owner(range).engine.reads().expiryMillis(UID))
          .isLessThanOrEqualTo(confirmed);
      assertThat(cluster.owner(range).engine.reads().kept(UID, "users", hour).keeps(hour))
          .as("the next confirmed hour is retained")
          .isTrue();
      for (Map.Entry<String, Long> active : new TreeMap<>(model.activeDays).entrySet()) {
        String key = active.getKey();
        if (cluster.rangeOf(key) != range) {
          continue;
        }
        boolean idle = day > dayBefore && active.getValue() < day;
        if (attributes.hasAny(key)) {
          // It loses its counts, and stays for its attributes.
          boolean expired =
              METRICS.stream()
                  .allMatch(metric ->
                      cluster.engineOf(key).reads().count(UID, metric, ALL, Batches.bytes(key))
                          == 0);
          assertThat(idle && !expired && !hadHeavyHitters && !hasLateTtlStart)
              .as("the counts of %s outlive its TTL", key)
              .isFalse();
          if (idle && expired) {
            model.delete(key::equals);
          }
        } else if (cluster.holds(key)) {
          assertThat(idle && !hadHeavyHitters && !hasLateTtlStart)
              .as("%s outlives its TTL", key)
              .isFalse();
        } else {
          assertThat(idle || !model.hasCounts(key))
              .as("%s was idle before it expired", key)
              .isTrue();
          model.delete(key::equals);
        }
      }
      attributes.dropVersionsOfExpiredKeys(cluster, day > dayBefore);
    }

    private void setAttributes() {
      attributes.set(
          cluster, Stream.generate(this::key).limit(1 + random.nextInt(6)).toList(), random, now);
    }

    private void define() {
      define(() -> {});
    }

    private void define(Runnable change) {
      long[] days = IntStream.range(0, cluster.ranges()).mapToLong(this::expiryDay).toArray();
      change.run();
      definition.setRevision(definition.getRevision() + 1);
      cluster.applyEverywhere(Rows.defined(definition), now);
      IntStream.range(0, cluster.ranges()).forEach(range -> checkExpiry(range, days[range]));
    }

    private void deleteKeys() {
      String named = key();
      boolean asPrefix = random.nextInt(3) == 0;
      cluster.applyEverywhere(Rows.deleted(now, named, asPrefix), now);
      Predicate<String> deleted = key -> asPrefix ? key.startsWith(named) : key.equals(named);
      model.delete(deleted);
      attributes.delete(deleted);
    }

    private void deleteFromMetric() {
      String metric = pick(METRICS);
      String named = random.nextInt(3) == 0 ? "k" : key();
      cluster.applyEverywhere(Rows.deletedFrom(metric, now, named, true), now);
      model.counted.removeIf(hit -> hit.metric.equals(metric) && hit.key.startsWith(named));
      // A key that only heavy hitters held has left the namespace.
      model.activeDays.keySet().removeIf(key -> !model.hasCounts(key) && !cluster.holds(key));
    }

    private void swap() {
      MetricDefinition.Builder metric = metric(pick(METRICS.subList(0, 3)));
      if (metric.getWhenFullValue() != 0 && random.nextInt(3) > 0) {
        return;
      }
      MetricDefinition before = metric.build();
      metric.clearWhenFull();
      switch (metric.getName().equals("sales") ? 0 : random.nextInt(7)) {
        case 0, 1 -> {
          long bucket = pick(List.of(10_000L, MINUTE, 15 * MINUTE));
          long horizon = bucket <= MINUTE && random.nextBoolean() ? HOUR : 0;
          metric.setFixedWindow(
              FixedWindow.newBuilder().setBucketMillis(bucket).setHorizonMillis(horizon));
        }
        case 2 -> metric.setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(HOUR));
        case 3 -> metric.setMorris(Morris.getDefaultInstance());
        case 4 -> metric.setDistinct(Distinct.getDefaultInstance());
        default ->
            metric.setHeavyHitters(
                HeavyHitters.newBuilder().setMaxMapSize(32 << random.nextInt(2)));
      }
      if (before.hasDistinct() != metric.hasDistinct()) {
        model.clear(metric.getName());
      }
      // The way back from an automatic swap empties closed sketches, with an error bound.
      if (metric.hasMorris() || (before.hasHeavyHitters() && before.getWhenFullValue() != 0)) {
        inexact.add(metric.getName());
      }
      if (before.getStrategyCase() != metric.getStrategyCase()
          && !metric.getName().equals("sales")) {
        undoable.removeIf(part -> rowsOf(part).get(0).metric.equals(metric.getName()));
      }
      hadHeavyHitters |= metric.hasHeavyHitters();
      define();
    }

    private void changeTtl() {
      define(() -> {
        if (random.nextInt(4) == 0) {
          definition.clearKeyTtlMillis();
        } else {
          if (!definition.hasKeyTtlMillis()) {
            // A key exists without counts if it has had attributes.
            IntStream.range(0, KEYS)
                .mapToObj(i -> "k" + i)
                .filter(cluster::holds)
                .forEach(key -> model.activeDays.putIfAbsent(key, now / DAY));
            model.markAllActive(now);
          }
          definition.setKeyTtlMillis(pick(List.of(DAY, 3 * DAY, 20 * DAY)));
        }
      });
    }

    private void swapWhenFull() {
      if (Namespaces.swapsWhenFull(metric("a").build())) {
        metric("a").getHeavyHittersBuilder().setMaxMapSize(32);
        hadHeavyHitters = true;
        define();
      }
    }

    /** With weight 2, an amount of 2 has the variance 2. */
    private static boolean isSampled(Hit hit) {
      return hit.metric.equals("sales") && hit.delta == 2;
    }

    /** Adds a label, changes retention, or deletes a metric and creates it again. */
    private void changeMetric() {
      if (metric("sales").getLabelsCount() == 0) {
        metric("sales").addLabels("country");
      } else if (metric("users").getLabelsCount() == 0) {
        metric("users").addLabels("country");
      } else if (random.nextBoolean()) {
        definition.getRetentionBuilder().setHourMillis(pick(List.of(2 * DAY, 40 * DAY)));
      } else {
        definition.putDeletedMetrics("b", definition.getDeletedMetricsOrDefault("b", 0) + 1);
        model.clear("b");
        files.values().removeIf(rows -> rows.get(0).metric.equals("b"));
        undoable.retainAll(files.keySet());
      }
      define();
    }

    private void flush() {
      cluster.owner(random.nextInt(cluster.ranges())).flush();
    }

    /** Damages a file, flushes around it, and discards its contents. */
    private void discard() {
      int range = random.nextInt(cluster.ranges());
      FlushingEngine owner = cluster.owner(range);
      if (random.nextInt(3) > 0 || owner.engine.history().files().isEmpty()) {
        return;
      }
      long file = pick(List.copyOf(owner.engine.history().files()));
      // The model cannot lose a whole namespace. EvictedNamespacesTest covers that.
      if (owner.engine.history().storedParts().get().stream()
          .anyMatch(part -> part.file() == file && part.kind() == StoredPart.Kind.RECORD)) {
        return;
      }
      owner.files.damage(file);
      owner.flush();
      List<StoredPart> lost =
          owner.engine.history().storedParts().get().stream()
              .filter(part -> part.file() == file)
              .toList();
      cluster.apply(
          range,
          JournalEntry.newBuilder().setHistoryDiscarded(HistoryDiscards.entryFor(lost)).build(),
          now);
      assertThat(owner.engine.history().files()).doesNotContain(file);
      owner.flush();
      for (StoredPart part : lost) {
        inexact.add(part.metric());
        if (part.kind() == StoredPart.Kind.EVENT_IDS && wrongJumps > 0) {
          // The model does not know the times that ids have after a return.
          events.clear();
        } else if (part.kind() == StoredPart.Kind.EVENT_IDS) {
          model.forgetIds(key -> cluster.rangeOf(key) == range, part.endMillis());
          beforeDiscard.addAll(events);
        }
      }
      now += MINUTE;
    }

    private void restore() {
      if (random.nextBoolean()) {
        return;
      }
      cluster.assertOwnersEqualReplicas();
      if (!definition.hasKeyTtlMillis() && random.nextBoolean()) {
        definition.setKeyTtlMillis(DAY);
        hasLateTtlStart |= wrongJumps > 0;
        model.markAllActive(now);
      }
      cluster = cluster.restored(1 << random.nextInt(3), definition, now);
      events.removeAll(beforeDiscard);
      undoable.clear();
      if (random.nextBoolean()) {
        changeTtl();
      }
    }

    private void check(String key) {
      RangeEngine engine = cluster.engineOf(key);
      for (String metric : METRICS) {
        for (Interval time :
            List.of(
                ALL,
                span(WindowLevel.DAY, 14 * DAY),
                span(WindowLevel.HOUR, 2 * DAY),
                span(WindowLevel.HOUR, HOUR))) {
          CountQuality quality = engine.reads().quality(UID, metric, time);
          if (engine.reads().kept(UID, metric, time).keeps(time)
              && (time.equals(ALL) || quality.sinceMillis() == CountQuality.NOTHING_MISSING)) {
            check(engine, metric, key, time, quality);
          }
        }
      }
    }

    private void check(
        RangeEngine engine, String metric, String key, Interval time, CountQuality quality) {
      boolean ofUsers = metric(metric).hasDistinct();
      long expected = model.count(metric, ofUsers, key, time, hit -> true);
      long count = engine.reads().count(UID, metric, time, Batches.bytes(key));
      long deferred =
          cluster
              .owner(cluster.rangeOf(key))
              .deferred(same -> same.reads().count(UID, metric, time, Batches.bytes(key)));
      assertThat(deferred).as("the count without a read on the writer").isEqualTo(count);
      if (!inexact.contains(metric) || (quality.maxError() == 0 && quality.standardError() == 0)) {
        assertThat(count).as("%s of %s in %s", metric, key, time).isEqualTo(expected);
        String variance = Sampling.digitMetric(metric, 0);
        if (metric(metric).getSampled()
            && engine.reads().quality(UID, variance, time).equals(CountQuality.EXACT)) {
          assertThat(engine.reads().count(UID, variance, time, Batches.bytes(key)))
              .as("the variance of %s in %s", key, time)
              .isEqualTo(model.count(metric, false, key, time, Run::isSampled));
        }
        if (metric(metric).getLabelsCount() > 0) {
          assertThat(
                  Scans.of(engine)
                      .breakdown(UID, metric, time, "country", Map.of(), Batches.bytes(key))
                      .counts()
                      .getOrDefault("DE", 0L))
              .as("%s of %s from DE in %s", metric, key, time)
              .isEqualTo(model.count(metric, ofUsers, key, time, hit -> hit.country.equals("DE")));
        }
      } else if (quality.standardError() == 0) {
        assertThat(Math.abs(count - expected)).isLessThanOrEqualTo(quality.maxError());
      } else if (quality.maxError() == 0 && expected == 0) {
        assertThat(count).as("the estimate for a key without increments").isZero();
      }
    }

    private Interval span(WindowLevel level, long maxLength) {
      long end = level.end(level.start(now - random.nextLong(maxLength / 4)));
      return new Interval(
          level, BucketWidth.MINUTE, level.start(end - 1 - random.nextLong(maxLength)), end);
    }
  }
}
