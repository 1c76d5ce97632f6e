package org.tallyring.shardserver.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.LinkFault.Kind;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;

/** Each shard's id is one letter, which is also its incarnation. */
final class LinkFaultsTest {

  private final Map<Character, Member.Builder> members = new TreeMap<>();
  private final AssignmentTarget.Builder assignment = AssignmentTarget.newBuilder();

  private Member.Builder shard(char id) {
    return members.computeIfAbsent(
        id, absent -> Member.newBuilder().setId(String.valueOf(id)).setIncarnation(id));
  }

  private void cut(char one, char other) {
    shard(one).addLinkFaultsBuilder().setIncarnation(other).setKind(Kind.KIND_SILENT);
    shard(other).addLinkFaultsBuilder().setIncarnation(one).setKind(Kind.KIND_SILENT);
  }

  private Set<String> unfit() {
    SortedMap<String, Member> registered = new TreeMap<>();
    members.values().forEach(member -> registered.put(member.getId(), member.build()));
    return new LinkFaults(
            ClusterView.of(
                ClusterConfig.getDefaultInstance(),
                registered,
                List.of(),
                new Versioned<>(0, assignment.build()),
                List.of(),
                Map.of()))
        .unfit();
  }

  @Test
  void theEndOfACutLinkThatCostsTheLeastIsUnfit() {
    cut('a', 'b');
    shard('c');
    assignment.addAllOwners(List.of("a", "b", "c"));
    assertThat(unfit()).containsExactly("b");

    assignment.setOwners(0, "c");
    assertThat(unfit()).as("without ranges").containsExactly("a");

    assignment.setOwners(1, "c").addDrainsBuilder().setShardId("a").setIncarnation('a');
    assertThat(unfit()).as("drained").containsExactly("a");
  }

  @Test
  void theEndWithASlowDiskIsUnfitEvenIfTheOtherHasLostItsRanges() {
    cut('a', 'b');
    shard('c');
    assignment.addAllOwners(List.of("a", "c"));
    shard('a').setSlowDisk(true);
    assertThat(unfit()).containsExactly("a");
  }

  @Test
  void theShardThatSuccessiveCutsHaveInCommonIsUnfit() {
    cut('a', 'c');
    shard('b');
    assignment.addAllOwners(List.of("a", "c"));
    shard('a').addRecentlyCutFrom("c");
    assertThat(unfit()).as("if one end remembers this cut first").containsExactly("c");

    shard('a').addRecentlyCutFrom("b");
    assertThat(unfit()).containsExactly("a");
  }

  @Test
  void aCutThatHasMovedNeedsNoConfirmation() {
    shard('a');
    shard('b');
    shard('c').addLinkFaultsBuilder().setIncarnation('a').setKind(Kind.KIND_SILENT);
    shard('a').addRecentlyCutFrom("c");
    assertThat(unfit()).as("if only this link was cut before").isEmpty();
    shard('a').addRecentlyCutFrom("b");
    assertThat(unfit()).containsExactly("a");
  }

  @Test
  void brokenLinksNeverMakeHalfOfTheShardsUnfit() {
    cut('a', 'b');
    assertThat(unfit()).isEmpty();
    cut('a', 'c');
    assertThat(unfit()).containsExactly("a");
    cut('b', 'c');
    assertThat(unfit()).isEmpty();
  }

  @Test
  void oneOfTwoShardsCanBeUnfitForLackOfBookies() {
    shard('a').setCutOffFromBookies(true);
    shard('b');
    assertThat(unfit()).containsExactly("a");

    shard('b').setCutOffFromBookies(true);
    assertThat(unfit()).isEmpty();
  }
}
