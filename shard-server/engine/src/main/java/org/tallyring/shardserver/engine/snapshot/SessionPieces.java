package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.requireEqual;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotRequestRuns;
import org.tallyring.proto.internal.v1.SnapshotResults;
import org.tallyring.proto.internal.v1.SnapshotSessions;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.deduplication.FrozenSessions;
import org.tallyring.shardserver.engine.deduplication.RetainedResults;
import org.tallyring.shardserver.engine.deduplication.Session;
import org.tallyring.shardserver.engine.deduplication.SessionColumns;
import org.tallyring.shardserver.engine.range.EngineState;

/** Writes and reads the snapshot pieces of sessions and their retained results. */
final class SessionPieces {

  /** Larger results get pieces of their own, which can be split. */
  private static final int MAX_INLINE_BYTES = 2048;

  private final FrozenSessions sessions;
  private final SessionColumns columns;
  private final int maxContentBytes;

  /** Captures the journal time, so that another thread can write the sessions. */
  SessionPieces(EngineState state, FrozenSessions sessions, int maxContentBytes) {
    this.sessions = sessions;
    this.columns = new SessionColumns(state.time.millis());
    this.maxContentBytes = maxContentBytes;
  }

  /** Writes all sessions, including the contents of history files. */
  void writeContents(Consumer<SnapshotPiece> pieces) {
    write(sessions::all, pieces);
  }

  /** Names the history files, and adds them to {@code files}. */
  void writeReferences(Set<Long> files, Consumer<SnapshotPiece> pieces) {
    for (SnapshotRequestRuns piece : sessions.references()) {
      if (piece.hasRun()) {
        files.add(piece.getRun().getRun().getFile());
      }
      pieces.accept(SnapshotPiece.newBuilder().setRequestRuns(piece).build());
    }
    write(sessions::outsideFiles, pieces);
  }

  private void write(Iterable<Session> written, Consumer<SnapshotPiece> pieces) {
    boolean hasLargeResults = false;
    for (Session session : written) {
      hasLargeResults |= !isInline(session);
      add(isInline(session) ? session : session.withResults(ByteString.EMPTY), pieces);
    }
    if (!columns.isEmpty()) {
      endPiece(pieces);
    }
    for (Session session : hasLargeResults ? written : List.<Session>of()) {
      if (!isInline(session)) {
        RetainedResults.unpack(session)
            .forEach((sequence, rows) -> writeResults(session.id(), sequence, rows, pieces));
      }
    }
  }

  private static boolean isInline(Session session) {
    return session.results().size() <= MAX_INLINE_BYTES;
  }

  private void add(Session session, Consumer<SnapshotPiece> pieces) {
    if (columns.bytesWith(session) > maxContentBytes) {
      endPiece(pieces);
    }
    columns.add(session);
  }

  private void endPiece(Consumer<SnapshotPiece> pieces) {
    pieces.accept(SnapshotPiece.newBuilder().setSessions(columns.take()).build());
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
    boolean compact = piece.getPackedResultsCount() > 0;
    int requests = piece.getRequestFingerprintsCount() == 0 ? 0 : count;
    requireEqual(
        "sessionIds", piece.getSessionIds().size(), (long) count * BatchValidator.SESSION_ID_BYTES);
    requireEqual("appliedAtMillis", piece.getAppliedAtMillisCount(), count);
    requireEqual("requestFingerprints", piece.getRequestFingerprintsCount(), requests);
    requireEqual("requestNamespaceUids", piece.getRequestNamespaceUidsCount(), requests);
    requireEqual("packedResults", piece.getPackedResultsCount(), compact ? count : 0);
    SessionColumns.read(piece, state.time.millis()).forEach(state.sessions::restore);
  }
}
