package org.tallyring.shardserver.server;

import static org.tallyring.shardserver.grpc.peer.Calls.toFuture;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.grpc.peer.PeerChannels;

/**
 * Compares this shard's clock with those of the others. An owner's clock says when increments came:
 * it dates those without an event time, and what lies ahead of it is refused.
 *
 * <p>The error is the median of the differences, so that a shard which is wrong finds that out and
 * the others do not. With an even number of clocks the controller's counts twice. Thread-safe.
 */
final class ClockSkewMonitor {

  private static final Logger log = LoggerFactory.getLogger(ClockSkewMonitor.class);

  /** From here on somebody should do something about it. */
  static final Duration WARNING = Duration.ofSeconds(1);

  /** From here on the shard owns no ranges. */
  static final Duration REFUSAL = Duration.ofMinutes(1);

  private static final long PERIOD_SECONDS = 10;

  /** Half of this, at most, is the error of a comparison. */
  private static final long PATIENCE_MILLIS = 1_000;

  /** A process that has just started, or whose machine is busy, may miss the first answers. */
  private static final int ATTEMPTS_AT_START = 5;

  /**
   * What came of asking the others.
   *
   * @param error by how much the clock is ahead of them
   * @param isKnown whether anybody answered, or nobody was there
   */
  private record Comparison(Duration error, boolean isKnown) {}

  private final String shardId;
  private final ClusterWatch watch;
  private final PeerChannels peers;
  private final InstantSource clock;
  private final Runnable whenRefused;
  private volatile Duration error = Duration.ZERO;
  private volatile Set<String> neighbours = Set.of();

  /**
   * Compares nothing yet.
   *
   * @param whenRefused called once the error reaches {@link #REFUSAL}, and each time that it does
   *     so again
   */
  ClockSkewMonitor(
      String shardId,
      ClusterWatch watch,
      PeerChannels peers,
      InstantSource clock,
      Runnable whenRefused) {
    this.shardId = shardId;
    this.watch = watch;
    this.peers = peers;
    this.clock = clock;
    this.whenRefused = whenRefused;
  }

  /** By how much the clock was ahead of the others at the last comparison; negative if behind. */
  Duration error() {
    return error;
  }

  boolean isWrong() {
    return error.abs().compareTo(WARNING) >= 0;
  }

  /**
   * Compares before the shard is a member. Waits for the others, but not for long.
   *
   * @throws IllegalStateException if the clock is so wrong that the shard could own nothing
   */
  void requireRight() {
    Comparison comparison = compare().join();
    for (int i = 1; i < ATTEMPTS_AT_START && !comparison.isKnown; i++) {
      comparison = compare().join();
    }
    Duration found = comparison.error;
    if (found.abs().compareTo(REFUSAL) >= 0) {
      throw new IllegalStateException(
          ("the clock is %s; the limit is %d s. Synchronize"
                  + " the clock, then start the shard again")
              .formatted(describe(found), REFUSAL.toSeconds()));
    }
    take(found);
  }

  /** These shards are of this process and have its clock: nobody needs to ask them. */
  void meet(Collection<String> shardIds) {
    neighbours = Set.copyOf(shardIds);
  }

  /** Compares from now on. */
  void start(ScheduledExecutorService scheduler) {
    scheduler.scheduleWithFixedDelay(
        () -> compare().thenAccept(comparison -> take(comparison.error)),
        PERIOD_SECONDS,
        PERIOD_SECONDS,
        TimeUnit.SECONDS);
  }

  private synchronized void take(Duration found) {
    boolean wasWrong = isWrong();
    boolean wasRefused = error.abs().compareTo(REFUSAL) >= 0;
    error = found;
    if (!wasRefused && found.abs().compareTo(REFUSAL) >= 0) {
      log.error(
          "{}: the clock is {}; draining its ranges."
              + " Synchronize the clock, then restart the shard",
          shardId,
          describe(found));
      whenRefused.run();
    } else if (!wasWrong && isWrong()) {
      log.warn("{}: the clock is {}. Synchronize the clock", shardId, describe(found));
    } else if (wasWrong && !isWrong()) {
      log.info("{}: the clock is synchronized again", shardId);
    }
  }

  private static String describe(Duration error) {
    return "%.1f s %s the other shards"
        .formatted(error.abs().toMillis() / 1000.0, error.isNegative() ? "behind" : "ahead of");
  }

  /** Asks all others; who does not answer does not count. */
  private CompletableFuture<Comparison> compare() {
    ClusterView view = watch.view();
    Map<String, Long> ahead = new ConcurrentHashMap<>();
    List<CompletableFuture<Long>> answers = new ArrayList<>();
    for (Member member : view.members().values()) {
      if (!member.getId().equals(shardId)) {
        answers.add(
            aheadOf(member)
                .whenComplete(
                    (millis, noAnswer) -> {
                      if (noAnswer == null) {
                        ahead.put(member.getId(), millis);
                      }
                    }));
      }
    }
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .handle(
            (done, someNoAnswer) ->
                new Comparison(
                    Duration.ofMillis(
                        median(ahead.getOrDefault(view.controller(), 0L), ahead.values())),
                    answers.isEmpty() || !ahead.isEmpty()));
  }

  private CompletableFuture<Long> aheadOf(Member member) {
    if (neighbours.contains(member.getId())) {
      return CompletableFuture.completedFuture(0L);
    }
    long askedAt = clock.millis();
    return toFuture(
            peers
                .ranges(member.getAddress())
                .withDeadlineAfter(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                .tellTime(TellTimeRequest.getDefaultInstance()))
        .thenApply(answer -> ahead(askedAt, answer.getNowMillis(), clock.millis()));
  }

  /**
   * How far our clock is ahead of one that was asked.
   *
   * @throws IllegalStateException if our own has moved by more than a call may take: the process or
   *     its machine stood still meanwhile, or somebody has set the clock, and it says nothing
   */
  static long ahead(long askedAt, long theirs, long answeredAt) {
    long took = answeredAt - askedAt;
    if (took < 0 || took > PATIENCE_MILLIS) {
      throw new IllegalStateException(
          "clock probe round trip: " + took + " ms (expected: 0-" + PATIENCE_MILLIS + ")");
    }
    return askedAt + took / 2 - theirs;
  }

  /**
   * The error by how far a clock is ahead of others.
   *
   * @param ofController how far it is ahead of the controller's; 0 if it is the controller's
   * @param ofOthers how far it is ahead of all but itself
   */
  static long median(long ofController, Collection<Long> ofOthers) {
    List<Long> clocks = new ArrayList<>(ofOthers);
    clocks.add(0L);
    if (clocks.size() % 2 == 0) {
      clocks.add(ofController);
    }
    return clocks.stream().sorted().skip(clocks.size() / 2).findFirst().orElse(0L);
  }
}
