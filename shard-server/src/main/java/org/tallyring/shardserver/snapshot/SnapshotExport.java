package org.tallyring.shardserver.snapshot;

import com.google.protobuf.ByteString;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamedSnapshotPart;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.internal.v1.PortableChunk;
import org.tallyring.proto.internal.v1.PortableHeader;
import org.tallyring.proto.v1.ExportSnapshotRequest;
import org.tallyring.proto.v1.ExportSnapshotResponse;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.peer.ResponseWriter;

/** Exports named snapshots in the portable format. Blocks. */
public final class SnapshotExport {

  /** The version of the portable format. */
  static final int FORMAT = 1;

  private final NamedSnapshots snapshots;

  public SnapshotExport(NamedSnapshots snapshots) {
    this.snapshots = snapshots;
  }

  /** Sends all blocks. */
  public void export(
      ExportSnapshotRequest request, ResponseWriter<ExportSnapshotResponse> responses) {
    Consumer<ExportSnapshotResponse> send = block -> responses.send(block, OwnerCalls.STALL_LIMIT);
    NamedSnapshot snapshot = snapshots.find(request.getName());
    PortableHeader.Builder header =
        PortableHeader.newBuilder()
            .setFormat(FORMAT)
            .setName(NamedSnapshots.nameOf(snapshot))
            .setNamespace(snapshot.getNamespace())
            .setCut(snapshot.getCut())
            .setCreatedAtMillis(snapshot.getCreatedAtMillis());
    snapshot.getPartsList().forEach(part -> header.addPartKeys(part.getKeys()));
    int total = snapshot.getPartsCount();
    send.accept(block(PortableBlock.newBuilder().setHeader(header), 0, total));
    int done = 0;
    for (NamedSnapshotPart part : snapshot.getPartsList()) {
      done++;
      if (part.hasLedger()) {
        int partsDone = done;
        snapshots
            .archive()
            .read(
                part.getLedger(),
                chunk ->
                    send.accept(
                        block(
                            PortableBlock.newBuilder()
                                .setChunk(
                                    PortableChunk.newBuilder()
                                        .setPart(part.getRangeId())
                                        .setPieces(ByteString.copyFrom(chunk))),
                            partsDone,
                            total)));
      }
    }
  }

  private static ExportSnapshotResponse block(PortableBlock.Builder block, int done, int total) {
    return ExportSnapshotResponse.newBuilder()
        .setBlock(block.build().toByteString())
        .setPartsDone(done)
        .setPartsTotal(total)
        .build();
  }
}
