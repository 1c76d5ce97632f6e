package org.tallyring.client.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.transport.call.DirectMethods;
import org.tallyring.transport.call.LocalShard;

final class TopologyFeedTest {

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster cluster = new FakeCluster(4, 3, loop).start();
  private final ShardChannels channels = cluster.channels();
  private final TopologyFeed feed =
      new TopologyFeed(List.of(cluster.address(0)), channels, loop, new Random(1));
  private final List<ClusterTopology> snapshots = new ArrayList<>();

  @BeforeEach
  void startFeed() {
    feed.addListener(snapshots::add);
    feed.start();
    loop.runAll();
  }

  @AfterEach
  void close() {
    feed.close();
    loop.runAll();
    channels.close();
    cluster.close();
  }

  @Test
  void currentIsTheLatestSnapshot() {
    assertThat(feed.first()).isCompleted();
    cluster.move(2, 1);
    loop.runAll();

    assertThat(snapshots).hasSize(2);
    assertThat(feed.current()).isSameAs(snapshots.get(1));
    assertThat(snapshots.get(1).range(2).getOwner()).isEqualTo("shard-1");
    assertThat(snapshots.get(1).range(2).getEpoch()).isEqualTo(2);
  }

  @Test
  void aLateListenerReceivesTheCurrentSnapshot() {
    List<ClusterTopology> late = new ArrayList<>();
    feed.addListener(late::add);
    loop.runAll();

    assertThat(late).hasSize(1);
  }

  @Test
  void aShardInThisProcessReplacesItsSocket() {
    List<StreamObserver<WatchTopologyResponse>> watchers = new ArrayList<>();
    feed.watchInProcess(
        cluster.address(0),
        new LocalShard() {
          @Override
          public DirectMethods directMethods() {
            return DirectMethods.NONE;
          }

          @Override
          public boolean hasSession() {
            return true;
          }

          @Override
          public Runnable watchTopology(StreamObserver<WatchTopologyResponse> watcher) {
            watchers.add(watcher);
            return () -> watchers.remove(watcher);
          }
        });
    loop.runAll();
    cluster.moveSilently(2, 1);
    watchers
        .getFirst()
        .onNext(WatchTopologyResponse.newBuilder().setTopology(cluster.message()).build());
    loop.advance(Duration.ofSeconds(10));

    assertThat(latest()).isEqualTo(cluster.message());
    assertThat(cluster.watchers(0)).isZero();
    feed.close();
    loop.runAll();
    assertThat(watchers).isEmpty();
  }

  @Test
  void failsOverToAnotherServer() {
    cluster.stop(0);
    loop.advance(Duration.ofSeconds(10));
    cluster.move(0, 1);
    loop.runAll();

    assertThat(feed.current()).isNotNull();
    assertThat(snapshots.get(snapshots.size() - 1).range(0).getOwner()).isEqualTo("shard-1");
  }

  @Test
  void tryNowSkipsTheBackoff() {
    cluster.stop(0);
    cluster.stop(1);
    cluster.stop(2);
    loop.advance(Duration.ofSeconds(30));
    int before = snapshots.size();
    cluster.start(0);
    cluster.start(1);
    cluster.start(2);
    loop.runAll();
    assertThat(snapshots).as("while it waits").hasSize(before);

    feed.tryNow();
    loop.runAll();
    assertThat(snapshots).hasSize(before + 1);

    // The timer of the skipped backoff fires, but does not subscribe again.
    loop.advance(Duration.ofSeconds(2));
    assertThat(snapshots).hasSize(before + 1);
  }

  @Test
  void resubscribeIsRateLimited() {
    int before = snapshots.size();
    feed.resubscribe();
    loop.advance(Duration.ofSeconds(2));
    assertThat(snapshots).hasSize(before);

    loop.advance(Duration.ofSeconds(2));
    feed.resubscribe();
    loop.advance(Duration.ofSeconds(1));
    assertThat(snapshots).hasSize(before + 1);
  }

  @Test
  void watchesASecondShardOnlyOnRequest() {
    loop.advance(Duration.ofMinutes(1));
    assertThat(cluster.watchers(1) + cluster.watchers(2)).isZero();

    watchShards();
    loop.advance(Duration.ofMinutes(1));

    assertThat(cluster.watchers(1) + cluster.watchers(2)).isEqualTo(1);
    assertThat(snapshots).hasSize(1);
  }

  @Test
  void failsTheCallsToAPausedSourceWhenItDropsOut() {
    watchShards();
    cluster.pause(0);
    CompletableFuture<Status.Code> call = callTo(0);

    cluster.drop(0);
    loop.advance(Duration.ofMillis(100));

    assertThat(latest()).isEqualTo(cluster.message());
    assertThat(call).isCompletedWithValue(Status.Code.UNAVAILABLE);
    assertThat(List.of(cluster.watchers(1), cluster.watchers(2))).doesNotContain(0);
  }

  @Test
  void failsTheCallsToAShardThatReportsItsOwnDeparture() {
    CompletableFuture<Status.Code> call = callTo(0);

    cluster.publish(0, cluster.message().toBuilder().removeShards(0).build());
    loop.runAll();

    assertThat(call).isCompletedWithValue(Status.Code.UNAVAILABLE);
  }

  @Test
  void aDrainedShardCompletesItsCalls() {
    CompletableFuture<Status.Code> call = callTo(2);
    cluster.moveSilently(2, 1);
    Topology.Builder draining = cluster.message().toBuilder();
    draining.getShardsBuilder(2).setState(MemberState.MEMBER_STATE_DRAINING);
    cluster.publish(0, draining.build());

    cluster.drop(2);
    loop.runAll();

    assertThat(latest().getShardsCount()).isEqualTo(2);
    assertThat(call).isNotDone();
  }

  @Test
  void triesADepartedSeedLast() {
    List<String> seeds = List.of(cluster.address(0), cluster.address(1));
    try (TopologyFeed other = new TopologyFeed(seeds, channels, loop, new Random(1))) {
      other.start();
      other.watchShards();
      loop.runAll();

      cluster.pause(0);
      cluster.drop(0);
      loop.runAll();

      assertThat(other.seeds()).containsExactly(cluster.address(1), cluster.address(0));
    }
  }

  @Test
  void aLaggingServerDoesNotUndoAChange() {
    watchShards();
    Topology old = cluster.message();
    cluster.serve(2, false);
    cluster.moveSilently(2, 1);
    Topology recovering = cluster.message();
    cluster.serve(2, true);
    publishAtBackup(cluster.message());

    cluster.publish(0, old);
    loop.advance(Duration.ofSeconds(10));
    cluster.publish(0, recovering);
    loop.runAll();

    assertThat(snapshots)
        .extracting(ClusterTopology::message)
        .containsExactly(old, cluster.message());
  }

  @Test
  void aLaggingServerDoesNotListADepartedShardAgain() {
    watchShards();
    Topology departed = cluster.message().toBuilder().removeShards(0).build();

    cluster.publish(0, departed);
    loop.advance(Duration.ofSeconds(5));
    publishAtBackup(departed);

    assertThat(snapshots).extracting(each -> each.shards().size()).containsExactly(3, 2, 2);
    publishAtBackup(cluster.message());
    assertThat(latest()).as("its return").isEqualTo(cluster.message());
  }

  @Test
  void aShardReturnsAlthoughTheOtherServersSkippedItsDeparture() {
    watchShards();
    cluster.publish(0, cluster.message().toBuilder().removeShards(0).build());

    loop.advance(Duration.ofSeconds(11));

    assertThat(latest()).isEqualTo(cluster.message());
  }

  @Test
  void acceptsTheLowerEpochsOfARecreatedCluster() {
    Topology recreated = cluster.message();
    cluster.move(2, 1);
    cluster.publish(0, recreated);
    loop.advance(Duration.ofSeconds(1));
    assertThat(latest()).isEqualTo(cluster.message());

    loop.advance(Duration.ofSeconds(1));

    assertThat(latest()).isEqualTo(recreated);
  }

  @Test
  void adoptsAnotherClusterOnlyWhenNoServerReportsTheCurrentOne() {
    watchShards();
    Topology other = cluster.message().toBuilder().setClusterId("other").build();
    cluster.publish(0, other);
    loop.advance(Duration.ofMinutes(1));
    assertThat(latest()).isEqualTo(cluster.message());

    publishAtBackup(other);

    assertThat(latest()).isEqualTo(other);
  }

  @Test
  void aRememberedAddressDoesNotLeadToAnotherCluster() {
    Topology own = latest();
    cluster.close();
    try (FakeCluster other = new FakeCluster(4, 2, loop).takeOver(cluster, 1).start()) {
      loop.advance(Duration.ofMinutes(1));

      assertThat(latest()).isEqualTo(own);
      assertThat(other.watchers(0) + other.watchers(1)).isZero();
    }
  }

  @Test
  void aPausedSeedDelaysTheFirstSnapshotOnlyBriefly() {
    cluster.pause(0);
    for (int first = 0; first < 2; first++) {
      List<String> seeds = List.of(cluster.address(first), cluster.address(1 - first));
      try (TopologyFeed other = new TopologyFeed(seeds, channels, loop, new Random(1))) {
        other.start();
        loop.advance(Duration.ofSeconds(2));
        assertThat(other.first()).isCompleted();
      }
    }
  }

  @Test
  void reportsAZooKeeperOutageOnlyWhileEveryWatchedShardDoes() {
    watchShards();
    Topology connected = cluster.message();
    Topology disconnected = connected.toBuilder().setOutOfTouch(true).build();
    cluster.publish(0, disconnected);
    loop.runAll();
    assertThat(latest()).isEqualTo(connected);

    publishAtBackup(disconnected);
    int before = snapshots.size();
    loop.advance(Duration.ofMinutes(1));
    assertThat(latest()).isEqualTo(disconnected);
    assertThat(snapshots).hasSize(before);

    cluster.publish(0, connected);
    loop.runAll();
    assertThat(latest()).isEqualTo(connected);
  }

  private void watchShards() {
    feed.watchShards();
    loop.runAll();
  }

  private void publishAtBackup(Topology topology) {
    cluster.publish(1, topology);
    cluster.publish(2, topology);
    loop.runAll();
  }

  private Topology latest() {
    return snapshots.get(snapshots.size() - 1).message();
  }

  /** Starts a call that stays open, and returns a future of its final status. */
  private CompletableFuture<Status.Code> callTo(int shard) {
    CompletableFuture<Status.Code> ended = new CompletableFuture<>();
    ClientCall<WatchTopologyRequest, WatchTopologyResponse> call =
        channels
            .channel(cluster.address(shard))
            .newCall(TopologyServiceGrpc.getWatchTopologyMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status.getCode());
          }
        },
        new Metadata());
    return ended;
  }

  @Test
  void deliversNothingAfterClose() {
    feed.close();
    loop.runAll();
    cluster.move(2, 1);
    loop.advance(Duration.ofSeconds(10));

    assertThat(snapshots).hasSize(1);
  }
}
