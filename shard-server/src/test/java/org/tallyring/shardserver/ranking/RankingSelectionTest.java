package org.tallyring.shardserver.ranking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.engine.query.RankingPublisher.MAX_EAGER_NAMESPACES;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.grpc.InProcessGrpc;
import org.tallyring.shardserver.grpc.ShardCluster;

/** Counts the rankings that a shard builds. A request without known versions returns them all. */
final class RankingSelectionTest {

  private static final int WINDOWS = 4;

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();
  private ShardCluster cluster;

  /** Gives counts to the namespaces with the uids from 2 to {@code count}. */
  private void fillNamespaces(int count) {
    for (int uid = 2; uid <= count; uid++) {
      String name = "tenant-" + uid;
      NamespaceDefinition tenant =
          ShardCluster.DEFAULT.toBuilder().setName(name).setUid(uid).build();
      cluster.coordination.namespaces().tamper(name, before -> tenant);
      cluster.tell();
      record(name, "clicks");
    }
  }

  private void record(String name, String metric) {
    RecordRequest.Builder click = RecordRequest.newBuilder().setNamespace(name);
    click.addIncrementsBuilder().setKey(ShardCluster.key(name, 0, 0)).setMetric(metric);
    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST)).record(click.build());
  }

  @BeforeEach
  void start() {
    cluster = new ShardCluster(grpc);
  }

  @Test
  void anIdleCollectionRanksNoNamespace() {
    fillNamespaces(MAX_EAGER_NAMESPACES + 1);

    CollectTopKResponse response = collect(selecting());

    assertThat(uids(response)).isEmpty();
    assertThat(response.getSelective()).isTrue();
    assertThat(response.getRangesCount()).isEqualTo(2);
  }

  @Test
  void aSmallClusterPublishesEverything() {
    fillNamespaces(MAX_EAGER_NAMESPACES);

    CollectTopKResponse response = collect(selecting());

    assertThat(uids(response)).hasSize(WINDOWS * (MAX_EAGER_NAMESPACES - 1));
    assertThat(response.getSelective()).isFalse();
  }

  @Test
  void publishesTheSelectionsOfAllAggregatorsUntilTheyExpire() {
    fillNamespaces(MAX_EAGER_NAMESPACES + 1);
    assertThat(uids(collect(selecting(2, 999)))).containsExactly(2L);
    CollectTopKResponse both = collect(selecting(3));
    assertThat(uids(both)).containsExactlyInAnyOrder(2L, 3L);

    cluster.pass(RankingSelection.LIFETIME);
    assertThat(uids(collect(selecting(3)))).containsExactly(3L);

    CollectTopKRequest.Builder delta = selecting(2, 3);
    both.getRangesList().forEach(range -> delta.addKnown(range.getVersion()));
    assertThat(uids(collect(delta))).containsExactly(2L);
  }

  @Test
  void deletingAMetricReplacesTheKnownRankingsOnce() {
    fillNamespaces(MAX_EAGER_NAMESPACES + 1);
    collect(selecting(2, 3));
    cluster.pass(RankingSelection.LIFETIME);
    CollectTopKRequest.Builder delta = selecting(2, 3);
    collect(selecting(3)).getRangesList().forEach(range -> delta.addKnown(range.getVersion()));

    NamespaceDefinition.Builder recreated = ShardCluster.DEFAULT.toBuilder().setName("tenant-2");
    recreated
        .setUid(2)
        .setRevision(9)
        .putDeletedMetrics("clicks", 1)
        .addMetricsBuilder()
        .setName("views");
    cluster.coordination.namespaces().tamper("tenant-2", before -> recreated.build());
    cluster.tell();
    // A write brings the definition to the range.
    record("tenant-2", "views");
    cluster.pass(RankingSelection.LIFETIME);

    CollectTopKResponse replaced = collect(delta);
    assertThat(uids(replaced)).containsExactly(3L);
    assertThat(replaced.getRangesList()).anyMatch(range -> range.getReplacesKnown());
    delta.clearKnown();
    replaced.getRangesList().forEach(range -> delta.addKnown(range.getVersion()));
    assertThat(collect(delta).getRangesList()).noneMatch(range -> range.getReplacesKnown());
  }

  @Test
  void rejectsAnAggregatorThatWouldTakeOmittedRankingsForEmptyOnes() {
    assertThatThrownBy(() -> collect(CollectTopKRequest.newBuilder()))
        .hasMessageContaining("the aggregator is too old");
  }

  private static CollectTopKRequest.Builder selecting(long... uids) {
    CollectTopKRequest.Builder request = CollectTopKRequest.newBuilder().setSelective(true);
    for (long uid : uids) {
      request
          .addSelectedBuilder()
          .setNamespaceUid(uid)
          .setMetric("clicks")
          .setWindow(Window.WINDOW_DAY);
    }
    return request;
  }

  private CollectTopKResponse collect(CollectTopKRequest.Builder request) {
    return cluster.collectTopK(FIRST, request.build()).join();
  }

  private static List<Long> uids(CollectTopKResponse response) {
    return response.getRangesList().stream()
        .flatMap(range -> range.getRankingsList().stream())
        .map(RangeRanking::getNamespaceUid)
        .toList();
  }
}
