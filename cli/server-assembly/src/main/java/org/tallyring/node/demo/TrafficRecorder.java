package org.tallyring.node.demo;

import java.util.Optional;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;

/** Records generated traffic as a source, so that no slot counts twice. Not thread-safe. */
final class TrafficRecorder implements AutoCloseable {

  private static final String SOURCE = "generated-demo";

  private final Traffic traffic;
  private final SourceRecorder source;
  private String part = "";
  private long position;

  TrafficRecorder(Traffic traffic, TallyringClient client) {
    this.traffic = traffic;
    this.source = client.source(SOURCE);
  }

  /**
   * Records the slots from {@code start} that begin before {@code end} and have ended by {@code
   * now}, and waits until they are durable. Times are in seconds since 1970.
   */
  void record(long start, long end, long now) {
    Optional<Slot> next = Slot.next(start, now);
    while (next.isPresent() && next.get().start() < end) {
      Slot slot = next.get();
      part = slot.part();
      position = slot.firstPosition();
      traffic.generate(slot, this::record);
      next = Slot.next(slot.end(), now);
    }
    source.flush();
  }

  private void record(Increment increment) {
    source.record(part, position++, increment);
  }

  @Override
  public void close() {
    source.close();
  }
}
