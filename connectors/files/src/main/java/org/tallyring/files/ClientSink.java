package org.tallyring.files;

import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.mapping.InputRow;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;

/**
 * Records rows asynchronously through the client library, which retries unacknowledged requests. If
 * it exhausts its retries, the import stops, because later rows would fail too.
 */
final class ClientSink implements IncrementSink, AutoCloseable {

  /**
   * Bounds the rows that are retained to report the line of a rejection. The client does not carry
   * line numbers, and tracking every in-flight row would dominate the cost. After {@link
   * RowParser}'s validation, only a few rows risk rejection: those with a future time, or with a
   * delta that may overflow. An event id conflict is unpredictable, but its error names the event
   * id.
   */
  private static final int MAX_SUSPECTS = 100_000;

  private static final long SUSPICIOUS_DELTA = 1L << 40;

  private final TallyringClient client;
  private final InstantSource clock;
  private final RejectionListener rejections;
  private final Map<Increment, InputRow> suspects = new ConcurrentHashMap<>();
  private final AtomicLong unfinished = new AtomicLong();
  private final AtomicReference<@Nullable TallyringException> failure = new AtomicReference<>();
  private final Runnable onAbort;
  private final NamespaceMetrics metrics;
  private final Consumer<InputRow> beforeRecord;
  private final Consumer<String> notes;
  private final Set<String> warnedMetrics = new HashSet<>();

  /** Opened on the first row, because the namespace may be created with its first metric. */
  private volatile @Nullable SourceRecorder recorder;

  private final LongSummaryStatistics times = new LongSummaryStatistics();

  /** The name of a segment, and the action for when the cluster has its first row. */
  private record Awaited(String segment, Runnable action) {}

  private @Nullable Awaited awaited;
  private volatile boolean hasRejections;

  /**
   * Connects to the cluster.
   *
   * @param beforeRecord creates the metrics that a row needs
   * @param onAbort called, from any thread, when the sink stops accepting rows
   */
  ClientSink(
      ReplayTarget target,
      NamespaceMetrics metrics,
      Consumer<InputRow> beforeRecord,
      InstantSource clock,
      RejectionListener rejections,
      Runnable onAbort) {
    this.notes = target.notes();
    this.metrics = metrics;
    this.beforeRecord = beforeRecord;
    this.onAbort = onAbort;
    this.clock = clock;
    this.rejections = rejections;
    client = target.client().onFailure(this::failed).build();
  }

  private void recordAt(LogPositions.Position position, InputRow row, Increment increment) {
    String name = position.source();
    SourceRecorder open = recorder;
    if (open == null) {
      open = client.source(name);
      recorder = open;
    }
    if (open.isCoveredBySharedPosition(position.part(), position.value(), increment.metric())
        && warnedMetrics.add(increment.metric())) {
      notes.accept(
          "source " + name + ": " + SourceRecorder.sharedPositionsWarning(increment.metric()));
    }
    if (row.timeMillis() == null && row.eventId() != null) {
      open.recordWithAssignedTime(position.part(), position.value(), increment);
    } else {
      open.record(position.part(), position.value(), increment);
    }
    Awaited first = awaited;
    if (first != null && position.part().startsWith(first.segment)) {
      awaited = null;
      open.flush();
      if (!hasRejections) {
        first.action.run();
      }
    }
    if (position.isNew()) {
      addTime(row);
    }
  }

  /** Runs an action once the cluster has stored a segment, and all those before it. */
  void whenStored(Segment segment, Runnable action) {
    awaited = new Awaited(segment.name(), action);
  }

  /** Whether the cluster or the client library has rejected a row. */
  boolean hasRejections() {
    return hasRejections;
  }

  private void addTime(InputRow row) {
    Long time = row.timeMillis();
    // A time far in the future is rejected, and so expires nothing.
    if (time != null && (time <= times.getMax() || time <= clock.millis())) {
      times.accept(time);
    }
  }

  @Override
  public boolean record(InputRow row, LogPositions.@Nullable Position position) {
    if (failure.get() != null) {
      return false;
    }
    beforeRecord.accept(row);
    Long time = row.timeMillis();
    Increment increment =
        position == null ? Increments.of(row, metrics, null) : position.increment(row, metrics);
    boolean suspicious =
        (time != null && time > clock.millis()) || Math.abs(row.delta()) > SUSPICIOUS_DELTA;
    if (suspicious && suspects.size() < MAX_SUSPECTS) {
      suspects.put(increment, row);
    }
    try {
      if (position == null) {
        client.record(increment);
        addTime(row);
      } else {
        recordAt(position, row, increment);
      }
    } catch (TallyringException e) {
      if (isFatal(e)) {
        abort(e);
      } else {
        hasRejections = true;
        rejections.rejected(row.where(), String.valueOf(e.getMessage()));
      }
    }
    return failure.get() == null;
  }

  private void failed(RecordFailure failed) {
    TallyringException cause = failed.cause();
    if (isFatal(cause)) {
      abort(cause);
      return;
    }
    hasRejections = true;
    Increment increment = failed.increment();
    InputRow row = suspects.remove(increment);
    String where = row == null ? Increments.describe(increment, metrics) : row.where();
    // The server's advice to use a new id would count an overlap with live writes twice.
    rejections.rejected(
        where,
        cause.reason() == ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT
            ? "event id: already counted with another metric, delta or event time. If a live write counted this event, nothing is missing: --end stops an import where live writes began. If it is another event, give --event-id a column that is unique"
            : String.valueOf(cause.getMessage()));
  }

  /** Whether a failure is not specific to the increment, so that all others would fail too. */
  private boolean isFatal(TallyringException cause) {
    return cause.isRetryable()
        || cause.isInDoubt()
        || (recorder != null && recorder.failure().isPresent())
        || cause.reason() == ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT;
  }

  private void abort(TallyringException cause) {
    unfinished.incrementAndGet();
    failure.compareAndSet(null, cause);
    onAbort.run();
  }

  @Override
  public Outcome finish() {
    List<RecordTotals> totals = flush();
    TallyringException cause = failure.get();
    return new Outcome(
        totals.stream().mapToLong(RecordTotals::applied).sum(),
        totals.stream().mapToLong(RecordTotals::duplicate).sum(),
        unfinished.get(),
        cause == null ? null : String.valueOf(cause.getMessage()),
        cause != null && cause.reason() == ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT);
  }

  /** The event times of the rows, excluding rows from an earlier import of the source. */
  LongSummaryStatistics times() {
    return times;
  }

  private List<RecordTotals> flush() {
    client.flush();
    SourceRecorder open = recorder;
    if (open == null) {
      return List.of(client.totals());
    }
    try {
      open.flush();
    } catch (TallyringException e) {
      abort(e);
    }
    return List.of(client.totals(), open.totals());
  }

  @Override
  public void close() {
    client.close();
  }
}
