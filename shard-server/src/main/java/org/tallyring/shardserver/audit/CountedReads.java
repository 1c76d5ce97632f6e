package org.tallyring.shardserver.audit;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Status.Code;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceFutureStub;
import org.tallyring.proto.v1.CountedChange;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.HoldJournalRequest;
import org.tallyring.proto.v1.HoldJournalResponse;
import org.tallyring.proto.v1.JournalCursor;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.proto.v1.ListIncrementsResponse;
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
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.AppliedJournal;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.topology.hash.KeyHash;

/**
 * Serves the calls that read what a range has counted, or forwards them to its owner. Thread-safe.
 */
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
  private final RangeOwners owners;
  private final PeerChannels peers;
  private final NamespaceDirectory namespaces;
  private final Executor blocking;
  private final HashFunction signer =
      Hashing.hmacSha256(UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
  private final Semaphore listings = new Semaphore(CONCURRENT_LISTINGS);

  public CountedReads(
      ShardContext shard,
      ShardRanges ranges,
      RangeOwners owners,
      PeerChannels peers,
      NamespaceDirectory namespaces,
      Executor blocking) {
    this.shard = shard;
    this.ranges = ranges;
    this.owners = owners;
    this.peers = peers;
    this.namespaces = namespaces;
    this.blocking = blocking;
  }

  public CompletableFuture<ListIncrementsResponse> list(ListIncrementsRequest request) {
    RequestChecks.checkKey("key", request.getKey());
    return (request.getMetric().isEmpty()
            ? namespaces.find(request.getNamespace(), List.of())
            : namespaces.findWithMetric(request.getNamespace(), request.getMetric()))
        .thenCompose(namespace ->
            atOwner(
                shard
                    .table()
                    .rangeOf(new KeyHash(namespace.getName()).hash(request.getKey().toByteArray())),
                request.getLocalOnly(),
                owner -> owner.listIncrements(request.toBuilder().setLocalOnly(true).build()),
                (range, journal) ->
                    limited(new KeyIncrements(request, namespace, journal, signer))));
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

  public CompletableFuture<ReadCountedResponse> read(ReadCountedRequest request) {
    long startMillis = nowMillis();
    return atOwner(
        request.getRangeId(),
        request.getLocalOnly(),
        owner -> owner.readCounted(request.toBuilder().setLocalOnly(true).build()),
        (range, journal) -> page(request, journal, startMillis));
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

  public CompletableFuture<HoldJournalResponse> hold(HoldJournalRequest request) {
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
    return atOwner(
        request.getRangeId(),
        request.getLocalOnly(),
        owner -> owner.holdJournal(request.toBuilder().setLocalOnly(true).build()),
        (range, journal) -> hold(request, range, journal));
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

  private <R> CompletableFuture<R> atOwner(
      int rangeId,
      boolean forwarded,
      Function<AdminServiceFutureStub, ListenableFuture<R>> remote,
      BiFunction<RangeHandle, AppliedJournal, R> local) {
    RangeOwners.checkRange(rangeId, shard.table().rangeCount());
    Optional<RangeHandle> range =
        ranges.find(rangeId).filter(held -> held.state() == RangeState.SERVING);
    if (range.isPresent()) {
      return CompletableFuture.supplyAsync(() -> withJournal(range.get(), local), blocking);
    }
    Member owner =
        owners
            .peerServing(rangeId)
            .filter(peer -> !forwarded)
            .orElseThrow(() -> RangeOwners.unavailable(rangeId));
    return Calls.toFuture(remote.apply(peers.admin(owner.getAddress())));
  }

  private <R> R withJournal(RangeHandle range, BiFunction<RangeHandle, AppliedJournal, R> reader) {
    try {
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
