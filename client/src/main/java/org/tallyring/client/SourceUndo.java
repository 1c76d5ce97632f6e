package org.tallyring.client;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.recording.Row;
import org.tallyring.client.recording.RowResolver;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceStub;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.ResetUndoneSourceRequest;
import org.tallyring.proto.v1.ResetUndoneSourceResponse;

/**
 * Undoes the increments that were counted from a source, exactly once. The caller reads the source
 * twice: it passes every increment to {@link #check}, calls {@link #verify}, passes them all to
 * {@link #takeBack}, and calls {@link #finish}. After an interruption, start again from the
 * beginning. Requires the admin role. Not thread-safe.
 *
 * <p>Each range stores a fingerprint of the rows that it counted from a part: their positions,
 * keys, deltas, times, labels and event ids. The rows are compared with it before anything changes.
 */
public final class SourceUndo implements AutoCloseable {

  private final String source;
  private final Reader reader;
  private final SourceRecorder recorder;
  private final Map<String, UndoneRows> parts = new LinkedHashMap<>();
  private @Nullable RowResolver metrics;
  private boolean verified;

  SourceUndo(String source, Reader reader, SourceRecorder recorder) {
    this.source = source;
    this.reader = reader;
    this.recorder = recorder;
  }

  /** The parts that have counted increments. */
  public Set<String> parts() {
    return recorder.parts();
  }

  /**
   * Registers an increment, given as it was recorded, for {@link #verify}.
   *
   * @throws TallyringException if it has no event time (CANNOT_UNDO)
   */
  public void check(String part, long position, Increment increment) {
    if (verified) {
      throw new IllegalStateException("check was called after verify");
    }
    if (!increment.isTimed()) {
      throw cannotUndo("an increment has no event time, so the window that counted it is unknown");
    }
    parts
        .computeIfAbsent(part, absent -> new UndoneRows(reader.namespace(), reset(part, true)))
        .add(position, resolved(increment));
  }

  /**
   * Compares the checked increments with those that were counted. Changes nothing in the cluster.
   *
   * @return the number of counted increments, including those that an interrupted undo has
   *     subtracted
   * @throws TallyringException if they differ, or a metric cannot subtract (CANNOT_UNDO)
   */
  public long verify() {
    List<CountedRows> counted =
        parts.values().stream().flatMap(part -> part.concerned().stream()).toList();
    Set<String> names = counted.stream().map(CountedRows::getMetric).collect(Collectors.toSet());
    for (MetricDefinition metric : recorder.definition().getMetricsList()) {
      if (names.contains(metric.getName())
          && (metric.hasMorris()
              || metric.hasHeavyHitters()
              || metric.getWhenFullValue() != 0
              || metric.hasDistinct()
              || Values.areKeptBy(metric)
              || metric.hasMinimum())) {
        throw cannotUndo(
            "metric "
                + metric.getName()
                + (metric.hasMinimum()
                    ? " has a minimum"
                    : " has a strategy that cannot subtract"));
      }
    }
    for (UndoneRows part : parts.values()) {
      String mismatch = part.mismatch();
      if (mismatch != null) {
        throw cannotUndo(mismatch);
      }
    }
    parts.forEach((name, part) -> recorder.replace(name, part.section(source, name)));
    verified = true;
    return counted.stream().mapToLong(CountedRows::getRows).sum();
  }

  /** Subtracts an increment, given as it was recorded, if it is counted. */
  public void takeBack(String part, long position, Increment increment) {
    takeBack(part, position, 0, increment);
  }

  /** As above, with the ordinal that the increment was recorded with, or 0 for none. */
  public void takeBack(String part, long position, int ordinal, Increment increment) {
    if (!verified || !parts.containsKey(part)) {
      throw new IllegalStateException("part " + part + " was not checked and verified");
    }
    Row row = resolved(increment);
    if (row.kind() != Row.Kind.SKIPPED) {
      recorder.record(part, position, ordinal, row.negated());
    }
  }

  private Row resolved(Increment increment) {
    Row row = recorder.checked(increment);
    return row.isResolved() ? row : metrics().resolve(row);
  }

  /**
   * Waits for the subtractions, and resets their positions so that the source can be counted again.
   *
   * @return the number of increments that this undo subtracted
   * @throws TallyringException if some remain counted (CANNOT_UNDO), or after the deadline
   */
  public long finish() {
    recorder.flush();
    parts.forEach((name, part) -> {
      if (!part.concerned(reset(name, false)).isEmpty()) {
        throw cannotUndo(
            "some of its increments remain counted. Stop its imports, then undo it again");
      }
    });
    return recorder.totals().applied();
  }

  private ResetUndoneSourceResponse reset(String part, boolean dryRun) {
    return new Namespaces(reader)
        .call(
            "reset_source",
            AdminServiceStub::resetUndoneSource,
            ResetUndoneSourceRequest.newBuilder()
                .setNamespace(reader.namespace())
                .setSource(source)
                .setPart(part)
                .setDryRun(dryRun)
                .build());
  }

  private RowResolver metrics() {
    if (metrics == null) {
      metrics = new RowResolver(recorder.definition());
    }
    return metrics;
  }

  private TallyringException cannotUndo(String why) {
    return TallyringException.definite(
        ErrorReason.ERROR_REASON_CANNOT_UNDO, "cannot undo source " + source + ": " + why);
  }

  @Override
  public void close() {
    recorder.close();
  }
}
