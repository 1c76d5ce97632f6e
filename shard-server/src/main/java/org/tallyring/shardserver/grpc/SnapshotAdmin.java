package org.tallyring.shardserver.grpc;

import java.time.InstantSource;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.snapshot.NamedSnapshots;
import org.tallyring.shardserver.snapshot.RangeBackups;
import org.tallyring.shardserver.snapshot.RangeSnapshots;
import org.tallyring.shardserver.snapshot.SnapshotCreation;
import org.tallyring.shardserver.snapshot.SnapshotExport;
import org.tallyring.shardserver.snapshot.SnapshotImport;
import org.tallyring.shardserver.snapshot.SnapshotRestoration;
import org.tallyring.topology.range.RangeTable;

/** Has the rows of the methods for named snapshots and backups. */
final class SnapshotAdmin {

  private SnapshotAdmin() {}

  static void addTo(
      ColdMethods methods, ShardRouting routing, NamedSnapshots named, OwnerCalls owners) {
    RangeTable table = routing.shard.table();
    InstantSource clock = routing.clock();
    var creation = new SnapshotCreation(table, named, routing.namespaces, owners, clock);
    methods.row(AdminServiceGrpc.getCreateSnapshotMethod()).streamHere(creation::create);
    methods.row(AdminServiceGrpc.getListSnapshotsMethod()).here(request -> named.list());
    methods.row(AdminServiceGrpc.getDeleteSnapshotMethod()).here(named::delete);
    var restoration =
        new SnapshotRestoration(table, named, routing.coordination.namespaces(), owners, clock);
    methods.row(AdminServiceGrpc.getRestoreSnapshotMethod()).streamHere(restoration::restore);
    methods
        .row(AdminServiceGrpc.getExportSnapshotMethod())
        .streamHere(new SnapshotExport(named)::export);
    methods
        .row(AdminServiceGrpc.getImportSnapshotMethod())
        .uploadHere((first, further, responses) ->
            new SnapshotImport(named).run(first, further, responses));
    var backups = new RangeBackups(routing.ranges, routing.namespaces);
    methods
        .row(AdminServiceGrpc.getBackUpRangeMethod())
        .streamAtOwner(routing.ownerOf(BackUpRangeRequest::getRangeId), backups::send);

    var ofRange = new RangeSnapshots(routing.ranges, routing.owners, named);
    methods.row(RangeServiceGrpc.getCutNamespaceMethod()).here(ofRange::cut);
    methods.row(RangeServiceGrpc.getAnnounceSnapshotMethod()).here(ofRange::announce);
    methods.row(RangeServiceGrpc.getStageNamespaceMethod()).here(ofRange::stage);
    methods.row(RangeServiceGrpc.getSettleNamespaceMethod()).here(ofRange::settle);
  }
}
