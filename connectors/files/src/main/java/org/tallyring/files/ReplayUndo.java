package org.tallyring.files;

import com.google.common.collect.Sets;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceUndo;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.mapping.DecimalMark;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.MappingException;
import org.tallyring.mapping.RowCondition;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;

/**
 * Undoes the import of some files. It reads them twice: to verify their rows, then to send them.
 *
 * <p>The file may have grown, or its import was a stream. So the undo tries each way to read
 * numbers, and the fingerprints of the counted rows identify the right one.
 */
public final class ReplayUndo implements AutoCloseable {

  private final ReplayTarget target;
  private final TallyringClient client;
  private final ServerConnection connection;
  private final ReplayPlan plan;
  private @Nullable Match match;

  /** The name of the only segment to undo; null for all. */
  private @Nullable String only;

  private enum Pass {
    DETECTED,
    STREAM,
    POINT,
    COMMA
  }

  private record Match(Pass reading, SourceUndo undo, long increments, Set<String> parts) {}

  /** Queried once, so that both passes give a row the same position. */
  private @Nullable ImportHistory history;

  private interface Step {
    void accept(String part, long position, Increment increment);
  }

  /**
   * Connects to the cluster.
   *
   * @param target the import's target, without {@code create}
   */
  public ReplayUndo(ReplayTarget target, ReplayPlan plan) {
    this.plan = plan;
    this.target = target;
    this.client = target.client().build();
    this.connection = target.connection();
  }

  /**
   * Undoes a segment whose last line was incomplete, so that it can count again.
   *
   * @throws ConnectorException if it cannot be undone
   */
  static void undo(ReplayTarget target, ReplayPlan plan, ImportMatcher.Incomplete incomplete) {
    String name = incomplete.input().file().name();
    List<InputFile> file = List.of(InputFile.of(name, InputStream.nullInputStream()));
    file.getFirst().endAt(incomplete.line().countedBytes());
    Function<ReplayPlan, Replay> replays =
        each -> {
          Replay replay =
              new Replay(
                  each, new Rejections(line -> {}), Progress.SILENT, Instant.now(), note -> {});
          replay.checkForUndo(file);
          return replay;
        };
    String problem = incomplete.line().describe(name);
    try (ReplayUndo undo = new ReplayUndo(target, plan)) {
      undo.only = incomplete.segment().name();
      if (undo.check(replays) == 0) {
        throw ConnectorException.failed("the earlier lines were not found");
      }
      undo.takeBack(replays);
    } catch (ConnectorException e) {
      throw ConnectorException.failed(
          problem + ". Correcting it needs an undo, which failed: " + e.getMessage(), e);
    }
    target.notes().accept(problem + ". The lines of that import were undone, and count again");
  }

  /**
   * Compares the rows with those that were counted, and changes nothing.
   *
   * @param replays returns the checked files for a plan
   * @return the number of increments that were counted from them
   * @throws ConnectorException if they cannot be undone
   */
  public long check(Function<ReplayPlan, Replay> replays) {
    String source = Objects.requireNonNullElse(target.source(), ImportHistory.DEFAULT_SOURCE);
    List<RuntimeException> failures = new ArrayList<>();
    Set<String> mismatched = new HashSet<>();
    boolean readingsDiffer =
        plan.columns().hasNumbers()
            || plan.columns().rows().where().stream().anyMatch(RowCondition::isNumeric);
    for (Pass reading : readingsDiffer ? EnumSet.allOf(Pass.class) : Set.of(Pass.DETECTED)) {
      SourceUndo undo = withCliErrors(() -> client.undo(source));
      Set<String> parts = new HashSet<>();
      try {
        long rejected =
            read(
                replays,
                reading,
                (part, position, increment) -> {
                  parts.add(part);
                  undo.check(part, position, increment);
                });
        long increments = undo.verify();
        // A reading that rejects all rows of a file matches trivially, so the best match wins.
        if (match == null || increments > match.increments) {
          match = new Match(reading, undo, increments, parts);
        }
        if (rejected == 0) {
          break;
        }
      } catch (TallyringException e) {
        ConnectorException failure = ConnectorException.failed(String.valueOf(e.getMessage()), e);
        if (e.reason() != ErrorReason.ERROR_REASON_CANNOT_UNDO) {
          throw failure;
        }
        failures.add(failure);
        mismatched.addAll(Sets.intersection(parts, undo.parts()));
      } catch (ConnectorException | MappingException e) {
        failures.add(e);
      }
    }
    if (match == null || !match.parts.containsAll(mismatched)) {
      throw ConnectorException.failed(
          failures.get(0).getMessage()
              + ". If a release before 0.9.0 began the import, undo it with tally 0.9.0",
          failures.get(0));
    }
    return match.increments;
  }

  /** Undoes the checked rows, and returns how many of them still counted. */
  public long takeBack(Function<ReplayPlan, Replay> replays) {
    Match checked = Objects.requireNonNull(match);
    return withCliErrors(() -> {
      read(replays, checked.reading, checked.undo::takeBack);
      return checked.undo.finish();
    });
  }

  /** Returns the number of rejected rows. */
  private long read(Function<ReplayPlan, Replay> replays, Pass reading, Step step) {
    Replay replay =
        replays.apply(
            reading == Pass.DETECTED ? plan : plan.with(plan.columns().withoutDecimalMark()));
    if (history == null) {
      history = target.history(connection);
    }
    NamespaceMetrics metrics = target.metrics(connection, replay.plan());
    replay.requireMetric(metrics);
    LogPositions positions = ImportMatcher.forUndo(history, replay, only);
    replay.files().settle(metrics, positions, reading == Pass.DETECTED);
    switch (reading) {
      case POINT -> replay.files().assumeMark(DecimalMark.POINT);
      case COMMA -> replay.files().assumeMark(DecimalMark.COMMA);
      case DETECTED, STREAM -> {}
    }
    String failure = replay.run(metrics, positions, new Sink(step, metrics)).failure();
    if (failure != null) {
      throw ConnectorException.failed(failure);
    }
    return replay.rejections().count();
  }

  private static <T> T withCliErrors(Supplier<T> call) {
    try {
      return call.get();
    } catch (TallyringException e) {
      throw ConnectorException.failed(String.valueOf(e.getMessage()), e);
    }
  }

  private record Sink(Step step, NamespaceMetrics metrics) implements IncrementSink {

    @Override
    public boolean record(InputRow row, LogPositions.@Nullable Position position) {
      Objects.requireNonNull(position);
      step.accept(position.part(), position.value(), position.increment(row, metrics));
      return true;
    }

    @Override
    public Outcome finish() {
      return new Outcome(0, 0, 0, null, false);
    }
  }

  @Override
  public void close() {
    connection.close();
    client.close();
  }
}
