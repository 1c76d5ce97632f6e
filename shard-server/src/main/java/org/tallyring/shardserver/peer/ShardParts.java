package org.tallyring.shardserver.peer;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterWatch;

/**
 * Gets the parts of a call that every shard serves. This shard computes its own without an RPC.
 *
 * @param local serves a part on this shard
 */
public record ShardParts<Q extends Message, R>(
    String shardId,
    ClusterWatch watch,
    PeerChannels peers,
    MethodDescriptor<Q, R> method,
    Function<Q, R> local) {

  /** Returns the part of each live shard by its id, and fails if one does. Blocks. */
  public SortedMap<String, R> fromAll(Q request, long timeoutSeconds) {
    return from(
        id -> true,
        request,
        timeoutSeconds,
        failure -> {
          throw failure;
        });
  }

  /**
   * Returns the parts of some live shards by their ids. Blocks.
   *
   * @param onFailure replaces the part of a peer that has failed; null omits it
   */
  public SortedMap<String, R> from(
      Predicate<String> shardIds,
      Q request,
      long timeoutSeconds,
      Function<RuntimeException, @Nullable R> onFailure) {
    Map<String, CompletableFuture<R>> started = new HashMap<>();
    for (Member shard : watch.view().members().values()) {
      if (shardIds.test(shard.getId())) {
        started.put(
            shard.getId(),
            shard.getId().equals(shardId)
                ? Blocking.fork(() -> local.apply(request))
                : peers.call(shard, method, toPeer(request), timeoutSeconds));
      }
    }
    SortedMap<String, R> parts = new TreeMap<>();
    started.forEach((id, part) -> {
      try {
        parts.put(id, await(part));
      } catch (RuntimeException failure) {
        Blocking.checkCancelled();
        if (id.equals(shardId)) {
          throw failure;
        }
        parts.compute(id, (same, absent) -> onFailure.apply(failure));
      }
    });
    return parts;
  }

  /** Makes the request for a peer's part, for a caller that chooses the peers itself. */
  public Q toPeer(Q request) {
    return LocalOnly.set(request);
  }
}
