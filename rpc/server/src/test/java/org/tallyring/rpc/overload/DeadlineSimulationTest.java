package org.tallyring.rpc.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.grpc.Deadline;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.testkit.Seed;

/**
 * Runs admission control on a simulated clock, in front of one simulated thread. That thread also
 * reads the calls, so it sees them late when it is busy. It finishes the work of a call whose
 * caller has left, and pays for the cancellation. Times are in microseconds.
 */
final class DeadlineSimulationTest {
  private static final long SECOND = 1_000_000;
  private static final int READ_COST = 50;
  private static final int CANCEL_COST = 200;
  private static final int STEPS = 5;
  private static final int STEP_COST = 190;
  private static final int CAPACITY = (int) SECOND / (READ_COST + STEPS * STEP_COST);

  private enum Outcome {
    OPEN,
    SERVED,
    REJECTED,
    TIMED_OUT
  }

  private record Event(long time, long number, Runnable action) {}

  private final class Request {
    final String namespace;
    final int timeoutMillis;
    final long sentAt = now;
    Outcome outcome = Outcome.OPEN;
    CallAdmitter.Permit permit = left -> {};

    Request(String namespace, int timeoutMillis) {
      this.namespace = namespace;
      this.timeoutMillis = timeoutMillis;
    }

    void send() {
      requests.add(this);
      work(READ_COST, this::enter);
      at(
          now + 1_000L * timeoutMillis,
          () -> {
            if (finish(Outcome.TIMED_OUT)) {
              work(CANCEL_COST, () -> permit.release(/* left= */ true));
            }
          });
    }

    void enter() {
      Deadline deadline =
          declared ? Deadline.after(timeoutMillis, TimeUnit.MILLISECONDS, stoppedClock) : null;
      permit =
          admitter.admit(
              namespace,
              CallClass.SINGLE,
              deadline,
              task -> work(0, task),
              () -> at(Math.max(now, random.nextInt(3) == 0 ? failoverEnd : 0), () -> step(STEPS)),
              rejection -> finish(Outcome.REJECTED));
    }

    void step(int left) {
      if (left > 0) {
        work(STEP_COST, () -> step(left - 1));
      } else if (commitCost == 0) {
        respond();
      } else {
        commit(this);
      }
    }

    void respond() {
      if (finish(Outcome.SERVED)) {
        servedPerSecond.add((int) (now / SECOND));
        permit.release(/* left= */ false);
      }
    }

    boolean finish(Outcome result) {
      boolean first = outcome == Outcome.OPEN;
      outcome = first ? result : outcome;
      return first;
    }

    boolean wasSentIn(double from, double to) {
      return sentAt >= from * SECOND && sentAt < to * SECOND;
    }
  }

  private final Random random = new Random(Seed.get());
  private final Queue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::time).thenComparingLong(Event::number));
  private final List<Request> requests = new ArrayList<>();
  private final Multiset<Integer> servedPerSecond = HashMultiset.create();
  private final Deadline.Ticker stoppedClock =
      new Deadline.Ticker() {
        @Override
        public long nanoTime() {
          return 0;
        }
      };

  private long now;
  private long eventCount;
  private long busyUntil;
  private boolean declared = true;

  /** Until then, a third of the calls wait without using the thread. */
  private long failoverEnd;

  /** The cost of a group commit, which all calls that are ready share. */
  private long commitCost;

  private final List<Request> uncommitted = new ArrayList<>();
  private final AdmissionControl control =
      new AdmissionControl(
          () -> 1_000 * now, (task, delay) -> at(now + delay.toNanos() / 1_000, task));
  private final CallAdmitter admitter =
      new CallAdmitter(
          control, new SimpleMeterRegistry(), "test", CompletableFuture::completedFuture);

  private void at(long time, Runnable action) {
    events.add(new Event(time, eventCount++, action));
  }

  private void work(long cost, Runnable done) {
    busyUntil = Math.max(busyUntil, now) + cost;
    at(busyUntil, done);
  }

  private void commit(Request request) {
    uncommitted.add(request);
    if (uncommitted.size() == 1) {
      work(
          commitCost,
          () -> {
            List<Request> group = List.copyOf(uncommitted);
            uncommitted.clear();
            group.forEach(Request::respond);
          });
    }
  }

  /** Plans calls at random times between two seconds, at a multiple of the capacity. */
  private void offer(String namespace, double load, int timeoutMillis, int from, int to) {
    random
        .longs((long) (load * CAPACITY * (to - from)), from * SECOND, to * SECOND)
        .forEach(time -> at(time, () -> new Request(namespace, timeoutMillis).send()));
  }

  private void stall(int second, int millis) {
    at(second * SECOND, () -> work(1_000L * millis, () -> {}));
  }

  private void run() {
    control.watch(task -> work(0, task));
    for (Event next = events.poll(); next != null; next = events.poll()) {
      now = next.time();
      next.action().run();
    }
  }

  private List<Outcome> outcomes(Predicate<Request> selected) {
    return requests.stream().filter(selected).map(request -> request.outcome).toList();
  }

  /** The useful work in the worst 5 s before a second, as a share of the capacity. */
  private double lowestUsefulWork(int end) {
    return IntStream.rangeClosed(0, end - 5)
            .map(first -> IntStream.range(first, first + 5).map(servedPerSecond::count).sum())
            .min()
            .orElseThrow()
        / (5.0 * CAPACITY);
  }

  private double share(Outcome outcome, Predicate<Request> selected) {
    List<Outcome> all = outcomes(selected);
    return all.stream().filter(outcome::equals).count() / (double) all.size();
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 250, 2_000})
  void threeTimesTheCapacityCostsOnlyTheExcess(int timeoutMillis) {
    offer("flood", 3, timeoutMillis, 0, 20);
    offer("flood", 0.5, timeoutMillis, 20, 25);
    offer("other", 0.02, timeoutMillis, 0, 25);
    run();

    assertThat(lowestUsefulWork(20)).isGreaterThan(0.8);
    assertThat(share(Outcome.SERVED, request -> request.namespace.equals("other")))
        .isGreaterThanOrEqualTo(0.99);
    assertThat(share(Outcome.TIMED_OUT, request -> true)).isLessThan(0.01);
    assertThat(outcomes(request -> request.wasSentIn(22, 25))).containsOnly(Outcome.SERVED);
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 250, 2_000})
  void aStallDoesNotTipOverALoadThatTheServerCanServe(int timeoutMillis) {
    offer("flood", 0.8, timeoutMillis, 0, 15);
    stall(5, 500);
    run();

    assertThat(share(Outcome.SERVED, request -> request.wasSentIn(7.5, 15))).isGreaterThan(0.99);
  }

  @ParameterizedTest
  @ValueSource(ints = {250, 2_000})
  void callersThatLeaveRevealTheirDeadline(int timeoutMillis) {
    declared = false;
    offer("flood", 3, timeoutMillis, 0, 20);
    run();

    assertThat(lowestUsefulWork(20)).isGreaterThan(0.8);
  }

  @Test
  void aSurgeWithoutDeadlinesIsShedBeforeItsCallersLeave() {
    declared = false;
    offer("flood", 1.7, 2_000, 0, 10);
    run();

    assertThat(outcomes(request -> true)).containsOnly(Outcome.SERVED, Outcome.REJECTED);
  }

  /** A caller also seems to leave early if the server has read its call late. */
  @Test
  void aFewCallersThatLeaveEarlyDoNotThrottleTheOthers() {
    declared = false;
    commitCost = 30_000;
    offer("flood", 3, 2_000, 0, 20);
    offer("flood", 0.05, 150, 5, 6);
    run();

    // The commits take about half of the thread.
    assertThat(lowestUsefulWork(20)).isGreaterThan(0.4);
  }

  @Test
  void callersWithoutDeadlinesOutlastAPauseAndAFailover() {
    declared = false;
    offer("flood", 0.5, 10_000, 0, 25);
    stall(3, 3_000);
    at(15 * SECOND, () -> failoverEnd = 20 * SECOND);
    run();

    assertThat(outcomes(request -> true)).containsOnly(Outcome.SERVED);
  }

  @Test
  void aSurgeThatFitsItsDeclaredDeadlinesPasses() {
    offer("flood", 2, 10_000, 0, 3);
    run();

    assertThat(outcomes(request -> true)).containsOnly(Outcome.SERVED);
  }

  @Test
  void impatientCallersGetNoPatientOneRejected() {
    offer("shared", 3, 100, 0, 15);
    offer("shared", 0.2, 10_000, 0, 15);
    stall(5, 1_000);
    run();

    assertThat(outcomes(request -> request.timeoutMillis == 10_000)).containsOnly(Outcome.SERVED);
  }

  @Test
  void patientCallersOutlastAThreadThatOftenStalls() {
    offer("flood", 0.3, 10_000, 0, 20);
    for (int second = 0; second < 20; second++) {
      stall(second, 500);
    }
    run();

    assertThat(outcomes(request -> true)).containsOnly(Outcome.SERVED);
  }

  @ParameterizedTest
  @ValueSource(ints = {250, 2_000, 10_000})
  void callsThatWaitForAFailoverGetNoneRejected(int timeoutMillis) {
    offer("flood", 0.3, timeoutMillis, 0, 10);
    at(2 * SECOND, () -> failoverEnd = 5 * SECOND);
    run();

    assertThat(outcomes(request -> request.wasSentIn(0, 4.5))).doesNotContain(Outcome.REJECTED);
    assertThat(outcomes(request -> request.wasSentIn(7, 10))).containsOnly(Outcome.SERVED);
  }
}
