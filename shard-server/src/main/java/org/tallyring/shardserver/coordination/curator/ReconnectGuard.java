package org.tallyring.shardserver.coordination.curator;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.CoordinationException;

/**
 * Holds back a reconnect until ZooKeeper has matched the {@link ClusterFingerprint}. Until then the
 * process counts as disconnected and keeps its last view. Otherwise it would take an empty
 * ZooKeeper for the deletion of all namespaces, and journal that. Thread-safe.
 */
final class ReconnectGuard implements ConnectionStateListener, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ReconnectGuard.class);

  private static final long RETRY_MILLIS = 200;

  private final ConnectionStateListener session;
  private final ScheduledExecutorService thread;
  private final CompletableFuture<Void> rejected = new CompletableFuture<>();

  /** Null until the process has joined a cluster. */
  private volatile @Nullable ClusterFingerprint fingerprint;

  private volatile @Nullable NodeWatch refreshed;
  private volatile boolean trusted = true;
  private volatile Runnable onTrusted = () -> {};

  /** Counts state changes, so that a check is not applied to a later connection. */
  private long connection;

  /**
   * Creates a guard.
   *
   * @param session receives the state changes
   * @param thread runs the checks, which block; the guard shuts it down
   */
  ReconnectGuard(ConnectionStateListener session, ScheduledExecutorService thread) {
    this.session = session;
    this.thread = thread;
  }

  /** Checks every reconnect from now on. */
  void expect(ClusterFingerprint expected) {
    fingerprint = expected;
  }

  /** Makes each check also bring this watch up to date. */
  void refreshBeforeTrusting(NodeWatch watch) {
    refreshed = watch;
  }

  /** Sets the action to run after each successful check. */
  void onTrusted(Runnable action) {
    onTrusted = action;
  }

  /** Whether data read from ZooKeeper may be acted on. */
  boolean isTrusted() {
    return trusted;
  }

  /** Requires ZooKeeper to have this node's state, or a later one, after a reconnect. */
  void observe(ChildData node) {
    ClusterFingerprint expected = fingerprint;
    if (expected != null) {
      expected.observe(node);
    }
  }

  /** Completes exceptionally when a check fails. No connection is trusted after that. */
  CompletableFuture<Void> rejected() {
    return rejected.copy();
  }

  @Override
  public synchronized void stateChanged(CuratorFramework client, ConnectionState state) {
    connection++;
    ClusterFingerprint expected = fingerprint;
    if (expected == null) {
      session.stateChanged(client, state);
      return;
    }
    trusted = false;
    if (state == ConnectionState.CONNECTED || state == ConnectionState.RECONNECTED) {
      schedule(client, expected, connection, 0);
    } else {
      session.stateChanged(client, state);
    }
  }

  private void schedule(
      CuratorFramework client, ClusterFingerprint expected, long checked, long delayMillis) {
    try {
      var _ =
          thread.schedule(
              () -> check(client, expected, checked), delayMillis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      log.debug("Closed; skipping the reconnect check.");
    }
  }

  private void check(CuratorFramework client, ClusterFingerprint expected, long checked) {
    if (!isCurrent(checked)) {
      return;
    }
    Optional<String> mismatch;
    try {
      ZooKeeper zooKeeper = client.getZookeeperClient().getZooKeeper();
      mismatch = expected.mismatch(zooKeeper);
      NodeWatch watch = refreshed;
      if (watch != null && mismatch.isEmpty()) {
        watch.refresh(zooKeeper);
      }
    } catch (KeeperException.NoAuthException e) {
      mismatch = Optional.of("denies this shard access to the cluster");
    } catch (Exception e) {
      log.debug("Cannot check ZooKeeper's data; retrying.", e);
      schedule(client, expected, checked, RETRY_MILLIS);
      return;
    }
    if (mismatch.isPresent()) {
      reject(client, mismatch.get());
    } else {
      trust(client, checked);
    }
  }

  private synchronized boolean isCurrent(long checked) {
    return checked == connection && !rejected.isDone();
  }

  private synchronized void trust(CuratorFramework client, long checked) {
    if (isCurrent(checked)) {
      trusted = true;
      session.stateChanged(client, ConnectionState.RECONNECTED);
      onTrusted.run();
    }
  }

  private void reject(CuratorFramework client, String mismatch) {
    String message =
        "After a reconnect, ZooKeeper at %s %s. The shard stops to protect its data. Check"
                .formatted(client.getZookeeperClient().getCurrentConnectionString(), mismatch)
            + " zookeeper.connect, and start ZooKeeper on the newest copy of its data directory"
            + " before you start the shard again (docs/guides/disaster-recovery.md)";
    log.error(message);
    rejected.completeExceptionally(new CoordinationException(message));
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
