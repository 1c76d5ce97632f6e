package org.tallyring.transport.call;

import io.grpc.stub.StreamObserver;
import org.tallyring.proto.v1.WatchTopologyResponse;

/** What a shard offers to the aggregator in its process, without a socket. Thread-safe. */
public interface LocalShard {

  /** Its writes, reads and unary admin calls. The aggregator has authorized and admitted them. */
  DirectMethods directMethods();

  /** Whether it is connected to ZooKeeper, so that its view and its definitions are current. */
  boolean hasSession();

  /**
   * Sends the shard's topology, and every later one, until the shard stops.
   *
   * @return ends the watch
   */
  Runnable watchTopology(StreamObserver<WatchTopologyResponse> watcher);
}
