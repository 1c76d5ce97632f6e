package org.tallyring.shardserver.coordination.curator;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.Membership;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Registers this process as an ephemeral node. Curator's {@code PersistentNode} is not used,
 * because two cases need special handling:
 *
 * <ul>
 *   <li>At {@link #join}, an existing node with our id belongs to a dead or dying predecessor. It
 *       is replaced in one transaction, so that the member never appears absent and keeps its
 *       ranges.
 *   <li>Later, a node with our id and another incarnation means that a newer process has replaced
 *       this one. So that the two do not replace each other forever, the older process stops: its
 *       session counts as lost from then on.
 * </ul>
 *
 * <p>A node that is missing, or belongs to an earlier session of this process, is recreated.
 * Blocking background calls run serially on a dedicated thread.
 */
final class CuratorMembership implements Membership, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(CuratorMembership.class);

  /** An attempt fails only if the node was modified concurrently. */
  private static final int MAX_ATTEMPTS = 10;

  private static final long RETRY_MILLIS = 500;

  private final CuratorFramework client;
  private final Paths paths;
  private final TreeAccess access;
  private final Runnable onReplaced;
  private final ScheduledExecutorService executor = LoggingScheduler.daemon("membership");

  /** This process's registration; null before it joins, and after it leaves or is replaced. */
  private volatile @Nullable Member self;

  CuratorMembership(CuratorFramework client, Paths paths, TreeAccess access, Runnable onReplaced) {
    this.client = client;
    this.paths = paths;
    this.access = access;
    this.onReplaced = onReplaced;
  }

  @Override
  public Member withLoginFingerprint(Member member) {
    return access.withLoginFingerprint(member);
  }

  @Override
  public synchronized void join(Member member) {
    // Set before the node is visible: a view listener may call update() immediately.
    self = member;
    try {
      registerOnceConnected(member);
    } catch (Exception e) {
      self = null;
      throw CoordinationException.of("cannot register " + paths.member(member.getId()), e);
    }
  }

  /** ZooKeeper has responded before, so a lost connection is an outage and not a wrong address. */
  private void registerOnceConnected(Member member) throws Exception {
    while (true) {
      try {
        register(member, true);
        return;
      } catch (KeeperException.ConnectionLossException
          | KeeperException.SessionExpiredException e) {
        log.warn(
            "Cannot register {} yet; waiting for ZooKeeper: {}", member.getId(), e.getMessage());
      }
    }
  }

  @Override
  public void update(Member member) {
    // Checked here and again on the executor, so that this update cannot overwrite a later join.
    if (!isSelf(member)) {
      return;
    }
    try {
      executor.execute(() -> {
        if (replaceSelf(member)) {
          restore();
        }
      });
    } catch (RejectedExecutionException e) {
      log.debug("Membership is closed; the registration expires with the ZooKeeper session.");
    }
  }

  private synchronized boolean replaceSelf(Member member) {
    if (!isSelf(member)) {
      return false;
    }
    self = member;
    return true;
  }

  private boolean isSelf(Member member) {
    Member current = self;
    return current != null && current.getIncarnation() == member.getIncarnation();
  }

  @Override
  public synchronized void leave() {
    Member member = self;
    self = null;
    if (member == null) {
      return;
    }
    String path = paths.member(member.getId());
    try {
      Stat stat = client.checkExists().forPath(path);
      if (stat != null && stat.getEphemeralOwner() == sessionId()) {
        client.delete().withVersion(stat.getVersion()).forPath(path);
      }
    } catch (KeeperException.NoNodeException | KeeperException.BadVersionException e) {
      log.debug("{} was replaced during deregistration.", path);
    } catch (Exception e) {
      throw CoordinationException.of("cannot remove " + path, e);
    }
  }

  /** Restores the registration if a view shows it missing or different. */
  void onView(ClusterView view) {
    // No lock: it is held during blocking calls, and this thread delivers views to all listeners.
    Member member = self;
    if (member != null && !member.equals(view.registered().get(member.getId()))) {
      restoreSoon(0);
    }
  }

  /** Restores the registration after a reconnect, which may have started a new session. */
  void onSession(SessionState state) {
    if (state == SessionState.CONNECTED) {
      restoreSoon(0);
    }
  }

  private void restoreSoon(long delayMillis) {
    try {
      executor.schedule(this::restore, delayMillis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      log.debug("Membership is closed; the registration expires with the ZooKeeper session.");
    }
  }

  private synchronized void restore() {
    Member member = self;
    if (member == null) {
      return;
    }
    try {
      if (!register(member, false)) {
        self = null;
        log.error(
            "Another process has joined as {}. This shard stops renewing its registration"
                + " and releases its ranges. Give every shard a unique shard.id.",
            member.getId());
        onReplaced.run();
      }
    } catch (Exception | Error e) {
      if (!executor.isShutdown()) {
        log.warn("Cannot renew the registration of {}; retrying.", member.getId(), e);
        restoreSoon(RETRY_MILLIS);
      }
    }
  }

  /**
   * Creates or updates the node so that this session owns it.
   *
   * @return false if it belongs to another incarnation and {@code replaceOthers} is false
   */
  private boolean register(Member member, boolean replaceOthers) throws Exception {
    String path = paths.member(member.getId());
    byte[] data = member.toByteArray();
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        Stat stat = new Stat();
        byte[] stored = client.getData().storingStatIn(stat).forPath(path);
        if (stat.getEphemeralOwner() == sessionId() && Arrays.equals(stored, data)) {
          return true;
        }
        if (!replaceOthers
            && Member.parseFrom(stored).getIncarnation() != member.getIncarnation()) {
          return false;
        }
        if (stat.getEphemeralOwner() == sessionId()) {
          client.setData().withVersion(stat.getVersion()).forPath(path, data);
          return true;
        }
        client.transaction().forOperations(replacement(path, stat.getVersion(), data));
        return true;
      } catch (KeeperException.NoNodeException e) {
        if (create(path, data)) {
          return true;
        }
      } catch (KeeperException.BadVersionException | KeeperException.NodeExistsException e) {
        log.debug("{} changed during registration; retrying.", path);
      }
    }
    throw new IllegalStateException(
        path
            + " changed "
            + MAX_ATTEMPTS
            + " times during registration. Give every shard a unique shard.id");
  }

  /**
   * Deletes and recreates a node, and raises its version above the old one. Otherwise the previous
   * holder, which may have just read the old version, could update or delete the new node.
   */
  private List<CuratorOp> replacement(String path, int version, byte[] data) throws Exception {
    List<CuratorOp> operations = new ArrayList<>();
    operations.add(client.transactionOp().delete().withVersion(version).forPath(path));
    operations.add(
        client.transactionOp().create().withMode(CreateMode.EPHEMERAL).forPath(path, data));
    for (int reached = 0; reached <= version; reached++) {
      operations.add(client.transactionOp().setData().withVersion(reached).forPath(path, data));
    }
    return operations;
  }

  private boolean create(String path, byte[] data) throws Exception {
    try {
      client.create().withMode(CreateMode.EPHEMERAL).forPath(path, data);
      return true;
    } catch (KeeperException.NodeExistsException e) {
      // Either another process won the race, or this is a retry of our own create whose response
      // was lost. The next read shows which.
      return false;
    }
  }

  private long sessionId() throws Exception {
    return client.getZookeeperClient().getZooKeeper().getSessionId();
  }

  /** Stops maintaining the registration, which then expires with the session. */
  @Override
  public void close() {
    executor.shutdownNow();
  }
}
