package org.tallyring.shardserver.shard;

import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.coordination.ValueStore;
import org.tallyring.shardserver.journal.RegisteredBookies;

/** Raises the cluster to a shard's {@code cluster.replicas} as soon as it can. Thread-safe. */
final class ConfiguredReplicas {

  private static final Logger log = LoggerFactory.getLogger(ConfiguredReplicas.class);

  private final int replicas;
  private final Coordination coordination;
  private final RegisteredBookies bookies;
  private CompletableFuture<?> update = CompletableFuture.completedFuture(null);
  private volatile String obstacle = "";

  ConfiguredReplicas(int replicas, Coordination coordination, RegisteredBookies bookies) {
    this.replicas = replicas;
    this.coordination = coordination;
    this.bookies = bookies;
  }

  /** Stores the setting if that is due. The next call retries after a failure. */
  synchronized void follow() {
    ClusterView view = coordination.watch().view();
    if (!update.isDone() || ReplicaSetting.of(view.maintenance()) >= replicas) {
      return;
    }
    ValueStore<Maintenance> store = coordination.maintenance();
    if (view.assignment().value().getOwnersCount() > 0) {
      update =
          bookies
              .list()
              .thenCompose(
                  all -> store.update(stored -> ReplicaSetting.raised(stored, replicas, all)))
              .whenComplete((stored, failure) -> {
                if (failure != null) {
                  report(String.valueOf(Errors.unwrap(failure).getMessage()));
                }
              });
    } else {
      update = store.update(stored -> ReplicaSetting.raised(stored, replicas));
    }
  }

  private void report(String current) {
    if (!current.equals(obstacle)) {
      obstacle = current;
      log.warn("cluster.replicas has no effect yet: {}", current);
    }
  }
}
