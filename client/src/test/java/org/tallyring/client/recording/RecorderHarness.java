package org.tallyring.client.recording;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.v1.NamespaceDefinition;

/** A recorder and a fake cluster on one manual clock, so that every run is deterministic. */
final class RecorderHarness implements AutoCloseable {

  final ManualLoop loop = new ManualLoop();
  final FakeCluster cluster;
  final Recorder recorder;
  final List<RecordFailure> failures = new ArrayList<>();

  /** Responds to the lookups of the namespace. */
  Supplier<CompletableFuture<NamespaceDefinition>> definition = CompletableFuture::new;

  int lookups;

  private final MetricCatalog catalog;
  private final ShardChannels channels;
  private final TopologyFeed feed;
  private final RecordingSettings settings;
  private final Executor callbacks;

  RecorderHarness(int ranges, int shards, Duration deadline, long maxBytes, long seed) {
    this(ranges, shards, deadline, maxBytes, seed, Runnable::run);
  }

  /** Runs callbacks on the given executor. */
  RecorderHarness(
      int ranges, int shards, Duration deadline, long maxBytes, long seed, Executor callbacks) {
    cluster = new FakeCluster(ranges, shards, loop).start();
    channels = cluster.channels();
    feed = new TopologyFeed(List.of(cluster.address(0)), channels, loop, new Random(seed));
    settings =
        new RecordingSettings(
            "shop",
            deadline,
            maxBytes,
            Duration.ZERO,
            (failure, count) -> failures.addAll(Collections.nCopies(count, failure)));
    catalog =
        new MetricCatalog(
            () -> {
              lookups++;
              return definition.get();
            },
            loop);
    definition = () -> CompletableFuture.completedFuture(cluster.definition());
    catalog.refreshInBackground();
    this.callbacks = callbacks;
    recorder = anotherRecorder(seed + 1);
    feed.start();
    loop.runAll();
  }

  /** Creates an additional recorder, which stands for another process. */
  Recorder anotherRecorder(long seed) {
    return new Recorder(settings, feed, catalog, channels, loop, callbacks, new Random(seed));
  }

  RecorderHarness(int ranges, int shards) {
    this(ranges, shards, Duration.ofMinutes(2), 1 << 20, 7);
  }

  CompletableFuture<RecordResult> record(String key, long delta) {
    return record("clicks", key, delta, Row.UNTIMED);
  }

  CompletableFuture<RecordResult> record(String metric, String key, long delta, long time) {
    return record(metric, key, delta, time, null);
  }

  CompletableFuture<RecordResult> record(
      String metric, String key, long delta, long time, @Nullable String eventId) {
    return recorder.recordAsync(
        new Row(
            metric,
            key.getBytes(StandardCharsets.UTF_8),
            Row.NO_USER,
            delta,
            null,
            time,
            eventId == null ? null : eventId.getBytes(StandardCharsets.UTF_8),
            Labels.NONE));
  }

  void advance(Duration duration) {
    loop.advance(duration);
  }

  static TallyringException failureOf(CompletableFuture<?> future) {
    try {
      future.join();
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof TallyringException cause) {
        return cause;
      }
      throw failure;
    }
    throw new AssertionError("succeeded");
  }

  @Override
  public void close() {
    feed.close();
    loop.runAll();
    channels.close();
    cluster.close();
    loop.close();
  }
}
