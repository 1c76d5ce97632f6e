package org.tallyring.shardserver.snapshot;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.StatusRuntimeException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamedSnapshotPart;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.internal.v1.PortableChunk;
import org.tallyring.proto.internal.v1.PortableHeader;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ImportSnapshotRequest;
import org.tallyring.proto.v1.ImportSnapshotResponse;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.namespace.NamespaceEditor;
import org.tallyring.shardserver.peer.RequestReader;
import org.tallyring.shardserver.peer.ResponseWriter;
import org.tallyring.topology.range.RangeTable;

/**
 * Imports a portable snapshot as a named snapshot. Blocks. Serves one call.
 *
 * <p>Each chunk is validated by splitting it as a restore would and discarding the output, so that
 * an unrestorable snapshot is rejected on import.
 */
public final class SnapshotImport {

  private static final RangeTable VALIDATION_TABLE = new RangeTable(1);

  private final NamedSnapshots snapshots;
  private final Random random = new SecureRandom();
  private final List<NamedSnapshotPart> parts = new ArrayList<>();

  /** The writer of the part being received. */
  private SnapshotArchive.@Nullable PartWriter open;

  private @Nullable NamedSnapshot claimed;
  private PortableHeader header = PortableHeader.getDefaultInstance();
  private NamespaceSplit check = new NamespaceSplit("", VALIDATION_TABLE, (range, piece) -> {});
  private long blocks;
  private boolean done;

  public SnapshotImport(NamedSnapshots snapshots) {
    this.snapshots = snapshots;
  }

  /** Requests each block only after the previous one is stored. */
  public void run(
      ImportSnapshotRequest first,
      RequestReader<ImportSnapshotRequest> further,
      ResponseWriter<ImportSnapshotResponse> responses) {
    try {
      for (var block = Optional.of(first); block.isPresent(); block = further.read()) {
        responses.sendProgress(receive(block.get()));
      }
    } finally {
      abandon();
    }
  }

  private ImportSnapshotResponse receive(ImportSnapshotRequest request) {
    PortableBlock block;
    try {
      block = PortableBlock.parseFrom(request.getBlock());
    } catch (InvalidProtocolBufferException e) {
      throw bad("a malformed block", "blocks of an exported snapshot");
    }
    if (done) {
      throw bad("a block after the last one", "the end of the stream");
    }
    if (claimed == null) {
      begin(request.getName(), block);
    } else if (block.hasChunk()) {
      add(block.getChunk());
    } else {
      throw bad("a block that is not a chunk", "chunks after the header");
    }
    blocks++;
    ImportSnapshotResponse.Builder response = ImportSnapshotResponse.newBuilder().setBlocks(blocks);
    if (request.getLast()) {
      storeUpTo(header.getPartKeysCount());
      response.setSnapshot(
          NamedSnapshots.info(
              snapshots.complete(Objects.requireNonNull(claimed), parts, header.getCut())));
      done = true;
    }
    return response.build();
  }

  private void begin(String name, PortableBlock block) {
    if (!block.hasHeader()) {
      throw bad("the first block is not a header", "the header of an exported snapshot");
    }
    header = block.getHeader();
    if (header.getFormat() != SnapshotExport.FORMAT) {
      throw bad("format " + header.getFormat(), Integer.toString(SnapshotExport.FORMAT));
    }
    int partCount = header.getPartKeysCount();
    if (partCount < 1 || partCount > RangeTable.MAX_RANGE_COUNT) {
      throw bad(partCount + " parts", "1.." + RangeTable.MAX_RANGE_COUNT);
    }
    NamespaceEditor.check(header.getNamespace());
    snapshots.requireFormat(header.getNamespace());
    claimed =
        snapshots.claim(
            NamedSnapshot.newBuilder()
                .setId(random.nextLong())
                .setName(name)
                .setNamespace(header.getNamespace())
                .setCreatedAtMillis(header.getCreatedAtMillis())
                .setRangeCount(partCount)
                .build());
  }

  private void add(PortableChunk chunk) {
    if (chunk.getPart() < parts.size() || chunk.getPart() >= header.getPartKeysCount()) {
      throw bad("a chunk of part " + chunk.getPart(), "parts in order");
    }
    if (chunk.getPart() > parts.size() || open == null) {
      storeUpTo(chunk.getPart());
      check.begin(chunk.getPart(), header.getPartKeysCount());
    }
    byte[] pieces = chunk.getPieces().toByteArray();
    try {
      check.add(pieces);
    } catch (IllegalArgumentException damaged) {
      throw bad(String.valueOf(damaged.getMessage()), "an unmodified export");
    }
    if (open == null) {
      open = snapshots.createPart(Objects.requireNonNull(claimed), chunk.getPart(), 0);
    }
    open.append(pieces);
  }

  /** Finishes the open part, and records empty parts up to {@code nextPart}, exclusive. */
  private void storeUpTo(int nextPart) {
    while (parts.size() < nextPart) {
      int part = parts.size();
      NamedSnapshotPart.Builder stored =
          NamedSnapshotPart.newBuilder().setRangeId(part).setKeys(header.getPartKeys(part));
      if (open != null) {
        stored.setLedger(open.finish(Position.START));
        open = null;
      }
      parts.add(stored.build());
    }
  }

  /** Discards the stored data unless the import is complete. */
  private void abandon() {
    NamedSnapshot begun = claimed;
    if (begun != null && !done) {
      done = true;
      if (open != null) {
        open.abandon();
      }
      snapshots.discard(begun);
    }
  }

  private static StatusRuntimeException bad(String what, String expected) {
    return Errors.invalid(
        ErrorReason.ERROR_REASON_BAD_SNAPSHOT,
        "block",
        "snapshot: " + what + " (expected: " + expected + ")");
  }
}
