package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.HoldJournalRequest;
import org.tallyring.proto.v1.HoldJournalResponse;
import org.tallyring.proto.v1.JournalCursor;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.proto.v1.ListIncrementsResponse;
import org.tallyring.proto.v1.ReadCountedRequest;
import org.tallyring.proto.v1.ReadCountedResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.shardserver.journal.record.JournalHolds;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.testkit.Seed;

/** Tests that the journal says what counted, and is retained for archives. */
final class CountedReadsTest {

  private static final ByteString KEY = ShardCluster.key(0);

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private AdminServiceBlockingStub admin;

  @BeforeEach
  void startWithFrequentSnapshots() {
    cluster = new ShardCluster(grpc, new RangeSettings(1, 1, 64 << 20));
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.SECOND));
  }

  /** Each number is both a delta and its event id. */
  private void record(List<Long> numbers) {
    RecordRequest.Builder request = RecordRequest.newBuilder();
    numbers.forEach(number ->
        request
            .addIncrementsBuilder()
            .setKey(KEY)
            .setMetric("clicks")
            .setDelta(number)
            .setEventId(ByteString.copyFromUtf8("id" + number)));
    CounterServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST)).record(request.build());
  }

  private HoldJournalResponse hold(JournalCursor from, long retentionMillis) {
    return admin.holdJournal(
        HoldJournalRequest.newBuilder()
            .setArchive("lake")
            .setFrom(from)
            .setRetentionMillis(retentionMillis)
            .build());
  }

  private ListIncrementsResponse page(String token) {
    return admin.listIncrements(
        ListIncrementsRequest.newBuilder().setKey(KEY).setPageSize(50).setPageToken(token).build());
  }

  /** Records duplicates while the range moves, and returns what must have counted. */
  private List<Long> recordThroughMoves(Runnable afterEach) {
    Random random = new Random(Seed.get());
    Set<Long> counted = new LinkedHashSet<>();
    for (int request = 1; request <= 18; request++) {
      List<Long> numbers =
          random.longs(request % 2 == 0 ? 1_000 : 3, 1, 10L * request).boxed().toList();
      record(numbers);
      counted.addAll(numbers);
      if (request % 3 == 0) {
        cluster.assign(0, request % 2 == 0 ? ShardCluster.FIRST : ShardCluster.SECOND);
      }
      afterEach.run();
    }
    return List.copyOf(counted);
  }

  @Test
  void readersSeeEachCountedRowOnceThroughSnapshotsAndMoves() {
    JournalCursor start = hold(JournalCursor.getDefaultInstance(), 60_000).getFirst();
    ReadCountedRequest.Builder request = ReadCountedRequest.newBuilder().setFrom(start);
    List<Long> followed = new ArrayList<>();
    List<Long> counted =
        recordThroughMoves(() -> {
          ReadCountedResponse read = admin.readCounted(request.build());
          request.setFrom(read.getNext());
          read.getChangesList()
              .forEach(change -> CountedRow.of(change).forEach(row -> followed.add(row.amount())));
        });
    List<Long> listed = new ArrayList<>();
    String token = "";
    do {
      ListIncrementsResponse page = page(token);
      page.getIncrementsList().forEach(increment -> listed.add(increment.getAmount()));
      token = page.getNextPageToken();
    } while (!token.isEmpty());

    assertThat(followed).isEqualTo(counted);
    assertThat(Lists.reverse(listed)).isEqualTo(counted);
    assertThat(hold(start, 60_000).getGap()).isFalse();
  }

  @Test
  void aReleasedJournalExpiresAndReadersLearnIt() {
    JournalCursor start = hold(JournalCursor.getDefaultInstance(), 60_000).getFirst();
    hold(start, 0);
    recordThroughMoves(() -> {});
    // The moves can abandon every snapshot, and only a stored one releases the journal.
    await()
        .until(() -> {
          record(List.of(1L));
          return page("").hasRetainedFromMillis();
        });

    assertThat(hold(start, 60_000).getGap()).isTrue();
    assertThatThrownBy(
            () -> admin.readCounted(ReadCountedRequest.newBuilder().setFrom(start).build()))
        .hasMessageContaining("does not have the position");
  }

  @Test
  void anExpiredHoldRetainsNothingAndIsReportedForThreeDays() {
    hold(JournalCursor.getDefaultInstance(), 60_000);
    RangeRecord range = range();
    long end = ShardCluster.NOW + 60_000;
    RangeRecord expired = JournalHolds.expire(range, end);
    long later = end + Duration.ofDays(3).toMillis();

    assertThat(JournalHolds.expire(range, end - 1)).isEqualTo(range);
    assertThat(JournalHolds.isExpired(expired.getHoldsOrThrow("lake"))).isTrue();
    assertThat(JournalHolds.expire(expired, later - 1)).isEqualTo(expired);
    assertThat(JournalHolds.expire(expired, later).getHoldsMap()).isEmpty();
  }

  @Test
  void anExpiredHoldYieldsItsSlotToANewArchive() {
    hold(JournalCursor.getDefaultInstance(), 60_000);
    JournalHold hold = range().getHoldsOrThrow("lake");
    RangeRecord full = JournalHolds.expire(range(), ShardCluster.NOW + 60_000);
    for (int i = 0; i <= JournalHolds.MAX_HOLDS; i++) {
      full = JournalHolds.with(full, "archive-" + i, hold);
    }

    assertThat(full.getHoldsMap())
        .hasSize(JournalHolds.MAX_HOLDS)
        .doesNotContainKeys("lake", "archive-" + JournalHolds.MAX_HOLDS);
  }

  @Test
  void aGapIsReportedUntilTheArchiveSkipsIt() {
    JournalCursor start = hold(JournalCursor.getDefaultInstance(), 0).getFirst();
    recordThroughMoves(() -> {});

    JournalCursor first = hold(start, 60_000).getFirst();
    assertThat(used()).isEqualTo(1);
    hold(first, 60_000);
    assertThat(used()).isLessThan(0.5);
  }

  @Test
  void aCursorFromAnotherCopyOfTheDataIsAGap() {
    JournalCursor start = hold(JournalCursor.getDefaultInstance(), 60_000).getFirst();
    record(List.of(1L));
    JournalCursor read =
        admin.readCounted(ReadCountedRequest.newBuilder().setFrom(start).build()).getNext();
    recordThroughMoves(() -> {});
    JournalCursor lostEntry =
        read.toBuilder().setEntry(read.getEntry().toBuilder().setEntry(1_000)).build();
    JournalCursor lostSegment =
        read.toBuilder().setSegmentBegunMillis(read.getSegmentBegunMillis() - 1).build();

    assertThat(hold(read, 60_000).getGap()).isFalse();
    assertThat(hold(lostEntry, 60_000).getGap()).isTrue();
    assertThat(hold(lostSegment, 60_000).getGap()).isTrue();
  }

  @Test
  void rejectsAHoldWithAnInvalidNamespace() {
    HoldJournalRequest request =
        HoldJournalRequest.newBuilder().setArchive("lake").setNamespace("x".repeat(1_000)).build();

    assertThatThrownBy(() -> admin.holdJournal(request)).hasMessageContaining("INVALID_ARGUMENT");
  }

  private RangeRecord range() {
    return cluster.coordination.ranges().read(0).join().value();
  }

  private double used() {
    return JournalHolds.used(range(), range().getHoldsOrThrow("lake"), ShardCluster.NOW);
  }
}
