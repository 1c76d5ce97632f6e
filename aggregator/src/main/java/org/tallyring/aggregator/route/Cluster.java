package org.tallyring.aggregator.route;

import io.grpc.Channel;
import java.util.function.Consumer;

/** The aggregator's access to the topology and to the shards. Thread-safe. */
public interface Cluster {

  /** Returns the latest topology, or {@link TopologySnapshot#UNKNOWN} if none has arrived. */
  TopologySnapshot topology();

  /**
   * Passes the current topology, if known, and every later one to the listener, serially. The
   * listener must not block.
   */
  Watch watch(Consumer<TopologySnapshot> listener);

  /**
   * Returns a channel to a shard, which connects on the first call. Its calls fail with UNAVAILABLE
   * when the shard drops out of the topology, except for long admin operations.
   *
   * <p>A new call throws {@link IllegalArgumentException} if the address is malformed.
   */
  Channel channel(String address);

  /** Reports that the topology may be stale, because one of its shards is unreachable. */
  void doubt();

  /** Probes the shards, and fails the calls to those that stay silent while others respond. */
  default void abortCallsToSilentShards() {}

  /** A subscription to topology changes. */
  interface Watch extends AutoCloseable {

    /** Unsubscribes. A notification that is in flight may still arrive. */
    @Override
    void close();
  }
}
