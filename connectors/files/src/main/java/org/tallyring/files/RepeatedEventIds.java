package org.tallyring.files;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.InputRow;

/**
 * Warns once if adjacent rows share an event id and repeat a key, as the lines of an order do with
 * its number. Only the first of them counts. Not thread-safe.
 */
final class RepeatedEventIds {

  /** Bounds the memory for a column that has the same value in every row. */
  private static final int MAX_ROWS = 10_000;

  private record Target(ByteBuffer key, String metric) {
    static Target of(InputRow row) {
      return new Target(ByteBuffer.wrap(row.key()), row.amounts().get(0).metric());
    }
  }

  private final Consumer<String> notes;
  private final Set<Target> targets = new HashSet<>();
  private @Nullable InputRow previous;
  private boolean warned;

  RepeatedEventIds(Consumer<String> notes) {
    this.notes = notes;
  }

  void add(InputRow row) {
    if (warned || row.eventId() == null) {
      return;
    }
    if (previous == null
        || !Arrays.equals(previous.eventId(), row.eventId())
        || targets.size() == MAX_ROWS) {
      targets.clear();
    } else {
      targets.add(Target.of(previous));
      warned = targets.contains(Target.of(row));
    }
    previous = row;
    if (warned) {
      notes.accept(
          row.where()
              + " repeats the event id of a row just above it for the key "
              + new String(row.key(), StandardCharsets.UTF_8)
              + ", so only the first counts. If --event-id names an order number, use an id of each line, or --source instead");
    }
  }
}
