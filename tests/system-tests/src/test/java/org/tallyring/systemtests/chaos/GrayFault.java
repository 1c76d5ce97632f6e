package org.tallyring.systemtests.chaos;

import java.time.Duration;
import java.util.List;

/** The ways in which one node of a {@link GrayCluster} is half broken. */
public enum GrayFault {
  /** The link to one peer is cut. From a follower, that is the other follower. */
  CUT_LINK,
  CUT_FROM_PEERS,
  CUT_FROM_CLIENT,
  /** The node sends to its peers, but receives nothing from them. */
  DEAF,
  /** All its links lose 15% of the packets in each direction. */
  PACKET_LOSS,
  /** Full Ethernet frames are lost between it and its peers, as with a wrong MTU. */
  LARGE_PACKETS_LOST,
  OUTGOING_LARGE_PACKETS_LOST,
  /** It is cut from everything and returns, every 3 s. */
  FLAPPING,
  SLUGGISH_DISK,
  SLOW_DISK,
  HUNG_DISK;

  private static final String ALL = "";
  private static final String SOME = "numgen random mod 100 lt 15";
  private static final String LARGE = "ip length gt 1400";
  private static final Duration FLAP = Duration.ofSeconds(3);

  /** Applies the fault and returns after the given time, without a repair. */
  void inject(GrayCluster cluster, String node, List<String> peers, Duration time) {
    switch (this) {
      case CUT_LINK -> dropBothWays(cluster, node, peers.subList(0, 1), ALL);
      case CUT_FROM_PEERS -> dropBothWays(cluster, node, peers, ALL);
      case CUT_FROM_CLIENT -> cluster.dropAtClient(node, ALL);
      case DEAF -> peers.forEach(peer -> cluster.drop(peer, node, ALL));
      case PACKET_LOSS -> dropAround(cluster, node, peers, SOME);
      case LARGE_PACKETS_LOST -> dropBothWays(cluster, node, peers, LARGE);
      case OUTGOING_LARGE_PACKETS_LOST -> peers.forEach(peer -> cluster.drop(node, peer, LARGE));
      case SLUGGISH_DISK -> cluster.delayFsync(node, Duration.ofMillis(150));
      case SLOW_DISK -> cluster.delayFsync(node, Duration.ofMillis(1_200));
      case HUNG_DISK -> cluster.delayFsync(node, Duration.ofHours(1));
      case FLAPPING -> {
        for (long flaps = time.dividedBy(FLAP) / 2; flaps > 0; flaps--) {
          cluster.repair();
          Stage.pass(FLAP);
          dropAround(cluster, node, peers, ALL);
          Stage.pass(FLAP);
        }
        return;
      }
    }
    Stage.pass(time);
  }

  /** The peers that must keep serving their REST callers. Either end of a cut link may stop. */
  List<String> sound(List<String> peers) {
    return this == CUT_LINK ? peers.subList(1, peers.size()) : peers;
  }

  /** Whether it slows the node's own callers, which no server can prevent. */
  boolean affectsClientLink() {
    return this == CUT_FROM_CLIENT || this == PACKET_LOSS || this == FLAPPING;
  }

  /** Whether the status must report a problem. */
  boolean isReported() {
    return this != CUT_FROM_CLIENT && this != SLUGGISH_DISK;
  }

  private static void dropAround(
      GrayCluster cluster, String node, List<String> peers, String condition) {
    dropBothWays(cluster, node, peers, condition);
    cluster.dropAtClient(node, condition);
  }

  private static void dropBothWays(
      GrayCluster cluster, String node, List<String> peers, String condition) {
    for (String peer : peers) {
      cluster.drop(node, peer, condition);
      cluster.drop(peer, node, condition);
    }
  }
}
