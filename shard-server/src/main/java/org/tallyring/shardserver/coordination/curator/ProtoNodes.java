package org.tallyring.shardserver.coordination.curator;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.curator.framework.api.BackgroundCallback;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * Asynchronous reads and compare-and-sets of nodes that hold one protobuf each.
 *
 * <p>Reads go through Curator, which retries them during a short outage. Each follows a {@code
 * sync}. Without it, a lagging or partitioned follower would return stale data, and the counts of a
 * new namespace could be dropped.
 *
 * <p>Writes go directly to the ZooKeeper handle, which sends each once. Curator would retry a write
 * whose response was lost, find the version advanced by that same write, and report a false
 * conflict instead of an unknown outcome. Its "idempotent" variants compare contents, so two
 * processes with the same id that write the same bytes would both succeed.
 *
 * <p>Futures complete on the given executor. Those still pending at {@link #close} fail.
 */
final class ProtoNodes implements AutoCloseable {

  private final CuratorFramework client;
  private final ACLProvider acls;
  private final Executor executor;
  private final Set<CompletableFuture<?>> pending = ConcurrentHashMap.newKeySet();

  ProtoNodes(CuratorFramework client, ACLProvider acls, Executor executor) {
    this.client = client;
    this.acls = acls;
    this.executor = executor;
  }

  /** Reads a node; returns {@link Versioned#ABSENT} and {@code absent} if it does not exist. */
  <T extends Message> CompletableFuture<Versioned<T>> read(String path, T absent) {
    CompletableFuture<Versioned<T>> future = track();
    afterSync(
        future,
        "cannot read " + path,
        path,
        callback -> client.getData().inBackground(callback).forPath(path),
        event -> readDone(future, event, path, absent));
    return future;
  }

  /** Reads the values of all children of a node, none of which is ever deleted. */
  <T extends Message> CompletableFuture<List<T>> readChildren(String path, T absent) {
    return children(path)
        .thenCompose(names -> {
          List<CompletableFuture<Versioned<T>>> reads =
              names.stream().map(name -> read(path + "/" + name, absent)).toList();
          return CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
              .thenApply(done -> reads.stream().map(read -> read.join().value()).toList());
        });
  }

  private interface Request {
    void send(BackgroundCallback callback) throws Exception;
  }

  /**
   * Reads once the server has caught up with all writes committed before this call. ZooKeeper
   * handles a session's requests in order, so the sync and the read share one round trip.
   */
  private void afterSync(
      CompletableFuture<?> future,
      String failure,
      String path,
      Request read,
      Consumer<CuratorEvent> done) {
    CompletableFuture<Void> synced = new CompletableFuture<>();
    send(
        future,
        failure,
        callback -> client.sync().inBackground(callback).forPath(path),
        event -> {
          if (Code.get(event.getResultCode()) == Code.OK) {
            synced.complete(null);
          } else {
            fail(future, failure(failure, event.getResultCode()));
          }
        });
    send(
        future,
        failure,
        read,
        event -> {
          if (synced.isDone()) {
            done.accept(event);
          } else {
            // Curator's retries can put the read ahead of the sync.
            var _ = synced.thenRun(() -> send(future, failure, read, done));
          }
        });
  }

  private void send(
      CompletableFuture<?> future, String failure, Request request, Consumer<CuratorEvent> done) {
    try {
      request.send((ignored, event) -> done.accept(event));
    } catch (Exception e) {
      fail(future, CoordinationException.of(failure, e));
    }
  }

  private <T extends Message> void readDone(
      CompletableFuture<Versioned<T>> future, CuratorEvent event, String path, T absent) {
    switch (Code.get(event.getResultCode())) {
      case OK -> {
        try {
          @SuppressWarnings("unchecked") // A message's parser returns the type of the message.
          T value = (T) absent.getParserForType().parseFrom(event.getData());
          succeed(future, new Versioned<>(event.getStat().getVersion(), value));
        } catch (InvalidProtocolBufferException e) {
          fail(future, new CoordinationException("cannot decode " + path, e));
        }
      }
      case NONODE -> succeed(future, new Versioned<>(Versioned.ABSENT, absent));
      default -> fail(future, failure("cannot read " + path, event.getResultCode()));
    }
  }

  /** The names of a node's children, in ascending order. */
  CompletableFuture<List<String>> children(String path) {
    CompletableFuture<List<String>> future = track();
    afterSync(
        future,
        "cannot list " + path,
        path,
        callback -> client.getChildren().inBackground(callback).forPath(path),
        event -> {
          if (Code.get(event.getResultCode()) == Code.OK) {
            succeed(future, event.getChildren().stream().sorted().toList());
          } else {
            fail(future, failure("cannot list " + path, event.getResultCode()));
          }
        });
    return future;
  }

  /** The version of an existing node. There is no sync, so it may be stale. */
  CompletableFuture<Integer> version(String path) {
    CompletableFuture<Integer> future = track();
    send(
        future,
        "cannot read " + path,
        callback -> client.checkExists().inBackground(callback).forPath(path),
        event -> {
          if (Code.get(event.getResultCode()) == Code.OK) {
            succeed(future, event.getStat().getVersion());
          } else {
            fail(future, failure("cannot read " + path, event.getResultCode()));
          }
        });
    return future;
  }

  /**
   * Writes a node if it has the expected version, or creates it for {@link Versioned#ABSENT}. Fails
   * with {@link ConflictException} on a definite version mismatch, and with {@link
   * CoordinationException} if the outcome is unknown.
   */
  <T extends Message> CompletableFuture<Versioned<T>> compareAndSet(
      String path, int expectedVersion, T value) {
    CompletableFuture<Versioned<T>> future = track();
    try {
      ZooKeeper zooKeeper = client.getZookeeperClient().getZooKeeper();
      byte[] data = value.toByteArray();
      if (expectedVersion == Versioned.ABSENT) {
        zooKeeper.create(
            path,
            data,
            acls.getAclForPath(path),
            CreateMode.PERSISTENT,
            (code, p, context, name, stat) -> {
              switch (Code.get(code)) {
                case OK -> succeed(future, new Versioned<>(stat.getVersion(), value));
                case NODEEXISTS -> fail(future, conflict(path, expectedVersion));
                default -> fail(future, failure("outcome unknown: create " + path, code));
              }
            },
            null);
      } else {
        zooKeeper.setData(
            path,
            data,
            requireVersion(expectedVersion),
            (code, p, context, stat) -> {
              switch (Code.get(code)) {
                case OK -> succeed(future, new Versioned<>(stat.getVersion(), value));
                case BADVERSION, NONODE -> fail(future, conflict(path, expectedVersion));
                default -> fail(future, failure("outcome unknown: write " + path, code));
              }
            },
            null);
      }
    } catch (Exception e) {
      fail(future, CoordinationException.of("cannot write " + path, e));
    }
    return future;
  }

  /**
   * Applies operations atomically. Fails with {@link CoordinationException} if the outcome is
   * unknown.
   *
   * @param path used in error messages
   * @return the index of the first operation whose node is missing or has another version; -1 on
   *     success
   */
  CompletableFuture<Integer> transact(String path, List<Op> changes) {
    CompletableFuture<Integer> future = track();
    try {
      client
          .getZookeeperClient()
          .getZooKeeper()
          .multi(
              changes,
              (code, p, context, results) -> {
                switch (Code.get(code)) {
                  case OK -> succeed(future, -1);
                  case BADVERSION, NONODE -> succeed(future, firstFailed(results));
                  default -> fail(future, failure("outcome unknown: change " + path, code));
                }
              },
              null);
    } catch (Exception e) {
      fail(future, CoordinationException.of("cannot change " + path, e));
    }
    return future;
  }

  /**
   * Operations before the failed one report OK; those after it report that they were not attempted.
   */
  private static int firstFailed(List<OpResult> results) {
    int index = 0;
    while (results.get(index) instanceof OpResult.ErrorResult result
        && result.getErr() == Code.OK.intValue()) {
      index++;
    }
    return index;
  }

  /** Fails all pending calls. */
  @Override
  public void close() {
    for (CompletableFuture<?> future : pending) {
      future.completeExceptionally(new CoordinationException("outcome unknown: closed"));
    }
  }

  /** Rejects negative versions, which ZooKeeper would treat as "any version". */
  private static int requireVersion(int version) {
    if (version < 0) {
      throw new IllegalArgumentException(
          "expectedVersion: " + version + " (expected: a version returned by a read)");
    }
    return version;
  }

  static ConflictException conflict(String path, int expectedVersion) {
    return new ConflictException(
        path + " was modified concurrently: its version is not " + expectedVersion);
  }

  private static CoordinationException failure(String message, int code) {
    return new CoordinationException(message, KeeperException.create(Code.get(code)));
  }

  private <T> CompletableFuture<T> track() {
    CompletableFuture<T> future = new CompletableFuture<>();
    pending.add(future);
    return future;
  }

  private <T> void succeed(CompletableFuture<T> future, @Nullable T value) {
    finish(future, () -> future.complete(value));
  }

  private void fail(CompletableFuture<?> future, RuntimeException failure) {
    finish(future, () -> future.completeExceptionally(failure));
  }

  private void finish(CompletableFuture<?> future, Runnable completion) {
    try {
      executor.execute(() -> {
        pending.remove(future);
        completion.run();
      });
    } catch (RejectedExecutionException e) {
      // Closed: the executor runs nothing more, so any thread may complete the future.
      pending.remove(future);
      completion.run();
    }
  }
}
