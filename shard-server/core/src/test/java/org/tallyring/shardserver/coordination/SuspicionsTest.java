package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.Member;

final class SuspicionsTest {

  /** Builds shards named by letters. A vote such as "ab" means that a suspects b. */
  private static SortedMap<String, Member> shards(String ids, String votes) {
    SortedMap<String, Member> shards = new TreeMap<>();
    for (int i = 0; i < ids.length(); i++) {
      String id = ids.substring(i, i + 1);
      Member.Builder member = Member.newBuilder().setId(id).setIncarnation(id.charAt(0));
      Arrays.stream(votes.split(" "))
          .filter(vote -> vote.startsWith(id))
          .forEach(vote -> member.addSuspectedIncarnations(vote.charAt(1)));
      shards.put(id, member.build());
    }
    return shards;
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a dead shard,                     abc,    ba ca,             a",
    "a one-way partition,              abc,    ba,                ''",
    "a shard cut from its peers,       abc,    ba ca ab ac,       a",
    "no shard reaches another,         abc,    ab ac ba bc ca cb, ''",
    "one of two shards,                ab,     ab,                b",
    "two shards cut from each other,   ab,     ab ba,             ''",
    "a shard and one of its monitors,  abcdef, ca da cb db eb,    ab",
    "shards that are not its monitors, abcdef, ea fa ba,          ''"
  })
  void aMajorityOfMonitorsDecides(String name, String ids, String votes, String failed) {
    assertThat(String.join("", new TreeSet<>(Suspicions.confirmed(shards(ids, votes)))))
        .as(name)
        .isEqualTo(failed);
  }

  @Test
  void aShardMonitorsThoseThatCountItsVote() {
    assertThat(Suspicions.monitoredBy("b", shards("abcdef", "")))
        .extracting(Member::getId)
        .containsExactly("a", "e", "f");
    assertThat(Suspicions.monitoredBy("a", shards("a", ""))).isEmpty();
    assertThat(Suspicions.monitoredBy("c", shards("ab", ""))).isEmpty();
  }

  @Test
  void aRestartedShardIsNotSuspected() {
    SortedMap<String, Member> shards = shards("abc", "ba ca");
    shards.put("a", Member.newBuilder().setId("a").build());

    assertThat(Suspicions.confirmed(shards)).isEmpty();
  }

  /** Three zones of four adjacent ids. */
  private static SortedMap<String, Member> inZones() {
    SortedMap<String, Member> shards = shards("abcdefghijkl", "");
    shards.replaceAll(
        (id, member) -> member.toBuilder().setZone("zone-" + (id.charAt(0) - 'a') / 4).build());

    return shards;
  }

  @Test
  void exactlyTheShardsOfAZoneThatIsCutOffFail() {
    SortedMap<String, Member> shards = inZones();
    shards.replaceAll((id, monitor) ->
        monitor.toBuilder()
            .addAllSuspectedIncarnations(
                Suspicions.monitoredBy(id, inZones()).stream()
                    .filter(peer ->
                        peer.getZone().equals("zone-0") != monitor.getZone().equals("zone-0"))
                    .map(Member::getIncarnation)
                    .toList())
            .build());

    assertThat(Suspicions.confirmed(shards)).containsExactlyInAnyOrder("a", "b", "c", "d");
  }

  @Test
  void twoZonesKeepTheIdOrder() {
    SortedMap<String, Member> shards = inZones();
    shards.replaceAll(
        (id, member) -> member.toBuilder().setZone("zone-" + id.charAt(0) % 2).build());

    assertThat(Suspicions.monitoredBy("e", shards))
        .extracting(Member::getId)
        .containsExactly("b", "c", "d");
  }
}
