package org.tallyring.shardserver.ownership.term;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Requests hand-offs from other shards. Thread-safe. */
public interface HandOffRequests {

  /** Prepares for an upcoming request to a shard. */
  void expect(String owner);

  /**
   * Requests a range from its owner.
   *
   * @param owner the shard that serves it
   * @param rangeId the range
   * @param epoch the owner's epoch
   * @return completes when the owner has stopped accepting writes, with its final state, or empty
   *     if it was not serving the range. Fails with {@code HandOffRefusedException} if it keeps
   *     serving and the request should be retried, and with another exception if it did not respond
   */
  CompletableFuture<Optional<HandOffResult>> handOff(String owner, int rangeId, long epoch);
}
