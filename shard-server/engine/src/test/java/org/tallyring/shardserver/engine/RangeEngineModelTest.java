package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.query.PublishedRanking;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.topology.window.WindowKey;

/**
 * Compares the engine with a reference model ({@link NaiveEngine}) on random journals ({@link
 * ModelHistory}). On failure jqwik reports {@code seed}, which fully determines the journal.
 *
 * <p>A build runs 30 tries per property. {@code -Djqwik.tries.default=10000} runs more. {@code
 * -Djqwik.reporting.onlyfailures=false} also prints jqwik's own seed, from which the journals'
 * seeds derive, on success.
 *
 * <p>{@link EventsModelTest} covers events and thresholds.
 */
class RangeEngineModelTest {

  private static final int RANGE = 3;
  private static final int K = 5;

  @Property
  void everyResultMatchesTheModelAcrossSnapshots(@ForAll long seed) {
    ModelHistory history = new ModelHistory(seed);
    NaiveEngine model = new NaiveEngine();
    RangeEngine engine = new RangeEngine(RANGE);
    for (int i = 0; i < 60; i++) {
      JournalEntry entry = history.next();
      model.apply(entry);
      engine.apply(entry);
      assertSameDuplicates(engine, model);
      if (history.random.nextInt(8) == 0) {
        new ModelQueries(engine, model, history).checkRandomQueries(4);
      }
      if (history.random.nextInt(8) == 0) {
        engine =
            RangeEngine.restore(RANGE, engine.snapshots().write(4096 << history.random.nextInt(8)));
        new ModelQueries(engine, model, history).checkRandomQueries(4);
      }
    }
    ModelQueries queries = new ModelQueries(engine, model, history);
    queries.checkAll();
    queries.checkRandomQueries(20);
  }

  private static void assertSameDuplicates(RangeEngine engine, NaiveEngine model) {
    for (int batch = 0; batch < model.duplicateRows.size(); batch++) {
      assertThat(Arrays.stream(engine.duplicateRows(batch)).boxed().toList())
          .isEqualTo(model.duplicateRows.get(batch));
    }
  }

  /** Ranking the model costs the most, so three engines, each with its own cache, share it. */
  @Property
  void publishedRankingsMatchTheModel(@ForAll long seed) {
    ModelHistory history = new ModelHistory(seed);
    NaiveEngine model = new NaiveEngine();
    RangeEngine engine = new RangeEngine(RANGE);
    RangeEngine withFloors = new RangeEngine(RANGE);
    RangeEngine withByteLimit = new RangeEngine(RANGE);
    PublishedRankings last = engine.reads().publish(history.nowMillis, K);
    Map<WindowKey, Ranking> collected = new HashMap<>();
    Map<WindowKey, Ranking> all = Map.of();
    for (int i = 0; i < 60; i++) {
      if (history.random.nextInt(4) > 0) {
        JournalEntry entry = history.next();
        model.apply(entry);
        List.of(engine, withFloors, withByteLimit).forEach(each -> each.apply(entry));
        all = model.open(history.nowMillis);
      }
      Map<WindowKey, Ranking> best = new HashMap<>();
      all.forEach((window, ranking) -> best.put(window, NaiveEngine.best(ranking, K)));

      PublishedRankings published = engine.reads().publish(history.nowMillis, K);
      Map<WindowKey, Ranking> full = new HashMap<>();
      published.rankings().forEach(each -> full.put(each.window(), each.ranking()));
      assertThat(full).isEqualTo(best);
      assertThat(published.lateCorrections())
          .containsExactlyInAnyOrderElementsOf(model.lateCorrections());
      published
          .changedSince(last.version())
          .forEach(changed -> collected.put(changed.window(), changed.ranking()));
      assertThat(collected).containsAllEntriesOf(best);
      assertThat(published.version()).isBetween(last.version(), last.version() + 1);
      if (published.version() == last.version()) {
        assertThat(published).isSameAs(last);
      }
      assertThat(engine.reads().publish(history.nowMillis, K)).isSameAs(published);
      last = published;

      assertPublishesEveryTopKeyAtOrAboveTheFloor(withFloors, history, best);
      assertTruncatesToTheByteLimitAndReportsTheFloor(withByteLimit, history, all);
    }
  }

  private static void assertPublishesEveryTopKeyAtOrAboveTheFloor(
      RangeEngine engine, ModelHistory history, Map<WindowKey, Ranking> best) {
    Map<WindowKey, Long> floors = new HashMap<>();
    best.forEach((window, ranking) -> {
      if (ranking.size() > 0 && history.random.nextInt(3) > 0) {
        long count = ranking.count(history.random.nextInt(ranking.size()));
        floors.put(window, Math.max(1, count + history.random.nextInt(3) - 1));
      }
    });
    PublishedRankings published =
        engine.reads().publish(history.nowMillis, K, new RankingFloors(floors));
    assertThat(published.rankings()).hasSize(best.size());
    for (PublishedRanking each : published.rankings()) {
      long requestedFloor = floors.getOrDefault(each.window(), RankingFloors.NONE);
      assertThat(each.floor()).isLessThanOrEqualTo(requestedFloor);
      assertThat(each.ranking())
          .isEqualTo(above(best.getOrDefault(each.window(), Ranking.EMPTY), each.floor()));
    }
  }

  private static void assertTruncatesToTheByteLimitAndReportsTheFloor(
      RangeEngine engine, ModelHistory history, Map<WindowKey, Ranking> all) {
    long maxBytes = history.random.nextInt(2_000);
    PublishedRankings published =
        engine.reads().publish(history.nowMillis, K, RankingFloors.NO_FLOORS, maxBytes);
    assertThat(published.rankings()).hasSize(all.size());
    long bytes = 0;
    for (PublishedRanking each : published.rankings()) {
      Ranking expected = all.getOrDefault(each.window(), Ranking.EMPTY);
      assertThat(each.total()).isEqualTo(NaiveEngine.total(expected));
      assertThat(each.ranking()).isEqualTo(above(NaiveEngine.best(expected, K), each.floor()));
      for (int rank = 0; rank < each.ranking().size(); rank++) {
        bytes += each.ranking().key(rank).length;
      }
    }
    assertThat(bytes).isLessThanOrEqualTo(maxBytes);
  }

  private static Ranking above(Ranking ranking, long floor) {
    int size = 0;
    while (size < ranking.size() && ranking.count(size) >= floor) {
      size++;
    }
    byte[][] keys = new byte[size][];
    long[] counts = new long[size];
    for (int i = 0; i < size; i++) {
      keys[i] = ranking.key(i);
      counts[i] = ranking.count(i);
    }
    return new Ranking(keys, counts, ranking.revision()).with(ranking.quality());
  }

  @Property
  void snapshotBytesDoNotDependOnIntermediateRestores(@ForAll long seed) {
    ModelHistory history = new ModelHistory(seed);
    RangeEngine straight = new RangeEngine(RANGE);
    RangeEngine restored = new RangeEngine(RANGE);
    for (int i = 0; i < 40; i++) {
      JournalEntry entry = history.next();
      straight.apply(entry);
      restored.apply(entry);
      if (history.random.nextInt(5) == 0) {
        restored = RangeEngine.restore(RANGE, restored.snapshots().write(8192));
      }
    }
    int chunkBytes = 4096 + history.random.nextInt(100_000);
    List<byte[]> chunks = straight.snapshots().write(chunkBytes);
    assertThat(chunks).allSatisfy(chunk -> assertThat(chunk.length).isBetween(1, chunkBytes));
    assertThat(restored.snapshots().write(chunkBytes)).containsExactlyElementsOf(chunks);
  }

  @Property
  void aCapturedSnapshotIgnoresLaterEntries(@ForAll long seed) {
    ModelHistory history = new ModelHistory(seed);
    RangeEngine engine = new RangeEngine(RANGE);
    Map<CapturedSnapshot, List<byte[]>> expected = new LinkedHashMap<>();
    for (int i = 0; i < 40; i++) {
      engine.apply(history.next());
      if (history.random.nextInt(6) == 0) {
        CapturedSnapshot cut = engine.snapshots().capture(8192);
        expected.put(cut, engine.snapshots().write(8192));
      }
    }
    expected.forEach((cut, chunks) -> assertThat(cut.write()).containsExactlyElementsOf(chunks));
  }
}
