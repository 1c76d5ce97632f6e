package org.tallyring.rpc.overload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.testkit.Seed;

/**
 * Runs the queue in front of a simulated server that ends a fixed number of calls per tick. The
 * callers declare no deadline; {@link DeadlineSimulationTest} has those that do.
 */
final class CallQueueTest {
  private static final int TICKS_PER_SECOND = 40;
  private static final int TIMEOUT_TICKS = 2 * TICKS_PER_SECOND;
  private static final int CAPACITY = 10;

  private enum Outcome {
    OPEN,
    SERVED,
    REJECTED,
    TIMED_OUT
  }

  private final class Request {
    final String namespace;
    final CallClass kind;
    final int arrival = now;
    final CallQueue.Call call;
    Outcome outcome = Outcome.OPEN;
    boolean started;
    int ticks;

    Request(String namespace, CallClass kind) {
      this.namespace = namespace;
      this.kind = kind;
      call = new CallQueue.Call(namespace, kind, Long.MAX_VALUE, this::decide);
    }

    void decide(CallQueue.State state) {
      if (state == CallQueue.State.RUNNING) {
        start(this);
      } else if (state == CallQueue.State.ENDED) {
        end(Outcome.REJECTED);
      }
    }

    void end(Outcome result) {
      if (outcome == Outcome.OPEN) {
        outcome = result;
        ticks = now - arrival;
      }
      if (result != Outcome.REJECTED) {
        queue.end(call, /* left= */ result == Outcome.TIMED_OUT);
      }
    }
  }

  private final Random random = new Random(Seed.get());
  private final Queue<Request> work = new ArrayDeque<>();
  private final List<Request> requests = new ArrayList<>();
  private final CallQueue queue = new CallQueue(Runnable::run);

  /** These calls wait for a failover: they run, but take no work and do not end. */
  private Predicate<Request> stuck = request -> false;

  private boolean yields;
  private int loopDelay = CallQueue.TICK;
  private int timeoutTicks = TIMEOUT_TICKS;
  private int now;
  private int unexpired;

  private void start(Request request) {
    assertThat(request.outcome).as("a call that has ended must not start").isEqualTo(Outcome.OPEN);
    request.started = true;
    if (!stuck.test(request)) {
      work.add(request);
    }
  }

  private void send(int calls, String namespace, CallClass kind) {
    for (int i = 0; i < calls; i++) {
      Request request = new Request(namespace, kind);
      requests.add(request);
      request.decide(queue.add(request.call));
    }
  }

  /** Advances by one tick, and returns the number of calls that were served. */
  private int tick() {
    int served = Math.min(CAPACITY, work.size());
    for (int i = 0; i < served; i++) {
      work.remove().end(Outcome.SERVED);
    }
    now++;
    queue.advance(CallQueue.TICK);
    while (unexpired < requests.size() && now - requests.get(unexpired).arrival >= timeoutTicks) {
      requests.get(unexpired++).end(Outcome.TIMED_OUT);
    }
    queue.tick(/* taskDelay= */ work.size() > CAPACITY ? loopDelay : 0, yields, 0);
    return served;
  }

  /** Sends calls of one flow at a mean rate per tick, beside other traffic. */
  private void run(int seconds, int perTick, CallClass kind, Runnable beside) {
    for (int i = 0; i < seconds * TICKS_PER_SECOND; i++) {
      send(random.nextInt(2 * perTick + 1), "flood", kind);
      beside.run();
      tick();
    }
  }

  private void drain() {
    run(10, 0, CallClass.SINGLE, () -> {});
  }

  private List<Outcome> outcomes(Predicate<Request> selected) {
    return requests.stream().filter(selected).map(request -> request.outcome).toList();
  }

  private long count(Outcome outcome) {
    return outcomes(request -> request.outcome == outcome).size();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 10, 50})
  void anOverloadCostsOnlyItsExcess(int times) {
    run(
        30,
        times * CAPACITY,
        CallClass.SINGLE,
        () -> assertThat(queue.waiting()).isLessThan(10_000));
    drain();

    assertThat(count(Outcome.SERVED)).isGreaterThan(30L * TICKS_PER_SECOND * CAPACITY * 95 / 100);
    assertThat(requests)
        .filteredOn(request -> request.arrival > 5 * TICKS_PER_SECOND)
        .filteredOn(request -> request.outcome != Outcome.SERVED)
        .as("the rest is rejected, and none of it has started")
        .allMatch(request -> request.outcome == Outcome.REJECTED && !request.started)
        .filteredOn(request -> request.ticks > 0)
        .as("nearly all at once")
        .hasSizeLessThan(requests.size() / 20);
  }

  @Test
  void aSurgeIsShedBeforeItsCallersLeaveAlthoughTheyAlsoWaitForTheEventLoop() {
    loopDelay = 500;
    for (int i = 0; i < TICKS_PER_SECOND; i++) {
      send(4 * CAPACITY, "flood", CallClass.SINGLE);
      tick();
    }

    assertThat(queue.isShedding()).isTrue();
    assertThat(count(Outcome.TIMED_OUT)).isZero();
  }

  @Test
  void nothingIsRejectedTwoSecondsAfterAnOverload() {
    run(10, 3 * CAPACITY, CallClass.SINGLE, () -> {});
    int calm = now + 2 * TICKS_PER_SECOND;
    run(10, CAPACITY / 2, CallClass.SINGLE, () -> {});
    drain();

    assertThat(outcomes(request -> request.arrival >= calm)).containsOnly(Outcome.SERVED);
    assertThat(queue.needsTicks()).isFalse();
  }

  @Test
  void anotherNamespaceIsServed() {
    run(20, 10 * CAPACITY, CallClass.SINGLE, () -> send(2, "other", CallClass.SINGLE));
    drain();

    assertThat(outcomes(request -> request.namespace.equals("other"))).containsOnly(Outcome.SERVED);
  }

  @Test
  void batchesYieldToTheSingleCallsOfTheirNamespace() {
    run(20, 10 * CAPACITY, CallClass.BATCH, () -> send(CAPACITY / 2, "flood", CallClass.SINGLE));
    drain();

    assertThat(outcomes(request -> request.kind == CallClass.SINGLE)).containsOnly(Outcome.SERVED);
    assertThat(outcomes(request -> request.kind == CallClass.BATCH))
        .contains(Outcome.SERVED, Outcome.REJECTED);
  }

  @Test
  void aFloodOfManyNamespacesIsShedToo() {
    run(
        30,
        0,
        CallClass.SINGLE,
        () -> {
          for (int i = 0; i < 3 * CAPACITY; i++) {
            send(1, "tenant-" + random.nextInt(10_000), CallClass.SINGLE);
          }
        });
    drain();

    assertThat(count(Outcome.SERVED)).isGreaterThan(30L * TICKS_PER_SECOND * CAPACITY * 9 / 10);
  }

  @Test
  void slowDownloadsDoNotHoldUpOtherScans() {
    yields = true;
    stuck = request -> request.kind == CallClass.EXPORT;
    timeoutTicks = 10 * TICKS_PER_SECOND;
    send(4, "flood", CallClass.EXPORT);
    run(5, 0, CallClass.SCAN, () -> send(1, "flood", CallClass.SCAN));

    assertThat(outcomes(request -> request.kind == CallClass.SCAN)).containsOnly(Outcome.SERVED);
  }

  @Test
  void aQueueThatYieldsRunsOnlyItsMinimum() {
    run(5, 2 * CAPACITY, CallClass.SCAN, () -> {});
    assertThat(queue.limit()).isGreaterThan(4 * ConcurrencyLimit.MIN);

    yields = true;
    run(5, 2 * CAPACITY, CallClass.SCAN, () -> {});
    assertThat(queue.limit()).isEqualTo(ConcurrencyLimit.MIN);
  }

  @Test
  void theBacklogOfAPausePassesAlthoughItArrivesGradually() {
    timeoutTicks = 10 * TICKS_PER_SECOND;
    run(1, 4 * CAPACITY, CallClass.SINGLE, () -> {});
    run(20, CAPACITY / 3, CallClass.SINGLE, () -> {});
    drain();

    assertThat(outcomes(request -> true)).containsOnly(Outcome.SERVED);
  }

  @Test
  void aBurstPasses() {
    timeoutTicks = 10 * TICKS_PER_SECOND;
    send(2_000, "flood", CallClass.SINGLE);
    drain();

    assertThat(outcomes(request -> true)).containsOnly(Outcome.SERVED);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30})
  void aThousandWaitingCallersPass(int ticksToArrive) {
    timeoutTicks = 10 * TICKS_PER_SECOND;
    IntUnaryOperator arrived = tick -> 1_000 * Math.min(tick, ticksToArrive) / ticksToArrive;
    for (int served = 0; now < 30 * TICKS_PER_SECOND; served = tick()) {
      send(
          served + arrived.applyAsInt(now + 1) - arrived.applyAsInt(now),
          "flood",
          CallClass.SINGLE);
    }
    drain();

    assertThat(outcomes(request -> true)).containsOnly(Outcome.SERVED);
  }

  @Test
  void callsThatWaitForAFailoverDoNotShutOutTheOthers() {
    timeoutTicks = 10 * TICKS_PER_SECOND;
    stuck = request -> random.nextInt(3) == 0;
    run(9, CAPACITY * 8 / 10, CallClass.SINGLE, () -> {});

    assertThat(count(Outcome.REJECTED)).isZero();
    assertThat(requests)
        .filteredOn(request -> request.outcome == Outcome.SERVED)
        .hasSizeGreaterThan(requests.size() * 6 / 10)
        .allMatch(request -> request.ticks < TICKS_PER_SECOND / 2);
  }

  @Test
  void callersWithShortTimeoutsAreStillServed() {
    timeoutTicks = 12;
    run(
        20,
        3 * CAPACITY,
        CallClass.SINGLE,
        () -> work.removeIf(request -> request.outcome != Outcome.OPEN));

    assertThat(count(Outcome.SERVED)).isGreaterThan(20L * TICKS_PER_SECOND * CAPACITY * 8 / 10);
  }

  @Test
  void oneShortDeadlineGetsNoOtherCallRejected() {
    List<CallQueue.State> decisions = new ArrayList<>();
    CallQueue burst = new CallQueue(Runnable::run);
    boolean waits = false;
    while (!waits) {
      CallQueue.Call hasty = new CallQueue.Call("shop", CallClass.SINGLE, 20, decisions::add);
      waits = burst.add(hasty) == CallQueue.State.WAITING;
    }
    for (int i = 0; i < 500; i++) {
      burst.add(new CallQueue.Call("shop", CallClass.SINGLE, 4_000, decisions::add));
    }

    burst.advance(CallQueue.TICK);
    burst.tick(/* taskDelay= */ 0, /* yields= */ false, /* unread= */ 0);

    assertThat(decisions).containsOnlyOnce(CallQueue.State.ENDED);
  }
}
