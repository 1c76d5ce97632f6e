package org.tallyring.shardserver.snapshot;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.AnnounceSnapshotRequest;
import org.tallyring.proto.internal.v1.CutNamespaceRequest;
import org.tallyring.proto.internal.v1.CutNamespaceResponse;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamedSnapshotPart;
import org.tallyring.proto.internal.v1.SnapshotCompleted;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.CreateSnapshotResponse;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SnapshotInfo;
import org.tallyring.shardserver.namespace.NameChecks;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.peer.ResponseWriter;
import org.tallyring.topology.range.RangeTable;

/** Creates named snapshots by having each range's owner capture its part. Blocks. */
public final class SnapshotCreation {

  private static final Logger log = LoggerFactory.getLogger(SnapshotCreation.class);

  private final RangeTable table;
  private final NamedSnapshots snapshots;
  private final NamespaceDirectory namespaces;
  private final OwnerCalls owners;
  private final InstantSource clock;
  private final Random random = new SecureRandom();

  public SnapshotCreation(
      RangeTable table,
      NamedSnapshots snapshots,
      NamespaceDirectory namespaces,
      OwnerCalls owners,
      InstantSource clock) {
    this.table = table;
    this.snapshots = snapshots;
    this.namespaces = namespaces;
    this.owners = owners;
    this.clock = clock;
  }

  /** Creates a snapshot and reports progress. Cancelling the call discards it. */
  public void create(
      CreateSnapshotRequest request, ResponseWriter<CreateSnapshotResponse> responses) {
    NameChecks.check("name", request.getName());
    NamespaceDefinition namespace = namespaces.findStored(request.getNamespace());
    snapshots.checkRoomFor(request.getName());
    NamedSnapshot claimed =
        snapshots.claim(
            NamedSnapshot.newBuilder()
                .setId(random.nextLong())
                .setName(request.getName())
                .setNamespace(namespace)
                .setCreatedAtMillis(clock.millis())
                .setRangeCount(table.rangeCount())
                .build());
    List<NamedSnapshotPart> parts = Collections.synchronizedList(new ArrayList<>());
    JournalPosition[] positions = new JournalPosition[table.rangeCount()];
    try {
      owners.forEach(
          table.rangeCount(),
          range -> {
            CutNamespaceRequest cut =
                CutNamespaceRequest.newBuilder()
                    .setRangeId(range)
                    .setNamespace(namespace)
                    .setSnapshotName(claimed.getName())
                    .setSnapshotId(claimed.getId())
                    .build();
            CutNamespaceResponse stored =
                owners.callWithoutDeadline(range, stub -> stub.cutNamespace(cut));
            positions[range] = stored.getUpTo();
            parts.add(stored.getPart());
            responses.sendProgress(progress(parts.size()).build());
          });
      // A range that has dropped the namespace meanwhile returns an empty part.
      if (namespaces.findStored(namespace.getName()).getUid() != namespace.getUid()) {
        throw NamedSnapshots.conflict("namespace " + namespace.getName());
      }
      List<NamedSnapshotPart> ordered = new ArrayList<>(parts);
      ordered.sort((a, b) -> Integer.compare(a.getRangeId(), b.getRangeId()));
      NamedSnapshot done =
          snapshots.complete(
              claimed, ordered, Lineage.cut(snapshots.clusterId(), List.of(positions)));
      announce(NamedSnapshots.info(done));
      responses.sendProgress(
          progress(ordered.size()).setSnapshot(NamedSnapshots.info(done)).build());
    } catch (RuntimeException e) {
      snapshots.discard(claimed);
      throw e;
    }
  }

  /** The snapshot is complete even if its event cannot be journaled. */
  private void announce(SnapshotInfo snapshot) {
    AnnounceSnapshotRequest request =
        AnnounceSnapshotRequest.newBuilder()
            .setSnapshot(
                SnapshotCompleted.newBuilder()
                    .setNamespace(snapshot.getNamespace())
                    .setSnapshot(snapshot.getName())
                    .setKeys(snapshot.getKeys()))
            .build();
    try {
      owners.call(request.getRangeId(), stub -> stub.announceSnapshot(request));
    } catch (RuntimeException e) {
      log.info("snapshot {}: no event was emitted ({})", snapshot.getName(), e.toString());
    }
  }

  private CreateSnapshotResponse.Builder progress(int done) {
    return CreateSnapshotResponse.newBuilder()
        .setRangesDone(done)
        .setRangesTotal(table.rangeCount());
  }
}
