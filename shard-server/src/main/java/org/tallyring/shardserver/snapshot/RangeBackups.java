package org.tallyring.shardserver.snapshot;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.proto.v1.BackUpRangeResponse;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceRevision;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.CapturedNamespace;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.ResponseWriter;

/**
 * Serves BackUpRange on the range's owner, which pins the range's history files while it streams
 * them. Blocks.
 */
public final class RangeBackups {

  private final ShardRanges ranges;
  private final NamespaceDirectory namespaces;

  public RangeBackups(ShardRanges ranges, NamespaceDirectory namespaces) {
    this.ranges = ranges;
    this.namespaces = namespaces;
  }

  public void send(BackUpRangeRequest request, ResponseWriter<BackUpRangeResponse> responses) {
    RangeHandle range = RangeOwners.requireServing(request.getRangeId(), ranges);
    Transfer transfer = new Transfer(request, range, responses);
    transfer.send(
        NamespaceRevision.newBuilder()
            .setName(request.getNamespace().isEmpty() ? Namespaces.DEFAULT : request.getNamespace())
            .setUid(request.getNamespaceUid())
            .setRevision(request.getRevision())
            .build());
    request.getFurtherNamespacesList().forEach(transfer::send);
  }

  /**
   * Returns the definition that the caller expects. Reads the store only if the view has another.
   */
  private NamespaceDefinition definitionOf(NamespaceRevision expected) {
    Predicate<NamespaceDefinition> matches =
        each -> each.getUid() == expected.getUid() && each.getRevision() == expected.getRevision();
    NamespaceDefinition seen = await(namespaces.find(expected.getName(), List.of()));
    return await(namespaces.expect(seen, matches));
  }

  /** Sends the namespaces of one call. */
  private final class Transfer {

    private final RangeHandle range;
    private final ResponseWriter<BackUpRangeResponse> responses;
    private final Set<HistoryFile> known;

    Transfer(
        BackUpRangeRequest request,
        RangeHandle range,
        ResponseWriter<BackUpRangeResponse> responses) {
      this.range = range;
      this.responses = responses;
      this.known = new HashSet<>(request.getKnownFilesList());
    }

    void send(NamespaceRevision namespace) {
      try (RangeJournal.Pin pin = range.pin()) {
        CapturedNamespace cut =
            pin == null
                ? null
                : range
                    .capture(definitionOf(namespace), engine -> capture(engine, namespace))
                    .join();
        if (cut == null) {
          throw RangeOwners.unavailable(range.rangeId());
        }
        write(
            BackUpRangeResponse.newBuilder()
                .setKeys(cut.keys())
                .setUpTo(RangeSnapshots.reached(ranges, range, cut))
                .build());
        CapturedSnapshot state = cut.state();
        if (state != null) {
          state.write(chunk ->
              write(BackUpRangeResponse.newBuilder().setState(ByteString.copyFrom(chunk)).build()));
          state.files().forEach(this::sendFile);
        }
      } catch (HistoryException e) {
        throw RangeSnapshots.unreadable(range.rangeId(), e);
      }
    }

    private @Nullable CapturedSnapshot capture(RangeEngine engine, NamespaceRevision namespace) {
      long uid = namespace.getUid();
      // A range that has dropped the namespace would look empty.
      if (!engine.reads().isCurrent(uid)
          || engine.reads().definitionRevision(uid) > namespace.getRevision()) {
        throw NamedSnapshots.conflict("namespace " + namespace.getName());
      }
      return engine.snapshots().captureWithReferences(uid, RangeSnapshots.CHUNK_BYTES);
    }

    private void sendFile(long id) {
      HistoryFile file = ranges.history().describe(id);
      write(BackUpRangeResponse.newBuilder().setFile(file).build());
      if (known.add(file)) {
        ranges.history().copy(id, this::sendData);
      }
    }

    private void write(BackUpRangeResponse message) {
      responses.send(message, OwnerCalls.STALL_LIMIT);
    }

    private void sendData(byte[] data) {
      write(BackUpRangeResponse.newBuilder().setFileData(ByteString.copyFrom(data)).build());
    }
  }
}
