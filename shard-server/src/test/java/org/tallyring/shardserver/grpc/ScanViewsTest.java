package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.shardserver.engine.Scans;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Ranks through a whole shard, which serves them from views. */
final class ScanViewsTest {

  private static final ScanPlan PLAN =
      Scans.plan("clicks", Interval.window(WindowLevel.ALL, 0), Map.of()).setRankKeys(true).build();

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();
  private ShardCluster cluster;

  @BeforeEach
  void start() {
    cluster = new ShardCluster(grpc);
    record(1, 10);
    record(2, 20);
    assertThat(rank(ShardCluster.FIRST, 1)).isEqualTo(2);
  }

  private static ByteString key(int number) {
    return ShardCluster.key("default", 0, number);
  }

  private void record(int key, long delta) {
    RecordRequest.Builder click = RecordRequest.newBuilder();
    click.addIncrementsBuilder().setKey(key(key)).setMetric("clicks").setDelta(delta);
    CounterServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST)).record(click.build());
  }

  private static ScanRequest.Builder top() {
    return ScanRequest.newBuilder()
        .setNamespace("default")
        .setPlan(PLAN)
        .setRows(RowSelection.newBuilder().setK(1))
        .addRanges(0);
  }

  private ScanResponse scan(String shard, ScanRequest.Builder request) {
    return ScanServiceGrpc.newBlockingStub(cluster.channel(shard)).scan(request.build());
  }

  private KeyRow row(String shard, int key) {
    return scan(
            shard,
            top().setPlan(PLAN.toBuilder().addKeys(key(key))).setReuse(true).setRowOnly(true))
        .getGroups(0)
        .getRows(0)
        .toBuilder()
        .setCurrent(true)
        .build();
  }

  private static ScanRequest.Builder probing(KeyRow... rows) {
    RowSelection.Builder selection = RowSelection.newBuilder().setEqualTies(true);
    Stream.of(rows).forEach(row -> selection.addProbesBuilder().setRow(row));
    return top().setReuse(true).setRows(selection);
  }

  private long rank(String shard, int key) {
    return scan(shard, probing(row(shard, key))).getGroups(0).getPositions(0).getBefore() + 1;
  }

  @Test
  void aNewLeaderCountsForTheRanksOfItsNeighbors() {
    record(3, 100);
    KeyRow neighbor = KeyRow.newBuilder().setKey(key(2)).setValue(20).build();

    ScanGroup found =
        scan(ShardCluster.FIRST, probing(row(ShardCluster.FIRST, 3), neighbor)).getGroups(0);

    assertThat(found.getPositionsList())
        .extracting(ProbePosition::getBefore)
        .containsExactly(0L, 1L);
    assertThat(found.getKeys()).isEqualTo(3);
  }

  @Test
  void aKeyThatHasJustRisenIsNotBehindItselfAmongNamedKeys() {
    KeyRow row = row(ShardCluster.FIRST, 2);
    record(2, 1);

    assertThat(row.hasSlot()).as("read from the view").isTrue();
    assertThat(
            scan(ShardCluster.FIRST, probing(row).setPlan(PLAN.toBuilder().addKeys(key(2))))
                .getGroups(0)
                .getPositions(0)
                .getBefore())
        .isZero();
  }

  @Test
  void concurrentRanksShareARefreshThatItsFirstCallerAbandons() {
    record(1, 100);
    cluster.pass(Duration.ofSeconds(1));
    ScanRequest request = probing(row(ShardCluster.FIRST, 2)).build();
    var scan =
        Objects.requireNonNull(
            cluster
                .services(ShardCluster.FIRST)
                .directMethods()
                .find(ScanServiceGrpc.getScanMethod()));
    Deadline deadline = Deadline.after(1, TimeUnit.MINUTES);
    CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
    var blockedWriter = cluster.range(ShardCluster.FIRST, 0).read(engine -> abandoned.join());

    var first = scan.start(request, deadline, abandoned::isDone);
    var others =
        Stream.generate(() -> scan.start(request, deadline, () -> false)).limit(5).toList();
    abandoned.complete(true);

    assertThat(blockedWriter.join()).isTrue();
    assertThatThrownBy(first::join).hasMessageContaining("cancelled");
    assertThat(others)
        .extracting(each -> each.join().getGroups(0).getPositions(0).getBefore())
        .containsOnly(1L);
  }

  @Test
  void onlyAScanThatComputesExceedsTheTimeLimit() {
    var scan =
        Objects.requireNonNull(
            cluster
                .services(ShardCluster.FIRST)
                .directMethods()
                .find(ScanServiceGrpc.getScanMethod()));
    Deadline deadline = Deadline.after(1, TimeUnit.MINUTES);
    CompletableFuture<Boolean> computes = new CompletableFuture<>();
    CompletableFuture<Boolean> timeIsUp = new CompletableFuture<>();
    // A scan polls for its cancellation while it evaluates a range.
    BooleanSupplier slowEvaluation =
        () -> {
          if (isEvaluating() && computes.complete(true)) {
            compute(Duration.ofMillis(1_100));
            timeIsUp.join();
          }
          return false;
        };
    var computing =
        scan.start(
            top().setPlan(PLAN.toBuilder().setRankKeys(false)).build(), deadline, slowEvaluation);
    computes.join();

    var blockedWriter = cluster.range(ShardCluster.FIRST, 1).read(engine -> timeIsUp.join());
    var waiting = scan.start(top().setRanges(0, 1).build(), deadline, () -> false);
    var _ = timeIsUp.completeOnTimeout(true, 8_100, TimeUnit.MILLISECONDS);

    assertThat(blockedWriter.join()).isTrue();
    assertThat(Stream.of(waiting, computing))
        .extracting(each -> each.handle((result, failure) -> Errors.reasonOf(failure)).join())
        .containsExactly(ErrorReason.ERROR_REASON_DEADLINE, ErrorReason.ERROR_REASON_QUERY_LIMIT);
  }

  private static boolean isEvaluating() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(".RangeScan")));
  }

  private static void compute(Duration cpuTime) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long end = threads.getCurrentThreadCpuTime() + cpuTime.toNanos();
    while (threads.getCurrentThreadCpuTime() < end) {
      Thread.onSpinWait();
    }
  }

  @Test
  void aRankHasTheOwnWritesAtOnceAndThoseOfOtherKeysWithinASecond() {
    record(2, -15);
    record(3, 1);

    assertThat(rank(ShardCluster.FIRST, 2)).isEqualTo(2);
    assertThat(rank(ShardCluster.FIRST, 3)).isEqualTo(3);
    assertThat(rank(ShardCluster.FIRST, 1)).as("from the reused view").isEqualTo(2);
    cluster.pass(Duration.ofSeconds(1));
    assertThat(rank(ShardCluster.FIRST, 1)).isEqualTo(1);
  }

  @Test
  void aResultThatTheCallerCachesIsNeverStale() {
    record(1, 100);

    assertThat(scan(ShardCluster.FIRST, top()).getGroups(0).getRows(0).getValue()).isEqualTo(110);
  }

  @Test
  void aReplacedOwnerDoesNotServeItsView() {
    long epoch = cluster.range(ShardCluster.FIRST, 0).epoch();

    assertThat(
            scan(ShardCluster.FIRST, top().setReuse(true).addMinEpochs(epoch + 1)).getRangesList())
        .isEmpty();
  }

  @Test
  void aRangeThatReturnsRebuildsItsView() {
    cluster.assign(0, ShardCluster.SECOND);
    record(3, 30);
    assertThat(rank(ShardCluster.SECOND, 1)).isEqualTo(3);

    cluster.assign(0, ShardCluster.FIRST);
    assertThat(rank(ShardCluster.FIRST, 1)).isEqualTo(3);
  }
}
