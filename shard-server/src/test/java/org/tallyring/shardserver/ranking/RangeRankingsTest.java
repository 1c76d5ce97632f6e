package org.tallyring.shardserver.ranking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.RpcAssertions.assertRejected;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.key;

import com.google.common.collect.MoreCollectors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RankingId;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.grpc.InProcessGrpc;
import org.tallyring.shardserver.grpc.ShardCluster;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeSettings;

final class RangeRankingsTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  /** Blocks a range's loop until the latch is released. */
  private static CountDownLatch holdLoop(RangeHandle range) {
    CountDownLatch held = new CountDownLatch(1);
    var _ =
        range.read(engine -> {
          Uninterruptibles.awaitUninterruptibly(held);
          return true;
        });
    return held;
  }

  @Test
  void anUnreadPollRanksNoKeysButTheNextCollectionDoes() {
    ShardCluster cluster = new ShardCluster(grpc);
    CollectTopKRequest all =
        CollectTopKRequest.newBuilder()
            .setSelective(true)
            .addSelected(
                RankingId.newBuilder()
                    .setNamespaceUid(ShardCluster.DEFAULT.getUid())
                    .setMetric("clicks")
                    .setWindow(Window.WINDOW_ALL))
            .build();
    CollectTopKRequest unread = all.toBuilder().setUnread(true).build();
    click(cluster);
    RangeVersion before = firstVersion(cluster, all);
    click(cluster);
    cluster.pass(Duration.ofSeconds(1));

    assertThat(firstVersion(cluster, unread)).isEqualTo(before);
    assertThat(firstVersion(cluster, all)).isNotEqualTo(before);
  }

  private static RangeVersion firstVersion(ShardCluster cluster, CollectTopKRequest request) {
    return cluster.collectTopK(FIRST, request).join().getRangesList().stream()
        .map(CollectedRange::getVersion)
        .filter(version -> version.getRangeId() == 0)
        .collect(MoreCollectors.onlyElement());
  }

  private static void click(ShardCluster cluster) {
    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .record(
            RecordRequest.newBuilder()
                .addIncrements(Increment.newBuilder().setKey(key(0)).setMetric("clicks"))
                .build());
  }

  /**
   * With the new epoch, the aggregator would take the old state's version as the base of the next
   * delta, and keep the old rankings.
   */
  @Test
  void rankingsKeepTheirEpochIfTheRangeReopensBeforeTheResponse() {
    ShardCluster cluster = new ShardCluster(grpc, RangeSettings.DEFAULT, 2);
    RangeHandle lost = cluster.range(FIRST, 0);
    long epoch = lost.epoch();
    CountDownLatch retry = cluster.holdTimers(FIRST);
    cluster.journals.failNextAppend(0, true);
    assertRejected(Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT, () -> click(cluster));
    await().until(() -> lost.state() == RangeState.LOST);
    CountDownLatch reopening = holdLoop(lost);
    CountDownLatch otherRange = holdLoop(cluster.range(FIRST, 1));
    retry.countDown();
    await().until(() -> cluster.range(FIRST, 0).state() == RangeState.FOLLOWING);

    CompletableFuture<CollectTopKResponse> response =
        cluster.collectTopK(FIRST, CollectTopKRequest.newBuilder().setSelective(true).build());
    reopening.countDown();
    await().until(() -> cluster.range(FIRST, 0).state() == RangeState.SERVING);
    otherRange.countDown();

    assertThat(response.join().getRangesList())
        .extracting(CollectedRange::getVersion)
        .extracting(RangeVersion::getRangeId, RangeVersion::getEpoch)
        .contains(tuple(0, epoch));
  }
}
