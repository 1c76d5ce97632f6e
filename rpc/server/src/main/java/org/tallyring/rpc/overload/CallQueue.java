package org.tallyring.rpc.overload;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Decides which calls start, wait or are rejected. Pure, and not thread-safe. Times are in
 * milliseconds.
 *
 * <p>Calls beyond the {@link ConcurrencyLimit} wait in one <em>flow</em> per namespace, {@link
 * CallClass} and patience. The flow with the least running weight goes next, so only the heaviest
 * flows wait.
 *
 * <p>A long queue is not yet an overload: a burst drains, and callers that wait for their responses
 * form a queue of constant length. A flow is <em>shed</em> once a call has waited so long that it
 * could no longer meet its deadline. It then keeps a short queue, and has its other calls rejected
 * on arrival. Unless its callers are patient, it serves the newest call first.
 *
 * <p>Most HTTP clients declare no deadline. They reveal it when they leave, but by then a surge has
 * opened thousands of connections. So their flow is also shed once it is long and keeps growing.
 */
final class CallQueue {
  static final int TICK = 25;

  /** Callers with a shorter timeout queue separately, so they get no patient one rejected. */
  static final int PATIENT_TIMEOUT = 5_000;

  /** The longest wait, shortly before the server's own timeout. */
  private static final int MAX_WAIT = 8_000;

  /** The longest wait in any flow, while patient callers are rejected. */
  private static final int MAX_WAIT_WHILE_SHEDDING = 500;

  /** With more waiting calls, the longest flow is shed. */
  private static final int MAX_WAITING = 4_096;

  /** A caller that leaves earlier has reasons of its own. */
  private static final int MIN_TIMEOUT = 100;

  /** Fewer callers that leave say nothing about the timeout of the others. */
  private static final double MIN_LEAVING_SHARE = 0.2;

  static final long NO_TIMEOUT = Long.MAX_VALUE;

  /** A growing flow of calls without a deadline is shed once one has waited for this long. */
  private static final int LONG_WAIT = 1_000;

  /** A flow grows while it gains 5% within this time. */
  private static final int GROWTH_STEP = 200;

  /** A burst counts as growth for one step, so this must be longer. */
  private static final int MIN_GROWTH = 300;

  /** The calls of a pause arrive together, so growth is ignored for as long again, up to this. */
  private static final int MAX_CATCH_UP = 3_000;

  /** The shedding of a flow ends after this time without a rejection. */
  private static final int QUIET = 1_000;

  /** A flow may run this much weight beyond the limit, so it need not wait for others' calls. */
  private static final int RESERVED_WEIGHT = 4;

  /** The most calls of all flows that run beyond the limit. */
  private static final int MAX_RESERVED_CALLS = 16;

  enum State {
    WAITING,
    RUNNING,
    ENDED
  }

  private record FlowKey(String namespace, CallClass kind, boolean patient) {}

  /** A call, from its arrival to its end. */
  static final class Call {
    final CallClass kind;
    private final FlowKey key;
    private final long timeout;
    private final Consumer<State> afterWait;
    private State state = State.ENDED;
    private long number;
    private long arrivedAt;
    private long startedAt;
    private boolean reserved;

    /**
     * Describes a call.
     *
     * @param timeout the time until the caller's deadline
     * @param afterWait learns whether a waiting call runs or is rejected
     */
    Call(String namespace, CallClass kind, long timeout, Consumer<State> afterWait) {
      this.kind = kind;
      this.afterWait = afterWait;
      key = new FlowKey(namespace, kind, timeout >= PATIENT_TIMEOUT);
      this.timeout = timeout;
    }
  }

  private static final class Flow {
    final FlowKey key;
    final NavigableSet<Call> waiting = new TreeSet<>(Comparator.comparingLong(call -> call.number));
    int running;
    long rejectedAt;

    // The running and waiting weight at the last step of its growth, and the times of that growth.
    int peak;
    long peakAt;
    long growsSince;

    /** The share of the recent calls whose callers have left. */
    double leavingShare;

    /** Whether a caller has shown patience. Others then leave early because they were read late. */
    boolean waitsLong;

    /**
     * The timeout of the last caller that has left. It applies to all while the flow is shed. It
     * rises again, because the impatient callers may be gone.
     */
    long timeout = NO_TIMEOUT;

    Flow(FlowKey key) {
      this.key = key;
    }

    boolean hasTime() {
      return key.patient() && timeout == NO_TIMEOUT;
    }
  }

  private final Consumer<Runnable> decisions;
  private final ConcurrencyLimit limit = new ConcurrencyLimit();
  private final Map<FlowKey, Flow> flows = new HashMap<>();
  private final Set<Flow> shed = new HashSet<>();

  /** The flows with waiting calls. A flow is removed while its position changes. */
  private final NavigableSet<Flow> turns =
      new TreeSet<>(
          Comparator.<Flow>comparingInt(flow -> flow.running)
              .thenComparingLong(flow -> flow.waiting.first().number));

  private long now;
  private long caughtUpAt;
  private long arrivals;
  private int running;
  private int reservedCalls;
  private int waiting;
  private boolean limitReached;

  /** Creates a queue whose owner runs {@code decisions}, once the queue's method has returned. */
  CallQueue(Consumer<Runnable> decisions) {
    this.decisions = decisions;
  }

  /** Advances the time. A long silence may be a pause of the process, which ages no call. */
  void advance(long elapsed) {
    now += Math.min(elapsed, 4 * TICK);
    caughtUpAt = elapsed > LONG_WAIT ? now + Math.min(elapsed, MAX_CATCH_UP) : caughtUpAt;
  }

  /** Starts, queues or rejects a call. */
  State add(Call call) {
    Flow flow = flowOf(call);
    call.number = arrivals++;
    call.arrivedAt = now;
    limitReached |= running >= limit.value();
    if (running < limit.value()) {
      start(flow, call);
    } else if (flow.waiting.isEmpty()
        && flow.running < RESERVED_WEIGHT
        && reservedCalls < MAX_RESERVED_CALLS) {
      call.reserved = true;
      reservedCalls++;
      start(flow, call);
    } else if (isFull(flow)) {
      flow.rejectedAt = now;
    } else {
      call.state = State.WAITING;
      flow.waiting.add(call);
      waiting++;
      turns.add(flow);
    }
    return call.state;
  }

  private boolean isFull(Flow flow) {
    return shed.contains(flow) && flow.waiting.size() >= maxWaiting(flow);
  }

  /** Ends a call that has its response, or whose caller has left. Repeated calls do nothing. */
  void end(Call call, boolean left) {
    Flow flow = flowOf(call);
    long age = now - call.arrivedAt;
    boolean timedOut = left && age >= MIN_TIMEOUT;
    flow.leavingShare += ((timedOut ? 1 : 0) - flow.leavingShare) / 64;
    flow.waitsLong |= age >= LONG_WAIT;
    if (timedOut && flow.leavingShare > MIN_LEAVING_SHARE && !flow.waitsLong) {
      flow.timeout = age;
    } else if (!shed.contains(flow) || flow.waitsLong) {
      flow.timeout = NO_TIMEOUT;
    }
    if (call.state == State.RUNNING) {
      if (needsTicks()) {
        limit.ended(now - call.startedAt, Math.min(call.timeout, flow.timeout));
      }
      reservedCalls -= call.reserved ? 1 : 0;
      changeRunning(flow, -call.kind.weight);
      if (timedOut && call.startedAt - call.arrivedAt >= age / 2) {
        shedIfTypical(flow, call);
      }
      startWaiting();
    } else if (call.state == State.WAITING) {
      dequeue(flow, call);
      if (timedOut) {
        shedIfTypical(flow, call);
      }
    }
    call.state = State.ENDED;
    removeIfUnused(flow);
  }

  /**
   * Adapts the limit, and rejects the calls that have waited too long.
   *
   * @param taskDelay see {@link ConcurrencyLimit#tick}
   * @param yields the same
   * @param unread the calls that have arrived, but that the transport has not read yet
   */
  void tick(long taskDelay, boolean yields, int unread) {
    limit.tick(taskDelay, yields, running, limitReached || waiting > 0);
    limitReached = false;
    if (waiting + unread > MAX_WAITING && !turns.isEmpty()) {
      shed(Collections.max(turns, Comparator.comparingInt(flow -> flow.waiting.size())));
    }
    int maxWait =
        shed.stream().anyMatch(flow -> flow.key.patient()) ? MAX_WAIT_WHILE_SHEDDING : MAX_WAIT;
    for (Flow flow : List.copyOf(turns)) {
      shedIfGrowing(flow, unread, taskDelay);
      while (!flow.waiting.isEmpty() && isLate(flow.waiting.first(), maxWait)) {
        Call late = flow.waiting.first();
        rejectOldest(flow);
        shedIfTypical(flow, late);
      }
    }
    startWaiting();
    for (Flow flow : List.copyOf(shed)) {
      flow.timeout += flow.timeout == NO_TIMEOUT ? 0 : TICK / 8;
      if (now - flow.rejectedAt >= QUIET) {
        shed.remove(flow);
        removeIfUnused(flow);
      }
    }
  }

  /** Whether ticks can change anything. Without load, a server then needs no timer. */
  boolean needsTicks() {
    return running >= ConcurrencyLimit.MIN || !shed.isEmpty();
  }

  boolean isShedding() {
    return !shed.isEmpty();
  }

  int waiting() {
    return waiting;
  }

  int limit() {
    return limit.value();
  }

  private Flow flowOf(Call call) {
    return flows.computeIfAbsent(call.key, Flow::new);
  }

  private boolean isLate(Call call, int maxWait) {
    long spare = call.timeout - 2 * ConcurrencyLimit.targetOf(call.timeout);
    return now - call.arrivedAt >= Math.min(spare, maxWait);
  }

  /**
   * The shed flows share a short queue, which refills the limit when calls end together. Patient
   * callers can wait half as long as a call runs, so fewer slots stay empty for them.
   */
  private int maxWaiting(Flow flow) {
    int weight = limit.value() / (flow.hasTime() ? 2 : 8);
    return Math.max(1, weight / shed.size() / flow.key.kind().weight);
  }

  private void shedIfGrowing(Flow flow, int unread, long taskDelay) {
    int size = flow.running + (flow.waiting.size() + unread) * flow.key.kind().weight;
    if (now - flow.peakAt > GROWTH_STEP || now < caughtUpAt) {
      flow.growsSince = now;
    } else if (size - flow.peak <= flow.peak / 20) {
      return;
    }
    flow.peak = size;
    flow.peakAt = now;
    Call oldest = flow.waiting.first();
    // A call also waits for its event loop, before it arrives here and after it leaves.
    long waited = now - oldest.arrivedAt + Math.min(taskDelay, LONG_WAIT / 2);
    if (oldest.timeout == NO_TIMEOUT
        && waited >= LONG_WAIT
        && now - flow.growsSince >= MIN_GROWTH) {
      shed(flow);
    }
  }

  /** One very short deadline says nothing about the calls that have time to spare. */
  private void shedIfTypical(Flow flow, Call late) {
    if (flow.waiting.isEmpty() || late.timeout >= flow.waiting.last().timeout / 4) {
      shed(flow);
    }
  }

  private void shed(Flow flow) {
    shed.add(flow);
    flow.rejectedAt = now;
    while (flow.waiting.size() > maxWaiting(flow)) {
      rejectOldest(flow);
    }
  }

  private void startWaiting() {
    while (running < limit.value() && !turns.isEmpty()) {
      Flow flow = turns.first();
      Call next =
          shed.contains(flow) && !flow.hasTime() ? flow.waiting.last() : flow.waiting.first();
      dequeue(flow, next);
      start(flow, next);
      decisions.accept(() -> next.afterWait.accept(State.RUNNING));
    }
  }

  private void start(Flow flow, Call call) {
    call.state = State.RUNNING;
    call.startedAt = now;
    changeRunning(flow, call.kind.weight);
  }

  private void rejectOldest(Flow flow) {
    Call oldest = flow.waiting.first();
    dequeue(flow, oldest);
    oldest.state = State.ENDED;
    decisions.accept(() -> oldest.afterWait.accept(State.ENDED));
  }

  private void dequeue(Flow flow, Call call) {
    turns.remove(flow);
    flow.waiting.remove(call);
    waiting--;
    if (!flow.waiting.isEmpty()) {
      turns.add(flow);
    }
  }

  private void changeRunning(Flow flow, int weight) {
    boolean waits = !flow.waiting.isEmpty() && turns.remove(flow);
    flow.running += weight;
    running += weight;
    if (waits) {
      turns.add(flow);
    }
  }

  private void removeIfUnused(Flow flow) {
    if (flow.running == 0 && flow.waiting.isEmpty() && !shed.contains(flow)) {
      flows.remove(flow.key, flow);
    }
  }
}
