package org.tallyring.shardserver.snapshot;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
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
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.CapturedNamespace;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.StreamRelay;
import org.tallyring.topology.range.RangeTable;

/**
 * Serves BackUpRange on the range's owner, and forwards it from other shards. The owner pins the
 * range's history files while it streams them.
 */
public final class RangeBackups {

  private final RangeTable table;
  private final ShardRanges ranges;
  private final RangeOwners owners;
  private final NamespaceDirectory namespaces;
  private final PeerChannels peers;
  private final Executor executor;

  /**
   * Creates the handler.
   *
   * @param executor must provide a thread per task
   */
  public RangeBackups(
      RangeTable table,
      ShardRanges ranges,
      RangeOwners owners,
      NamespaceDirectory namespaces,
      PeerChannels peers,
      Executor executor) {
    this.table = table;
    this.ranges = ranges;
    this.owners = owners;
    this.namespaces = namespaces;
    this.peers = peers;
    this.executor = executor;
  }

  /** Starts a call. It must run before the gRPC handler returns. */
  public void begin(
      BackUpRangeRequest request, ServerCallStreamObserver<BackUpRangeResponse> call) {
    int rangeId = request.getRangeId();
    RangeOwners.checkRange(rangeId, table.rangeCount());
    Optional<RangeHandle> held =
        ranges.find(rangeId).filter(range -> range.state() == RangeState.SERVING);
    if (held.isPresent()) {
      PacedCall.run(call, executor, paced -> send(request, held.get(), paced));
      return;
    }
    Member owner = owners.peerServing(rangeId).orElseThrow(() -> RangeOwners.unavailable(rangeId));
    peers.adminStreams(owner.getAddress()).backUpRange(request, new StreamRelay<>(call));
  }

  private void send(
      BackUpRangeRequest request, RangeHandle range, PacedCall<BackUpRangeResponse> call) {
    Transfer transfer = new Transfer(request, range, call);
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
    NamespaceDefinition seen = namespaces.find(expected.getName(), List.of()).join();
    return namespaces.expect(seen, matches).join();
  }

  /** Sends the namespaces of one call. */
  private final class Transfer {

    private final RangeHandle range;
    private final PacedCall<BackUpRangeResponse> call;
    private final Set<HistoryFile> known;

    Transfer(BackUpRangeRequest request, RangeHandle range, PacedCall<BackUpRangeResponse> call) {
      this.range = range;
      this.call = call;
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
        call.send(
            BackUpRangeResponse.newBuilder()
                .setKeys(cut.keys())
                .setUpTo(RangeSnapshots.reached(ranges, range, cut))
                .build());
        CapturedSnapshot state = cut.state();
        if (state != null) {
          state.write(chunk ->
              call.send(
                  BackUpRangeResponse.newBuilder().setState(ByteString.copyFrom(chunk)).build()));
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
      call.send(BackUpRangeResponse.newBuilder().setFile(file).build());
      if (known.add(file)) {
        ranges.history().copy(id, this::sendData);
      }
    }

    private void sendData(byte[] data) {
      call.send(BackUpRangeResponse.newBuilder().setFileData(ByteString.copyFrom(data)).build());
    }
  }
}
