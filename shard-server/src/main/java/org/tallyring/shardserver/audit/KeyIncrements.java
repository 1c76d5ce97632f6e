package org.tallyring.shardserver.audit;

import com.google.common.collect.EvictingQueue;
import com.google.common.hash.HashFunction;
import com.google.common.io.BaseEncoding;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status.Code;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.IncrementCursor;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.CountedChange;
import org.tallyring.proto.v1.CountedIncrement;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.proto.v1.ListIncrementsResponse;
import org.tallyring.proto.v1.LoggedKeyDeletion;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.ownership.term.AppliedJournal;

/**
 * Builds one page of a key's increments. Blocks.
 *
 * <p>Segments are scanned whole, latest first, so a deletion is seen before the increments that it
 * hides. A page token therefore vouches for the later segments: it is signed, and the next deletion
 * of the namespace's keys in the range invalidates it.
 */
final class KeyIncrements {

  private static final int DEFAULT_PAGE_SIZE = 100;
  private static final int MAX_PAGE_SIZE = 1_000;

  // A page starts no further segment after this much.
  private static final long SCAN_BYTES = 16L << 20;
  private static final int SCAN_SEGMENTS = 64;

  /** Stays below gRPC's message limit even if every row has the longest user and labels. */
  private static final int PAGE_BYTES = 3 << 20;

  /** A row, and its index among the key's rows in its segment. */
  private record Found(long index, CountedIncrement increment) {}

  private final ListIncrementsRequest request;
  private final NamespaceDefinition namespace;
  private final AppliedJournal journal;
  private final HashFunction signer;
  private final int pageSize;
  private final ListIncrementsResponse.Builder page = ListIncrementsResponse.newBuilder();
  private final IncrementCursor.Builder cursor;
  private long scannedBytes;
  private long pageBytes;

  KeyIncrements(
      ListIncrementsRequest request,
      NamespaceDefinition namespace,
      AppliedJournal journal,
      HashFunction signer) {
    this.request = request;
    this.namespace = namespace;
    this.journal = journal;
    this.signer = signer;
    pageSize = request.hasPageSize() ? request.getPageSize() : DEFAULT_PAGE_SIZE;
    if (pageSize < 1 || pageSize > MAX_PAGE_SIZE) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE, "page_size", pageSize, "1.." + MAX_PAGE_SIZE);
    }
    cursor =
        request.getPageToken().isEmpty()
            ? IncrementCursor.newBuilder().setSegment(journal.upTo().segment())
            : verified(request.getPageToken()).toBuilder();
  }

  ListIncrementsResponse page(long nowMillis) {
    retainedFrom(JournalLayout.beginningMillis(journal.stored().record()));
    if (namespace.hasKeyTtlMillis()) {
      page.setEventTimesFromMillis(
          nowMillis + BatchValidator.MAX_AHEAD_MILLIS - namespace.getKeyTtlMillis());
    }
    long first = journal.stored().beginning().segmentToRead();
    for (int scanned = 0; cursor.getSegment() >= first; scanned++) {
      if (isFull() || scanned == SCAN_SEGMENTS || scannedBytes >= SCAN_BYTES) {
        return page.setNextPageToken(token(cursor.build())).build();
      }
      scanSegment();
    }
    return page.build();
  }

  private boolean isFull() {
    return page.getIncrementsCount() == pageSize || pageBytes >= PAGE_BYTES;
  }

  private void retainedFrom(long millis) {
    if (millis > page.getRetainedFromMillis()) {
      page.setRetainedFromMillis(millis);
    }
  }

  private void scanSegment() {
    CountedEntries entries =
        new CountedEntries(
            journal,
            new Position(cursor.getSegment(), 0).cursor(0),
            namespace.getName(),
            List.of(namespace.getUid()));
    // By metric, because a deletion from one must not have displaced the rows of another.
    Map<String, Queue<Found>> latest = new HashMap<>();
    Set<String> deletedFrom = new TreeSet<>(cursor.getDeletedFromList());
    long index = 0;
    while (entries.hasNext(cursor.getSegment())) {
      for (CountedChange change : entries.next()) {
        LoggedKeyDeletion deletion = change.getKeysDeleted();
        if (change.getNamespaceUid() != namespace.getUid()) {
          continue;
        }
        if (change.hasUnknown() || change.hasRestoreStarted()) {
          retainedFrom(change.getAcceptedAtMillis() + 1);
        } else if (deletion.getKeysList().contains(request.getKey())
            || (!deletion.getPrefix().isEmpty()
                && request.getKey().startsWith(deletion.getPrefix()))) {
          latest
              .keySet()
              .removeIf(
                  metric -> deletion.getMetric().isEmpty() || metric.equals(deletion.getMetric()));
          deletedFrom.add(deletion.getMetric());
        }
        for (CountedRow row : rowsOfKey(change)) {
          if (isListed(row) && (!cursor.hasRows() || index < cursor.getRows())) {
            latest
                .computeIfAbsent(row.metric(), metric -> EvictingQueue.create(pageSize + 1))
                .add(new Found(index, increment(change, row)));
          }
          index++;
        }
      }
    }
    scannedBytes += entries.bytes();
    for (Found found :
        latest.values().stream()
            .flatMap(Queue::stream)
            .sorted(Comparator.comparingLong(Found::index).reversed())
            .toList()) {
      if (isFull()) {
        cursor.setRows(found.index + 1);
        return;
      }
      page.addIncrements(found.increment);
      pageBytes += found.increment.getSerializedSize();
    }
    cursor
        .setSegment(deletedFrom.contains("") ? 0 : cursor.getSegment() - 1)
        .clearRows()
        .clearDeletedFrom()
        .addAllDeletedFrom(deletedFrom);
  }

  private List<CountedRow> rowsOfKey(CountedChange change) {
    return Bytes.indexOf(
                change.getBatch().getRows().getKeys().toByteArray(), request.getKey().toByteArray())
            < 0
        ? List.of()
        : CountedRow.of(change).stream().filter(row -> row.key().equals(request.getKey())).toList();
  }

  private boolean isListed(CountedRow row) {
    return (request.getMetric().isEmpty() || request.getMetric().equals(row.metric()))
        && row.metricVersion() >= namespace.getDeletedMetricsOrDefault(row.metric(), 0)
        && !cursor.getDeletedFromList().contains(row.metric())
        && (!page.hasEventTimesFromMillis()
            || row.eventTimeMillis() >= page.getEventTimesFromMillis());
  }

  /** Copies the ids, which would otherwise keep their whole batch on the heap. */
  private static CountedIncrement increment(CountedChange change, CountedRow row) {
    return CountedIncrement.newBuilder()
        .setMetric(row.metric())
        .setKind(row.kind())
        .setAmount(row.amount())
        .setScale(row.scale())
        .setRepeats(row.repeats())
        .setSampleWeight(row.sampleWeight())
        .setEventTimeMillis(row.eventTimeMillis())
        .setAcceptedAtMillis(change.getAcceptedAtMillis())
        .putAllLabels(row.labels())
        .setUser(ByteString.copyFrom(row.user().toByteArray()))
        .setEventId(ByteString.copyFrom(row.eventId().toByteArray()))
        .build();
  }

  private String token(IncrementCursor content) {
    String text = BaseEncoding.base64Url().omitPadding().encode(content.toByteArray()) + ".";
    return text
        + signer
            .newHasher()
            .putLong(namespace.getUid())
            .putLong(journal.end().epoch())
            .putLong(journal.end().deletions().getOrDefault(namespace.getUid(), 0L))
            .putUnencodedChars(text)
            .putBytes(request.getKey().toByteArray())
            .hash();
  }

  private IncrementCursor verified(String token) {
    IncrementCursor content;
    try {
      content =
          IncrementCursor.parseFrom(
              BaseEncoding.base64Url().decode(token.substring(0, token.indexOf('.'))));
    } catch (InvalidProtocolBufferException
        | IllegalArgumentException
        | IndexOutOfBoundsException malformed) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "page_token",
          "malformed",
          "the next_page_token of the previous page");
    }
    if (!MessageDigest.isEqual(
        token(content).getBytes(StandardCharsets.UTF_8), token.getBytes(StandardCharsets.UTF_8))) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_CURSOR_EXPIRED,
          "page_token: expired, because keys were deleted or their range has moved; restart from the first page");
    }
    return content;
  }
}
