package org.tallyring.shardserver.alert;

import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.ownership.term.EventSource;

/** An event source that emits threshold events on demand. */
final class Crossings implements EventSource {

  static final String NAMESPACE = Batches.NAMESPACE;
  static final long UID = Batches.UID;

  /** The default journal time of the events. */
  static final Instant START = Instant.ofEpochMilli(Batches.NOON);

  private final int rangeId;
  private RangeEngine engine;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private int keys;

  int reads;

  /** How many of the next reads throw. */
  int bugs;

  Crossings(int rangeId) {
    this(rangeId, StorageFormat.LATEST);
  }

  Crossings(int rangeId, int format) {
    this.rangeId = rangeId;
    engine = new RangeEngine(rangeId, HistoryFiles.NONE, format);
    define(UID, NAMESPACE);
  }

  void useFormat(int format) {
    engine.apply(Batches.entry(new AcceptedBatch[0]).toBuilder().setStorageFormat(format).build());
  }

  /** Keeps only what a snapshot stores. */
  void restart() {
    engine = RangeEngine.restore(rangeId, engine.snapshots().write(1 << 12));
  }

  /** Makes {@code times} new keys of the namespace "t" + {@code tenant} cross in one batch. */
  void crossIn(int tenant, int times) {
    define(-tenant, "t" + tenant);
    Batches batch = Batches.batch().namespace(-tenant, "t" + tenant).acceptedAt(Batches.NOON);
    for (int i = 0; i < times; i++) {
      batch.row("key-" + keys++, 1);
    }
    engine.apply(batch.entry());
    listeners.forEach(Runnable::run);
  }

  private void define(long uid, String name) {
    engine.apply(
        Batches.definition(
            NamespaceDefinition.newBuilder()
                .setName(name)
                .setUid(uid)
                .setRevision(1)
                .addMetrics(MetricDefinition.newBuilder().setName(Batches.METRIC))
                .addRules(
                    ThresholdRule.newBuilder()
                        .setName("seen")
                        .setMetric(Batches.METRIC)
                        .setWindow(Window.WINDOW_ALL)
                        .setLimit(1))));
  }

  /** Makes {@code times} new keys cross the threshold. */
  void cross(int times) {
    cross(times, START.toEpochMilli());
  }

  /** Makes {@code times} new keys cross the threshold at a journal time. */
  void cross(int times, long journalTimeMillis) {
    for (int i = 0; i < times; i++) {
      engine.apply(
          Batches.batch()
              .acceptedAt(journalTimeMillis)
              .row(Batches.METRIC, "key-" + keys++, 1, journalTimeMillis)
              .entry());
      listeners.forEach(Runnable::run);
    }
  }

  /** The webhook message ids of all crossings, in order. */
  List<String> ids(String cluster) {
    return engine
        .reads()
        .events(
            new EventQuery(0, 0, "", EnumSet.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED), 0, 1_000))
        .events()
        .stream()
        .map(event -> cluster + "-" + event.getRangeId() + "-" + event.getNumber())
        .toList();
  }

  @Override
  public CompletableFuture<@Nullable EventPage> events(EventQuery query) {
    reads++;
    if (bugs-- > 0) {
      throw new IllegalStateException("a bug");
    }
    return CompletableFuture.completedFuture(engine.reads().events(query));
  }

  @Override
  public <T> CompletableFuture<@Nullable T> readAlerts(Function<EngineReads, T> reader) {
    reads++;
    if (bugs-- > 0) {
      throw new IllegalStateException("a bug");
    }
    return CompletableFuture.completedFuture(reader.apply(engine.reads()));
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
