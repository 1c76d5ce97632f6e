package org.tallyring.shardserver.event;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.ownership.term.EventSource;

/**
 * An event source backed by a real engine. Each journal entry is a definition, which emits one
 * event.
 */
public final class EngineEvents implements EventSource {

  public static final String NAMESPACE = "shop";

  private final int rangeId;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final List<JournalEntry> journal = new ArrayList<>();
  private RangeEngine engine;
  private boolean serving = true;
  private int reads;

  public EngineEvents(int rangeId) {
    this.rangeId = rangeId;
    engine = new RangeEngine(rangeId);
  }

  /** Emits one event. */
  public synchronized void define() {
    JournalEntry entry =
        JournalEntry.newBuilder()
            .setNamespaceDefined(
                NamespaceDefined.newBuilder()
                    .setDefinition(
                        NamespaceDefinition.newBuilder()
                            .setUid(7)
                            .setName(NAMESPACE)
                            .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
                            .setRevision(journal.size() + 1)))
            .build();
    journal.add(entry);
    engine.apply(entry);
    listeners.forEach(Runnable::run);
  }

  /**
   * Simulates a failover: replays the journal into a new source, and notifies this one's listeners.
   */
  public synchronized EngineEvents replayed() {
    EngineEvents next = new EngineEvents(rangeId);
    journal.forEach(next.engine::apply);
    next.journal.addAll(journal);
    lose();
    return next;
  }

  /** Stops serving the range. */
  synchronized void lose() {
    serving = false;
    listeners.forEach(Runnable::run);
  }

  /** The number of calls to {@link #events}. */
  public synchronized int reads() {
    return reads;
  }

  public int listeners() {
    return listeners.size();
  }

  @Override
  public synchronized CompletableFuture<@Nullable EventPage> events(EventQuery query) {
    reads++;
    return CompletableFuture.completedFuture(serving ? engine.reads().events(query) : null);
  }

  @Override
  public synchronized <T> CompletableFuture<@Nullable T> readAlerts(
      Function<EngineReads, T> reader) {
    return CompletableFuture.completedFuture(serving ? reader.apply(engine.reads()) : null);
  }

  @Override
  public void listen(Runnable listener, double hitRate) {
    listeners.add(listener);
  }

  @Override
  public void unlisten(Runnable listener) {
    listeners.remove(listener);
  }
}
