package org.tallyring.shardserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.memory.HeapMonitor;
import org.tallyring.shardserver.memory.StateMemory;

final class WriteOutagesTest {

  private final Set<Integer> failing = new HashSet<>();
  private final WriteOutages outages = new WriteOutages("a", range -> !failing.contains(range));

  /** Shard a owns ranges 0 and 1, and shard b owns range 2. */
  private static ClusterView view(Member other) {
    return view(other, servedBy("a"));
  }

  private static ClusterView view(Member other, RangeRecord first) {
    return ClusterView.of(
        ClusterConfig.getDefaultInstance(),
        new TreeMap<>(Map.of("a", Member.getDefaultInstance(), "b", other)),
        List.of("a"),
        new Versioned<>(0, AssignmentTarget.getDefaultInstance()),
        List.of(first, servedBy("a"), servedBy("b")),
        new TreeMap<>());
  }

  private static RangeRecord servedBy(String owner) {
    return RangeRecord.newBuilder().setOwner(owner).setServing(true).build();
  }

  @Test
  void anOutageIsReportedFromItsThirdCheckUntilItEnds() {
    ClusterView view = view(Member.getDefaultInstance());
    failing.addAll(List.of(1, 2));

    assertThat(List.of(outages.check(view), outages.check(view), outages.check(view)))
        .containsExactly(false, false, true);
    assertThat(outages.unwritable()).containsExactly(1);
    assertThat(outages.inCluster(view)).isEqualTo(1);

    failing.clear();
    assertThat(outages.check(view)).isTrue();
    assertThat(outages.inCluster(view)).isZero();
  }

  @Test
  void aRecoveringRangeIsUnservedButNotAnOutage() {
    ClusterView view =
        view(Member.getDefaultInstance(), RangeRecord.newBuilder().setOwner("a").build());
    failing.add(0);

    assertThat(List.of(outages.check(view), outages.check(view), outages.check(view)))
        .containsOnly(false);
    assertThat(outages.inCluster(view)).isEqualTo(1);
  }

  @Test
  void theOutagesOfOtherShardsCount() {
    assertThat(outages.inCluster(view(Member.newBuilder().addUnwritableRanges(2).build())))
        .isEqualTo(1);
  }

  @Test
  void reportsTheNamespacesWithRulesThatLackMemory() {
    StateMemory memory = new StateMemory(new HeapMonitor(1L << 30, 1L << 30, () -> {}, () -> 0));
    NamespaceDefinition.Builder shop = NamespaceDefinition.newBuilder().setName("shop").setUid(1);
    shop.addRulesBuilder().setName("stopped");
    ClusterView view =
        ClusterView.of(
            ClusterConfig.getDefaultInstance(),
            new TreeMap<>(),
            List.of(),
            new Versioned<>(0, AssignmentTarget.getDefaultInstance()),
            List.of(),
            new TreeMap<>(
                Map.of(
                    "shop",
                    shop.build(),
                    "blog",
                    NamespaceDefinition.newBuilder().setName("blog").setUid(2).build())));
    assertThat(outages.checkNamespaces(view, memory)).isFalse();

    memory.hold(this, new StateSize(1L << 30, 0));
    assertThat(
            List.of(outages.checkNamespaces(view, memory), outages.checkNamespaces(view, memory)))
        .containsExactly(true, false);
    assertThat(outages.restricted()).containsExactly(1L);

    memory.release(this);
    assertThat(outages.checkNamespaces(view, memory)).isTrue();
    assertThat(outages.restricted()).isEmpty();
  }
}
