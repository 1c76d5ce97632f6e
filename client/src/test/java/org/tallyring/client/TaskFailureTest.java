package org.tallyring.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.client.recording.Recorder;
import org.tallyring.client.recording.Row;
import org.tallyring.client.recording.SourceSection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Waits;
import org.tallyring.topology.window.WindowLevel;

/**
 * Runs a workload once for each point at which a task of the client can throw: its start, and each
 * time that it reads the clock. The fake cluster's ledgers are the oracle.
 */
final class TaskFailureTest {

  private static final Duration DEADLINE = Duration.ofSeconds(1);
  private static final int RANGES = 2;

  @Test
  void everyIncrementIsCountedOrReportedWhicheverTaskThrows() {
    int point = 0;
    while (new Run(point).hasThrown()) {
      point++;
    }

    assertThat(point).as("the number of points").isGreaterThan(100);
  }

  /** One client and cluster. */
  private static final class Run {

    private final ManualLoop clock = new ManualLoop();
    private final Random random = new Random(Seed.get());
    private final FakeCluster cluster = new FakeCluster(RANGES, 2, clock).start();
    private final FaultyLoop loop;
    private final TallyringClient client;
    private final Recorder source;
    private final SourceSection part =
        new SourceSection(
            SourcePart.newBuilder().setSource("log").setPart("0").build(), RANGES, List.of());

    private final List<String> keys = new ArrayList<>();
    private final Map<String, CompletableFuture<@Nullable Throwable>> futures = new HashMap<>();
    private final Queue<RecordFailure> reports = new ConcurrentLinkedQueue<>();
    private final List<CompletableFuture<?>> calls = new ArrayList<>();

    Run(int point) {
      loop = new FaultyLoop(clock, point);
      client =
          TallyringClient.builder()
              .servers(cluster.startAggregator())
              .namespace("shop")
              .deadline(DEADLINE)
              .onFailure(reports::add)
              .build(cluster.channels(), loop, new Random(Seed.get()));
      source = client.runtime().openSource();
    }

    boolean hasThrown() {
      QueryWatch watch = client.watch(Query.of("clicks"), result -> {});
      work(Duration.ofMillis(50));
      cluster.move(random.nextInt(RANGES), random.nextInt(2));
      work(Duration.ofMillis(50));
      cluster.faults(request -> Fault.ANSWER_LOST);
      work(Duration.ofMillis(50));
      cluster.faults(request -> Fault.NONE);
      cluster.cut(random.nextInt(2));
      work(DEADLINE.multipliedBy(2));
      loop.disarm();
      clock.runAll();

      assertThat(loop.failure.thenApply(Errors::unwrap).getNow(null)).isSameAs(loop.thrown);
      boolean thrown = loop.thrown != null;
      if (thrown) {
        assertStopped(watch);
      }
      clock.advanceDuring(client::close);
      cluster.close();
      assertThat(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)))
          .succeedsWithin(Waits.TIMEOUT);
      assertEachIncrementHasOneTrueOutcome();
      assertThat(client.bytesInFlight()).as(loop.toString()).isZero();
      return thrown;
    }

    /** Makes each kind of call, and lets time pass. */
    private void work(Duration time) {
      client.record("clicks", newKey());
      client.record(random.nextBoolean() ? "unknown" : "misspelled", newKey());
      String awaited = newKey();
      futures.put(
          awaited,
          client.recordAsync(Increment.of("clicks", awaited)).handle((done, failure) -> failure));
      if (source.broken() == null) {
        source.recordFrom(part, keys.size(), Row.of("clicks", newKey().getBytes(UTF_8)));
      }
      expectEnd(client.decideAsync("views", "quota", Quota.per(10, WindowLevel.DAY)));
      expectEnd(client.async().count("clicks", List.of(awaited), WindowSelection.allTime()));
      expectEnd(client.runtime().recorder().flush());
      clock.advance(time);
    }

    private String newKey() {
      String key = keys.size() + "-" + random.nextInt(1000);
      keys.add(key);
      return key;
    }

    private void expectEnd(CompletableFuture<?> call) {
      calls.add(call.handle((result, failure) -> true));
    }

    private void assertStopped(QueryWatch watch) {
      ClusterHealth health = client.health();
      assertThat(health.state()).isEqualTo(ClusterHealth.State.DOWN);
      assertThat(health.reason()).contains(loop.toString());
      assertThatThrownBy(() -> client.count("clicks", "a")).hasMessageContaining(loop.toString());
      assertThatThrownBy(watch.ended()::join).hasMessageContaining(loop.toString());
      assertThat(source.broken()).isNotNull();
    }

    private void assertEachIncrementHasOneTrueOutcome() {
      List<String> counted = cluster.rows().stream().map(FakeLedger.Row::key).toList();
      for (String key : keys) {
        List<Throwable> failures = new ArrayList<>();
        reports.stream()
            .filter(report -> report.increment().key().equals(key))
            .forEach(report -> failures.add(report.cause()));
        CompletableFuture<@Nullable Throwable> future = futures.get(key);
        if (future != null) {
          assertThat(future).as(loop.toString()).succeedsWithin(Waits.TIMEOUT);
          future.thenAccept(failures::add).join();
          failures.remove(null);
        }
        String description = key + " with " + failures + " after " + loop;
        assertThat(failures).as(description).hasSizeLessThan(2);
        List<Integer> possible =
            failures.isEmpty()
                ? List.of(1)
                : ((TallyringException) failures.get(0)).isInDoubt() ? List.of(0, 1) : List.of(0);
        assertThat(Collections.frequency(counted, key)).as(description).isIn(possible);
      }
      assertThat(client.runtime().recorder().waiting() + source.waiting())
          .as(loop.toString())
          .isZero();
    }
  }

  /** Throws at one point, and then stops as a network loop does. */
  private static final class FaultyLoop implements EventLoop {

    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final ManualLoop clock;
    private final int point;
    private int remaining;
    private @Nullable Error thrown;
    private volatile @Nullable Thread inTask;

    FaultyLoop(ManualLoop clock, int point) {
      this.clock = clock;
      this.point = point;
      remaining = point;
    }

    void disarm() {
      remaining = -1;
    }

    private void passPoint() {
      if (Thread.currentThread().equals(inTask) && remaining-- == 0) {
        thrown = new NoClassDefFoundError(toString());
        throw thrown;
      }
    }

    private void run(Runnable task) {
      if (failure.isDone()) {
        return;
      }
      inTask = Thread.currentThread();
      try {
        passPoint();
        task.run();
      } catch (RuntimeException | Error escaped) {
        failure.complete(escaped);
      } finally {
        inTask = null;
      }
    }

    @Override
    public void execute(Runnable task) {
      schedule(task, Duration.ZERO);
    }

    @Override
    public void schedule(Runnable task, Duration delay) {
      clock.schedule(() -> run(task), delay);
    }

    @Override
    public long nanoTime() {
      passPoint();
      return clock.nanoTime();
    }

    @Override
    public CompletableFuture<Throwable> stopOnFailure() {
      return failure;
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
      return "the fault at point " + point;
    }
  }
}
