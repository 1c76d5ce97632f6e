package org.tallyring.shardserver.status;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.NodeStatus;
import org.tallyring.shardserver.disk.DiskSpace;

/** Groups the shards, bookies and ZooKeeper servers by process. */
final class NodeRows {

  static final String SHARD = "shard";
  static final String BOOKIE = "bookie";
  static final String ZOOKEEPER = "zookeeper";

  static final String UP = "up";
  static final String DRAINED = "drained";
  static final String UNREACHABLE = "unreachable";
  static final String DOWN = "down";

  private final Observations seen;
  private final Map<String, NodeStatus.Builder> rows = new TreeMap<>();

  private NodeRows(Observations seen) {
    this.seen = seen;
  }

  static List<NodeStatus> of(Observations seen) {
    NodeRows nodes = new NodeRows(seen);
    seen.view().registered().values().forEach(nodes::addShard);
    seen.bookies().forEach(nodes::addBookie);
    if (nodes.rows.values().stream().noneMatch(row -> row.getRolesList().contains(ZOOKEEPER))) {
      seen.zooKeeper()
          .forEach((address, serving) ->
              nodes.row(address, ZOOKEEPER).setAddress(address).setState(serving ? UP : DOWN));
    }
    return nodes.rows.values().stream().map(NodeStatus.Builder::build).toList();
  }

  private NodeStatus.Builder row(String id, String role) {
    NodeStatus.Builder row = rows.computeIfAbsent(id, NodeStatus.newBuilder()::setId);
    return row.getRolesList().contains(role) ? row : row.addRoles(role);
  }

  private void addShard(Member shard) {
    NodeStatus.Builder row = row(seen.nodeOf(shard.getId()), SHARD);
    long owned =
        seen.view().ranges().stream()
            .filter(range -> range.getOwner().equals(shard.getId()))
            .count();
    row.setRanges(row.getRanges() + (int) owned)
        .setVersion(shard.getVersion())
        .setZone(shard.getZone());
    if (row.getState().isEmpty()) {
      row.setAddress(shard.getAddress()).setState(seen.standalone() ? UP : state(shard));
    }
    if (shard.getCertificateEndMillis() != 0) {
      row.setCertificateLeftSeconds(
          Math.floorDiv(shard.getCertificateEndMillis() - seen.nowMillis(), 1_000));
    }
    for (NodeStatus local :
        seen.reports()
            .getOrDefault(shard.getId(), GetStatusResponse.getDefaultInstance())
            .getNodesList()) {
      row.setHeapBytes(local.getHeapBytes())
          .setHeapLimitBytes(local.getHeapLimitBytes())
          .setIncrements(row.getIncrements() + local.getIncrements())
          .setBatches(row.getBatches() + local.getBatches())
          .setBatchMicros(row.getBatchMicros() + local.getBatchMicros());
    }

    if (seen.standalone() || !shard.getBookieId().isEmpty()) {
      row(row.getId(), BOOKIE);
    }
    if (seen.standalone() || shard.getVoter()) {
      row(row.getId(), ZOOKEEPER);
    }
  }

  private String state(Member shard) {
    if (!seen.responds(shard.getId())) {
      return UNREACHABLE;
    }
    if (seen.view().draining().contains(shard.getId())) {
      return seen.view().rangesOwnedOrAssigned(shard.getId()) == 0 ? DRAINED : "draining";
    }
    return shard.getState() == MemberState.MEMBER_STATE_JOINING ? "joining" : UP;
  }

  private void addBookie(Bookie bookie) {
    NodeStatus.Builder row = row(seen.nodeOf(bookie), BOOKIE);
    DiskSpace disk = seen.disks().get(bookie.getId());
    if (!row.getRolesList().contains(SHARD)) {
      // A node's bookie starts before its shard, and stops after it.
      String running = bookie.getShardId().isEmpty() ? UP : UNREACHABLE;
      row.setAddress(bookie.getAddress())
          .setZone(bookie.getZone())
          .setState(bookie.getState() == BookieState.BOOKIE_STATE_GONE ? DOWN : running);
    }
    if (disk != null) {
      row.setDiskFreeBytes(disk.freeBytes()).setDiskTotalBytes(disk.totalBytes());
    } else if (!row.getState().equals(DOWN)) {
      row.setState(UNREACHABLE);
    }
  }
}
