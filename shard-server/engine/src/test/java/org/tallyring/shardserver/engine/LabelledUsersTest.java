package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.Scans.Breakdown;
import org.tallyring.shardserver.engine.snapshot.StateDifference;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Labels of distinct metrics. */
final class LabelledUsersTest {

  private static final long HOUR = 3_600_000;
  private static final byte[] ALL_KEYS = {};
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final Interval HOURS = new Interval(WindowLevel.HOUR, NOON, NOON + 24 * HOUR);

  @Property(tries = 12)
  void estimatesAreWithinTheirErrorAndDoNotDependOnFlushesOrRestores(@ForAll long seed) {
    Random random = new Random(seed);
    FlushingEngine flushing = new FlushingEngine(seed);
    RangeEngine plain =
        new RangeEngine(FlushingEngine.RANGE, HistoryFiles.NONE, StorageFormat.INITIAL);
    Map<String, Set<String>> users = new HashMap<>();
    int population = random.nextBoolean() ? 30 : 3_000;
    int switchesFormat = random.nextInt(10);
    flushing.apply(defined(1, 8));
    plain.apply(defined(1, 8));
    for (int i = 0; i < 24; i++) {
      Batches batch = Batches.batch().acceptedAt(NOON + i * HOUR);
      for (int row = random.nextInt(700); row >= 0; row--) {
        String user = random.nextInt(9) == 0 ? "" : "u" + random.nextInt(population);
        String country = "c" + random.nextInt(3);
        long delta = random.nextInt(9) == 0 ? -1 : 1;
        batch
            .row(
                "people", "k" + random.nextInt(4), user, delta, NOON + random.nextInt(i + 1) * HOUR)
            .labels("country", country, "device", "d" + random.nextInt(2))
            .eventId(i + "-" + row);
        if (!user.isEmpty() && delta > 0) {
          users.computeIfAbsent(country, none -> new HashSet<>()).add(user);
        }
        if (random.nextInt(20) == 0) {
          // Dropping a duplicate moves later rows, which must still find their users.
          batch.row("people", "k0", "once", -1, NOON).eventId("duplicate");
        }
      }
      JournalEntry entry =
          i == switchesFormat ? FlushingEngine.withHistory(batch.entry()) : batch.entry();
      flushing.apply(entry);
      plain.apply(entry);
      if (i == 2) {
        flushing.engine =
            RangeEngine.restore(
                FlushingEngine.RANGE, flushing.engine.snapshots().write(4096), flushing.files);
      }
      if (i > switchesFormat) {
        flushing.step();
      }
    }

    assertThat(
            flushing
                .engine
                .snapshots()
                .differencesOf(plain.snapshots().write(1 << 20), 1 << 20, 5)
                .count())
        .isZero();
    for (Interval time : List.of(ALL, HOURS)) {
      Breakdown found = countries(flushing.engine, time);
      assertThat(found).isEqualTo(countries(plain, time));
      assertThat(found.unknown()).isZero();
      assertThat(found.counts()).containsOnlyKeys(users.keySet());
      // Five standard errors of 256 registers.
      users.forEach((country, exact) ->
          assertThat(found.counts().get(country))
              .isCloseTo(exact.size(), Percentage.withPercentage(33)));
      assertThat(Scans.of(flushing.engine).best(UID, "people", time, Map.of("device", "d1"), 9))
          .isEqualTo(Scans.of(plain).best(UID, "people", time, Map.of("device", "d1"), 9));
    }
  }

  @Test
  void aUserCountsOncePerValueAndOnceInTheTotal() {
    RangeEngine engine = started();
    engine.apply(visit("/", "ann", "DE"));
    engine.apply(visit("/shop", "ann", "DE"));
    engine.apply(visit("/", "ann", "FR"));
    engine.apply(visit("/", "bob", "FR"));
    engine.apply(visit("/", "", "IT"));

    assertThat(countries(engine, ALL)).isEqualTo(new Breakdown(Map.of("DE", 1L, "FR", 2L), 0));
    assertThat(Scans.of(engine).total(UID, "people", ALL)).hasValue(2);

    engine.apply(defined(2, 10));
    engine.apply(visit("/", "eve", "DE"));
    assertThat(countries(RangeEngine.restore(0, engine.snapshots().write(4096)), ALL).counts())
        .as("another precision starts empty")
        .isEqualTo(Map.of("DE", 1L));
  }

  @Test
  void verificationDetectsAUserUnderADifferentLabelValue() {
    RangeEngine one = started();
    RangeEngine other = started();
    one.apply(visit("/", "ann", "DE"));
    one.apply(visit("/", "bob", "FR"));
    other.apply(visit("/", "ann", "DE"));
    other.apply(visit("/", "bob", "FR"));
    one.apply(visit("/", "ann", "FR"));
    other.apply(visit("/", "ann", "DE"));

    assertThat(one.snapshots().differencesOf(other.snapshots().write(1 << 20), 1 << 20, 5).first())
        .extracting(StateDifference::what)
        .containsExactly("labelled_cells");
  }

  @Test
  void aNewLabelSetOfKnownValuesIsANewCounter() {
    RangeEngine engine = started();
    engine.apply(visit("/", "ann", "DE"));
    engine.apply(visit("/shop", "ann", "FR"));
    Batches next =
        Batches.batch()
            .row("people", "/", "bob", 1, NOON)
            .labels("country", "DE")
            .row("people", "/", "bob", 1, NOON)
            .labels("country", "FR");

    assertThat(
            engine
                .dryRun()
                .rowsOfNewCounters(
                    defined(1, 8).getNamespaceDefined().getDefinition(),
                    Batches.columns(next.accepted())))
        .containsExactly(1);
  }

  private static RangeEngine started() {
    RangeEngine engine = new RangeEngine(0);
    engine.apply(FlushingEngine.withHistory(defined(1, 8)));
    return engine;
  }

  private static JournalEntry visit(String page, String user, String country) {
    return Batches.batch().row("people", page, user, 1, NOON).labels("country", country).entry();
  }

  private static Breakdown countries(RangeEngine engine, Interval time) {
    return Scans.of(engine).breakdown(UID, "people", time, "country", Map.of(), ALL_KEYS);
  }

  private static JournalEntry defined(int revision, int log2Registers) {
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setRevision(revision);
    definition
        .addMetricsBuilder()
        .setName("people")
        .addLabels("country")
        .addLabels("device")
        .getDistinctBuilder()
        .setLog2Registers(log2Registers);
    return Rows.defined(definition);
  }
}
