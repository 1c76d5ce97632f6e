package org.tallyring.shardserver.grpc;

import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.snapshot.NamedSnapshots;
import org.tallyring.shardserver.snapshot.RangeBackups;
import org.tallyring.shardserver.snapshot.SnapshotCalls;
import org.tallyring.shardserver.snapshot.SnapshotCreation;
import org.tallyring.shardserver.snapshot.SnapshotRestoration;
import org.tallyring.topology.range.RangeTable;

/** Serves the admin methods for named snapshots and backups. */
final class SnapshotAdmin {

  private SnapshotAdmin() {}

  static void bind(
      AdminEndpoint admin,
      ShardRouting routing,
      NamedSnapshots named,
      OwnerCalls owners,
      ExecutorService blocking) {
    RangeTable table = routing.shard.table();
    InstantSource clock = routing.clock();

    var creation = new SnapshotCreation(table, named, routing.namespaces, owners, clock);
    var restoration =
        new SnapshotRestoration(table, named, routing.coordination.namespaces(), owners, clock);
    var snapshots = new SnapshotCalls(named, creation, restoration, blocking);
    admin.observed(AdminServiceGrpc.getCreateSnapshotMethod(), snapshots::create);
    admin.observed(
        AdminServiceGrpc.getListSnapshotsMethod(), (request, call) -> snapshots.list(call));
    admin.observed(AdminServiceGrpc.getDeleteSnapshotMethod(), snapshots::delete);
    admin.observed(AdminServiceGrpc.getRestoreSnapshotMethod(), snapshots::restore);
    admin.observed(AdminServiceGrpc.getExportSnapshotMethod(), snapshots::export);
    admin.bidirectional(AdminServiceGrpc.getImportSnapshotMethod(), snapshots::importBlocks);

    var backups =
        new RangeBackups(
            table, routing.ranges, routing.owners, routing.namespaces, routing.peers, blocking);
    admin.observed(AdminServiceGrpc.getBackUpRangeMethod(), backups::begin);
  }
}
