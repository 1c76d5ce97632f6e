package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;

import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.event.EventQuery;

/** Threshold rules with label filters. */
final class FilteredRulesTest {

  private static final long MINUTE = 60_000;
  private static final long WEEK = 7 * 24 * 60 * MINUTE;
  private static final String WHERE = "country in (DE,none),device!=phone";

  /**
   * The oracle has unfiltered rules, counts non-matching increments under another metric, and never
   * flushes.
   */
  @Property(tries = 15)
  void aRuleFiresAsIfOnlyMatchingIncrementsWereCounted(@ForAll long seed) {
    Random random = new Random(seed);
    FlushingEngine flushing = new FlushingEngine(seed);
    RangeEngine oracle = new RangeEngine(FlushingEngine.RANGE);
    flushing.apply(FlushingEngine.withHistory(defined(1, List.of())));
    oracle.apply(defined(1, List.of()));
    for (int i = 0; i < 60; i++) {
      // Add the rules when counts already exist.
      if (i == 5) {
        flushing.apply(defined(2, rules().stream().map(FilteredRulesTest::filtered).toList()));
        oracle.apply(defined(2, rules()));
      }
      long now = NOON + i / 15 * WEEK + MINUTE * 3 * (i % 15);
      Batches all = Batches.batch().acceptedAt(now);
      Batches split = Batches.batch().acceptedAt(now);
      for (int row = i < 45 ? 12 : 50; row > 0; row--) {
        String key = "k" + random.nextInt(3);
        String country = List.of("DE", "FR", "").get(random.nextInt(3));
        String device = random.nextInt(3) == 0 ? "phone" : "desk";
        long delta = random.nextInt(4) == 0 ? -2 : 2;
        long time = now - (random.nextInt(6) == 0 ? random.nextInt(90) * MINUTE : 0);
        boolean passes = !country.equals("FR") && !device.equals("phone");
        all.row("sales", key, delta, time).labels("country", country, "device", device);
        split.row(passes ? "sales" : "other", key, delta, time);
      }
      flushing.apply(all.entry());
      oracle.apply(split.entry());
      flushing.step();
    }

    assertThat(fired(flushing.engine))
        .allSatisfy(event -> assertThat(EventText.fields(event)).containsEntry("where", WHERE));
    assertThat(described(flushing.engine)).isEqualTo(described(oracle)).isNotEmpty();
  }

  @Test
  void onlyAKeysFirstMatchingIncrementAfterAFlushReadsFiles() {
    FlushingEngine flushing = new FlushingEngine(1);
    flushing.apply(
        FlushingEngine.withHistory(
            defined(1, List.of(filtered(rule("day").setWindow(Window.WINDOW_DAY).build())))));
    flushing.apply(sale("a", "DE"));
    flushing.apply(sale("b", "DE"));
    flushing.flush();
    flushing.apply(sale("a", "DE"));

    flushing.files.setUnavailable(true);
    for (int i = 0; i < 6; i++) {
      flushing.apply(sale("a", "DE"));
      flushing.apply(sale("b", "FR"));
    }

    assertThat(fired(flushing.engine))
        .singleElement()
        .satisfies(event -> assertThat(event.getThresholdExceeded().getCount()).isEqualTo(8));
  }

  private static JournalEntry sale(String key, String country) {
    return Batches.batch().row("sales", key, 1, NOON).labels("country", country).entry();
  }

  private static List<ThresholdRule> rules() {
    return List.of(
        rule("hour").setWindow(Window.WINDOW_HOUR).setRearmBelow(5).build(),
        rule("all").setWindow(Window.WINDOW_ALL).setLimit(30).build(),
        rule("span").setSpanMillis(50 * MINUTE).setLimit(4).build(),
        rule("usual").setWindow(Window.WINDOW_HOUR).setAboveUsual(1).build());
  }

  private static ThresholdRule.Builder rule(String name) {
    return ThresholdRule.newBuilder().setName(name).setMetric("sales").setLimit(8);
  }

  private static ThresholdRule filtered(ThresholdRule rule) {
    return rule.toBuilder().addAllWhere(FilterText.parse(WHERE)).build();
  }

  private static JournalEntry defined(int revision, List<ThresholdRule> rules) {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder().setRevision(revision).addAllRules(rules);
    definition.addMetricsBuilder().setName("sales").addLabels("country").addLabels("device");
    return Rows.defined(definition);
  }

  private static List<Event> fired(RangeEngine engine) {
    return engine
        .reads()
        .events(new EventQuery(0, 0, "", Set.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED), 0, 1_000))
        .events();
  }

  private static List<String> described(RangeEngine engine) {
    return fired(engine).stream()
        .map(event ->
            event.getKey().toStringUtf8() + event.getThresholdExceeded().toBuilder().clearWhere())
        .toList();
  }
}
