package org.tallyring.export.archive;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import org.tallyring.connection.ConnectorException;
import org.tallyring.export.archive.EventSink.Amount;
import org.tallyring.files.Rejections;
import org.tallyring.proto.internal.v1.ArchivedChange;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Sends the rows of an archive as the events that they were. Not thread-safe.
 *
 * <p>The last position of a file is sent alone, after all others have counted. So the target's
 * highest position proves which files are complete, although a range knows only the rows of its own
 * keys.
 */
final class EventSender {

  private final EventSink sink;
  private final Queue<ArchivedChange> changes;
  private final long counted;
  private final Set<String> refilled;
  private final Map<String, MetricDefinition> metrics;
  private final ReplayedIds ids;
  private final Rejections rejections;

  /** The latest event, which may get further amounts or end its file. */
  private final List<Amount> held = new ArrayList<>();

  private long lastRow = Long.MAX_VALUE;

  /**
   * Continues a part whose highest position is {@code counted}.
   *
   * @param changes those of source positions, in order
   * @param refilled the metrics that the target has lost with their positions, but not their ids
   */
  EventSender(
      EventSink sink,
      List<ArchivedChange> changes,
      long counted,
      NamespaceDefinition target,
      Set<String> refilled,
      ReplayedIds ids,
      Rejections rejections) {
    this.sink = sink;
    this.changes = new ArrayDeque<>(changes);
    this.counted = counted;
    this.refilled = refilled;
    this.ids = ids;
    this.rejections = rejections;
    metrics = Maps.uniqueIndex(target.getMetricsList(), MetricDefinition::getName);
  }

  /** Starts a file, whose last row has a position. */
  void beginFile(long lastRow) {
    this.lastRow = lastRow;
  }

  /** Sends or rejects a row. Returns false if its amount rounds to 0. */
  boolean add(ArchivedRow row) {
    MetricDefinition metric = metrics.get(row.metric());
    if (metric == null) {
      throw stop(
          row,
          "metric %s does not exist, and the archive lacks its definition, because no export ran between its creation and the loss. Create it as it was, with `tally metric create %1$s`"
              .formatted(row.metric()));
    }
    OptionalLong units = Decimals.minorUnits(row.amount(), metric);
    if (units.isEmpty()) {
      String problem =
          "amount: %s (expected: %s)"
              .formatted(row.amount().toPlainString(), Decimals.rule(metric));
      if (sink instanceof RecoverySink) {
        throw stop(
            row,
            problem
                + ". Restore the backup again, and create metric "
                + row.metric()
                + " with the scale that it had");
      }
      rejections.add("position " + row.position(), problem);
      return true;
    }
    if (units.getAsLong() == 0 && !row.kind().equals(CountedRow.VALUE)) {
      return false;
    }
    sendBefore(row);
    held.add(new Amount(row, units.getAsLong(), metric));
    return true;
  }

  /** A later row would move the positions past this one, and no replay would return to it. */
  private static ConnectorException stop(ArchivedRow row, String problem) {
    return ConnectorException.failed(
        "the replay has stopped at position %d: %s. Nothing was skipped; run the replay again to resume"
            .formatted(row.position(), problem));
  }

  /** Passes over a row whose key was deleted later. */
  void skip(ArchivedRow row) {
    if (sink.hasEffects(row)) {
      sendBefore(row);
      if (row.position() >= lastRow) {
        sendHeld();
        sink.flush();
      }
      sink.skip(row);
    }
  }

  private void sendBefore(ArchivedRow row) {
    if (!Iterables.all(held, amount -> amount.row().isSameEvent(row))) {
      sendHeld();
    }
    restorePositions(row.position());
  }

  /** Sends the changes of source positions that precede a position. */
  void restorePositions(long before) {
    while (!changes.isEmpty() && changes.element().getPosition() < before) {
      sendHeld();
      awaitIfLast(changes.element().getPosition());
      sink.restore(changes.remove());
    }
  }

  /** Completes a file, and with it the skipped rows and the deletions up to a position. */
  void endFile(long position) {
    restorePositions(position + 1);
    if (!held.isEmpty()) {
      sendHeld(position);
    }
    sink.flush();
  }

  private void awaitIfLast(long position) {
    if (position >= lastRow) {
      sink.flush();
    }
  }

  private void sendHeld() {
    if (!held.isEmpty()) {
      sendHeld(held.get(held.size() - 1).row().position());
    }
  }

  private void sendHeld(long position) {
    awaitIfLast(position);
    ArchivedRow first = held.get(0).row();
    boolean withId =
        ids.claim(first)
            && !Iterables.any(held, amount -> refilled.contains(amount.row().metric()));
    if (first.position() > counted) {
      sink.send(held, position, withId);
    } else {
      // Each metric has its own positions, so only some amounts may have counted.
      boolean keepsId = withId && held.size() == 1;
      held.forEach(amount -> sink.send(List.of(amount), amount.row().position(), keepsId));
    }
    held.clear();
  }
}
