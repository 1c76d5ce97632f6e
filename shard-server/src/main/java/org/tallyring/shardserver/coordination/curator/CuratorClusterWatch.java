package org.tallyring.shardserver.coordination.curator;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.zookeeper.KeeperException.Code;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.Listeners;

/**
 * Builds cluster views from watches on their nodes.
 *
 * <p>Changes within {@value #COALESCING_MILLIS} ms are coalesced into one view. Views are built and
 * published on one thread.
 *
 * <p>A member whose node is deleted stays in the view until a lookup confirms that it is gone,
 * which delays real departures by one round trip. A restarted shard replaces its predecessor's node
 * in one transaction, but the watch sees a deletion followed by a creation. A view from between the
 * two would make the controller reassign the ranges of a live shard.
 */
final class CuratorClusterWatch implements ClusterWatch, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(CuratorClusterWatch.class);

  private static final long COALESCING_MILLIS = 5;

  /** Delay before rechecking a member whose node exists but has not been read yet. */
  private static final long RECHECK_MILLIS = 50;

  private final CuratorFramework client;
  private final Paths paths;
  private final ScheduledExecutorService executor;
  private final ReconnectGuard guard;
  private final ViewDecoder decoder;
  private final NodeWatch namespaces;
  private final List<NodeWatch> watches;
  private final List<Consumer<ClusterView>> listeners = new CopyOnWriteArrayList<>();
  private final AtomicBoolean publishScheduled = new AtomicBoolean();

  /** Members that a lookup did not find. Confined to the executor. */
  private final Set<String> confirmedGone = new HashSet<>();

  private Map<String, Optional<ChildData>> unpublished = new HashMap<>();
  private volatile ClusterView view;

  private CuratorClusterWatch(
      CuratorFramework client,
      Paths paths,
      ScheduledExecutorService executor,
      ReconnectGuard guard,
      ClusterConfig config) {
    this.client = client;
    this.paths = paths;
    this.executor = executor;
    this.guard = guard;
    decoder = new ViewDecoder(paths, config);
    view = decoder.view(members -> {});
    // After a reconnect, the watches reload independently. A view with new range records and the
    // old assignment would make this shard fence the new owners of its former ranges.
    NodeWatch assignment = watch(paths.assignment());
    guard.refreshBeforeTrusting(assignment);
    namespaces = watch(paths.namespaces());
    // Snapshots are not in a view, but the guard observes them.
    watches =
        List.of(
            watch(paths.members()),
            watch(paths.controller()),
            assignment,
            watch(paths.ranges()),
            watch(paths.maintenance()),
            namespaces,
            watch(paths.snapshots()));
  }

  private NodeWatch watch(String path) {
    return new NodeWatch(client, path, this::changed);
  }

  /** Starts a watch, and blocks until its first view is complete. */
  static CuratorClusterWatch start(
      CuratorFramework client,
      Paths paths,
      ScheduledExecutorService executor,
      ReconnectGuard guard,
      ClusterConfig config,
      long timeoutMillis)
      throws Exception {
    CuratorClusterWatch watch = new CuratorClusterWatch(client, paths, executor, guard, config);
    CountDownLatch complete = new CountDownLatch(watch.watches.size());
    watch.watches.forEach(each -> each.start().thenRun(complete::countDown));
    if (!complete.await(timeoutMillis, TimeUnit.MILLISECONDS)) {
      watch.close();
      throw new CoordinationException(
          "reading " + paths.root() + " from ZooKeeper timed out after " + timeoutMillis + " ms");
    }
    // The first view must be complete even if the connection has just been lost.
    executor.submit(() -> watch.publish(watch.takeChanges())).get();
    guard.onTrusted(() -> watch.schedulePublish(COALESCING_MILLIS));
    watch.schedulePublish(COALESCING_MILLIS);
    return watch;
  }

  @Override
  public ClusterView view() {
    return view;
  }

  @Override
  public CompletableFuture<ClusterView> confirmedView(Duration timeout) {
    CompletableFuture<ClusterView> confirmed = new CompletableFuture<>();
    Runnable fail =
        () -> confirmed.completeExceptionally(new CoordinationException("cannot confirm the view"));
    if (!guard.isTrusted() || executor.isShutdown()) {
      fail.run();
      return confirmed;
    }
    var _ = executor.schedule(fail, timeout.toNanos(), TimeUnit.NANOSECONDS);
    namespaces.afterEarlierChanges(() ->
        executor.execute(() -> {
          if (publishScheduled.get()) {
            publish();
          }
          if (guard.isTrusted()) {
            confirmed.complete(view);
          }
        }));
    return confirmed;
  }

  @Override
  public void listen(Consumer<ClusterView> listener) {
    executor.execute(() -> {
      listeners.add(listener);
      Listeners.call(listener, view);
    });
  }

  private synchronized void changed(String path, Optional<ChildData> node) {
    unpublished.put(path, node);
    schedulePublish(COALESCING_MILLIS);
  }

  private synchronized Map<String, Optional<ChildData>> takeChanges() {
    Map<String, Optional<ChildData>> changes = unpublished;
    unpublished = new HashMap<>();
    return changes;
  }

  private void schedulePublish(long delayMillis) {
    if (!publishScheduled.compareAndSet(false, true)) {
      return;
    }
    try {
      executor.schedule(
          () -> {
            // Clear the flag first: this view may miss a later change, which must schedule another.
            publishScheduled.set(false);
            publish();
          },
          delayMillis,
          TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      log.debug("The cluster watch is closed; dropping the update.");
    }
  }

  private void publish() {
    Map<String, Optional<ChildData>> changes;
    // Nodes from an unverified connection arrive only after the guard has stopped trusting it.
    synchronized (this) {
      if (!guard.isTrusted()) {
        return;
      }
      changes = takeChanges();
    }
    publish(changes);
  }

  private void publish(Map<String, Optional<ChildData>> changes) {
    changes.forEach((path, node) -> {
      node.ifPresent(guard::observe);
      decoder.update(path, node.orElse(null));
    });
    ClusterView next = decoder.view(this::addUnconfirmed);
    if (!next.equals(view)) {
      view = next;
      Listeners.call(listeners, next);
    }
  }

  private void addUnconfirmed(SortedMap<String, Member> members) {
    confirmedGone.removeAll(members.keySet());
    for (Map.Entry<String, Member> former : view.registered().entrySet()) {
      String id = former.getKey();
      if (!members.containsKey(id) && !confirmedGone.contains(id)) {
        members.put(id, former.getValue());
        lookUp(id);
      }
    }
  }

  private void lookUp(String id) {
    try {
      client
          .checkExists()
          .inBackground((ignored, event) -> {
            if (event.getResultCode() == Code.NONODE.intValue()) {
              executor.execute(() -> {
                confirmedGone.add(id);
                publish();
              });
            } else {
              schedulePublish(RECHECK_MILLIS);
            }
          })
          .forPath(paths.member(id));
    } catch (Exception e) {
      log.debug("Cannot look up member {}; retrying.", id, e);
      schedulePublish(RECHECK_MILLIS);
    }
  }

  /** Stops watching; the last view remains available. */
  @Override
  public void close() {
    watches.forEach(NodeWatch::close);
  }
}
