package org.tallyring.shardserver.ownership.term;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.ownership.term.RangeHarness.RANGE;
import static org.tallyring.shardserver.ownership.term.RangeHarness.UID;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.journal.StoredJournal;

/** Deleted data leaves the storage of a range that gets no further write. */
final class ErasureScheduleTest {
  private static final String KEY = "ann@example.com";
  private static final Duration TICK = Duration.ofSeconds(10);
  private static final Duration ERASURE = Duration.ofMinutes(6);

  private final RangeHarness harness = new RangeHarness();
  private NamespaceDefinition namespace = RangeHarness.NAMESPACE;
  private RangeHandle range;

  ErasureScheduleTest() {
    range = harness.open();
  }

  private void write(String... keys) {
    harness.submit(range, 0, RangeHarness.batch(0, keys), namespace);
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("0:APPLIED");
  }

  private void delete(String key) {
    KeysDeleted.Builder keys =
        KeysDeleted.newBuilder()
            .setNamespaceUid(UID)
            .addKeys(ByteString.copyFromUtf8(key))
            .setAcceptedAtMillis(harness.now);
    var _ = range.append(JournalEntry.newBuilder().setKeysDeleted(keys).build(), engine -> true);
    harness.settle();
  }

  private void pass(Duration time) {
    for (long tick = 0; tick < time.dividedBy(TICK); tick++) {
      harness.now += TICK.toMillis();
      range.term().maintain();
      harness.settle();
    }
  }

  private RangeRecord record() {
    return harness.store.record(RANGE);
  }

  /** The bytes of all retained snapshots and segments. */
  private String stored() {
    StringBuilder bytes = new StringBuilder();
    try (StoredJournal stored = harness.journals.stored(RANGE).join()) {
      for (Position snapshot : stored.snapshots()) {
        stored
            .snapshot(snapshot)
            .join()
            .forEach(chunk -> bytes.append(new String(chunk, ISO_8859_1)));
      }
      Position end = new Position(Long.MAX_VALUE, 0);
      List<StoredEntry> page = stored.after(stored.beginning(), end).join();
      for (;
          !page.isEmpty();
          page = stored.after(page.get(page.size() - 1).position(), end).join()) {
        page.forEach(entry -> bytes.append(new String(entry.bytes(), ISO_8859_1)));
      }
    }
    return bytes.toString();
  }

  private void assertErasedAndThenIdle() {
    assertThat(stored()).contains(KEY);
    pass(ERASURE);
    assertThat(stored()).doesNotContain(KEY);

    range = harness.open();
    RangeRecord erased = record();
    pass(Duration.ofHours(1));
    assertThat(record()).isEqualTo(erased);
  }

  @Test
  void aRangeWithoutDeletionsStaysIdle() {
    write(KEY);
    RangeRecord before = record();

    pass(Duration.ofHours(1));

    assertThat(record()).isEqualTo(before);
    assertThat(harness.entries()).isOne();
  }

  @Test
  void aDeletedKeyIsErased() {
    write(KEY, "lamp");
    delete(KEY);

    assertErasedAndThenIdle();
    assertThat(harness.count(range, "lamp")).isOne();
  }

  @Test
  void aDeletionThatMatchesNoKeyIsErased() {
    delete(KEY);

    assertErasedAndThenIdle();
  }

  @Test
  void aDeletedNamespaceIsErased() {
    write(KEY);
    range.deleteNamespace(UID, /* replaced= */ false);
    harness.settle();

    assertErasedAndThenIdle();
  }

  @Test
  void anExpiredKeyIsErased() {
    namespace =
        namespace.toBuilder().setRevision(1).setKeyTtlMillis(Duration.ofDays(1).toMillis()).build();
    write(KEY);
    harness.now += Duration.ofDays(3).toMillis();
    write("lamp");

    assertErasedAndThenIdle();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNextOwnerErasesWhetherOrNotASnapshotCoversTheDeletion(boolean covered) {
    write(KEY, "lamp");
    if (covered) {
      harness.settings = new RangeSettings(1, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE / 2);
      range = harness.open();
    }
    delete(KEY);
    assertThat(record().hasSnapshot()).isEqualTo(covered);

    range = harness.open();

    assertErasedAndThenIdle();
  }

  @Test
  void theTargetOfAHandOffErases() {
    write(KEY);
    RangeHandle target = harness.newRange();
    target.term().follow(harness.journals);
    var unusedAdvance = target.term().advance();
    harness.settle();
    delete(KEY);
    var unusedRelease = range.term().release();
    harness.settle();
    var unusedTake = target.term().take(Optional.empty());
    harness.settle();
    range = target;

    assertErasedAndThenIdle();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHistoryFileIsRewrittenAlthoughMostOfItIsLive(boolean unreadableAtFirst) {
    write(KEY);
    for (int hour = 0; hour < 6; hour++) {
      harness.now += Duration.ofHours(1).toMillis();
      write("lamp");
    }
    harness.settings = new RangeSettings(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, 16);
    range = harness.open();
    write("lamp");
    Set<Long> files = harness.journals.historyFiles().files();
    assertThat(files).as("of minutes and of hours").hasSize(2);

    harness.journals.historyFiles().setUnavailable(unreadableAtFirst);
    delete(KEY);
    pass(ERASURE);
    if (unreadableAtFirst) {
      assertThat(stored()).doesNotContain(KEY);
      harness.journals.historyFiles().setUnavailable(false);
      pass(ERASURE);
    }

    assertThat(harness.journals.historyFiles().files()).doesNotContainAnyElementsOf(files);
  }

  @Test
  void manyDeletionsShareTheirSnapshotsAndSegments() {
    harness.settings = new RangeSettings(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, 0);
    range = harness.open();
    long firstSegment = record().getSegments(record().getSegmentsCount() - 1).getNumber();
    Set<Long> snapshots = new HashSet<>();
    for (int tick = 0; tick < 36; tick++) {
      for (int i = 0; i < 20; i++) {
        write("user-" + tick + "-" + i + ".");
        delete("user-" + tick + "-" + i + ".");
        snapshots.add(record().getSnapshot().getLedgerId());
      }
      pass(TICK);
    }

    assertThat(snapshots).as("none at first, then the two of one erasure").hasSize(3);
    assertThat(record().getSegments(0).getNumber()).isEqualTo(firstSegment + 1);
    assertThat(record().getSegmentsCount()).isOne();
    pass(ERASURE);
    assertThat(stored()).doesNotContain("user-");
  }
}
