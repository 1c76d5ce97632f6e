package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.internal.v1.SnapshotSessions;
import org.tallyring.shardserver.engine.batch.BatchValidator;

/** Encodes sessions column by column, for a piece of a snapshot or a block of a history file. */
public final class SessionColumns {

  private static final int ID_BYTES = BatchValidator.SESSION_ID_BYTES;

  /** An upper bound of the encoded size of a session, without the bytes of its results. */
  private static final int SESSION_BYTES = ID_BYTES + 3 * 10 + Long.BYTES + 3;

  private final long baseMillis;
  private final ByteString.Output ids = ByteString.newOutput();
  private final SnapshotSessions.Builder columns = SnapshotSessions.newBuilder();
  private int bytes;
  private long previousUid;

  /** Times are stored as ages at {@code baseMillis}. */
  public SessionColumns(long baseMillis) {
    this.baseMillis = baseMillis;
  }

  public boolean isEmpty() {
    return bytes == 0;
  }

  /** An upper bound of the encoded size, if a session were added. */
  public int bytesWith(Session session) {
    return bytes + SESSION_BYTES + session.results().size();
  }

  public void add(Session session) {
    bytes = bytesWith(session);
    ids.write(session.id().toByteArray(), 0, ID_BYTES);
    columns
        .addSequences(session.sequence())
        .addRequestFingerprints(session.fingerprint())
        .addAppliedAtMillis(baseMillis - session.appliedAtMillis())
        .addRequestNamespaceUids(session.namespaceUid() ^ previousUid)
        .addPackedResults(session.results());
    previousUid = session.namespaceUid();
  }

  /** Returns the sessions that were added, and starts again. */
  public SnapshotSessions take() {
    SnapshotSessions taken = columns.setSessionIds(ids.toByteString()).build();
    columns.clear();
    ids.reset();
    bytes = 0;
    previousUid = 0;
    return taken;
  }

  /** Decodes columns of equal length, of any storage format. */
  public static List<Session> read(SnapshotSessions columns, long baseMillis) {
    // Before storage format 5, times and uids were absolute, and all results had their own pieces.
    boolean compact = columns.getPackedResultsCount() > 0;
    boolean hasRequests = columns.getRequestFingerprintsCount() > 0;
    List<Session> sessions = new ArrayList<>(columns.getSequencesCount());
    long uid = 0;
    for (int i = 0; i < columns.getSequencesCount(); i++) {
      uid = hasRequests ? columns.getRequestNamespaceUids(i) ^ (compact ? uid : 0) : 0;
      long millis = columns.getAppliedAtMillis(i);
      sessions.add(
          new Session(
              columns.getSessionIds().substring(i * ID_BYTES, (i + 1) * ID_BYTES),
              uid,
              columns.getSequences(i),
              compact ? baseMillis - millis : millis,
              hasRequests ? columns.getRequestFingerprints(i) : 0,
              compact ? columns.getPackedResults(i) : ByteString.EMPTY));
    }
    return sessions;
  }
}
