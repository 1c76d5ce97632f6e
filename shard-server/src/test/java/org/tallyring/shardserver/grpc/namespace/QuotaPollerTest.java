package org.tallyring.shardserver.grpc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.quota.Quotas;

final class QuotaPollerTest {

  private static final int TENANTS = 10_000;
  private static final NamespaceLimits LIMITS = NamespaceLimits.newBuilder().setMaxKeys(10).build();

  private long now;
  private int transferred;
  private boolean peerIsOld;
  private final Quotas own = new Quotas(() -> now, 1);
  private Quotas peer = new Quotas(() -> now, 1);
  private ClusterView view = view("own", "peer");
  private final QuotaPoller poller =
      new QuotaPoller("own", () -> view, own, (member, request) -> respond(request));

  private static ClusterView view(String... shards) {
    TreeMap<String, Member> members = new TreeMap<>();
    List.of(shards).forEach(id -> members.put(id, Member.newBuilder().setId(id).build()));
    TreeMap<String, NamespaceDefinition> namespaces = new TreeMap<>();
    for (int uid = 1; uid <= TENANTS; uid++) {
      namespaces.put(
          "t" + uid,
          NamespaceDefinition.newBuilder()
              .setName("t" + uid)
              .setUid(uid)
              .setLimits(LIMITS)
              .build());
    }
    return ClusterView.of(
        ClusterConfig.getDefaultInstance(),
        members,
        List.of(),
        new Versioned<>(0, AssignmentTarget.getDefaultInstance()),
        List.of(),
        namespaces);
  }

  private CompletableFuture<TellUseResponse> respond(TellUseRequest request) {
    var response =
        peerIsOld
            ? TellUseResponse.newBuilder()
            : peer.changesSince(request.getSince()).toBuilder();
    request.getNamespaceUidsList().forEach(uid -> response.addUses(peer.of(uid).use()));
    transferred += response.getUsesCount() + response.getChangesCount();
    return CompletableFuture.completedFuture(response.build());
  }

  /** Returns the number of namespaces that the peer reported. */
  private int poll() {
    now += 1_000_000_000L;
    transferred = 0;
    poller.poll();
    return transferred;
  }

  @Test
  void onlyChangesAreTransferred() {
    for (int uid = 1; uid <= TENANTS; uid++) {
      peer.of(uid).holdKeys("range", 3);
    }
    assertThat(List.of(poll(), poll())).containsExactly(TENANTS, 0);
    peer.of(7).holdKeys("range", 9);
    assertThat(List.of(poll(), poll())).containsExactly(1, 0);
    assertThat(own.of(7).takeKeys(LIMITS, "range", 0, 1)).isEqualTo(1);
    assertThat(own.of(8).takeKeys(LIMITS, "range", 0, 1)).isEqualTo(7);

    // The rate, and then its return to 0.
    peer.of(7).waitNanos(LIMITS, 5);
    assertThat(List.of(poll(), poll(), poll())).containsExactly(1, 1, 0);
  }

  @Test
  void followsAPeerThroughAnUpgradeARestartAndItsDeparture() {
    for (int uid = 1; uid <= 3; uid++) {
      peerIsOld = uid == 1;
      peer = new Quotas(() -> now, uid);
      peer.of(uid).holdMemory("range", 5);
      poll();
      assertThat(own.of(uid).memory()).isEqualTo(5);
      assertThat(own.of(uid - 1).memory()).isZero();
    }
    view = view("own");
    poll();
    assertThat(own.of(3).memory()).isZero();
  }

  @Test
  void aReportCountsAtTheNextPollIfManyPeersAreSilent() {
    view = view("own", "a", "b", "c", "d", "e");
    List<Runnable> responses = new ArrayList<>();
    QuotaPoller waiting =
        new QuotaPoller(
            "own",
            () -> view,
            own,
            (member, request) ->
                CompletableFuture.supplyAsync(() -> respond(request).join(), responses::add));
    peer.of(1).holdMemory("range", 5);
    waiting.poll();

    responses.get(0).run();
    assertThat(own.of(1).memory()).isZero();

    waiting.poll();
    assertThat(own.of(1).memory()).isEqualTo(5);
  }
}
