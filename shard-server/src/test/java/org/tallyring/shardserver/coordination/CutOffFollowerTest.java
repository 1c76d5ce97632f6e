package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.coordination.CoordinationFixture.member;
import static org.tallyring.shardserver.coordination.CoordinationFixture.members;
import static org.tallyring.shardserver.coordination.CoordinationFixture.until;

import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.coordination.curator.CuratorCoordination;
import org.tallyring.testkit.Tier;

/**
 * A ZooKeeper follower that is partitioned from its leader keeps serving reads for longer than a
 * session timeout.
 */
@Tag(Tier.EXTENDED)
final class CutOffFollowerTest {

  private static Coordination connect(String server, int sessionTimeoutMillis) {
    return CuratorCoordination.connect(
        new CoordinationSettings(server, "cut", sessionTimeoutMillis, CoordinationFixture.RANGES));
  }

  private static CompletableFuture<Long> epochOf(Coordination reader) {
    return reader.currentEpochs().thenCompose(epochs -> epochs.of(0));
  }

  /** Tries to create a namespace, tolerating that such short sessions expire on a busy machine. */
  private static boolean tryCreate(NamespaceStore namespaces, NamespaceDefinition namespace) {
    try {
      get(namespaces.compareAndSet(Versioned.ABSENT, namespace));
      return true;
    } catch (ConflictException stored) {
      return true;
    } catch (CoordinationException unknown) {
      return false;
    }
  }

  @Test
  void aPartitionedFollowerRenewsNoLeaseAndServesNoStaleRead(@TempDir Path directory)
      throws Exception {
    try (LocalEnsemble ensemble = new LocalEnsemble(directory)) {
      String follower = ensemble.follower();
      try (Coordination observer = connect(ensemble.leader(), LocalEnsemble.MAX_SESSION_MILLIS);
          Coordination shard = connect(follower, LocalEnsemble.MAX_SESSION_MILLIS);
          Coordination reader = connect(follower, LocalEnsemble.MAX_SESSION_MILLIS)) {
        shard.membership().join(member("shard-1", 1));
        until(() -> members(observer).equals(Set.of("shard-1")));
        get(
            observer
                .ranges()
                .compareAndSet(0, Versioned.ABSENT, RangeRecord.newBuilder().setEpoch(1).build()));
        until(() -> epochOf(reader).exceptionally(failure -> 0L).join() == 1);

        ensemble.cutOff(follower);
        NamespaceDefinition shop =
            NamespaceDefinition.newBuilder().setName("shop").setUid(7).build();
        until(() -> tryCreate(observer.namespaces(), shop));
        CompletableFuture<Versioned<NamespaceDefinition>> read = reader.namespaces().read("shop");
        CompletableFuture<Long> epoch = epochOf(reader);

        until(() -> !members(observer).contains("shard-1"));
        assertThat(read).as("the follower does not know").isNotCompleted();
        assertThat(epoch).as("a cached epoch without a quorum").isNotCompleted();

        ensemble.heal(follower);
        until(() -> members(observer).contains("shard-1"));
        assertThat(get(shard.namespaces().read("shop")).value()).isEqualTo(shop);
      }
    }
  }
}
