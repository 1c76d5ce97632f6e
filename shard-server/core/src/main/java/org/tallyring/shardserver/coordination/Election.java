package org.tallyring.shardserver.coordination;

import java.util.function.Consumer;

/**
 * Elects the controller. The election provides liveness only: two processes can briefly both
 * believe that they are the leader, so every write by a leader is a compare-and-set.
 */
public interface Election {

  /**
   * Joins the election until the coordination is closed or a newer process replaces this one's
   * registration; after that, it has no effect. The listener receives {@code true} on gaining
   * leadership and {@code false} on losing it, on the coordination thread.
   *
   * @throws IllegalStateException if called twice
   */
  void campaign(String id, Consumer<Boolean> listener);
}
