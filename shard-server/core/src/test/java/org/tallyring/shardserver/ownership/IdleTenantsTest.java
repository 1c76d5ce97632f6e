package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.memory.HeapMonitor;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;

/** Counts a range's accesses to namespaces, which must not depend on the number of idle ones. */
final class IdleTenantsTest {

  @Test
  void writesAndMaintenanceTouchNoIdleNamespace() {
    assertThat(visits(200)).isEqualTo(visits(20));
  }

  private static long visits(int idle) {
    RangeHarness harness = new RangeHarness();
    harness.memory = new StateMemory(new HeapMonitor(1L << 30, 1L << 30, () -> {}, () -> 0));
    RangeHandle range = harness.open();
    for (int uid = 1; uid <= idle; uid++) {
      write(harness, range, uid);
    }
    // Long enough for the tenants to be packed.
    harness.now += 600_000;
    write(harness, range, 1);
    maintain(harness, range);
    long before = visitsOf(harness, range);

    for (int round = 1; round <= 5; round++) {
      write(harness, range, round);
      write(harness, range, 1_000 + round);
      range.deleteNamespace(10 + round, /* replaced= */ false);
      maintain(harness, range);
      maintain(harness, range);
    }
    return visitsOf(harness, range) - before;
  }

  private static void write(RangeHarness harness, RangeHandle range, int uid) {
    NamespaceDefinition tenant =
        RangeHarness.NAMESPACE.toBuilder().setUid(uid).setName("t" + uid).setRevision(1).build();
    harness.submit(
        range,
        0,
        RangeHarness.batch(0, "key").toBuilder().setNamespace(tenant.getName()).build(),
        tenant);
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("0:APPLIED");
  }

  private static void maintain(RangeHarness harness, RangeHandle range) {
    harness.now += 20_000;
    range.term().maintain();
    var unusedSample = range.account();
    var unusedStatus = range.status();
    harness.ask(
        range,
        engine -> engine.reads().publish(harness.now, 10, new RankingFloors(Map.of(), Set.of())));
    harness.settle();
  }

  private static long visitsOf(RangeHarness harness, RangeHandle range) {
    return Objects.requireNonNull(
        harness.<Long>ask(range, engine -> engine.stats().namespaceVisits()));
  }
}
