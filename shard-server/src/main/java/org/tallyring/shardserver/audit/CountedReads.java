package org.tallyring.shardserver.audit;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.grpc.Status.Code;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.CountedChange;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.HoldJournalRequest;
import org.tallyring.proto.v1.HoldJournalResponse;
import org.tallyring.proto.v1.JournalCursor;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.proto.v1.ListIncrementsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ReadCountedRequest;
import org.tallyring.proto.v1.ReadCountedResponse;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.record.JournalHolds;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.namespace.NameChecks;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.AppliedJournal;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.topology.hash.KeyHash;

/** Serves the calls that read what a range has counted, on its owner. Blocks. */
public final class CountedReads {

  // A page ends with the entry that exceeds either.
  private static final int PAGE_BYTES = 2 << 20;
  private static final long SCAN_BYTES = 32L << 20;

  private static final Duration MAX_RETENTION = Duration.ofDays(30);
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);
  private static final int CONCURRENT_LISTINGS = 4;
  private static final long CLOCK_SKEW_MILLIS = 60_000;

  private final ShardContext shard;
  private final ShardRanges ranges;

  private final NamespaceDirectory namespaces;

  private final HashFunction signer =
      Hashing.hmacSha256(UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
  private final Semaphore listings = new Semaphore(CONCURRENT_LISTINGS);

  public CountedReads(ShardContext shard, ShardRanges ranges, NamespaceDirectory namespaces) {
    this.shard = shard;
    this.ranges = ranges;
    this.namespaces = namespaces;
  }

  /** Returns the range of a request's key. */
  public int rangeOf(ListIncrementsRequest request) {
    KeyHash hash =
        new KeyHash(request.getNamespace().isEmpty() ? Namespaces.DEFAULT : request.getNamespace());
    return shard.table().rangeOf(hash.hash(request.getKey().toByteArray()));
  }

  public ListIncrementsResponse list(ListIncrementsRequest request) {
    RequestChecks.checkKey("key", request.getKey());
    NamespaceDefinition namespace =
        await(
            request.getMetric().isEmpty()
                ? namespaces.find(request.getNamespace(), List.of())
                : namespaces.findWithMetric(request.getNamespace(), request.getMetric()));
    return withJournal(
        rangeOf(request),
        (range, journal) -> limited(new KeyIncrements(request, namespace, journal, signer)));
  }

  private ListIncrementsResponse limited(KeyIncrements increments) {
    if (!listings.tryAcquire()) {
      throw Errors.retryable(
          Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "the shard is listing the increments of " + CONCURRENT_LISTINGS + " other keys. Retry",
          RETRY_DELAY);
    }
    try {
      return increments.page(nowMillis());
    } finally {
      listings.release();
    }
  }

  public ReadCountedResponse read(ReadCountedRequest request) {
    long startMillis = nowMillis();
    return withJournal(
        request.getRangeId(), (range, journal) -> page(request, journal, startMillis));
  }

  private static ReadCountedResponse page(
      ReadCountedRequest request, AppliedJournal journal, long startMillis) {
    if (!contains(journal, request.getFrom())) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_JOURNAL_NOT_KEPT,
          "the journal of range "
              + request.getRangeId()
              + " does not have the position `from`. HoldJournal returns its start");
    }
    CountedEntries entries =
        new CountedEntries(
            journal,
            request.getFrom(),
            request.getNamespace().isEmpty() ? Namespaces.DEFAULT : request.getNamespace(),
            request.getNamespaceUidsList());
    ReadCountedResponse.Builder page = ReadCountedResponse.newBuilder();
    for (long bytes = 0; entries.hasNext(Long.MAX_VALUE); ) {
      if (bytes >= PAGE_BYTES || entries.bytes() >= SCAN_BYTES) {
        // The time of a clock that was ahead says nothing about the entries that follow.
        long until = entries.timeMillis() > startMillis ? 0 : entries.timeMillis();
        return page.setNext(entries.cursor()).setUntilMillis(until).build();
      }
      for (CountedChange change : entries.next()) {
        page.addChanges(change);
        bytes += change.getSerializedSize();
      }
    }
    return page.setNext(entries.cursor()).setUntilMillis(startMillis).setAtEnd(true).build();
  }

  /**
   * A cluster that was started from an older copy of its data has lost entries. It continues in a
   * new segment, whose number and positions the lost ones may have had.
   */
  private static boolean contains(AppliedJournal journal, JournalCursor cursor) {
    Position position = Position.of(cursor);
    Position first = first(journal.stored().record());
    if (cursor.getBatch() < 0 || position.compareTo(first) < 0) {
      return false;
    }
    if (position.equals(first)) {
      return true;
    }
    long begun = cursor.getSegmentBegunMillis();
    // A repair of the time can lower a segment's start, but nothing raises it.
    if (position.compareTo(journal.upTo()) > 0
        || (begun != 0 && journal.begunMillis(position.segment()) > begun)) {
      return false;
    }
    return position.segment() == journal.upTo().segment()
        || position.entry() == 0
        || journal.stored().after(position.justBefore(), journal.upTo()).join().stream()
            .anyMatch(entry -> entry.position().equals(position));
  }

  /** A cursor of 0.6.0 lacks the start of its segment, which cannot be after it was archived. */
  private static JournalCursor from(HoldJournalRequest request, AppliedJournal journal, long now) {
    JournalCursor from = request.getFrom();
    return from.getSegmentBegunMillis() != 0
            || request.getArchivedUntilMillis() == 0
            || from.getEntry().getEntry() == 0
            || journal.begunMillis(from.getEntry().getSegment()) > now
        ? from
        : from.toBuilder()
            .setSegmentBegunMillis(request.getArchivedUntilMillis() + CLOCK_SKEW_MILLIS)
            .build();
  }

  private static Position first(RangeRecord range) {
    return new Position(JournalLayout.beginning(range).segmentToRead(), 0);
  }

  public HoldJournalResponse hold(HoldJournalRequest request) {
    NameChecks.check("archive", request.getArchive());
    if (!request.getNamespace().isEmpty()) {
      NameChecks.check("namespace", request.getNamespace());
    }
    if (request.getRetentionMillis() < 0
        || request.getRetentionMillis() > MAX_RETENTION.toMillis()) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "retention_millis",
          request.getRetentionMillis(),
          "0 to 30 days");
    }
    return withJournal(request.getRangeId(), (range, journal) -> hold(request, range, journal));
  }

  private HoldJournalResponse hold(
      HoldJournalRequest request, RangeHandle range, AppliedJournal journal) {
    long now = nowMillis();
    boolean gap = request.hasFrom() && !contains(journal, from(request, journal, now));
    JournalHold before = journal.stored().record().getHoldsMap().get(request.getArchive());
    CompletableFuture<RangeRecord> held =
        range.hold(
            request.getArchive(),
            JournalHold.newBuilder()
                .setSegment(gap ? 0 : request.getFrom().getEntry().getSegment())
                .setSinceMillis(
                    before == null || JournalHolds.isExpired(before)
                        ? now
                        : Math.min(
                            now,
                            Math.max(before.getSinceMillis(), request.getArchivedUntilMillis())))
                .setRetentionMillis(request.getRetentionMillis())
                .setLapsed(gap)
                .setNamespace(request.getNamespace())
                .build());
    RangeRecord stored = RangeOwners.served(range.rangeId(), held).join();
    if (request.getRetentionMillis() > 0 && !stored.containsHolds(request.getArchive())) {
      throw LimitErrors.fixed(
          "archives",
          "the cluster has "
              + JournalHolds.MAX_HOLDS
              + " event archives. See `tally archives list`, and end one with `tally archives release`");
    }
    return HoldJournalResponse.newBuilder()
        .setFirst(first(stored).cursor(0))
        .setFirstMillis(JournalLayout.beginningMillis(stored))
        .setGap(gap)
        .setNowMillis(now)
        .build();
  }

  private long nowMillis() {
    return shard.environment().clock().millis();
  }

  private <R> R withJournal(int rangeId, BiFunction<RangeHandle, AppliedJournal, R> reader) {
    RangeHandle range = RangeOwners.requireServing(rangeId, ranges);
    try {
      // A cancelled wait would leave the journal open.
      AppliedJournal journal =
          RangeOwners.served(range.rangeId(), ranges.audit().journal(range).join());
      try (StoredJournal stored = journal.stored()) {
        // A replaced owner would miss deletions, and take a newer cursor for a gap.
        if (stored.record().getEpoch() != journal.end().epoch()) {
          throw RangeOwners.unavailable(range.rangeId());
        }
        return reader.apply(range, journal);
      }
    } catch (CompletionException e) {
      throw Errors.retryable(
          Code.UNAVAILABLE,
          ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
          "cannot read the journal of range "
              + range.rangeId()
              + ": "
              + Errors.unwrap(e).getMessage()
              + ". Retry",
          RETRY_DELAY);
    }
  }
}
