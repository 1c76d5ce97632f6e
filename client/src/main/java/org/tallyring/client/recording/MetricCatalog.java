package org.tallyring.client.recording;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringException;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Caches the definitions of a namespace's metrics. A batch carries only minor units, so a decimal
 * delta needs the scale. The names keep a misspelled metric from reaching the shards, where each
 * range would reject its batch and all batches in flight behind it. If a lookup fails, the shards
 * check the names instead. Thread-safe.
 */
public final class MetricCatalog {

  /** A metric can be recreated with another scale. Its rows are rejected until the next lookup. */
  static final Duration MAX_AGE = Duration.ofSeconds(10);

  /**
   * A server may not know a new metric yet, so a row fails only if it is missing this much later.
   */
  static final Duration GRACE = Duration.ofSeconds(1);

  /**
   * The result of a lookup.
   *
   * @param metrics those of the previous lookup if this one failed
   */
  private record Snapshot(
      long requestedAt, RowResolver metrics, @Nullable TallyringException error) {

    boolean isUnavailable() {
      return error != null && error.reason() != ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND;
    }
  }

  private final Supplier<CompletableFuture<NamespaceDefinition>> lookup;
  private final EventLoop loop;
  private volatile @Nullable Snapshot snapshot;
  private CompletableFuture<?> refreshing = CompletableFuture.completedFuture(null);

  /**
   * Creates an empty catalog.
   *
   * @param lookup requests the definition without blocking; fails with a {@link TallyringException}
   */
  public MetricCatalog(Supplier<CompletableFuture<NamespaceDefinition>> lookup, EventLoop loop) {
    this.lookup = lookup;
    this.loop = loop;
  }

  /** Returns the row in minor units; null if it needs a lookup, or has a {@link #rejection}. */
  @Nullable Row resolve(Row row) {
    Snapshot known = snapshot;
    if (known == null) {
      return null;
    }
    boolean isKnown = known.metrics.missing(row) == null;
    if (row.isResolved()) {
      return isKnown || (known.isUnavailable() && isFresh(known)) ? withStrategy(row, known) : null;
    }
    try {
      return isKnown && isFresh(known) ? withStrategy(known.metrics.resolve(row), known) : null;
    } catch (TallyringException inexact) {
      return null;
    }
  }

  /**
   * Marks a value that a better one can supersede. One with an event time may be a correction of a
   * final window, whose revision counts it. An invalid one must fail alone.
   */
  private Row withStrategy(Row row, Snapshot known) {
    if (row.kind() != Row.Kind.VALUE || row.time() != Row.UNTIMED || row.delta() == Values.ABSENT) {
      return row;
    }
    MetricDefinition metric = known.metrics.definition(row.metric());
    return metric != null && (metric.hasMax() || metric.hasMin()) && isFresh(known)
        ? row.withKind(
            metric.hasMax() ? Row.Kind.MAX_VALUE : Row.Kind.MIN_VALUE, Decimals.conversion(metric))
        : row;
  }

  /** Why a row cannot be recorded; null if a later lookup may resolve it. */
  @Nullable TallyringException rejection(Row row, long recordedAt) {
    Snapshot known = snapshot;
    if (known == null) {
      return null;
    }
    if (known.metrics.missing(row) != null) {
      return known.requestedAt - recordedAt >= GRACE.toNanos() ? missing(row) : null;
    }
    try {
      var _ = known.metrics.resolve(row);
      return null;
    } catch (TallyringException inexact) {
      return isFresh(known) ? inexact : null;
    }
  }

  /** Why the latest lookup lacks the row's metric; null if it has it, or failed temporarily. */
  @Nullable TallyringException missing(Row row) {
    Snapshot known = snapshot;
    String metric = known == null ? null : known.metrics.missing(row);
    if (known == null || metric == null) {
      return null;
    }
    if (known.error != null) {
      return known.error.isRetryable() ? null : known.error;
    }
    return known.metrics.notFound(metric);
  }

  /** The latest known scale of a metric; -1 if no lookup has returned it. */
  public int scale(String metric) {
    Snapshot known = snapshot;
    MetricDefinition definition = known == null ? null : known.metrics.definition(metric);
    return definition == null ? -1 : definition.getScale();
  }

  /** Starts a lookup if one is due. */
  void keepFresh() {
    Snapshot known = snapshot;
    if (known == null || !isFresh(known)) {
      refreshInBackground();
    }
  }

  /** Refreshes at half the maximum age, so that steady traffic never waits for a lookup. */
  private boolean isFresh(Snapshot known) {
    long age = loop.nanoTime() - known.requestedAt;
    if (age > MAX_AGE.toNanos() / 2) {
      refreshInBackground();
    }
    return age <= MAX_AGE.toNanos();
  }

  /** Makes rows that need a definition wait for a lookup, because a shard has rejected a metric. */
  void expire() {
    Snapshot known = snapshot;
    if (known != null && isFresh(known)) {
      snapshot =
          new Snapshot(known.requestedAt - MAX_AGE.toNanos() - 1, known.metrics, known.error);
    }
    refreshInBackground();
  }

  void refreshInBackground() {
    var _ = refresh();
  }

  /** Starts a lookup, unless one is in flight. The future completes when it has ended. */
  synchronized CompletableFuture<?> refresh() {
    if (refreshing.isDone()) {
      long requestedAt = loop.nanoTime();
      refreshing =
          lookup
              .get()
              .handle((definition, failure) ->
                  snapshot =
                      failure == null
                          ? new Snapshot(requestedAt, new RowResolver(definition), null)
                          : failed(requestedAt, failure));
      loop.supervise(refreshing);
    }
    return refreshing;
  }

  private Snapshot failed(long requestedAt, Throwable failure) {
    TallyringException error =
        (TallyringException)
            (failure instanceof CompletionException ? failure.getCause() : failure);
    Snapshot previous = snapshot;
    Snapshot empty =
        new Snapshot(requestedAt, new RowResolver(NamespaceDefinition.getDefaultInstance()), error);
    return previous != null && empty.isUnavailable()
        ? new Snapshot(requestedAt, previous.metrics, error)
        : empty;
  }
}
