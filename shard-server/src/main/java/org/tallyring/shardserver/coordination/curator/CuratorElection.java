package org.tallyring.shardserver.coordination.curator;

import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.Election;
import org.tallyring.shardserver.coordination.Listeners;

/**
 * Elects the controller with a {@link LeaderLatch}.
 *
 * <p>Before it claims leadership, the latch checks that the lowest node belongs to its current
 * session (Curator 5.6 and later). It resigns as soon as the connection is suspended, because the
 * default error policy treats SUSPENDED as an error. Neither is fencing: a process that pauses
 * after the check still believes that it is the leader.
 */
final class CuratorElection implements Election, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(CuratorElection.class);

  private final CuratorFramework client;
  private final String path;
  private final Executor executor;
  private @Nullable LeaderLatch latch;
  private boolean closed;

  CuratorElection(CuratorFramework client, String path, Executor executor) {
    this.client = client;
    this.path = path;
    this.executor = executor;
  }

  @Override
  public synchronized void campaign(String id, Consumer<Boolean> listener) {
    if (latch != null) {
      throw new IllegalStateException(id + " cannot join the election twice on one connection");
    }
    if (closed) {
      // This process could hold the leadership for as long as it is connected, and never act.
      log.warn("{} cannot join the controller election: its ZooKeeper session has ended.", id);
      return;
    }
    LeaderLatch candidate = new LeaderLatch(client, path, id, LeaderLatch.CloseMode.NOTIFY_LEADER);
    candidate.addListener(
        new LeaderLatchListener() {
          @Override
          public void isLeader() {
            Listeners.call(listener, true);
          }

          @Override
          public void notLeader() {
            Listeners.call(listener, false);
          }
        },
        executor);
    try {
      candidate.start();
    } catch (Exception e) {
      throw CoordinationException.of("cannot join the controller election at " + path, e);
    }
    latch = candidate;
  }

  /** Leaves the election permanently. */
  @Override
  public synchronized void close() {
    closed = true;
    if (latch == null || latch.getState() != LeaderLatch.State.STARTED) {
      return;
    }
    try {
      latch.close();
    } catch (IOException e) {
      log.warn(
          "Cannot leave the election at {}; the entry expires with the ZooKeeper session.",
          path,
          e);
    }
  }
}
