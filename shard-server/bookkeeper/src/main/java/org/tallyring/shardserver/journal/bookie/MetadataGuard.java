package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.coordination.curator.ServerSelector;

/**
 * Detects ZooKeeper metadata that is older than a bookie's data. Thread-safe; calls block.
 *
 * <p>The bookie has a counter, its <em>generation</em>, which it raises first in ZooKeeper and then
 * on its disk. A crash can therefore leave only the disk behind, and a lower value in ZooKeeper
 * proves that ZooKeeper lost a committed write. The highest zxid would not prove it: an old copy
 * catches up as it runs, and overtakes at once when an ensemble elects a leader. No other process
 * raises the generation, so an old copy stays behind however often it is started.
 *
 * <p>A second check needs no stored state, and so also covers data of earlier releases: the bookie
 * must not hold a ledger whose id ZooKeeper has yet to assign.
 *
 * <p>The guard opens a new ZooKeeper session after each disconnect. A server with old data rejects
 * the existing session until it expires, and shards could do damage in that time. Creating a
 * session is a quorum write, so even a lagging follower has then applied all earlier writes.
 */
final class MetadataGuard implements AutoCloseable {

  /** Not below {@code /ledgers}, where BookKeeper would take the nodes for ledgers. */
  static final String GENERATIONS = "/tallyring-bookies";

  private static final String ID_GENERATOR = "/ledgers/idgen";
  private static final String COOKIES = "/ledgers/cookies";
  private static final int ANY_VERSION = -1;

  private final BookieSettings settings;
  private final GenerationFile file;
  private final String node;

  /** The highest generation that ZooKeeper has acknowledged. */
  private long generation;

  /** The transaction that created the bookie's cookie; 0 before the first check. */
  private long cookieCreatedAt;

  private volatile @Nullable ZooKeeper session;
  private volatile boolean closed;

  MetadataGuard(BookieSettings settings) throws IOException {
    this.settings = settings;
    file = new GenerationFile(settings.directory());
    node = GENERATIONS + "/" + settings.id();
    generation = file.read();
  }

  boolean isConnected() {
    ZooKeeper current = session;
    return current != null && current.getState().isConnected();
  }

  /**
   * Checks the generation in ZooKeeper, and returns it.
   *
   * @throws StaleMetadataException if it is lower than the bookie's
   */
  synchronized long checkGeneration() throws IOException, KeeperException, InterruptedException {
    return checkGeneration(connected());
  }

  private long checkGeneration(ZooKeeper zooKeeper) throws KeeperException, InterruptedException {
    long stored;
    try {
      stored = Long.parseLong(new String(zooKeeper.getData(node, false, null), US_ASCII));
    } catch (KeeperException.NoNodeException neverRaised) {
      stored = 0;
    }
    if (stored < generation) {
      throw new StaleMetadataException(
          settings.id(),
          "ZooKeeper has generation %d, and the bookie has %d".formatted(stored, generation));
    }
    return stored;
  }

  /**
   * Checks that the bookie is still a member. A frozen one looks dead, so an operator can remove
   * it.
   *
   * @throws IllegalStateException if its cookie is gone, or has been created again since the first
   *     call
   */
  synchronized void checkCookie() throws IOException, KeeperException, InterruptedException {
    ZooKeeper zooKeeper = connected();
    if (cookieCreatedAt == 0) {
      // Another session has just created it, perhaps at another server.
      zooKeeper.sync(COOKIES, (code, path, context) -> {}, null);
    }
    Stat cookie = zooKeeper.exists(COOKIES + "/" + settings.id(), false);
    if (cookie == null || (cookieCreatedAt != 0 && cookie.getCzxid() != cookieCreatedAt)) {
      throw new IllegalStateException(
          ("Bookie %s was removed or replaced while it was frozen or cut off, so its data cannot be used."
                  + " Empty %s and start it again, unless another machine has taken its id")
              .formatted(settings.id(), settings.directory()));
    }
    cookieCreatedAt = cookie.getCzxid();
  }

  /** Whether the disk is further behind ZooKeeper than a crash can leave it. */
  synchronized boolean isDiskRolledBack()
      throws IOException, KeeperException, InterruptedException {
    return checkGeneration() > generation + 1;
  }

  /**
   * Checks that ZooKeeper has assigned the id of a ledger that the bookie holds.
   *
   * @throws StaleMetadataException if it would assign the id again
   */
  synchronized void checkLedgerId(long ledgerId)
      throws IOException, KeeperException, InterruptedException {
    ZooKeeper zooKeeper = connected();
    // Another client took the id, and this server may not have applied that yet. The read below
    // waits for the sync, because a session's requests are processed in order.
    zooKeeper.sync(ID_GENERATOR, (code, path, context) -> {}, null);
    Stat generator = zooKeeper.exists(ID_GENERATOR, false);
    // An id is the sequence number of a child. The version counts creations and deletions.
    long assigned =
        generator == null
            ? 0
            : (Integer.toUnsignedLong(generator.getCversion()) + generator.getNumChildren()) / 2;
    // From 2^31 on, BookKeeper takes ids from other nodes.
    if (ledgerId >= assigned && ledgerId < Integer.MAX_VALUE) {
      throw new StaleMetadataException(
          settings.id(),
          "the bookie holds ledger %d, and ZooKeeper has assigned only %d ledger ids"
              .formatted(ledgerId, assigned));
    }
  }

  /** Checks the generation and raises it, which makes all earlier copies of ZooKeeper stale. */
  synchronized void advance() throws IOException, KeeperException, InterruptedException {
    ZooKeeper zooKeeper = connected();
    long stored = checkGeneration(zooKeeper);
    if (stored == 0) {
      createIfAbsent(zooKeeper, GENERATIONS);
      createIfAbsent(zooKeeper, node);
    }
    // After an interrupted attempt, the disk must not fall behind by a second step.
    if (file.read() < stored) {
      file.write(stored);
    }
    zooKeeper.setData(node, encode(stored + 1), ANY_VERSION);
    generation = stored + 1;
    file.write(generation);
  }

  /** Signals to all bookies that the cluster has stored entries. Follows {@link #advance}. */
  synchronized void announceWrites() throws IOException, KeeperException, InterruptedException {
    connected().setData(GENERATIONS, encode(0), ANY_VERSION);
  }

  /** Returns a number that changes with each {@link #announceWrites} of any bookie. */
  synchronized int announcements() throws IOException, KeeperException, InterruptedException {
    Stat generations = connected().exists(GENERATIONS, false);
    return generations == null ? 0 : generations.getVersion();
  }

  static void createIfAbsent(ZooKeeper zooKeeper, String path)
      throws KeeperException, InterruptedException {
    try {
      zooKeeper.create(path, encode(0), Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    } catch (KeeperException.NodeExistsException expected) {
      // Another bookie, or an earlier attempt, has created it.
    }
  }

  private static byte[] encode(long generation) {
    return Long.toString(generation).getBytes(US_ASCII);
  }

  private ZooKeeper connected() throws IOException, KeeperException, InterruptedException {
    ZooKeeper current = session;
    if (current != null && current.getState().isConnected()) {
      return current;
    }
    disconnect();
    int timeoutMillis = Math.toIntExact(settings.zooKeeperSessionTimeout().toMillis());
    CompletableFuture<Boolean> established = new CompletableFuture<>();
    ZooKeeper next =
        new ZooKeeper(
            settings.zooKeeper(),
            timeoutMillis,
            event -> established.complete(event.getState() == KeeperState.SyncConnected),
            /* canBeReadOnly= */ false,
            ServerSelector.serversOf(settings.zooKeeper()));
    session = next;
    if (closed
        || !established.completeOnTimeout(false, timeoutMillis, TimeUnit.MILLISECONDS).join()) {
      disconnect();
      throw new KeeperException.ConnectionLossException();
    }
    return next;
  }

  private void disconnect() throws InterruptedException {
    ZooKeeper current = session;
    if (current != null) {
      current.close();
    }
  }

  /** Ends the session; calls in progress fail. */
  @Override
  public void close() {
    closed = true;
    try {
      disconnect();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
