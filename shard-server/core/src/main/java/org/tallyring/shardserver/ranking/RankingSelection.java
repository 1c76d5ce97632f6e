package org.tallyring.shardserver.ranking;

import io.grpc.Status;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.RankingId;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.window.Windows;
import org.tallyring.shardserver.engine.query.RankingPublisher;
import org.tallyring.topology.window.Elapsed;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowLevel;

/**
 * Decides which rankings a shard publishes. All aggregators share a range's publication, so it has
 * the union of their recent selections. Thread-safe.
 */
final class RankingSelection {

  /** Longer than the interval between two long polls of an aggregator. */
  static final Duration LIFETIME = Duration.ofSeconds(5);

  private final InstantSource clock;
  private final IntSupplier namespaceCount;
  private final Map<RankingKey, Long> selectedAtMillis = new HashMap<>();

  RankingSelection(IntSupplier namespaceCount, InstantSource clock) {
    this.clock = clock;
    this.namespaceCount = namespaceCount;
  }

  /** Adds the selection of a request, and returns the rankings to publish; null for all. */
  synchronized @Nullable Set<RankingKey> renew(CollectTopKRequest request) {
    if (!request.getSelective()) {
      throw Errors.of(
          Status.Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
          "the aggregator is too old for this shard. Upgrade it");
    }
    long nowMillis = clock.millis();
    for (RankingId id : request.getSelectedList()) {
      Windows.level(id.getWindow())
          .filter(WindowLevel::isWindow)
          .map(level -> new RankingKey(id.getNamespaceUid(), id.getMetric(), level))
          .ifPresent(key -> selectedAtMillis.put(key, nowMillis));
    }
    selectedAtMillis.values().removeIf(at -> Elapsed.atLeast(LIFETIME.toMillis(), at, nowMillis));
    return namespaceCount.getAsInt() > RankingPublisher.MAX_EAGER_NAMESPACES
        ? Set.copyOf(selectedAtMillis.keySet())
        : null;
  }
}
