package org.tallyring.files;

import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.console.connection.HostPort;
import org.tallyring.console.connection.Login;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;

/**
 * Records rows through the client library, without waiting for each. The library repeats what is
 * not answered; what it gives up ends the replay, because whatever follows would have no better
 * luck.
 */
final class ClientSink implements IncrementSink {

  /**
   * The library does not carry a line number around, and a map of all rows under way would cost
   * more than the rest. But {@link RowParser} has checked everything that can be checked here, so
   * what a shard may still refuse can be told beforehand: a time that is ahead of its clock, and a
   * total that no longer fits. Such rows are few, and kept. A row that contradicts an event id
   * cannot be told beforehand, but names its event id itself.
   */
  private static final int MAX_SUSPECTS = 100_000;

  private static final long SUSPICIOUS_DELTA = 1L << 40;

  private final TallyringClient client;
  private final @Nullable String source;
  private final InstantSource clock;
  private final RefusalListener refusals;
  private final Map<Increment, Row> suspects = new ConcurrentHashMap<>();
  private final AtomicLong unfinished = new AtomicLong();
  private final AtomicReference<@Nullable TallyringException> failure = new AtomicReference<>();
  private final Runnable givenUp;
  private final Consumer<String> notes;
  private final Set<String> warnedMetrics = new HashSet<>();

  /** Opened with the first row, since the namespace may be made with its metric. */
  private @Nullable SourceRecorder log;

  private final LogPositions positions;
  private final LongSummaryStatistics times = new LongSummaryStatistics();

  /**
   * Connects.
   *
   * @param source the log that files are of, which go on where they ended; null if they are none
   * @param givenUp called, from any thread, when this takes no more rows
   */
  ClientSink(
      HostPort server,
      Login login,
      String namespace,
      @Nullable String source,
      LogPositions positions,
      Duration deadline,
      InstantSource clock,
      RefusalListener refusals,
      Consumer<String> notes,
      Runnable givenUp) {
    this.notes = notes;
    this.givenUp = givenUp;
    this.clock = clock;
    this.refusals = refusals;
    client =
        login
            .applyTo(TallyringClient.builder())
            .servers(server.toString())
            .namespace(namespace)
            .deadline(deadline)
            .onFailure(this::failed)
            .build();
    this.source = source;
    this.positions = positions;
  }

  @Override
  public boolean isOfLog() {
    return source != null;
  }

  @Override
  public boolean begin(InputFile file, Supplier<byte[]> head) {
    return positions.begin(file, head);
  }

  private void recordAsRead(String name, Row row, Increment increment) {
    row.requirePosition(name);
    SourceRecorder open = log;
    if (open == null) {
      open = client.source(name);
      log = open;
    }
    LogPositions.Position position = positions.next(row);
    if (open.isCoveredBySharedPosition(position.part(), position.value(), increment.metric())
        && warnedMetrics.add(increment.metric())) {
      notes.accept(
          "source " + name + ": " + SourceRecorder.sharedPositionsWarning(increment.metric()));
    }
    open.record(position.part(), position.value(), increment);
    if (position.isNew()) {
      addTime(row);
    }
  }

  private void addTime(Row row) {
    Long time = row.timeMillis();
    // A time far ahead is rejected, and so expires nothing.
    if (time != null && (time <= times.getMax() || time <= clock.millis())) {
      times.accept(time);
    }
  }

  @Override
  public boolean record(Row row) {
    if (failure.get() != null) {
      return false;
    }
    Long time = row.timeMillis();
    Increment increment = row.toIncrement(null);
    boolean suspicious =
        (time != null && time > clock.millis()) || Math.abs(row.delta()) > SUSPICIOUS_DELTA;
    if (suspicious && suspects.size() < MAX_SUSPECTS) {
      suspects.put(increment, row);
    }
    try {
      if (source == null) {
        client.record(increment);
        addTime(row);
      } else {
        recordAsRead(source, row, increment);
      }
    } catch (TallyringException e) {
      if (endsTheReplay(e)) {
        giveUp(e);
      } else {
        refusals.refused(row.where(), String.valueOf(e.getMessage()));
      }
    }
    return failure.get() == null;
  }

  private void failed(RecordFailure failed) {
    TallyringException cause = failed.cause();
    if (endsTheReplay(cause)) {
      giveUp(cause);
      return;
    }
    Increment increment = failed.increment();
    Row row = suspects.remove(increment);
    String where = row == null ? increment.toString() : row.where();
    refusals.refused(where, String.valueOf(cause.getMessage()));
  }

  /** Whether a failure is no fault of the increment, so that the others would fail as well. */
  private static boolean endsTheReplay(TallyringException cause) {
    return cause.isRetryable()
        || cause.isInDoubt()
        || cause.reason() == ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT;
  }

  private void giveUp(TallyringException cause) {
    unfinished.incrementAndGet();
    failure.compareAndSet(null, cause);
    givenUp.run();
  }

  @Override
  public Outcome finish() {
    RecordTotals totals = flush();
    TallyringException cause = failure.get();
    return new Outcome(
        totals.applied(),
        totals.duplicate(),
        unfinished.get(),
        cause == null ? null : String.valueOf(cause.getMessage()),
        cause != null && cause.reason() == ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT);
  }

  /** The event times of the rows, without those that an earlier import of the source had. */
  LongSummaryStatistics times() {
    return times;
  }

  private RecordTotals flush() {
    SourceRecorder open = log;
    if (open == null) {
      client.flush();
      return client.totals();
    }
    try {
      open.flush();
    } catch (TallyringException e) {
      giveUp(e);
    }
    return open.totals();
  }

  @Override
  public void close() {
    client.close();
  }
}
