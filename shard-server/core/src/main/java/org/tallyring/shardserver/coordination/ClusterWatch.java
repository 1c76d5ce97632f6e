package org.tallyring.shardserver.coordination;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Publishes views of the cluster as it changes. Thread-safe. */
public interface ClusterWatch {

  /** The latest view. */
  ClusterView view();

  /**
   * A view that has every change of a namespace that was stored before this call.
   *
   * @return fails with {@link CoordinationException} if the store does not confirm that in time
   */
  CompletableFuture<ClusterView> confirmedView(Duration timeout);

  /**
   * Calls the listener with the current view, then with a complete new view after each change or
   * burst of changes. Calls are serialized on the coordination thread and must not block.
   */
  void listen(Consumer<ClusterView> listener);
}
