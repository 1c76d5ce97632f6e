package org.tallyring.shardserver.coordination.curator;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.Coordination.Epochs;
import org.tallyring.shardserver.coordination.CoordinationException;

/**
 * Reads range epochs linearizably, with one round trip for any number of ranges. Thread-safe.
 *
 * <p>An epoch is cached under a watch, which fires when the record changes or the connection is
 * lost. ZooKeeper delivers notifications in order with responses. So an epoch that is still cached
 * after a {@linkplain #probe probe} has completed was current when the probe was sent.
 */
final class CuratorEpochs {

  private static final int ANY_VERSION = -1;

  private final CuratorFramework client;
  private final Paths paths;
  private final Executor executor;
  private final Map<Integer, CompletableFuture<Long>> cached = new ConcurrentHashMap<>();

  /** ZooKeeper retains every distinct watcher until it fires, so each range has only one. */
  private final Map<Integer, Watcher> watchers = new ConcurrentHashMap<>();

  /** Results are delivered on the executor. */
  CuratorEpochs(CuratorFramework client, Paths paths, Executor executor) {
    this.client = client;
    this.paths = paths;
    this.executor = executor;
  }

  CompletableFuture<Epochs> current() {
    return probe()
        .<Epochs>thenApply(probed -> this::epoch)
        .whenCompleteAsync((epochs, failure) -> {}, executor);
  }

  /**
   * Completes on ZooKeeper's event thread, after the watch notifications of all writes that were
   * committed before this call.
   *
   * <p>That takes a quorum: a partitioned follower still serves reads, and a deposed leader still
   * responds to {@code sync}. But a follower passes a {@code sync} on to its leader, so a response
   * shows that both were still in that leader's term. Of three voters they are a majority, so no
   * later leader had been elected. A single server, whose ensemble configuration is empty, is its
   * own quorum. In all other cases, the probe is a transaction without effect.
   */
  private CompletableFuture<Void> probe() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    try {
      ZooKeeper zooKeeper = client.getZookeeperClient().getZooKeeper();
      BooleanSupplier atFollower = ServerSelector.staysAtFollower(zooKeeper);
      AtomicBoolean synced = new AtomicBoolean();
      if (atFollower.getAsBoolean()) {
        zooKeeper.sync(
            paths.config(),
            (code, path, context) ->
                synced.set(Code.get(code) == Code.OK && atFollower.getAsBoolean()),
            null);
      }
      zooKeeper.getConfig(
          false,
          (code, path, context, members, stat) -> {
            if (Code.get(code) == Code.OK
                && members != null
                && (members.length == 0 || (synced.get() && twoAreAQuorum(members)))) {
              done.complete(null);
            } else {
              probeQuorum(zooKeeper, done);
            }
          },
          null);
    } catch (Exception e) {
      done.completeExceptionally(e);
    }
    return done;
  }

  /** Groups give the voters weights. */
  private static boolean twoAreAQuorum(byte[] ensembleConfiguration) {
    String lines = new String(ensembleConfiguration, UTF_8);
    return lines.lines().filter(line -> line.contains(":participant")).count() == 3
        && lines.lines().noneMatch(line -> line.startsWith("group"));
  }

  private void probeQuorum(ZooKeeper zooKeeper, CompletableFuture<Void> done) {
    zooKeeper.multi(
        List.of(Op.check(paths.config(), ANY_VERSION)),
        (code, path, context, results) -> {
          if (Code.get(code) == Code.OK) {
            done.complete(null);
          } else {
            done.completeExceptionally(KeeperException.create(Code.get(code)));
          }
        },
        null);
  }

  private CompletableFuture<Long> epoch(int rangeId) {
    CompletableFuture<Long> read = new CompletableFuture<>();
    CompletableFuture<Long> known = cached.putIfAbsent(rangeId, read);
    if (known != null) {
      return known;
    }
    try {
      client
          .getZookeeperClient()
          .getZooKeeper()
          .getData(
              paths.range(rangeId),
              watchers.computeIfAbsent(rangeId, id -> event -> cached.remove(id)),
              (code, path, context, data, stat) -> complete(rangeId, read, Code.get(code), data),
              null);
    } catch (Exception e) {
      fail(rangeId, read, e);
    }
    return read;
  }

  private void complete(int rangeId, CompletableFuture<Long> read, Code code, byte[] data) {
    if (code != Code.OK) {
      fail(rangeId, read, KeeperException.create(code));
      return;
    }
    try {
      read.completeAsync(RangeRecord.parseFrom(data)::getEpoch, executor);
    } catch (InvalidProtocolBufferException e) {
      fail(rangeId, read, e);
    }
  }

  private void fail(int rangeId, CompletableFuture<Long> read, Exception cause) {
    cached.remove(rangeId, read);
    read.completeExceptionally(
        CoordinationException.of("cannot read " + paths.range(rangeId), cause));
  }
}
