package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.requireEqual;

import com.google.protobuf.ByteString;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotResults;
import org.tallyring.proto.internal.v1.SnapshotSessions;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.deduplication.RetainedResults;
import org.tallyring.shardserver.engine.deduplication.Session;
import org.tallyring.shardserver.engine.deduplication.SessionTable;
import org.tallyring.shardserver.engine.range.EngineState;

/** Writes and reads the snapshot pieces of sessions and their retained results. */
final class SessionPieces {

  private static final int ID_BYTES = BatchValidator.SESSION_ID_BYTES;

  // Upper bounds of the encoded size of a session, and of the tag and length of its results.
  private static final int SESSION_BYTES = ID_BYTES + 3 * 10 + Long.BYTES;
  private static final int RESULTS_HEADER_BYTES = 3;

  /** Larger results get pieces of their own, which can be split. */
  private static final int MAX_INLINE_BYTES = 2048;

  private final SessionTable sessions;
  private final long journalTimeMillis;
  private final int maxContentBytes;
  private final ByteString.Output ids = ByteString.newOutput();
  private final SnapshotSessions.Builder piece = SnapshotSessions.newBuilder();
  private int contentBytes;
  private long previousUid;

  /** Freezes the sessions, so that another thread can write them. */
  SessionPieces(EngineState state, int maxContentBytes) {
    this.sessions = state.sessions.frozen();
    this.journalTimeMillis = state.time.millis();
    this.maxContentBytes = maxContentBytes;
  }

  void write(Consumer<SnapshotPiece> pieces) {
    sessions.forEach(session -> add(session, pieces));
    if (contentBytes > 0) {
      endPiece(pieces);
    }
    sessions.forEach(session -> {
      if (!isInline(session)) {
        RetainedResults.unpack(session)
            .forEach((sequence, rows) -> writeResults(session.id(), sequence, rows, pieces));
      }
    });
  }

  private static boolean isInline(Session session) {
    return session.results().size() <= MAX_INLINE_BYTES;
  }

  private void add(Session session, Consumer<SnapshotPiece> pieces) {
    ByteString results = isInline(session) ? session.results() : ByteString.EMPTY;
    int needed = SESSION_BYTES + RESULTS_HEADER_BYTES + results.size();
    if (contentBytes + needed > maxContentBytes) {
      endPiece(pieces);
    }
    contentBytes += needed;
    ids.write(session.id().toByteArray(), 0, ID_BYTES);
    piece
        .addSequences(session.sequence())
        .addRequestFingerprints(session.fingerprint())
        .addAppliedAtMillis(journalTimeMillis - session.appliedAtMillis())
        .addRequestNamespaceUids(session.namespaceUid() ^ previousUid)
        .addPackedResults(results);
    previousUid = session.namespaceUid();
  }

  private void endPiece(Consumer<SnapshotPiece> pieces) {
    pieces.accept(
        SnapshotPiece.newBuilder().setSessions(piece.setSessionIds(ids.toByteString())).build());
    piece.clear();
    ids.reset();
    contentBytes = 0;
    previousUid = 0;
  }

  private void writeResults(
      ByteString id, long sequence, ByteString rows, Consumer<SnapshotPiece> pieces) {
    SnapshotResults.Builder part =
        SnapshotResults.newBuilder().setSessionId(id).setSequence(sequence);
    for (int start = 0; start < rows.size(); start += maxContentBytes) {
      part.setResults(rows.substring(start, Math.min(rows.size(), start + maxContentBytes)));
      pieces.accept(SnapshotPiece.newBuilder().setResults(part).build());
    }
  }

  static void read(EngineState state, SnapshotSessions piece) {
    int count = piece.getSequencesCount();
    // Before storage format 5, times and uids were absolute, and all results had their own pieces.
    boolean compact = piece.getPackedResultsCount() > 0;
    int requests = piece.getRequestFingerprintsCount() == 0 ? 0 : count;
    requireEqual("sessionIds", piece.getSessionIds().size(), (long) count * ID_BYTES);
    requireEqual("appliedAtMillis", piece.getAppliedAtMillisCount(), count);
    requireEqual("requestFingerprints", piece.getRequestFingerprintsCount(), requests);
    requireEqual("requestNamespaceUids", piece.getRequestNamespaceUidsCount(), requests);
    requireEqual("packedResults", piece.getPackedResultsCount(), compact ? count : 0);
    long uid = 0;
    for (int i = 0; i < count; i++) {
      uid = requests == 0 ? 0 : piece.getRequestNamespaceUids(i) ^ (compact ? uid : 0);
      long millis = piece.getAppliedAtMillis(i);
      state.sessions.restore(
          new Session(
              piece.getSessionIds().substring(i * ID_BYTES, (i + 1) * ID_BYTES),
              uid,
              piece.getSequences(i),
              compact ? state.time.millis() - millis : millis,
              requests == 0 ? 0 : piece.getRequestFingerprints(i),
              compact ? piece.getPackedResults(i) : ByteString.EMPTY));
    }
  }
}
