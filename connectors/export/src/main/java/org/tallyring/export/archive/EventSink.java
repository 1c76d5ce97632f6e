package org.tallyring.export.archive;

import java.util.List;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.v1.MetricDefinition;

/** Counts the events of a replay in its target, each once by its position in the archive. */
interface EventSink extends AutoCloseable {

  /** A row, and its amount in the minor units of the target's metric. */
  record Amount(ArchivedRow row, long units, MetricDefinition metric) {}

  /** Sends the amounts of one event. Positions must increase. */
  void send(List<Amount> event, long position, boolean withId);

  /** Whether a row whose key was deleted later has other effects, which {@link #skip} repeats. */
  default boolean hasEffects(ArchivedRow deleted) {
    return !deleted.origin().getSource().isEmpty();
  }

  /** Passes over a row whose key was deleted later. */
  default void skip(ArchivedRow deleted) {}

  /** Applies a change of a source position. */
  default void restore(ArchivedChange change) {}

  /** Waits until everything that was sent has counted, or was reported as rejected. */
  void flush();

  /** Ends a replay that has sent everything. */
  void finish(ReplayDeletions deletions);

  long applied();

  long duplicates();

  @Override
  default void close() {}
}
