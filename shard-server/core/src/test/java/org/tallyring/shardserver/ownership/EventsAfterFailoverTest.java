package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;

/** Tests a watcher that resumes on the next owner after the previous one is fenced. */
final class EventsAfterFailoverTest {

  private static final Instant NOON = Instant.parse("2024-02-29T12:00:00Z");
  private static final NamespaceDefinition NAMESPACE =
      NamespaceDefinition.newBuilder()
          .setName("shop")
          .setUid(7)
          .setRevision(1)
          .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
          .addRules(
              ThresholdRule.newBuilder()
                  .setName("busy")
                  .setMetric("clicks")
                  .setWindow(Window.WINDOW_DAY)
                  .setLimit(10)
                  .setRearmBelow(5))
          .build();

  private final ExecutorService loop = Executors.newSingleThreadExecutor();
  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private final InMemoryJournals journals = new InMemoryJournals(store);

  @AfterEach
  void stop() {
    loop.shutdownNow();
  }

  private RangeHandle open(String owner, long snapshotBytes) {
    RangeHandle range =
        RangeHarness.newRange(
            owner, snapshotBytes, () -> NOON, loop, RangeHarness.timelessLeases(store));
    assertThat(range.term().open(journals, List.of())).succeedsWithin(TIMEOUT);
    return range;
  }

  private static void record(RangeHandle range, String key, long delta) {
    CompletableFuture<RecordStreamResponse> answer = new CompletableFuture<>();
    range.submit(
        new Submission(
            ByteString.EMPTY,
            ReceivedBatch.of(
                RecordBatch.newBuilder()
                    .setNamespace("shop")
                    .addMetrics("clicks")
                    .setKeys(ByteString.copyFromUtf8(key))
                    .addKeyLengths(key.length())
                    .addDeltas(delta)
                    .build()),
            NAMESPACE,
            answer::complete));
    assertThat(answer).succeedsWithin(TIMEOUT);
    assertThat(answer.join().getOutcome()).isEqualTo(RecordStreamResponse.Outcome.OUTCOME_APPLIED);
  }

  private static EventPage page(RangeHandle range, long after) {
    EventQuery query =
        new EventQuery(after, 0, "", EnumSet.allOf(EventKind.class), 0, Integer.MAX_VALUE);
    return Objects.requireNonNull(range.events(query).join());
  }

  private static List<Event> thresholds(EventPage page) {
    return page.events().stream().filter(Event::hasThresholdExceeded).toList();
  }

  /** With a snapshot after each entry, and without any. */
  @ParameterizedTest
  @ValueSource(longs = {1, 1 << 30})
  void theNextOwnerEmitsTheSameEventsWithoutDuplicates(long snapshotBytes) {
    RangeHandle first = open("shard-1", snapshotBytes);
    record(first, "a", 12);
    record(first, "b", 9);
    record(first, "a", -5);
    EventPage seen = page(first, 0);
    assertThat(thresholds(seen)).hasSize(1);

    RangeHandle second = open("shard-2", snapshotBytes);
    assertThat(thresholds(page(second, 0))).isEqualTo(thresholds(seen));
    assertThat(page(second, seen.number()).events()).isEmpty();
    assertThat(page(second, seen.number()).missed()).isZero();

    // Between its mark and its limit again: not armed. The other key crosses for the first time.
    record(second, "a", 4);
    record(second, "b", 1);
    record(second, "a", -7);
    record(second, "a", 6);

    List<Event> since = new ArrayList<>(thresholds(page(second, seen.number())));
    assertThat(since).extracting(event -> event.getKey().toStringUtf8()).containsExactly("b", "a");
    assertThat(since).extracting(Event::getNumber).doesNotContainAnyElementsOf(numbers(seen));
  }

  private static List<Long> numbers(EventPage page) {
    return page.events().stream().map(Event::getNumber).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void emitsAnInDoubtEventOnceIfItWasJournaled(boolean isInJournal) {
    RangeHandle first = open("shard-1", 1 << 30);
    record(first, "a", 9);
    long seen = page(first, 0).number();
    AtomicInteger told = new AtomicInteger();
    first.listen(told::incrementAndGet, 0);
    journals.failNextAppend(0, isInJournal);
    CompletableFuture<RecordStreamResponse> answer = new CompletableFuture<>();
    first.submit(
        new Submission(
            ByteString.EMPTY,
            ReceivedBatch.of(
                RecordBatch.newBuilder()
                    .setNamespace("shop")
                    .addMetrics("clicks")
                    .setKeys(ByteString.copyFromUtf8("a"))
                    .addKeyLengths(1)
                    .build()),
            NAMESPACE,
            answer::complete));
    assertThat(answer).succeedsWithin(TIMEOUT);
    assertThat(answer.join().getOutcome()).isEqualTo(RecordStreamResponse.Outcome.OUTCOME_IN_DOUBT);
    assertThat(first.events(new EventQuery(0, 0, "", EnumSet.allOf(EventKind.class), 0, 1)).join())
        .isNull();
    assertThat(told.get()).as("told that the range is lost").isEqualTo(1);

    RangeHandle second = open("shard-1", 1 << 30);

    assertThat(thresholds(page(second, seen))).hasSize(isInJournal ? 1 : 0);
  }
}
