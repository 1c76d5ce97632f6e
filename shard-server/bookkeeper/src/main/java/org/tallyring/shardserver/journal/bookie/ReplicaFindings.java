package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/**
 * Stores what is known about a bookie's disk in ZooKeeper, where a rollback of that disk cannot
 * erase it. Each finding is a child of the bookie's generation node. Thread-safe; calls block.
 */
public final class ReplicaFindings {

  /** The evidence that the disk has lost data, until it is repaired. */
  static final String DAMAGE = "damage";

  /** The problem that the bookie's health reports. */
  static final String PROBLEM = "problem";

  /** The operator's request to continue without the data, until the bookie has acted on it. */
  static final String ACCEPTED = "accepted";

  /** With a ledger id: the entry before which a peer let it end while this bookie was away. */
  static final String ASSUMED_END = "assumed-end-";

  /** With a ledger id: it ended before entries that this bookie knew to be acknowledged. */
  static final String LOST = "lost-";

  private static final int ANY_VERSION = -1;

  private final ZooKeeper zooKeeper;
  private final String connectString;
  private final String root;
  private final String node;

  /**
   * Accesses the findings about one bookie.
   *
   * @param zooKeeper a client of BookKeeper, which does not apply the connect string's chroot
   */
  public ReplicaFindings(ZooKeeper zooKeeper, String connectString, BookieId bookie) {
    this.zooKeeper = zooKeeper;
    this.connectString = connectString;
    int slash = connectString.indexOf('/');
    root = (slash < 0 ? "" : connectString.substring(slash)) + MetadataGuard.GENERATIONS;
    node = root + "/" + bookie;
  }

  ReplicaFindings about(BookieId other) {
    return new ReplicaFindings(zooKeeper, connectString, other);
  }

  /** The problem that the bookie last reported, or an empty string. Does not block. */
  public CompletableFuture<String> problem() {
    return read(PROBLEM);
  }

  /** Whether the bookie has raised its generation, as only Tallyring's do. Does not block. */
  public CompletableFuture<Boolean> hasGeneration() {
    return readPath(node).thenApply(generation -> !generation.isEmpty() && !generation.equals("0"));
  }

  /** Requests that the bookie continue without the entries that it cannot obtain. */
  public void acceptLoss() throws KeeperException, InterruptedException {
    put(ACCEPTED, "");
  }

  /** Makes the next bookie with this id distrust its disk until it has copied its ledgers. */
  public void expectEmptyDisk() throws KeeperException, InterruptedException {
    put(DAMAGE, "it replaces a lost disk");
  }

  CompletableFuture<String> read(String name) {
    return readPath(node + "/" + name);
  }

  private CompletableFuture<String> readPath(String wanted) {
    CompletableFuture<String> value = new CompletableFuture<>();
    zooKeeper.getData(
        wanted,
        false,
        (number, path, context, data, stat) -> {
          KeeperException.Code code = KeeperException.Code.get(number);
          switch (code) {
            case OK -> value.complete(new String(data, UTF_8));
            case NONODE -> value.complete("");
            default -> value.completeExceptionally(KeeperException.create(code, path));
          }
        },
        null);
    return value.orTimeout(zooKeeper.getSessionTimeout() + 1_000L, TimeUnit.MILLISECONDS);
  }

  List<String> names() throws KeeperException, InterruptedException {
    try {
      return zooKeeper.getChildren(node, false);
    } catch (KeeperException.NoNodeException none) {
      return List.of();
    }
  }

  void put(String name, String value) throws KeeperException, InterruptedException {
    String path = node + "/" + name;
    byte[] data = value.getBytes(UTF_8);
    try {
      zooKeeper.create(path, data, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    } catch (KeeperException.NodeExistsException exists) {
      zooKeeper.setData(path, data, ANY_VERSION);
    } catch (KeeperException.NoNodeException noParent) {
      MetadataGuard.createIfAbsent(zooKeeper, root);
      MetadataGuard.createIfAbsent(zooKeeper, node);
      put(name, value);
    }
  }

  void remove(String name) throws KeeperException, InterruptedException {
    try {
      zooKeeper.delete(node + "/" + name, ANY_VERSION);
    } catch (KeeperException.NoNodeException removed) {
      // An earlier attempt has succeeded.
    }
  }
}
