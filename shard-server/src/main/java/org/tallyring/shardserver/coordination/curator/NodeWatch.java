package org.tallyring.shardserver.coordination.curator;

import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.BackgroundPathable;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.curator.framework.recipes.watch.PersistentWatcher;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the changes of a node and its children, on ZooKeeper's event thread.
 *
 * <p>Curator's cache does not suit a node with many children. It rereads them all when the parent
 * is written, which {@link ProtoNode} does at each deletion. After a reconnect it sends all reads
 * at once, and lease proofs and takeovers wait behind them.
 */
final class NodeWatch implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(NodeWatch.class);

  static final int MAX_RELOADS_IN_FLIGHT = 32;

  private final CuratorFramework client;
  private final String root;
  private final BiConsumer<String, Optional<ChildData>> listener;
  private final PersistentWatcher watcher;

  /** Incomplete from each connect until its reload has ended. */
  private volatile CompletableFuture<Void> loaded = new CompletableFuture<>();

  /** The reported zxid of each path. A version would not reveal that a node was recreated. */
  private final Map<String, Long> zxids = new ConcurrentHashMap<>();

  private volatile Queue<String> unread = new ConcurrentLinkedQueue<>();

  /** The listener receives a path and its node, which is empty after a deletion. */
  NodeWatch(
      CuratorFramework client, String root, BiConsumer<String, Optional<ChildData>> listener) {
    this.client = client;
    this.root = root;
    this.listener = listener;
    watcher = new PersistentWatcher(client, root, true);
  }

  /** Starts watching. Completes when all existing nodes have been reported. */
  CompletableFuture<Void> start() {
    watcher.getListenable().addListener(this::changed);
    watcher.getResetListenable().addListener(this::reset);
    watcher.start();
    return loaded;
  }

  private void reset() {
    if (loaded.isDone()) {
      loaded = new CompletableFuture<>();
    }
    send(client::getChildren, root, this::reload);
  }

  /**
   * Runs an action once every change before this call has been reported; never after a failure. The
   * events of those changes precede the response to the sync. The reads that they start precede the
   * next request.
   */
  void afterEarlierChanges(Runnable action) {
    send(
        client::sync,
        root,
        synced ->
            send(
                client::checkExists,
                root,
                read -> {
                  var _ = loaded.thenRun(action);
                }));
  }

  private void changed(WatchedEvent event) {
    switch (event.getType()) {
      case NodeCreated, NodeDataChanged -> read(event.getPath(), () -> {});
      case NodeDeleted -> deleted(event.getPath());
      default -> {}
    }
  }

  /** Reads every node, because ZooKeeper does not replay the events of a disconnected period. */
  private void reload(CuratorEvent listing) {
    Set<String> paths = new HashSet<>(zxids.keySet());
    paths.add(root);
    if (listing.getResultCode() == Code.OK.intValue()) {
      listing.getChildren().forEach(child -> paths.add(root + "/" + child));
    }
    // Ends an earlier reload.
    unread.clear();
    unread = new ConcurrentLinkedQueue<>(paths);
    AtomicInteger remaining = new AtomicInteger(paths.size());
    for (int i = 0; i < MAX_RELOADS_IN_FLIGHT; i++) {
      readNext(unread, remaining);
    }
  }

  private void readNext(Queue<String> paths, AtomicInteger remaining) {
    String path = paths.poll();
    if (path != null) {
      read(
          path,
          () -> {
            if (remaining.decrementAndGet() == 0) {
              loaded.complete(null);
            }
            readNext(paths, remaining);
          });
    }
  }

  private void read(String path, Runnable then) {
    send(
        client::getData,
        path,
        node -> {
          if (node.getResultCode() == Code.NONODE.intValue()) {
            deleted(path);
          } else {
            report(path, node.getStat(), node.getData());
          }
          then.run();
        });
  }

  /** Reads the root on this connection, and blocks until any change of it has been reported. */
  void refresh(ZooKeeper connection) throws ExecutionException, InterruptedException {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // Asynchronous, so that the event thread reports it in order with the other reads.
    connection.getData(
        root,
        false,
        (result, path, context, data, stat) -> {
          Code code = Code.get(result);
          switch (code) {
            case OK -> report(root, stat, data);
            case NONODE -> deleted(root);
            default -> done.completeExceptionally(KeeperException.create(code, root));
          }
          done.complete(null);
        },
        null);
    done.get();
  }

  private void report(String path, Stat stat, byte[] data) {
    Long zxid = stat.getMzxid();
    if (!zxid.equals(zxids.put(path, zxid))) {
      listener.accept(path, Optional.of(new ChildData(path, stat, data)));
    }
  }

  private void deleted(String path) {
    if (zxids.remove(path) != null) {
      listener.accept(path, Optional.empty());
    }
  }

  /** Curator retries during a short outage. A longer one ends with a reload. */
  private void send(
      Supplier<BackgroundPathable<?>> request, String path, Consumer<CuratorEvent> done) {
    try {
      request
          .get()
          .inBackground((ignored, event) -> {
            Code code = Code.get(event.getResultCode());
            if (code == Code.OK || code == Code.NONODE) {
              done.accept(event);
            } else {
              log.warn("Cannot read {}: {}; retrying after the next reconnect.", path, code);
            }
          })
          .forPath(path);
    } catch (Exception e) {
      log.debug("The client is closed; not reading {}.", path, e);
    }
  }

  @Override
  public void close() {
    unread.clear();
    watcher.close();
  }
}
