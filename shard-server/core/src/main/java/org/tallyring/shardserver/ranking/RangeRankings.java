package org.tallyring.shardserver.ranking;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.CoveredNamespaces;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.window.RankingKey;

/** Serves the local ranges' rankings, which aggregators merge into cluster-wide rankings. */
public final class RangeRankings {

  private static final Duration MAX_POLL_TIMEOUT = Duration.ofSeconds(10);

  private final String shardId;
  private final ShardRanges ranges;
  private final Supplier<NamespaceCatalog> namespaces;
  private final RankingSelection selection;
  private final InstantSource clock;

  /** Avoids querying the ranges again while nothing changes. */
  private volatile @Nullable IdleResponse idleResponse;

  /**
   * The response to a long poll that saw no change.
   *
   * @param latest the change notifier's version before the response was built
   */
  private record IdleResponse(
      long latest,
      NamespaceCatalog catalog,
      CollectTopKRequest request,
      CollectTopKResponse response) {}

  public RangeRankings(
      String shardId,
      ShardRanges ranges,
      Supplier<NamespaceCatalog> namespaces,
      InstantSource clock) {
    this.shardId = shardId;
    this.ranges = ranges;
    this.namespaces = namespaces;
    this.selection = new RankingSelection(() -> namespaces.get().size(), clock);
    this.clock = clock;
  }

  /**
   * Returns the rankings of open windows that the caller lacks. If the caller is up to date, waits
   * for a change or for its long-poll timeout.
   */
  public CompletableFuture<CollectTopKResponse> collect(CollectTopKRequest request) {
    if (request.getPatienceMillis() == 0) {
      return collectNow(request);
    }
    Duration timeout = Duration.ofMillis(Integer.toUnsignedLong(request.getPatienceMillis()));
    // Subscribe before reading, or a change in between would be missed.
    long latest = ranges.notifier().latest();
    CompletableFuture<Boolean> notified =
        ranges
            .notifier()
            .next(timeout.compareTo(MAX_POLL_TIMEOUT) > 0 ? MAX_POLL_TIMEOUT : timeout);
    // A reused response must keep its rankings selected too.
    selection.renew(request);
    NamespaceCatalog catalog = namespaces.get();
    IdleResponse before = idleResponse;
    return (before != null
                && before.latest() == latest
                && before.catalog().equals(catalog)
                && before.request().equals(request)
            ? CompletableFuture.completedFuture(before.response())
            : collectNow(request))
        .thenCompose(response -> {
          if (isUpToDate(request, response)) {
            return notified.thenCompose(changed -> {
              // Read the clock first, so that no change before this timestamp is missed.
              long now = clock.millis();
              if (changed
                  || ranges.notifier().latest() != latest
                  || !isOfSameMinute(response, now)) {
                idleResponse = null;
                return collectNow(request);
              }
              idleResponse = new IdleResponse(latest, catalog, request, response);
              return ifStillReadable(asOf(now, response), request);
            });
          }
          notified.complete(false);
          return CompletableFuture.completedFuture(response);
        });
  }

  /** A range sees no change when another shard takes it, so its read lease must be checked. */
  private CompletableFuture<CollectTopKResponse> ifStillReadable(
      CollectTopKResponse response, CollectTopKRequest request) {
    Set<Integer> readable = new HashSet<>();
    return RangeFanOut.fromEach(
            ranges.all(),
            range -> range.read(engine -> true),
            (range, read) -> readable.add(range.rangeId()),
            () ->
                response.getRangesList().stream()
                    .allMatch(range -> readable.contains(range.getVersion().getRangeId())))
        .thenCompose(current -> {
          if (current) {
            return CompletableFuture.completedFuture(response);
          }
          idleResponse = null;
          return collectNow(request);
        });
  }

  /** Each new minute may open a window that already has counts from future-dated increments. */
  private static boolean isOfSameMinute(CollectTopKResponse response, long nowMillis) {
    long minute = MILLISECONDS.toMinutes(nowMillis);
    return response.getRangesList().stream()
        .allMatch(range -> MILLISECONDS.toMinutes(range.getPublishedAtMillis()) == minute);
  }

  /** Copies the response with a later publication time. */
  private static CollectTopKResponse asOf(long nowMillis, CollectTopKResponse response) {
    CollectTopKResponse.Builder later = response.toBuilder();
    later.getRangesBuilderList().forEach(range -> range.setPublishedAtMillis(nowMillis));
    return later.build();
  }

  /**
   * Avoids a set of versions: a message's first hashCode builds the descriptors of its file and all
   * imports, which stalls an event loop of a new process for up to 500 ms.
   */
  private static boolean isUpToDate(CollectTopKRequest request, CollectTopKResponse response) {
    Map<Integer, RangeVersion> known = knownByRange(request);
    return response.getRangesCount() == request.getKnownCount()
        && response.getRangesList().stream()
            .map(CollectedRange::getVersion)
            .allMatch(version -> version.equals(known.get(version.getRangeId())));
  }

  private static Map<Integer, RangeVersion> knownByRange(CollectTopKRequest request) {
    Map<Integer, RangeVersion> known = new HashMap<>();
    request.getKnownList().forEach(version -> known.put(version.getRangeId(), version));
    return known;
  }

  private CompletableFuture<CollectTopKResponse> collectNow(CollectTopKRequest request) {
    Map<Integer, RangeVersion> known = knownByRange(request);
    RankingFloors floors =
        RankingMessages.floors(request.getFloorsList(), selection.renew(request));
    CollectTopKResponse.Builder response =
        CollectTopKResponse.newBuilder()
            .setShardId(shardId)
            .setSelective(floors.selected() != null);
    Set<Long> uids = request.getUnread() ? Set.of() : uidsOf(floors.selected());
    Set<Long> covered = new HashSet<>(uids);
    // Before the ranges are read: a metric is recreated only after they have dropped the old one.
    for (NamespaceDefinition namespace : namespaces.get().unsorted()) {
      long revision = Namespaces.metricsRevision(namespace);
      if (revision != 0 && uids.contains(namespace.getUid())) {
        response.getCoveredBuilder().putMetricsRevisions(namespace.getUid(), revision);
      }
    }
    return RangeFanOut.fromEach(
        ranges.all(),
        range ->
            request.getUnread() ? range.publishedUnread(floors) : range.published(floors, uids),
        (range, published) -> {
          covered.retainAll(published.covered());
          response.addRanges(
              RankingMessages.collected(
                  range.rangeId(),
                  published.epoch(),
                  published.rankings(),
                  known.get(range.rangeId())));
        },
        () ->
            response
                .mergeCovered(CoveredNamespaces.newBuilder().addAllUids(covered).build())
                .build());
  }

  /** The namespaces to publish. A restore reveals its uid only after every range has its counts. */
  private Set<Long> uidsOf(@Nullable Set<RankingKey> selected) {
    return (selected == null
            ? namespaces.get().unsorted().stream().map(NamespaceDefinition::getUid)
            : selected.stream().map(RankingKey::namespaceUid))
        .collect(Collectors.toSet());
  }
}
