package org.tallyring.shardserver.journal.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.SharedEntry;

/** Tests finding the entries that a segment lacks, by their assigned positions. */
final class SharedTailTest {

  private static SharedEntry entry(long segment, long entry, int part, String content) {
    return SharedEntry.newBuilder()
        .setSegment(segment)
        .setEntry(entry)
        .setPart(part)
        .setContent(ByteString.copyFromUtf8(content))
        .build();
  }

  private static List<String> missing(Map<Long, Long> lastEntries, SharedEntry... shared) {
    return SharedTail.missing(List.of(shared), lastEntries).stream()
        .flatMap(List::stream)
        .map(content -> new String(content, UTF_8))
        .toList();
  }

  @Test
  void selectsOnlyEntriesAfterTheSegmentsEnd() {
    assertThat(
            missing(
                Map.of(3L, 7L),
                entry(2, 9, 0, "of a segment that is gone"),
                entry(3, 7, 0, "there"),
                entry(3, 7, 1, "there, too"),
                entry(3, 8, 0, "a"),
                entry(3, 8, 1, "b"),
                entry(3, 9, 0, "c")))
        .containsExactly("a", "b", "c");
  }

  @Test
  void selectsEntriesInFlightDuringARoll() {
    assertThat(missing(Map.of(3L, 7L, 4L, 0L), entry(3, 8, 0, "a"))).containsExactly("a");
  }

  @Test
  void rejectsAGap() {
    assertThatThrownBy(() -> missing(Map.of(3L, 7L), entry(3, 9, 0, "b")))
        .hasMessageContaining("expected: the next position");
    assertThatThrownBy(() -> missing(Map.of(3L, 7L), entry(3, 8, 1, "b")))
        .hasMessageContaining("expected: the next position");
    assertThatThrownBy(
            () -> missing(Map.of(3L, 7L), entry(3, 8, 0, "a"), entry(3, 8, 2, "of another range")))
        .hasMessageContaining("expected: the next position");
  }

  @Test
  void rejectsEntriesAfterAnIncompleteSegment() {
    assertThatThrownBy(() -> missing(Map.of(3L, 7L, 4L, 1L), entry(3, 8, 0, "a")))
        .hasMessageContaining("segment 4 has entries");
  }

  @Test
  void splitsALargeTailIntoSeveralEntries() {
    String half = "x".repeat(40 << 10);

    assertThat(
            SharedTail.missing(
                List.of(entry(1, 1, 0, half), entry(1, 1, 1, "small"), entry(1, 1, 2, half)),
                Map.of(1L, 0L)))
        .extracting(List::size)
        .containsExactly(2, 1);
  }
}
