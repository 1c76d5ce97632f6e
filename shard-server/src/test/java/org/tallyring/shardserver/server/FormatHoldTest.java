package org.tallyring.shardserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;

final class FormatHoldTest {

  private static final Member OLD = Member.newBuilder().setStorageFormat(5).build();
  private static final Member NEW = Member.newBuilder().setStorageFormat(6).build();

  private final FormatHold hold = new FormatHold(5);

  private int announced(int storedFormat, Map<String, Member> others) {
    Member.Builder member = Member.newBuilder();
    hold.announce(
        member,
        ClusterView.of(
            ClusterConfig.getDefaultInstance(),
            new TreeMap<>(others),
            List.of(),
            new Versioned<>(0, AssignmentTarget.getDefaultInstance()),
            List.of(),
            Map.of()),
        storedFormat);
    assertThat(member.getHoldsFormat()).isEqualTo(member.getStorageFormat() == 5);
    return member.getStorageFormat();
  }

  @Test
  void holdsAloneAndNextToAShardOfTheOldFormat() {
    assertThat(announced(0, Map.of())).isEqualTo(5);
    assertThat(announced(5, Map.of("a", OLD, "b", NEW))).isEqualTo(5);
  }

  @Test
  void endsForGoodIfTheOthersHaveSwitched() {
    assertThat(announced(0, Map.of("b", NEW))).isEqualTo(6);
    assertThat(announced(5, Map.of("a", OLD))).isEqualTo(6);
  }

  @Test
  void endsIfARangeHasTheNewFormat() {
    assertThat(announced(6, Map.of("a", OLD))).isEqualTo(6);
  }

  @Test
  void endsIfAnotherShardHasSeenTheNewFormat() {
    assertThat(announced(5, Map.of("a", OLD, "b", NEW.toBuilder().setReachedFormat(6).build())))
        .isEqualTo(6);
  }
}
