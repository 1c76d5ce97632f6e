package org.tallyring.node;

import com.google.common.base.Throwables;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.zookeeper.KeeperException.ConnectionLossException;
import org.apache.zookeeper.KeeperException.SessionExpiredException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retries a step of a node's start that a ZooKeeper outage has interrupted. The node must not exit
 * then, because the others may need its vote to end the outage.
 *
 * @param staysConnected starts a check that the node has reached ZooKeeper without interruption
 * @param awaitConnected blocks until the node reaches ZooKeeper
 */
record StartRetry(Supplier<BooleanSupplier> staysConnected, Runnable awaitConnected) {

  private static final Logger log = LoggerFactory.getLogger(StartRetry.class);

  /** Runs a step that leaves nothing behind if it fails. */
  <T> T run(Supplier<T> step) {
    while (true) {
      BooleanSupplier uninterrupted = staysConnected.get();
      try {
        return step.get();
      } catch (RuntimeException e) {
        if (uninterrupted.getAsBoolean() && !isConnectionLoss(e)) {
          throw e;
        }
        log.warn("Lost ZooKeeper during the start; waiting for it: {}", e.getMessage());
        awaitConnected.run();
      }
    }
  }

  private static boolean isConnectionLoss(RuntimeException failure) {
    return Throwables.getCausalChain(failure).stream()
        .anyMatch(cause ->
            cause instanceof ConnectionLossException || cause instanceof SessionExpiredException);
  }
}
