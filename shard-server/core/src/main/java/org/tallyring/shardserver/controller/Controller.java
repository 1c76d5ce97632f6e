package org.tallyring.shardserver.controller;

import io.grpc.Status.Code;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.controller.Rebalancer.Rebalancing;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.topology.planning.AssignmentPlan;
import org.tallyring.topology.planning.AssignmentPlanner;
import org.tallyring.topology.planning.Move;
import org.tallyring.topology.planning.RangeLoads;
import org.tallyring.transport.call.Tasks;

/**
 * Assigns ranges to shards. Every shard runs a controller, but only the elected one acts.
 * Thread-safe.
 *
 * <p>This is a thin shell around {@link AssignmentPlanner}. Each cluster change triggers one round:
 *
 * <ol>
 *   <li>Take the latest view. Stop unless this process is the leader and its session is connected.
 *   <li>Stop if the grace period requires waiting for a shard (see below).
 *   <li>Plan, and select the moves that may start now: all ranges without a live owner, plus moves
 *       between live shards up to the concurrency limit. Stop if there are none, which is the usual
 *       case.
 *   <li>Compare-and-set the assignment. On success, run another round to pick up concurrent
 *       changes.
 *   <li>On a conflict or a lost response, read the assignment, bypassing the cache, and run another
 *       round.
 * </ol>
 *
 * <p>No plan is carried between rounds. Moves in progress follow from the range records, drain
 * requests are stored with the assignment, and the next round recomputes the remaining moves. A
 * successor can therefore continue wherever a controller dies.
 *
 * <p>Split brain is harmless. Only one compare-and-set per version succeeds, and the assignment is
 * only the desired state: range records and journals enforce ownership.
 *
 * <p><b>Grace period.</b> A shard that is missing shortly after this process started may be
 * starting too, and moving every range to the first shard and back would cost more than waiting. So
 * during the grace period nothing is planned while a current owner is missing or, in a new cluster,
 * while fewer shards than expected are live. The period restarts after a lost session, because the
 * same outage may have disconnected other shards. Outside it, a missing shard is evicted
 * immediately and in one pass: its failure timeout was its grace period.
 */
public final class Controller implements Rebalancer, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Controller.class);

  private static final long RETRY_MILLIS = 500;

  /**
   * How often the grace period repeats while most owners are missing. Restarting nodes restore
   * ZooKeeper's quorum well before their shards register.
   */
  private static final int GRACE_EXTENSIONS = 3;

  /** Interval between load measurements. */
  private static final long MEASURE_MILLIS = 10_000;

  private final String shardId;
  private final Coordination coordination;
  private final ControllerSettings settings;
  private final LoadSource loads;
  private final ShardProbation probation;
  private final InstantSource clock;
  private final ScheduledExecutorService executor;

  private boolean closed;
  private boolean leading;
  private boolean graceOver;
  private boolean lackedMostOwners;
  private boolean probationCheckScheduled;

  /** Allows only one restart, because a shard in a crash loop would prevent every failover. */
  private boolean graceRestarted;

  /** Identifies the current grace period, so that timers of earlier ones are ignored. */
  private int graceGeneration;

  /** A compare-and-set or read is in flight; its completion starts another round. */
  private boolean busy;

  /** The store's last response, which is briefly newer than the view after each write. */
  private @Nullable Versioned<AssignmentTarget> stored;

  /** The last input if it needed no move. Most views differ from it only in a namespace. */
  private @Nullable PlanningInput settled;

  /**
   * Does nothing before {@link #start}.
   *
   * @param shardId the shard that runs this controller
   * @param clock timestamps decisions
   * @param executor runs rounds and timers; the controller never blocks it
   */
  public Controller(
      String shardId,
      Coordination coordination,
      ControllerSettings settings,
      LoadSource loads,
      ShardProbation probation,
      InstantSource clock,
      ScheduledExecutorService executor) {
    this.shardId = shardId;
    this.coordination = coordination;
    this.settings = settings;
    this.loads = loads;
    this.probation = probation;
    this.clock = clock;
    this.executor = executor;
  }

  /** Starts the grace period and joins the election. Call once. */
  public void start() {
    beginGrace();
    run(this::measure, MEASURE_MILLIS);
    coordination.listenToSession(state -> run(() -> onSession(state), 0));
    coordination.watch().listen(view -> run(this::round, 0));
    coordination.election().campaign(shardId, elected -> run(() -> onElection(elected), 0));
  }

  /** Stops planning. The candidacy ends only when the coordination is closed. */
  @Override
  public synchronized void close() {
    closed = true;
  }

  private synchronized void beginGrace() {
    graceOver = false;
    int generation = ++graceGeneration;
    run(() -> endGrace(generation, GRACE_EXTENSIONS), settings.rejoinGrace().toMillis());
  }

  private synchronized void endGrace(int generation, int extensions) {
    if (generation != graceGeneration) {
      return;
    }
    if (extensions > 0 && !closed && planningInput().lacksMostOwners()) {
      run(() -> endGrace(generation, extensions - 1), settings.rejoinGrace().toMillis());
    } else {
      graceOver = true;
      graceRestarted = false;

      round();
    }
  }

  private synchronized void onSession(SessionState state) {
    switch (state) {
      case CONNECTED -> {
        if (!graceOver) {
          beginGrace();
        }
        round();
      }
      case SUSPENDED ->
          log.debug("Disconnected from ZooKeeper; planning is paused until reconnected.");
      case LOST -> {
        probation.sessionLost(shardId);
        // Hold the grace period open until it restarts: a view that arrives on reconnection must
        // fall within it.
        graceOver = false;
        graceGeneration++;
      }
    }
  }

  private synchronized void onElection(boolean elected) {
    leading = elected;
    log.info(elected ? "{} is the controller now." : "{} is no longer the controller.", shardId);
    stored = null;
    round();
  }

  /**
   * Whether this controller may plan now: it is the connected leader, is idle and need not wait.
   */
  private boolean canPlan() {
    return !closed
        && !busy
        && leads()
        && coordination.sessionState() == SessionState.CONNECTED
        && !mustWait(planningInput());
  }

  /** A suspected leader keeps its place in the election, so the next candidate stands in for it. */
  private boolean leads() {
    ClusterView view = coordination.watch().view();
    return view.suspected().isEmpty() ? leading : view.controller().equals(shardId);
  }

  /** Gives the last of the shards that restart together a full period after the majority. */
  private void restartGraceWithMajority() {
    boolean lacked = lackedMostOwners;
    lackedMostOwners = !graceOver && planningInput().lacksMostOwners();
    if (lacked && !lackedMostOwners && !graceOver && !graceRestarted) {
      graceRestarted = true;
      beginGrace();
    }
  }

  private synchronized void round() {
    followProbation();
    restartGraceWithMajority();

    if (!canPlan()) {
      return;
    }
    PlanningInput input = planningInput();
    if (settled != null && input.hasSamePlanAs(settled)) {
      return;
    }
    AssignmentPlan plan = input.plan();
    settled = plan.moves().isEmpty() ? input : null;
    AssignmentPlan step = plan.step(input.moving(), settings.movesAtOnce());
    if (!step.moves().isEmpty()) {
      write(input, step, plan.moves().size() - step.moves().size());
    }
  }

  /** A probation ends without a change of the cluster, so rounds repeat until then. */
  private void followProbation() {
    if (!onProbation().isEmpty() && !probationCheckScheduled && !closed) {
      probationCheckScheduled = true;
      run(this::checkProbation, RETRY_MILLIS);
    }
  }

  private synchronized void checkProbation() {
    probationCheckScheduled = false;
    round();
  }

  /** The live shards that get no ranges for now, each with its number of recent failures. */
  public synchronized Map<String, Integer> onProbation() {
    return probation.follow(latestView());
  }

  private PlanningInput planningInput() {
    ClusterView view = latestView();
    return PlanningInput.of(view, probation.follow(view).keySet());
  }

  private ClusterView latestView() {
    ClusterView view = coordination.watch().view();
    Versioned<AssignmentTarget> known = stored;
    return known != null && known.version() > view.assignment().version()
        ? view.withAssignment(known)
        : view;
  }

  private boolean mustWait(PlanningInput input) {
    if (input.shards().isEmpty()) {
      return true;
    }
    if (graceOver) {
      return false;
    }
    return input.current().load().isEmpty()
        ? input.shards().size() < settings.expectedMembers()
        : input.hasMissingOwner();
  }

  /** Measures loads periodically while no range is moving, to spread heavy ranges. */
  private synchronized void measure() {
    if (closed) {
      return;
    }
    run(this::measure, MEASURE_MILLIS);
    if (canPlan() && isStable(planningInput())) {
      loads
          .measure()
          .whenComplete((measured, failure) -> run(() -> measured(measured, failure), 0));
    }
  }

  private synchronized void measured(
      @Nullable Optional<RangeLoads> measured, @Nullable Throwable failure) {
    if (measured == null) {
      log.info("Cannot collect the range loads: {}", String.valueOf(failure));
    } else if (canPlan()) {
      PlanningInput input = planningInput();
      AssignmentPlan plan = spread(input, measured, AssignmentPlanner.TOLERANCE_PERCENT);
      if (!plan.moves().isEmpty()) {
        write(input, plan, 0);
      }
    }
  }

  /** Loads are usable only while no range is moving, because moving ranges are not measured. */
  private static boolean isStable(PlanningInput input) {
    return input.moving().isEmpty() && input.plan().moves().isEmpty();
  }

  private AssignmentPlan spread(
      PlanningInput input, Optional<RangeLoads> measured, int tolerancePercent) {
    return measured.isEmpty() || !isStable(input)
        ? new AssignmentPlan(input.current(), List.of())
        : AssignmentPlanner.spread(
            input.shards(),
            input.draining(),
            input.current(),
            measured.get(),
            tolerancePercent,
            settings.movesAtOnce());
  }

  @Override
  public CompletableFuture<Rebalancing> rebalance(boolean dryRun) {
    CompletableFuture<Rebalancing> result = new CompletableFuture<>();
    loads
        .measure()
        .exceptionally(failure -> Optional.empty())
        .thenAccept(measured ->
            run(
                () ->
                    Tasks.run(
                        () -> rebalance(measured, dryRun, result), result::completeExceptionally),
                0));
    return result;
  }

  private synchronized void rebalance(
      Optional<RangeLoads> measured, boolean dryRun, CompletableFuture<Rebalancing> result) {
    if (!canPlan()) {
      result.completeExceptionally(notReadyError());
      return;
    }
    PlanningInput input = planningInput();
    boolean byLoad = measured.isPresent() && isStable(input);
    AssignmentPlan plan =
        byLoad
            ? spread(input, measured, AssignmentPlanner.TOLERANCE_PERCENT_WHEN_ASKED)
            : input.plan();
    AssignmentPlan step = dryRun ? plan : plan.step(input.moving(), settings.movesAtOnce());
    CompletableFuture<?> stored =
        dryRun || step.moves().isEmpty()
            ? CompletableFuture.completedFuture(null)
            : write(input, step, plan.moves().size() - step.moves().size());
    stored.whenComplete((done, failure) -> {
      if (failure == null) {
        List<Decision> decisions = input.view().assignment().value().getDecisionsList();
        result.complete(new Rebalancing(step, input.moving().size(), byLoad, decisions));
      } else {
        result.completeExceptionally(notReadyError());
      }
    });
  }

  private RuntimeException notReadyError() {
    return Errors.retryable(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        "shard " + shardId + " is not the controller, or is busy with another plan. Retry",
        Duration.ofMillis(RETRY_MILLIS));
  }

  /** Stores a step of a plan. If the future fails, the write may or may not have been applied. */
  private CompletableFuture<Versioned<AssignmentTarget>> write(
      PlanningInput input, AssignmentPlan step, int remainingMoves) {
    int expectedVersion = input.view().assignment().version();
    String reason =
        step.sentence() + (remainingMoves == 0 ? "" : "; " + remainingMoves + " more will follow");
    log.info("Plan on assignment version {}: {}.", expectedVersion, reason);
    for (Move move : step.moves()) {
      log.debug("{}", move.sentence());
    }
    AssignmentTarget decided = input.decided(step, reason, shardId, clock.millis());
    busy = true;
    return coordination
        .assignment()
        .compareAndSet(expectedVersion, decided)
        .whenComplete((written, failure) -> run(() -> written(written, failure), 0));
  }

  private synchronized void written(
      @Nullable Versioned<AssignmentTarget> written, @Nullable Throwable failure) {
    if (failure == null) {
      settle(written);
      return;
    }
    if (isConflict(failure)) {
      log.info("The assignment was modified concurrently; replanning.");
    } else {
      log.warn("The assignment write is in doubt; reading the assignment back.", failure);
    }
    read();
  }

  private void read() {
    coordination
        .assignment()
        .read()
        .whenComplete((found, failure) -> run(() -> found(found, failure), 0));
  }

  private synchronized void found(
      @Nullable Versioned<AssignmentTarget> found, @Nullable Throwable failure) {
    if (failure == null) {
      settle(found);
    } else if (!closed) {
      log.warn("Cannot read the assignment; retrying in {} ms.", RETRY_MILLIS, failure);
      run(this::read, RETRY_MILLIS);
    }
  }

  private void settle(@Nullable Versioned<AssignmentTarget> known) {
    stored = known;
    busy = false;
    round();
  }

  private static boolean isConflict(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof ConflictException;
  }

  private void run(Runnable task, long delayMillis) {
    try {
      if (delayMillis == 0) {
        executor.execute(task);
      } else {
        executor.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
      }
    } catch (RejectedExecutionException e) {
      log.debug("The controller's executor has shut down; planning has stopped.");
    }
  }
}
