package org.tallyring.shardserver.rule;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;

/** Shards that reject the writes of one namespace for lack of memory. */
final class UptimeTrackerTest extends CheckedRanges {

  private final UptimeTracker tracker = new UptimeTracker(() -> false);

  private static ClusterView restricting(long uid) {
    return ClusterView.of(
        ClusterConfig.getDefaultInstance(),
        new TreeMap<>(
            Map.of("a", Member.newBuilder().setId("a").addRestrictedNamespaceUids(uid).build())),
        List.of("a"),
        new Versioned<>(0, AssignmentTarget.getDefaultInstance()),
        List.of(RangeRecord.newBuilder().setOwner("a").setServing(true).build()),
        new TreeMap<>());
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "1, 1"})
  void onlyTheRestrictedNamespaceHasAnOutage(long uidOffset, int alerts) {
    history("a");
    define(rule().setWindow(Window.WINDOW_HOUR).setTotal(true).setBelow(100));
    for (long time = now; time < now + HOUR; time += 1_000) {
      tracker.sample(restricting(namespace.getUid() + uidOffset), time);
    }
    outages = tracker.outagesOf(namespace.getUid());
    assertThat(tracker.at(now + HOUR)).isPresent();

    run(HOUR, 0);
    run(2 * HOUR, 0, "a");

    assertThat(alerts()).filteredOn("total 0"::equals).hasSize(alerts);
  }

  @Test
  void outagesExpire() {
    tracker.sample(restricting(1), now);
    tracker.sample(restricting(2), now + 33 * DAY);

    assertThat(tracker.outagesOf(1)).isEmpty();
  }
}
