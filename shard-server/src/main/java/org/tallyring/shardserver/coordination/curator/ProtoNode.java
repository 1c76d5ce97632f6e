package org.tallyring.shardserver.coordination.curator;

import com.google.protobuf.Message;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.apache.zookeeper.Op;
import org.tallyring.shardserver.coordination.ValueStore;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * A node that holds one protobuf.
 *
 * <p>ZooKeeper restarts a recreated node's version at 0, so for a node that can be deleted, the
 * version alone has an ABA problem. Such a node is therefore read again and identified by its
 * content. The version of its empty parent guards against a deletion between that read and the
 * write: each deletion increments it in the same transaction, and each write checks it.
 *
 * @param absent the value while the node does not exist
 */
record ProtoNode<T extends Message>(ProtoNodes nodes, String path, T absent)
    implements ValueStore<T> {

  private static final byte[] EMPTY = {};

  @Override
  public CompletableFuture<Versioned<T>> read() {
    return nodes.read(path, absent);
  }

  @Override
  public CompletableFuture<Versioned<T>> compareAndSet(int expectedVersion, T value) {
    return nodes.compareAndSet(path, expectedVersion, value);
  }

  /**
   * Compare-and-set for a node that can be deleted and recreated.
   *
   * @param expected tests by content that an existing node has not been recreated
   */
  CompletableFuture<Versioned<T>> compareAndSet(
      int expectedVersion, Predicate<T> expected, T value) {
    if (expectedVersion == Versioned.ABSENT) {
      return compareAndSet(expectedVersion, value);
    }
    return change(
            expectedVersion,
            expected,
            deletions ->
                List.of(
                    Op.check(Paths.parent(path), deletions),
                    Op.setData(path, value.toByteArray(), expectedVersion)))
        .thenApply(done -> new Versioned<>(expectedVersion + 1, value));
  }

  /** Deletes the node under the conditions of {@link #compareAndSet(int, Predicate, Message)}. */
  CompletableFuture<Void> delete(int expectedVersion, Predicate<T> expected) {
    return change(
        expectedVersion,
        expected,
        deletions ->
            List.of(
                Op.setData(Paths.parent(path), EMPTY, deletions),
                Op.delete(path, expectedVersion)));
  }

  private CompletableFuture<Void> change(
      int expectedVersion, Predicate<T> expected, IntFunction<List<Op>> operations) {
    return nodes
        .version(Paths.parent(path))
        .thenCompose(deletions ->
            read()
                .thenCompose(stored -> {
                  if (expectedVersion == Versioned.ABSENT
                      || stored.version() != expectedVersion
                      || !expected.test(stored.value())) {
                    throw ProtoNodes.conflict(path, expectedVersion);
                  }
                  return nodes.transact(path, operations.apply(deletions));
                }))
        .thenCompose(failedIndex -> {
          if (failedIndex == 0) {
            // This node or a sibling was deleted: check again.
            return change(expectedVersion, expected, operations);
          }
          if (failedIndex > 0) {
            throw ProtoNodes.conflict(path, expectedVersion);
          }
          return CompletableFuture.<Void>completedFuture(null);
        });
  }
}
