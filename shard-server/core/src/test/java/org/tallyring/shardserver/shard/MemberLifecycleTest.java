package org.tallyring.shardserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCoordination;
import org.tallyring.topology.assignment.MemberState;

/** Tests the state that a shard publishes as the cluster changes. */
final class MemberLifecycleTest {

  private static final Member SHARD =
      Member.newBuilder().setId("shard-1").setIncarnation(5).build();

  private final InMemoryCluster cluster = new InMemoryCluster();
  private final InMemoryCoordination coordination = cluster.connect(2, Runnable::run);
  private final MemberLifecycle lifecycle =
      new MemberLifecycle(coordination, SHARD, member -> member);

  private ClusterView view() {
    return coordination.view();
  }

  private String publishedState() {
    Member member = view().members().get("shard-1");
    return member == null ? "nothing" : member.getState().name();
  }

  private void assign(long drainedIncarnation) {
    cluster.assign(
        AssignmentTarget.newBuilder()
            .addAllOwners(List.of("shard-1", "shard-2"))
            .addDrains(Drain.newBuilder().setShardId("shard-1").setIncarnation(drainedIncarnation))
            .build());
  }

  private void serve() {
    cluster
        .ranges()
        .tamper(
            0,
            before -> before.toBuilder().setEpoch(1).setOwner("shard-1").setServing(true).build());
  }

  @Test
  void becomesActiveWhenServingItsShareAndDrainsOnRequest() {
    lifecycle.join();
    lifecycle.follow(view());
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_JOINING");
    assign(4);
    lifecycle.follow(view());
    assertThat(publishedState())
        .as("assigned, not served; an earlier process drained")
        .isEqualTo("MEMBER_STATE_JOINING");
    serve();
    lifecycle.follow(view());
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_ACTIVE");

    assign(5);
    lifecycle.follow(view());
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_DRAINING");
    lifecycle.follow(view());
    lifecycle.leave();
    assertThat(publishedState()).isEqualTo("nothing");
    assertThat(lifecycle.state()).isEqualTo(MemberState.LEFT);
    lifecycle.follow(view());
    assertThat(lifecycle.state()).isEqualTo(MemberState.LEFT);
  }

  @Test
  void joinsAgainAfterACancelledDrain() {
    assign(5);
    lifecycle.join();
    lifecycle.follow(view());
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_DRAINING");

    assign(4);
    lifecycle.follow(view());
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_JOINING");
    serve();
    lifecycle.follow(view());
    assertThat(lifecycle.hasJoined()).isTrue();
  }

  @Test
  void republishesALostUpdate() {
    assign(4);
    serve();
    lifecycle.join();
    lifecycle.follow(view());
    coordination.update(
        SHARD.toBuilder()
            .setState(org.tallyring.proto.v1.MemberState.MEMBER_STATE_JOINING)
            .build());
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_JOINING");

    lifecycle.follow(view());

    assertThat(publishedState()).isEqualTo("MEMBER_STATE_ACTIVE");
  }

  @Test
  void rejoinsAfterALostSession() {
    assign(4);
    serve();
    lifecycle.join();
    lifecycle.follow(view());
    lifecycle.onSession(SessionState.SUSPENDED);
    lifecycle.onSession(SessionState.CONNECTED);
    assertThat(lifecycle.state()).isEqualTo(MemberState.ACTIVE);

    lifecycle.onSession(SessionState.LOST);
    lifecycle.follow(view());
    assertThat(lifecycle.state()).isEqualTo(MemberState.DEAD);
    lifecycle.onSession(SessionState.CONNECTED);
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_JOINING");
    lifecycle.follow(view());
    assertThat(publishedState()).isEqualTo("MEMBER_STATE_ACTIVE");
    lifecycle.onSession(SessionState.LOST);
    lifecycle.leave();
    assertThat(lifecycle.state()).as("it went without a word").isEqualTo(MemberState.DEAD);
  }
}
