package org.tallyring.shardserver.failure;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.ownership.term.HandOffRequests;

/** The calls of a {@code Shard} to other shards. Each has a deadline. Thread-safe. */
public interface Peers {

  HandOffRequests handOffs();

  /**
   * Returns the peer's wall clock, and whether it reaches ZooKeeper. Fails with the root cause
   * {@link java.net.ConnectException} if the peer's port is closed.
   */
  CompletableFuture<TellTimeResponse> heartbeat(Member peer);

  /**
   * Runs one periodic check of the calls other than heartbeats, and returns those of the addresses
   * at which they get no response.
   */
  Set<String> checkCalls(Set<String> addresses);

  /** Sends one such call, so that {@link #checkCalls} also finds a stall of an idle link. */
  void probe(Member peer);

  /** The status of the ranges that the peer serves. */
  CompletableFuture<List<RangeStatus>> listRanges(Member peer);
}
