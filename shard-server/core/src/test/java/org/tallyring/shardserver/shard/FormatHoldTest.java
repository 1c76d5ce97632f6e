package org.tallyring.shardserver.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.FormatSwitch;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.history.StorageFormat;

final class FormatHoldTest {

  private static final int OLD = StorageFormat.OLDEST_WRITTEN;
  private static final int NEW = StorageFormat.LATEST;

  private final InMemoryCluster cluster = new InMemoryCluster();
  private final Queue<Runnable> callbacks = new ArrayDeque<>();
  private final Coordination operator = cluster.connect(1, callbacks::add);

  private Coordination start(String id, int maxFormat) {
    Coordination shard = cluster.connect(1, callbacks::add);
    FormatHold hold = new FormatHold(id, maxFormat, shard);
    shard.watch().listen(view -> hold.follow());
    shard.membership().join(hold.announce(Member.newBuilder().setId(id)).build());
    settled();
    return shard;
  }

  private Coordination startOld() {
    Coordination shard = cluster.connect(1, callbacks::add);
    shard.membership().join(Member.newBuilder().setId("old").setStorageFormat(OLD).build());
    return shard;
  }

  private ClusterView settled() {
    while (!callbacks.isEmpty()) {
      callbacks.remove().run();
    }
    return operator.watch().view();
  }

  private void change(UnaryOperator<Maintenance> change) {
    CompletableFuture<?> update = operator.maintenance().update(change);
    settled();
    update.join();
  }

  private void finish() {
    ClusterView view = settled();
    change(stored -> FormatSwitch.finalized(stored, view.registered().values()));
  }

  @Test
  void switchesForGoodWhenTheLastOldShardStops() {
    Coordination old = startOld();
    Coordination first = start("a", NEW);
    assertThat(settled().format()).isEqualTo(OLD);

    old.close();
    settled();
    first.close();
    start("a", OLD);
    startOld();

    assertThat(settled().maintenance())
        .isEqualTo(Maintenance.newBuilder().setStorageFormat(NEW).build());
    assertThat(settled().outdated()).containsExactly("old");
  }

  @Test
  void theSettingHoldsUntilItsShardRestartsWithoutIt() {
    start("a", OLD - 1).close();
    start("b", NEW);
    assertThat(settled().format()).isEqualTo(OLD);

    start("a", NEW);
    assertThat(settled().format()).isEqualTo(NEW);
  }

  @Test
  void theCommandHoldsUntilAllShardsAreUpgradedAndItIsFinalized() {
    Coordination old = startOld();
    start("a", NEW);
    change(stored -> stored.toBuilder().setHeld(true).build());
    assertThatThrownBy(this::finish).hasMessageContaining("old cannot read storage format " + NEW);
    old.close();
    assertThat(settled().format()).isEqualTo(OLD);

    start("b", OLD);
    finish();
    assertThat(settled().maintenance())
        .isEqualTo(Maintenance.newBuilder().setStorageFormat(NEW).build());
  }
}
