package org.tallyring.shardserver.coordination.curator;

import com.google.protobuf.Message;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.zookeeper.Op;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * Compare-and-set for nodes that can be deleted and recreated.
 *
 * <p>ZooKeeper restarts a recreated node's version at 0, so the version alone has an ABA problem.
 * The node is therefore read again and identified by its content. The version of its empty parent
 * guards against a deletion between that read and the write: each deletion increments it in the
 * same transaction, and each write checks it.
 */
record DeletableNodes(ProtoNodes nodes) {

  private static final byte[] EMPTY = {};

  /**
   * Like {@link ProtoNodes#compareAndSet} for an existing node.
   *
   * @param read reads the node
   * @param expected tests by content that the node has not been recreated
   */
  <T extends Message> CompletableFuture<Versioned<T>> compareAndSet(
      String path,
      Supplier<CompletableFuture<Versioned<T>>> read,
      int expectedVersion,
      Predicate<T> expected,
      T value) {
    return change(
            path,
            read,
            expectedVersion,
            expected,
            deletions ->
                List.of(
                    Op.check(Paths.parent(path), deletions),
                    Op.setData(path, value.toByteArray(), expectedVersion)))
        .thenApply(done -> new Versioned<>(expectedVersion + 1, value));
  }

  /** Deletes a node under the conditions of {@link #compareAndSet}. */
  <T extends Message> CompletableFuture<Void> delete(
      String path,
      Supplier<CompletableFuture<Versioned<T>>> read,
      int expectedVersion,
      Predicate<T> expected) {
    return change(
        path,
        read,
        expectedVersion,
        expected,
        deletions ->
            List.of(
                Op.setData(Paths.parent(path), EMPTY, deletions),
                Op.delete(path, expectedVersion)));
  }

  private <T extends Message> CompletableFuture<Void> change(
      String path,
      Supplier<CompletableFuture<Versioned<T>>> read,
      int expectedVersion,
      Predicate<T> expected,
      IntFunction<List<Op>> operations) {
    return nodes
        .version(Paths.parent(path))
        .thenCompose(
            deletions ->
                read.get()
                    .thenCompose(
                        stored -> {
                          if (expectedVersion == Versioned.ABSENT
                              || stored.version() != expectedVersion
                              || !expected.test(stored.value())) {
                            throw ProtoNodes.conflict(path, expectedVersion);
                          }
                          return nodes.transact(path, operations.apply(deletions));
                        }))
        .thenCompose(
            failedIndex -> {
              if (failedIndex == 0) {
                // This node or a sibling was deleted: check again.
                return change(path, read, expectedVersion, expected, operations);
              }
              if (failedIndex > 0) {
                throw ProtoNodes.conflict(path, expectedVersion);
              }
              return CompletableFuture.<Void>completedFuture(null);
            });
  }
}
