package org.tallyring.shardserver.namespace;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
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
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.quota.NamespaceQuota;
import org.tallyring.shardserver.quota.Quotas;

final class QuotaPollerTest {
  private static final NamespaceLimits LIMITS = NamespaceLimits.newBuilder().setMaxKeys(10).build();

  private final Map<String, NamespaceDefinition> namespaces = new TreeMap<>();
  private final TreeMap<String, Shard> shards = new TreeMap<>();
  private String controller = "a";
  private ClusterView view = view();
  private long now;
  private long processes;
  private int calls;
  private int transferred;

  private final class Shard {
    final Quotas quotas = new Quotas(() -> now, ++processes);
    Member member;
    final QuotaPoller poller;
    CompletableFuture<Void> requestGate = new CompletableFuture<>();
    boolean losesResponses;

    Shard(String id) {
      member = Member.newBuilder().setId(id).build();
      poller =
          new QuotaPoller(id, () -> view, quotas, (to, request) -> shard(to.getId()).call(request));
      requestGate.complete(null);
    }

    CompletableFuture<TellUseResponse> call(TellUseRequest request) {
      calls++;
      return requestGate.thenApply(open -> respond(request));
    }

    private TellUseResponse respond(TellUseRequest request) {
      TellUseResponse response = quotas.exchange(request);
      transferred += request.getOthersCount() + response.getChangesCount();
      if (losesResponses) {
        throw new IllegalStateException("timed out");
      }
      return response;
    }
  }

  private Shard shard(String id) {
    return requireNonNull(shards.get(id));
  }

  private Quotas start(String id) {
    shards.put(id, new Shard(id));
    return shard(id).quotas;
  }

  private void limit(int tenants) {
    for (int uid = 1; uid <= tenants; uid++) {
      namespaces.put(
          "t" + uid,
          NamespaceDefinition.newBuilder()
              .setName("t" + uid)
              .setUid(uid)
              .setLimits(LIMITS)
              .build());
    }
  }

  private ClusterView view() {
    TreeMap<String, Member> members = new TreeMap<>();
    shards.forEach((id, shard) -> members.put(id, shard.member));
    return ClusterView.of(
        ClusterConfig.getDefaultInstance(),
        members,
        List.of(controller),
        new Versioned<>(0, AssignmentTarget.getDefaultInstance()),
        List.of(),
        namespaces);
  }

  /** Lets a second pass, and returns the number of reports and sums that were sent. */
  private int poll() {
    now += 1_000_000_000L;
    calls = 0;
    transferred = 0;
    view = view();
    shards.values().forEach(shard -> shard.poller.poll());
    return transferred;
  }

  @Test
  void aHundredShardsMakeUnder200CallsPerSecond() {
    List<NamespaceQuota> quotas =
        IntStream.range(0, 100).mapToObj(i -> start("s" + i).of(1)).toList();
    controller = "s42";
    poll();
    assertThat(calls).as("without limits").isZero();

    limit(1);
    for (long bytes = 1; bytes <= 3; bytes++) {
      for (NamespaceQuota quota : quotas) {
        quota.holdMemory("range", bytes);
      }
      poll();
      assertThat(calls).isEqualTo(198);
      assertThat(quotas).extracting(NamespaceQuota::memory).containsOnly(100 * bytes);
    }
    poll();
    assertThat(calls).as("without changes").isEqualTo(99);
  }

  @Test
  void onlyChangesAreTransferred() {
    limit(10_000);
    Quotas own = start("a");
    Quotas peer = start("b");
    namespaces.values().forEach(namespace -> peer.of(namespace).holdKeys("range", 3));
    assertThat(List.of(poll(), poll())).containsExactly(20_000, 0);

    peer.of(7).holdKeys("range", 9);
    assertThat(List.of(poll(), poll())).containsExactly(2, 0);
    assertThat(own.of(7).takeKeys(LIMITS, "range", 0, 1)).isEqualTo(1);
    assertThat(own.of(8).takeKeys(LIMITS, "range", 0, 1)).isEqualTo(7);
    poll();

    // The rate, and then its return to 0.
    peer.of(7).waitNanos(LIMITS, 5);
    assertThat(List.of(poll() > 0, poll() > 0, poll() > 0)).containsExactly(true, true, false);
  }

  @Test
  void aNewControllerSendsNoPartialSums() {
    limit(1);
    List.of("a", "b", "c").forEach(id -> start(id).of(1).holdMemory("range", 5));
    poll();

    controller = "b";
    shard("c").requestGate = new CompletableFuture<>();
    shard("b").quotas.of(1).holdMemory("range", 6);
    poll();
    poll();
    assertThat(shard("a").quotas.of(1).memory()).isEqualTo(15);
    shard("c").requestGate.complete(null);
    assertThat(shard("a").quotas.of(1).memory()).isEqualTo(16);

    shard("c").requestGate = new CompletableFuture<>();
    shard("b").quotas.of(1).holdMemory("range", 7);
    poll();
    poll();
    assertThat(shard("a").quotas.of(1).memory()).as("next to a silent shard").isEqualTo(17);
  }

  @Test
  void sumsAreExactAfterRestartsElectionsAndLostCalls() {
    limit(3);
    Random random = new Random(88);
    for (int step = 0; step < 1_000; step++) {
      String id = "s" + random.nextInt(6);
      switch (shards.containsKey(id) ? random.nextInt(8) : 0) {
        case 0 -> start(id);
        case 1 -> shards.remove(id);
        case 2 -> controller = id;
        default ->
            shard(id).quotas.of(1 + random.nextInt(3)).holdMemory("range", random.nextInt(9));
      }
      for (Shard shard : shards.values()) {
        shard.losesResponses = random.nextInt(6) == 0;
        if (random.nextInt(6) == 0) {
          shard.requestGate.obtrudeException(new IllegalStateException("unreachable"));
        }
      }
      poll();
      for (Shard shard : shards.values()) {
        shard.losesResponses = false;
        shard.requestGate.obtrudeValue(null);
      }
      poll();
      namespaces.values().forEach(this::assertExact);
    }
  }

  private void assertExact(NamespaceDefinition namespace) {
    long total =
        shards.values().stream()
            .mapToLong(each -> each.quotas.of(namespace).use().getMemory())
            .sum();
    assertThat(shards.values())
        .allSatisfy(each -> assertThat(each.quotas.of(namespace).memory()).isEqualTo(total));
  }

  @Test
  void maxKeysHoldsAcrossShardsThatHoldTheirFormat() {
    limit(1);
    for (String id : List.of("a", "b", "c")) {
      start(id).of(1).holdKeys("range", 3);
      shard(id).member =
          shard(id).member.toBuilder()
              .setStorageFormat(StorageFormat.OLDEST_WRITTEN)
              .setHoldsFormat(true)
              .build();
    }
    poll();

    assertThat(shards.values())
        .extracting(shard -> shard.quotas.of(1).takeKeys(LIMITS, "range", 3, 1))
        .containsOnly(1L);
  }
}
