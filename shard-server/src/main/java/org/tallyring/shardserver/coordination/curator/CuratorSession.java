package org.tallyring.shardserver.coordination.curator;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.Listeners;
import org.tallyring.shardserver.coordination.SessionState;

/**
 * Maps Curator's connection states to a {@link SessionState}.
 *
 * <p>The state changes immediately, on Curator's thread; listeners are notified in order on the
 * executor. While the server is unreachable, Curator infers {@code LOST} from its own clock,
 * possibly late. That is a reason to stop, never a proof that no other shard has taken over.
 */
final class CuratorSession implements ConnectionStateListener {

  private static final Logger log = LoggerFactory.getLogger(CuratorSession.class);

  private final Executor executor;
  private final List<Consumer<SessionState>> listeners = new CopyOnWriteArrayList<>();
  private final CountDownLatch connectedOnce = new CountDownLatch(1);
  private volatile SessionState state = SessionState.SUSPENDED;
  private boolean closed;

  CuratorSession(Executor executor) {
    this.executor = executor;
  }

  SessionState state() {
    return state;
  }

  /** Waits for the first connection; returns false on timeout. */
  boolean awaitConnected(long timeoutMillis) throws InterruptedException {
    return connectedOnce.await(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  void listen(Consumer<SessionState> listener) {
    listeners.add(listener);
  }

  @Override
  public void stateChanged(CuratorFramework client, ConnectionState newState) {
    switch (newState) {
      case CONNECTED, RECONNECTED -> moveTo(SessionState.CONNECTED);
      // A read-only server has lost its quorum, so its ownership data may be stale.
      case SUSPENDED, READ_ONLY -> moveTo(SessionState.SUSPENDED);
      case LOST -> moveTo(SessionState.LOST);
    }
  }

  /**
   * Marks the session as permanently lost, ignoring later connection changes, and notifies
   * listeners.
   */
  synchronized void terminate() {
    boolean changed = !closed && state != SessionState.LOST;
    close();
    if (changed) {
      notifyListeners(SessionState.LOST);
    }
  }

  /** Like {@link #terminate}, but without notifying listeners. */
  synchronized void close() {
    state = SessionState.LOST;
    closed = true;
  }

  private synchronized void moveTo(SessionState next) {
    if (closed || state == next) {
      return;
    }
    state = next;
    if (next == SessionState.CONNECTED) {
      connectedOnce.countDown();
      log.info("ZooKeeper session: {}", next);
    } else {
      log.warn("ZooKeeper session: {}. Check that the ZooKeeper servers can be reached.", next);
    }
    notifyListeners(next);
  }

  private void notifyListeners(SessionState newState) {
    executor.execute(() -> Listeners.call(listeners, newState));
  }
}
