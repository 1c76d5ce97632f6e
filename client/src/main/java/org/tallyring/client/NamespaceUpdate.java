package org.tallyring.client;

import java.time.Duration;
import java.util.List;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Retention;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.topology.name.NameRules;
import org.tallyring.topology.window.WindowLevel;

/**
 * Settings for {@link Namespaces#update}. Settings that are not given remain unchanged. Immutable:
 * each method returns a new update.
 */
public final class NamespaceUpdate {

  private final UpdateNamespaceRequest request;

  private NamespaceUpdate(UpdateNamespaceRequest.Builder request) {
    this.request = request.build();
  }

  /** An update of a namespace that changes nothing yet. */
  public static NamespaceUpdate of(String namespace) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
    return new NamespaceUpdate(UpdateNamespaceRequest.newBuilder().setNamespace(namespace));
  }

  /** Sets how long a window waits for late increments before it becomes final: 0 to 24 hours. */
  public NamespaceUpdate lateness(Duration lateness) {
    return new NamespaceUpdate(request.toBuilder().setLatenessMillis(lateness.toMillis()));
  }

  /**
   * Sets how long minutes, hours or days are retained: 1 hour to 100 years. A shorter retention
   * drops older buckets immediately.
   */
  public NamespaceUpdate retention(WindowLevel level, Duration retention) {
    Retention.Builder levels = request.getRetention().toBuilder();
    switch (level) {
      case MINUTE -> levels.setMinuteMillis(retention.toMillis());
      case HOUR -> levels.setHourMillis(retention.toMillis());
      case DAY -> levels.setDayMillis(retention.toMillis());
      case MONTH, ALL ->
          Arguments.reject(
              ErrorReason.ERROR_REASON_BAD_PARAMETER,
              "level: " + level + " (expected: MINUTE, HOUR or DAY; the others never expire)");
    }
    return new NamespaceUpdate(request.toBuilder().setRetention(levels));
  }

  /** Sets the deduplication window of event ids: 1 minute to 30 days. */
  public NamespaceUpdate eventIdHorizon(Duration horizon) {
    return new NamespaceUpdate(request.toBuilder().setEventIdHorizonMillis(horizon.toMillis()));
  }

  /** Deletes keys that are idle for this long: at least a day, or zero for never. */
  public NamespaceUpdate keyTtl(Duration ttl) {
    return new NamespaceUpdate(request.toBuilder().setKeyTtlMillis(ttl.toMillis()));
  }

  /** Declares attributes of keys, at most 16 in all. Those that are already declared stay. */
  public NamespaceUpdate attributes(String... names) {
    return new NamespaceUpdate(request.toBuilder().addAllAttributes(List.of(names)));
  }

  UpdateNamespaceRequest toProto() {
    return request;
  }
}
