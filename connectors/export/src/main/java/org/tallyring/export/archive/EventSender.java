package org.tallyring.export.archive;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceRecorder;
import org.tallyring.files.Rejections;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Sends the rows of an archive as the events that they were. Not thread-safe.
 *
 * <p>The last event of a file is sent alone, after all others have counted. So the target's highest
 * position proves which files are complete, although a range knows only the rows of its own keys.
 */
final class EventSender {

  private record Amount(ArchivedRow row, long units) {}

  private final SourceRecorder source;
  private final String part;
  private final long counted;
  private final Set<String> refilled;
  private final Map<String, MetricDefinition> metrics;
  private final ReplayedIds ids;
  private final Rejections rejections;

  /** The latest event, which may get further amounts or end its file. */
  private final List<Amount> held = new ArrayList<>();

  private boolean hasUndoneSamples;

  /**
   * Continues a part whose highest position is {@code counted}.
   *
   * @param refilled the metrics that the target has lost with their positions, but not their ids
   */
  EventSender(
      SourceRecorder source,
      String part,
      long counted,
      NamespaceDefinition target,
      Set<String> refilled,
      ReplayedIds ids,
      Rejections rejections) {
    this.source = source;
    this.part = part;
    this.counted = counted;
    this.refilled = refilled;
    this.ids = ids;
    this.rejections = rejections;
    metrics = Maps.uniqueIndex(target.getMetricsList(), MetricDefinition::getName);
  }

  /** Sends or rejects a row. Returns false if its amount rounds to 0. */
  boolean add(ArchivedRow row) {
    MetricDefinition metric = metrics.get(row.metric());
    OptionalLong units =
        metric == null ? OptionalLong.empty() : Decimals.minorUnits(row.amount(), metric);
    if (units.isEmpty()) {
      rejections.add(
          "position " + row.position(),
          metric == null
              ? "metric " + row.metric() + " does not exist"
              : "amount: "
                  + row.amount().toPlainString()
                  + " (expected: "
                  + Decimals.rule(metric)
                  + ")");
      return true;
    }
    boolean isValue = row.kind().equals(CountedRow.VALUE);
    if (units.getAsLong() == 0 && !isValue) {
      return false;
    }
    if (!Iterables.all(held, amount -> amount.row.isSameEvent(row))) {
      sendHeld(held.get(held.size() - 1).row.position());
    }
    hasUndoneSamples |= row.sampleWeight() != 1 && row.kind().equals(CountedRow.UNDO);
    held.add(
        new Amount(
            row,
            isValue
                ? units.getAsLong()
                : Sampling.unweighted(units.getAsLong(), row.sampleWeight())));
    return true;
  }

  /** Completes a file, and with it the skipped rows and the deletions up to a position. */
  void endFile(long position) {
    if (!held.isEmpty()) {
      source.flush();
      sendHeld(position);
      source.flush();
    }
  }

  private void sendHeld(long position) {
    ArchivedRow first = held.get(0).row;
    boolean withId =
        ids.claim(first) && !Iterables.any(held, amount -> refilled.contains(amount.row.metric()));
    if (first.position() > counted) {
      send(held, position, withId);
    } else {
      // Each metric has its own positions, so only some amounts may have counted.
      boolean keepsId = withId && held.size() == 1;
      held.forEach(amount -> send(List.of(amount), amount.row.position(), keepsId));
    }
    held.clear();
  }

  private void send(List<Amount> amounts, long position, boolean withId) {
    ArchivedRow row = amounts.get(0).row;
    Increment.Builder event =
        amounts.size() > 1
            ? Increment.forKey(row.key())
            : Increment.builder(row.metric(), row.key());
    for (Amount amount : amounts) {
      amount.row.labels().forEach(event::label);
      if (amounts.size() > 1) {
        event.amount(amount.row.metric(), amount.units);
      } else if (row.kind().equals(CountedRow.VALUE)) {
        event.value(amount.units);
      } else {
        event.delta(amount.units);
      }
    }
    event.user(row.user()).eventTime(row.eventTime()).sampleWeight(row.sampleWeight());
    if (withId) {
      event.eventId(row.eventId());
    }
    if (withId && !row.timed()) {
      source.recordWithAssignedTime(part, position, event.build());
    } else {
      source.record(part, position, event.build());
    }
  }

  boolean hasUndoneSamples() {
    return hasUndoneSamples;
  }
}
