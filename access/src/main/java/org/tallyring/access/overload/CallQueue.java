package org.tallyring.access.overload;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Decides which calls start, wait or are rejected. Pure, and not thread-safe.
 *
 * <p>Calls beyond the {@link ConcurrencyLimit} wait in one <em>flow</em> per namespace and {@link
 * CallClass}. The flow with the least running weight goes next, so only the heaviest flows wait.
 *
 * <p>A long queue is not yet an overload: a burst drains, and callers that wait for their responses
 * form a queue of constant length. An <em>episode</em> begins when the queue is old or large and
 * still growing, or when a caller leaves it. During an episode, a flow whose calls wait long is
 * <em>shed</em>: it keeps a short queue, and its other calls are rejected on arrival.
 *
 * <p>Time is counted in ticks of 25 ms, so a pause of the process ages no call.
 */
final class CallQueue<T> {
  /** A growing queue begins an episode once a call has waited for 1 s. */
  static final int GROWING_WAIT_TICKS = 40;

  /** It does so at once with more calls than this, so that 1,000 callers can still wait. */
  static final int SURGE_CALLS = 1_024;

  /** Any queue begins one after 8 s, shortly before the server's own timeout. */
  static final int MAX_WAIT_TICKS = 320;

  /** During an episode, a call is rejected after 500 ms. */
  static final int EPISODE_WAIT_TICKS = 20;

  /** A caller that leaves before 100 ms has reasons of its own. */
  static final int IMPATIENT_TICKS = 4;

  /** An episode, and the shedding of a flow, end after 1 s without a rejection. */
  static final int QUIET_TICKS = 40;

  /** A flow may run this much weight beyond the limit, so it need not wait for others' calls. */
  private static final int RESERVED_WEIGHT = 4;

  /** The most calls of all flows that run beyond the limit. */
  static final int MAX_RESERVED_CALLS = 16;

  private enum State {
    WAITING,
    RUNNING,
    ENDED
  }

  /** A call, from its arrival to its end. */
  static final class Call<T> {
    private final T value;
    private final Flow<T> flow;
    private final long number;
    private State state = State.WAITING;
    private long sinceTick;
    private boolean reserved;

    private Call(T value, Flow<T> flow, long number, long tick) {
      this.value = value;
      this.flow = flow;
      this.number = number;
      sinceTick = tick;
    }
  }

  private record FlowKey(String namespace, CallClass kind) {}

  private static final class Flow<T> {
    final FlowKey key;
    final int weight;
    final Set<Call<T>> waiting = new LinkedHashSet<>();
    int running;
    long rejectedTick;

    Flow(FlowKey key) {
      this.key = key;
      weight = key.kind().weight;
    }

    Call<T> oldest() {
      return waiting.iterator().next();
    }
  }

  private final Consumer<T> onStart;
  private final Consumer<T> onReject;
  private final ConcurrencyLimit limit = new ConcurrencyLimit();
  private final QueueGrowth growth = new QueueGrowth();
  private final Map<FlowKey, Flow<T>> flows = new HashMap<>();
  private final Set<Flow<T>> shed = new HashSet<>();

  /** The flows with waiting calls. A flow is removed while its position changes. */
  private final NavigableSet<Flow<T>> turns =
      new TreeSet<>(
          Comparator.<Flow<T>>comparingInt(flow -> flow.running)
              .thenComparingLong(flow -> flow.oldest().number));

  private long tick;
  private long arrivals;
  private int running;
  private int reservedCalls;
  private int waiting;
  private int runningCalls;
  private int surgeCalls = SURGE_CALLS;
  private boolean limitReached;

  /** The listeners must not call the queue. */
  CallQueue(Consumer<T> onStart, Consumer<T> onReject) {
    this.onStart = onStart;
    this.onReject = onReject;
  }

  /** Starts, queues or rejects a call. */
  Call<T> add(String namespace, CallClass kind, T value) {
    Flow<T> flow = flows.computeIfAbsent(new FlowKey(namespace, kind), Flow::new);
    Call<T> call = new Call<>(value, flow, arrivals++, tick);
    if (running < limit.value()) {
      start(call);
      return call;
    }
    limitReached = true;
    if (!shed.contains(flow)
        && flow.waiting.isEmpty()
        && flow.running < RESERVED_WEIGHT
        && reservedCalls < MAX_RESERVED_CALLS) {
      call.reserved = true;
      reservedCalls++;
      start(call);
    } else if (isFull(flow)) {
      reject(call);
    } else {
      flow.waiting.add(call);
      waiting++;
      turns.add(flow);
    }
    return call;
  }

  /** Rejects a call if {@link #add} would, and returns whether so. Otherwise changes nothing. */
  boolean tryReject(String namespace, CallClass kind) {
    Flow<T> flow = flows.get(new FlowKey(namespace, kind));
    if (flow == null || !isFull(flow)) {
      return false;
    }
    flow.rejectedTick = tick;
    return true;
  }

  /** Ends a call that has its response, or whose caller has left. Repeated calls do nothing. */
  void end(Call<T> call) {
    Flow<T> flow = call.flow;
    if (call.state == State.RUNNING) {
      limit.ended(tick - call.sinceTick);
      runningCalls--;
      reservedCalls -= call.reserved ? 1 : 0;
      changeRunning(flow, -flow.weight);
      startWaiting();
    } else if (call.state == State.WAITING) {
      dequeue(call);
      if (tick - call.sinceTick >= IMPATIENT_TICKS) {
        shed(flow);
      }
    }
    call.state = State.ENDED;
    removeIfUnused(flow);
  }

  /**
   * Advances the time.
   *
   * @param tasksQueued see {@link ConcurrencyLimit#tick}
   * @param yields the same
   * @param unread the calls that have arrived, but that the transport has not read yet
   */
  void tick(boolean tasksQueued, boolean yields, int unread) {
    tick++;
    limit.tick(tasksQueued, yields, running, limitReached || waiting > 0);
    limitReached = false;
    startWaiting();
    growth.add(waiting + unread);
    // Running calls may be waiting for a failover, so they count only towards the size.
    if (growth.isSustained()
        && runningCalls + waiting + unread > surgeCalls
        && shed.isEmpty()
        && !turns.isEmpty()) {
      shed(Collections.max(turns, Comparator.comparingInt(flow -> flow.waiting.size())));
    }
    int maxWait =
        !shed.isEmpty()
            ? EPISODE_WAIT_TICKS
            : growth.isSustained() ? GROWING_WAIT_TICKS : MAX_WAIT_TICKS;
    for (Flow<T> flow : List.copyOf(turns)) {
      while (!flow.waiting.isEmpty() && tick - flow.oldest().sinceTick >= maxWait) {
        rejectOldest(flow);
        shed(flow);
      }
    }
    for (Flow<T> flow : new ArrayList<>(shed)) {
      if (tick - flow.rejectedTick >= QUIET_TICKS) {
        shed.remove(flow);
        removeIfUnused(flow);
      }
    }
  }

  /** Whether ticks can change anything. Without load, a server then needs no timer. */
  boolean needsTicks() {
    return running >= ConcurrencyLimit.MIN || !shed.isEmpty() || !growth.isEmpty();
  }

  /** Disregards the growth of the queue so far. */
  void forgetGrowth() {
    growth.restart();
  }

  void setSurgeCalls(int calls) {
    surgeCalls = calls;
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

  private boolean isFull(Flow<T> flow) {
    return shed.contains(flow) && flow.waiting.size() >= maxWaiting(flow);
  }

  /** The shed flows share a queue that takes half as long as a running call. */
  private int maxWaiting(Flow<T> flow) {
    return Math.max(1, limit.value() / 2 / shed.size() / flow.weight);
  }

  private void shed(Flow<T> flow) {
    shed.add(flow);
    flow.rejectedTick = tick;
    while (flow.waiting.size() > maxWaiting(flow)) {
      rejectOldest(flow);
    }
  }

  private void startWaiting() {
    while (running < limit.value() && !turns.isEmpty()) {
      Call<T> next = turns.first().oldest();
      dequeue(next);
      start(next);
    }
  }

  private void start(Call<T> call) {
    call.state = State.RUNNING;
    runningCalls++;
    call.sinceTick = tick;
    changeRunning(call.flow, call.flow.weight);
    onStart.accept(call.value);
  }

  private void rejectOldest(Flow<T> flow) {
    Call<T> oldest = flow.oldest();
    dequeue(oldest);
    reject(oldest);
  }

  private void reject(Call<T> call) {
    call.state = State.ENDED;
    call.flow.rejectedTick = tick;
    onReject.accept(call.value);
  }

  private void dequeue(Call<T> call) {
    Flow<T> flow = call.flow;
    turns.remove(flow);
    flow.waiting.remove(call);
    waiting--;
    if (!flow.waiting.isEmpty()) {
      turns.add(flow);
    }
  }

  private void changeRunning(Flow<T> flow, int weight) {
    boolean waits = !flow.waiting.isEmpty() && turns.remove(flow);
    flow.running += weight;
    running += weight;
    if (waits) {
      turns.add(flow);
    }
  }

  private void removeIfUnused(Flow<T> flow) {
    if (flow.running == 0 && flow.waiting.isEmpty() && !shed.contains(flow)) {
      flows.remove(flow.key, flow);
    }
  }
}
