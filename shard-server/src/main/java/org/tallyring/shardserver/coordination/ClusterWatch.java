package org.tallyring.shardserver.coordination;

import java.util.function.Consumer;

/** Publishes views of the cluster as it changes. Thread-safe. */
public interface ClusterWatch {

  /** The latest view. */
  ClusterView view();

  /**
   * Calls the listener with the current view, then with a complete new view after each change or
   * burst of changes. Calls are serialized on the coordination thread and must not block.
   */
  void listen(Consumer<ClusterView> listener);
}
