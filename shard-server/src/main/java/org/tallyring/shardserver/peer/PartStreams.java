package org.tallyring.shardserver.peer;

import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.Member;

/** Gets a peer's part of a streaming call that every shard serves. */
@FunctionalInterface
public interface PartStreams<Q, R> {

  /** Blocks until the peer's stream has ended, and throws its failure. */
  void read(Member peer, Q request, Consumer<R> responses);
}
