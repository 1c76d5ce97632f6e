package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.UNOWNED;

import io.grpc.internal.testing.StreamRecorder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.testkit.Waits;

final class TopologyTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private final StreamRecorder<WatchTopologyResponse> pictures = StreamRecorder.create();

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
  }

  /** A watcher with manual flow control that initially requests one topology. */
  private final class SlowWatcher
      implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {
    private @Nullable ClientCallStreamObserver<WatchTopologyRequest> call;

    void request(int count) {
      Objects.requireNonNull(call).request(count);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> starting) {
      call = starting;
      starting.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(WatchTopologyResponse received) {
      pictures.onNext(received);
    }

    @Override
    public void onError(Throwable failure) {
      pictures.onError(failure);
    }

    @Override
    public void onCompleted() {
      pictures.onCompleted();
    }
  }

  private void watch() {
    TopologyServiceGrpc.newStub(cluster.channel(FIRST))
        .watchTopology(WatchTopologyRequest.getDefaultInstance(), pictures);
  }

  @Test
  void reportsOneProcessOnlyIfItHostsAllShards() {
    watch();

    cluster.connectColocated();
    cluster.services(FIRST).setColocated(List.of(cluster.services(FIRST)));

    await()
        .untilAsserted(() ->
            assertThat(pictures.getValues())
                .extracting(each -> each.getTopology().getOneProcess())
                .containsExactly(false, true, false));
  }

  @Test
  void returnsTheCompleteTopology() {
    cluster.elect(SECOND);
    Topology received =
        TopologyServiceGrpc.newBlockingStub(cluster.channel(FIRST))
            .getTopology(GetTopologyRequest.getDefaultInstance())
            .getTopology();

    assertThat(received.getCluster()).isEqualTo("test");
    assertThat(received.getHashName()).isEqualTo("xxh3-64");
    assertThat(received.getRangeCount()).isEqualTo(4);
    assertThat(received.getController()).isEqualTo(SECOND);
    assertThat(received.getShardsList())
        .extracting(ShardMember::getId, ShardMember::getAddress)
        .containsExactly(
            tuple(FIRST, cluster.address(FIRST)), tuple(SECOND, cluster.address(SECOND)));
    assertThat(received.getRanges(2))
        .isEqualTo(
            RangeOwnership.newBuilder()
                .setRangeId(2)
                .setOwner(SECOND)
                .setAssigned(SECOND)
                .setEpoch(1)
                .setServing(true)
                .build());
    assertThat(received.getRanges(UNOWNED))
        .isEqualTo(RangeOwnership.newBuilder().setRangeId(UNOWNED).build());
  }

  private Topology fetchTopology() {
    return TopologyServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .getTopology(GetTopologyRequest.getDefaultInstance())
        .getTopology();
  }

  @Test
  void reportsShardStatesAndGoneShards() {
    assertThat(fetchTopology().getShardsList())
        .extracting(ShardMember::getState)
        .containsOnly(MemberState.MEMBER_STATE_ACTIVE);
    AssignmentTarget before = cluster.coordination.assignment().value();
    cluster.coordination.assign(
        before.toBuilder()
            .addDrains(Drain.newBuilder().setShardId(SECOND).setIncarnation(SECOND.hashCode()))
            .addDrains(Drain.newBuilder().setShardId("shard-9").setIncarnation(9))
            .build());
    cluster.tell();
    assertThat(fetchTopology().getShards(1).getState())
        .isEqualTo(MemberState.MEMBER_STATE_DRAINING);
    assertThat(fetchTopology().getGoneShardsList())
        .containsExactly(
            ShardMember.newBuilder()
                .setId("shard-9")
                .setState(MemberState.MEMBER_STATE_LEFT)
                .build());

    cluster.connection(SECOND).leave();
    cluster.tell();
    assertThat(fetchTopology().getShardsCount()).isEqualTo(1);
    assertThat(fetchTopology().getGoneShardsList())
        .extracting(ShardMember::getId, ShardMember::getState)
        .containsExactly(
            tuple(SECOND, MemberState.MEMBER_STATE_DEAD),
            tuple("shard-9", MemberState.MEMBER_STATE_LEFT));
  }

  @Test
  void aRangeWhoseOwnerIsNoMemberDoesNotServe() {
    cluster.connection(SECOND).leave();
    cluster.tell();
    watch();

    RangeOwnership range = pictures.getValues().get(0).getTopology().getRanges(2);
    assertThat(range.getOwner()).isEqualTo(SECOND);
    assertThat(range.getServing()).isFalse();
  }

  @Test
  void aDisconnectedShardMarksItsTopologyAsStale() {
    watch();
    assertThat(pictures.getValues().get(0).getTopology().getOutOfTouch()).isFalse();

    cluster.connection(FIRST).suspend();
    assertThat(pictures.getValues().get(1).getTopology().getOutOfTouch()).isTrue();
    cluster.connection(FIRST).resume();
    assertThat(pictures.getValues().get(2).getTopology().getOutOfTouch()).isFalse();
  }

  @Test
  void aWatcherReceivesTheCurrentTopologyAndEachChange() {
    watch();
    assertThat(pictures.getValues()).hasSize(1);
    cluster.tell();
    assertThat(pictures.getValues()).hasSize(1);

    cluster.elect(FIRST);
    cluster.assign(UNOWNED, SECOND);
    Topology last = pictures.getValues().get(pictures.getValues().size() - 1).getTopology();
    assertThat(pictures.getValues().get(1).getTopology().getController()).isEqualTo(FIRST);
    assertThat(last.getRanges(UNOWNED).getServing()).isTrue();
    assertThat(last.getRangesCount()).isEqualTo(4);
    assertThat(last.getShardsCount()).isEqualTo(2);
  }

  @Test
  void aSlowWatcherReceivesOnlyTheLatestTopology() {
    SlowWatcher slow = new SlowWatcher();
    TopologyServiceGrpc.newStub(cluster.channel(FIRST))
        .watchTopology(WatchTopologyRequest.getDefaultInstance(), slow);
    for (int i = 0; i < 5; i++) {
      cluster.elect("controller-" + i);
    }
    assertThat(pictures.getValues()).hasSize(1);

    slow.request(1);
    assertThat(pictures.getValues()).hasSize(2);
    assertThat(pictures.getValues().get(1).getTopology().getController()).isEqualTo("controller-4");
    slow.request(5);
    assertThat(pictures.getValues()).hasSize(2);
  }

  @Test
  void watchesEndOnShutdown() throws Exception {
    watch();
    cluster.services(FIRST).announceShutdown();

    assertThat(pictures.awaitCompletion((int) Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isTrue();
    assertThat(pictures.getError()).isNull();
    cluster.elect(FIRST);
    assertThat(pictures.getValues()).hasSize(1);
  }

  @Test
  void buildsOneUpdateForAllWatchersOffTheCoordinationThread() throws Exception {
    InMemoryCluster state = new InMemoryCluster();
    BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    var endpoint = new TopologyEndpoint("test", state.connect(1, Runnable::run), tasks::add);
    grpc.serve("topology", builder -> builder.addService(endpoint));
    var stub = TopologyServiceGrpc.newBlockingStub(grpc.channel("topology"));
    var watchers =
        Stream.generate(() -> stub.watchTopology(WatchTopologyRequest.getDefaultInstance()))
            .limit(100)
            .toList();
    watchers.forEach(Iterator::next);

    state.assign(AssignmentTarget.newBuilder().addOwners(FIRST).build());
    state.assign(AssignmentTarget.newBuilder().addOwners(SECOND).build());
    tasks.take().run();

    var updates = watchers.stream().map(each -> each.next().getTopology()).toList();
    assertThat(updates).allSatisfy(each -> assertThat(each).isSameAs(updates.get(0)));
    assertThat(updates.get(0).getRanges(0).getAssigned()).isEqualTo(SECOND);
    assertThat(tasks).isEmpty();
    endpoint.close();
  }
}
