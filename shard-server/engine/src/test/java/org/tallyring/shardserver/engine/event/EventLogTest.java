package org.tallyring.shardserver.engine.event;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.RuleAlert;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.Batches;

class EventLogTest {

  private static final int RANGE = 3;
  private static final int RETAINED = 4096;
  private static final ThresholdRule RULE =
      ThresholdRule.newBuilder()
          .setName("busy")
          .setMetric("clicks")
          .setWindow(Window.WINDOW_ALL)
          .setLimit(10)
          .build();
  private static final Set<EventKind> ALL = EnumSet.allOf(EventKind.class);
  private static final Set<EventKind> THRESHOLDS =
      EnumSet.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED);

  private final EventLog log = new EventLog(RANGE);

  private static EventQuery query(long after, Set<EventKind> kinds, int limit) {
    return new EventQuery(after, 0, "", kinds, 0, limit);
  }

  private void threshold() {
    log.alert(
        "shop",
        RULE,
        RuleAlert.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setCount(10)
            .setEventTimeMillis(1)
            .build());
  }

  private void others(int count) {
    for (int i = 0; i < count; i++) {
      log.metricsUpdated("shop", i);
    }
  }

  private void sampleHits(AcceptedBatch batch, long firstNumber, BitSet duplicates) {
    log.hits().sample(batch, Batches.columns(batch), firstNumber, 5, duplicates);
  }

  @Test
  void eventsAreNumberedFromOneAndReadInOrder() {
    log.journalTime(77);
    log.pruned("shop", "clicks", 5);
    log.strategySwapped("shop", "clicks", "FIXED_WINDOW", "MORRIS");
    log.strategyReset("shop", "views", "DISTINCT");
    threshold();

    EventPage page = log.read(query(0, ALL, 100));

    assertThat(page.events()).extracting(Event::getNumber).containsExactly(1L, 2L, 3L, 4L);
    assertThat(page.events())
        .allSatisfy(event -> assertThat(event.getRangeId()).isEqualTo(RANGE))
        .allSatisfy(event -> assertThat(event.getJournalTimeMillis()).isEqualTo(77));
    assertThat(page.events().get(0).getPruned().getEntries()).isEqualTo(5);
    assertThat(page.events().get(1).getStrategySwapped().getTo()).isEqualTo("MORRIS");
    assertThat(page.events().get(2).getStrategyReset().getStrategy()).isEqualTo("DISTINCT");
    assertThat(page.number()).isEqualTo(4);
    assertThat(page.more()).isFalse();
    assertThat(page.missed()).isZero();
    assertThat(log.read(query(4, ALL, 100)).events()).isEmpty();
    assertThat(log.read(query(EventQuery.NEWEST, ALL, 100)).number()).isEqualTo(4);
  }

  @Test
  void filtersEventsByNamespaceAndKind() {
    log.metricsUpdated("shop", 1);
    log.metricsUpdated("news", 1);
    threshold();

    assertThat(log.read(new EventQuery(0, 0, "news", ALL, 0, 100)).events())
        .extracting(Event::getNumber)
        .containsExactly(2L);
    EventPage thresholds = log.read(query(0, THRESHOLDS, 100));
    assertThat(thresholds.events()).extracting(Event::getNumber).containsExactly(3L);
    assertThat(thresholds.number()).isEqualTo(3);
  }

  @Test
  void evictsTheOldestEventsAndReportsThemAsMissed() {
    others(RETAINED + 10);

    EventPage page = log.read(query(3, ALL, RETAINED + 10));

    assertThat(page.missed()).isEqualTo(7);
    assertThat(page.events()).hasSize(RETAINED);
    assertThat(page.events().get(0).getNumber()).isEqualTo(11);
    assertThat(log.read(query(10, ALL, 1)).missed()).isZero();
  }

  @Test
  void otherEventsDoNotEvictThresholdEvents() {
    threshold();
    others(3 * RETAINED);

    EventPage page = log.read(query(0, THRESHOLDS, 10));

    assertThat(page.events()).extracting(Event::getNumber).containsExactly(1L);
    assertThat(page.missed()).as("nothing of the kind it wants is missing").isZero();
    assertThat(log.read(query(0, ALL, RETAINED + 1)).missed()).isEqualTo(2 * RETAINED);
  }

  @Test
  void boundsTheRetainedBytes() {
    ByteString longKey = ByteString.copyFromUtf8("k".repeat(1_000));
    for (int i = 0; i < 1_000; i++) {
      log.alert("shop", RULE, RuleAlert.newBuilder().setKey(longKey).build());
    }

    int kept = log.thresholdEvents().size();

    assertThat(kept).isBetween(500, 524);
  }

  @Test
  void aNewSubscriberCanRequestABacklog() {
    for (int i = 0; i < 4; i++) {
      threshold();
      others(2);
    }
    EventQuery newest =
        new EventQuery(EventQuery.NEWEST, EventQuery.NEWEST, "", THRESHOLDS, 0, 100, 3);
    assertThat(log.read(newest).events()).extracting(Event::getNumber).containsExactly(4L, 7L, 10L);
    assertThat(log.read(newest).number()).isEqualTo(12);
    EventQuery more = new EventQuery(EventQuery.NEWEST, EventQuery.NEWEST, "", ALL, 0, 100, 99);
    assertThat(log.read(more).events()).hasSize(12);
    assertThat(log.read(more).missed()).isZero();
    assertThat(log.read(newest.after(12, 0)).events()).isEmpty();
  }

  @Property(tries = 50)
  void pagedAndMissedEventsAddUpToAllEvents(@ForAll long seed) {
    Random random = new Random(seed);
    EventLog mixed = new EventLog(RANGE);
    int count = 1 + random.nextInt(3 * RETAINED);
    for (int i = 0; i < count; i++) {
      if (random.nextInt(4) == 0) {
        mixed.alert(
            "shop",
            RULE,
            RuleAlert.newBuilder()
                .setKey(ByteString.copyFromUtf8("a"))
                .setCount(10)
                .setEventTimeMillis(1)
                .build());
      } else {
        mixed.metricsUpdated("shop", i);
      }
    }
    long from = random.nextInt(count + 1);
    EventQuery query = query(from, ALL, 1 + random.nextInt(300));
    long missed = 0;
    List<Long> numbers = new ArrayList<>();
    EventPage page;
    do {
      page = mixed.read(query);
      missed += page.missed();
      page.events().forEach(event -> numbers.add(event.getNumber()));
      query = query.after(page.number(), page.hit());
    } while (page.more());

    assertThat(page.number()).isEqualTo(count);
    assertThat(numbers).isSorted().doesNotHaveDuplicates();
    assertThat(numbers.size() + missed).isEqualTo(count - from);
  }

  @Test
  void samplesHitsAtTheRequestedRate() {
    Batches rows = Batches.batch();
    for (int i = 0; i < 1_000; i++) {
      rows.row("views", "k" + i, 2, Batches.NOON + i);
    }
    AcceptedBatch batch = rows.accepted();
    sampleHits(batch, 1, new BitSet());
    assertThat(log.hits().taken()).isZero();

    log.hits().rate(0.5);
    sampleHits(batch, 1, new BitSet());
    Set<Long> half = numbers(0.5);
    Set<Long> tenth = numbers(0.1);

    assertThat(half).hasSizeBetween(430, 570);
    assertThat(tenth).hasSizeBetween(60, 140);
    assertThat(half).as("a lower rate is a part of a higher one").containsAll(tenth);
    Event hit = log.read(new EventQuery(0, 0, "", ALL, 0.5, 1)).events().get(0);
    long row = hit.getNumber() - 1;
    assertThat(hit.getKey().toStringUtf8()).isEqualTo("k" + row);
    assertThat(hit.getMetric()).isEqualTo("views");
    assertThat(hit.getHitRecorded().getDelta()).isEqualTo(2);
    assertThat(hit.getHitRecorded().getEventTimeMillis()).isEqualTo(Batches.NOON + row);
  }

  private Set<Long> numbers(double rate) {
    Set<Long> numbers = new HashSet<>();
    log.read(new EventQuery(0, 0, "", ALL, rate, 10_000))
        .events()
        .forEach(event -> numbers.add(event.getNumber()));
    return numbers;
  }

  @Test
  void aDuplicateRowIsNeitherSampledNorNumbered() {
    log.hits().rate(1);
    BitSet duplicates = new BitSet();
    duplicates.set(1);
    sampleHits(Batches.batch().row("a", 1).row("b", 1).row("c", 1).accepted(), 8, duplicates);

    List<Event> hits = log.read(new EventQuery(0, 0, "", ALL, 1, 10)).events();

    assertThat(hits).extracting(hit -> hit.getKey().toStringUtf8()).containsExactly("a", "c");
    assertThat(hits).extracting(Event::getNumber).containsExactly(8L, 9L);
  }

  @Test
  void reportsEvictedHitsAsMissed() {
    log.hits().rate(1);
    Batches rows = Batches.batch();
    for (int i = 0; i < 1_500; i++) {
      rows.row("k", 1);
    }
    sampleHits(rows.accepted(), 1, new BitSet());

    EventPage page = log.read(new EventQuery(0, 0, "", ALL, 1, 10_000));

    assertThat(page.missedHits()).isEqualTo(1_500 - 1_024);
    assertThat(page.events()).hasSize(1_024);
    assertThat(page.missed()).isZero();
  }
}
