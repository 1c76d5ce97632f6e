package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores sessions losslessly, in about 32 bytes for a request id with a quota's decision.
 *
 * <p>Sessions of one kind and namespace whose times differ only in the low 16 bits form a
 * <em>cohort</em>. A record has the cohort's number and whether a sequence follows, the sequence
 * unless it is 1, those 16 bits, the fingerprint and the results.
 */
final class PackedSessions {

  /** A cohort, its key and its map entry. */
  private static final int COHORT_BYTES = 100;

  private static final int MAX_HEADER_BYTES = 2 * Varints.MAX_BYTES + Character.BYTES + Long.BYTES;

  private record CohortKey(long namespaceUid, long startMillis, boolean ofRequests) {}

  private static final class Cohort {
    final CohortKey key;
    final int number;
    int sessions;

    Cohort(CohortKey key, int number) {
      this.key = key;
      this.number = number;
    }
  }

  final NamespaceBytes bytes = new NamespaceBytes();
  private final RecordPages records;
  private final List<Cohort> byNumber = new ArrayList<>();
  private final Map<CohortKey, Cohort> byKey = new HashMap<>();
  private final BitSet usedNumbers = new BitSet();
  private long requestBytes;

  /** The session last read or written, because each batch looks its own up several times. */
  private @Nullable Session latest;

  PackedSessions() {
    records = new RecordPages();
  }

  /** Creates a view for {@link #get} and {@link #iterator}, which later changes do not affect. */
  PackedSessions(PackedSessions other) {
    records = other.records.copy();
    byNumber.addAll(other.byNumber);
  }

  @Nullable Session get(ByteString id) {
    Session found = latest;
    if (found == null || !found.id().equals(id)) {
      ByteBuffer value = records.get(id);
      found = value == null ? null : decode(id, value);
      latest = found;
    }
    return found;
  }

  void put(Session session) {
    char offset = (char) session.appliedAtMillis();
    CohortKey key =
        new CohortKey(
            session.namespaceUid(), session.appliedAtMillis() - offset, session.isRequest());
    Cohort cohort = byKey.computeIfAbsent(key, this::newCohort);
    ByteBuffer header = ByteBuffer.allocate(MAX_HEADER_BYTES);
    Varints.put(header, 2L * cohort.number + (session.sequence() == 1 ? 0 : 1));
    if (session.sequence() != 1) {
      Varints.put(header, session.sequence());
    }
    header.putChar(offset).putLong(session.fingerprint());
    ByteString value = ByteString.copyFrom(header.flip()).concat(session.results());
    latest = session;
    ByteBuffer replaced = records.put(session.id(), value);
    if (replaced != null
        && replaced.remaining() == value.size()
        && Varints.get(replaced.duplicate()) / 2 == cohort.number) {
      return;
    }
    cohort.sessions++;
    charge(key, RecordPages.bytesOf(value.size()));
    if (replaced != null) {
      release(replaced);
    }
  }

  private Cohort newCohort(CohortKey key) {
    Cohort cohort = new Cohort(key, usedNumbers.nextClearBit(0));
    usedNumbers.set(cohort.number);
    if (cohort.number == byNumber.size()) {
      byNumber.add(cohort);
    } else {
      byNumber.set(cohort.number, cohort);
    }
    charge(key, COHORT_BYTES);
    return cohort;
  }

  private void release(ByteBuffer value) {
    int freed = RecordPages.bytesOf(value.remaining());
    Cohort cohort = byNumber.get((int) Varints.get(value) / 2);
    if (--cohort.sessions == 0) {
      byKey.remove(cohort.key);
      usedNumbers.clear(cohort.number);
      freed += COHORT_BYTES;
    }
    charge(cohort.key, -freed);
  }

  private void charge(CohortKey key, int added) {
    bytes.add(key.namespaceUid, added);
    requestBytes += key.ofRequests ? added : 0;
  }

  private Session decode(ByteString id, ByteBuffer in) {
    int first = (int) Varints.get(in);
    CohortKey key = byNumber.get(first / 2).key;
    long sequence = first % 2 == 0 ? 1 : Varints.get(in);
    long appliedAtMillis = key.startMillis + in.getChar();
    long fingerprint = in.getLong();
    ByteString results = UnsafeByteOperations.unsafeWrap(in);
    return new Session(id, key.namespaceUid, sequence, appliedAtMillis, fingerprint, results);
  }

  /** Whether a session may be older than a time. It errs by at most the span of a cohort. */
  boolean mayHaveOlder(long millis) {
    return byKey.keySet().stream().anyMatch(key -> key.startMillis < millis);
  }

  int pageCount() {
    return records.pageCount();
  }

  /** As {@link RecordPages#removeIf}. The condition sees sessions without their ids. */
  int removeIf(int firstPage, int count, Predicate<Session> condition) {
    latest = null;
    return records.removeIf(
        firstPage,
        count,
        value -> {
          boolean removed = condition.test(decode(ByteString.EMPTY, value.mark()));
          if (removed) {
            release(value.reset());
          }
          return removed;
        });
  }

  /** The part of {@link #bytes} that belongs to request ids. */
  long requestBytes() {
    return requestBytes;
  }

  /** All sessions, in id order. */
  Iterator<Session> iterator() {
    return records.iterator(this::decode);
  }
}
