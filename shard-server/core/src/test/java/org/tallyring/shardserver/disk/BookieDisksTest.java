package org.tallyring.shardserver.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three bookies with 1,000 MiB each, and so a reserve of 128 MiB. */
final class BookieDisksTest {

  private static final Set<String> ALL = Set.of("a", "b", "c");

  private final BookieDisks disks = new BookieDisks();

  private static DiskSpace free(long mib) {
    return new DiskSpace(mib << 20, 1_000L << 20);
  }

  private Optional<DiskShortage> report(long a, long b, long c) {
    disks.update(ALL, Map.of("a", free(a), "b", free(b), "c", free(c)));
    return disks.shortage(2, Set.of());
  }

  @ParameterizedTest
  @CsvSource({
    "300, 200, 75",
    "1000, 0, 128",
    "512000, 0, 256",
    "512000, 1500, 500",
    "512000, 10240, 1024",
    "102400, 97000, 4850",
    "10485760, 0, 256",
    "10485760, 9000000, 16384"
  })
  void theReserveFollowsTheStoredData(long totalMib, long storedMib, long reserveMib) {
    assertThat(DiskSpace.reserveFor(storedMib << 20, totalMib << 20)).isEqualTo(reserveMib << 20);
  }

  @Test
  void twoFreeGigabytesOfALargeDiskAreNoProblem() {
    long total = 100L << 40;
    DiskSpace own = new DiskSpace("/data", 2_000_000_000, total, 0, DiskSpace.reserveFor(0, total));
    DiskSpace seen = PublishedDisk.decode(PublishedDisk.encode(own), own.freeBytes(), total);

    assertThat(seen).isEqualTo(own);
    assertThat(seen.isLow()).isFalse();
  }

  @Test
  void aBookieOfAnEarlierReleaseIsJudgedByItsOwnReserve() {
    assertThat(PublishedDisk.decode(Map.of(), 0, 100L << 30).reserveBytes()).isEqualTo(5L << 30);
  }

  @Test
  void theErrorDescribesAFullDiskAlthoughAnotherHasLessFree() {
    DiskSpace full = new DiskSpace("/data", 500L << 20, 1L << 40, 0, 800L << 20);
    disks.update(Set.of("a", "b"), Map.of("a", free(200), "b", full));

    assertThat(disks.shortage(2, Set.of()).orElseThrow().error())
        .hasMessageContaining(
            "the disk of bookie b is full (/data has 500 MiB free; increments need 1000 MiB)");
  }

  @Test
  void theSecondFullDiskIsAShortageUntilItHasAMargin() {
    assertThat(report(5, 128, 900)).isEmpty();
    DiskShortage shortage = report(5, 127, 900).orElseThrow();
    assertThat(shortage.bookies()).containsExactly("a", "b");
    assertThat(shortage.space()).isEqualTo(free(127));
    assertThat(report(5, 159, 900)).isPresent();
    assertThat(report(5, 160, 900)).isEmpty();
  }

  @Test
  void snapshotsShareTheRestAndTheStatusNamesOneThatNeverFits() {
    SnapshotRoom room = report(5, 33, 900).orElseThrow().room();
    assertThat(room.claim(0, 5 << 20, /* first= */ true, free(33))).isTrue();
    assertThat(room.claim(1, 5 << 20, /* first= */ true, free(33))).isFalse();
    assertThat(report(5, 33, 900).orElseThrow().describe()).doesNotContain("Deletions");

    room.release(5 << 20);
    assertThat(room.claim(1, 7 << 20, /* first= */ true, free(33))).isFalse();
    assertThat(report(5, 33, 900).orElseThrow().describe()).contains("until 4 MiB more are free");
    assertThat(room.claim(0, 7 << 20, /* first= */ false, free(33))).isTrue();
    assertThat(report(5, 33, 900).orElseThrow().describe()).contains("until 4 MiB more are free");

    room.release(7 << 20);
    assertThat(room.claim(1, 1 << 20, /* first= */ true, free(33))).isTrue();
    assertThat(report(5, 33, 900).orElseThrow().describe()).doesNotContain("Deletions");
  }

  @Test
  void aSilentBookieKeepsItsLastReport() {
    disks.update(ALL, Map.of("a", free(5)));
    assertThat(disks.shortage(2, Set.of())).isEmpty();
    disks.update(ALL, Map.of("b", free(5)));
    assertThat(disks.shortage(2, Set.of())).isPresent();
  }

  @Test
  void missingBookiesAreAShortageOnlyIfOneIsFull() {
    disks.update(Set.of("a"), Map.of("a", free(900)));
    assertThat(disks.shortage(2, Set.of())).isEmpty();
    DiskShortage shortage = disks.shortage(2, Set.of("b")).orElseThrow();
    assertThat(shortage.cause()).isEqualTo("the disk of bookie b is full");
    assertThat(shortage.room().claim(0, 1, /* first= */ false, shortage.space())).isFalse();
  }
}
