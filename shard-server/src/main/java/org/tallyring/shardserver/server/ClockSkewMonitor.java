package org.tallyring.shardserver.server;

import static org.tallyring.shardserver.peer.Calls.toFuture;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
import org.tallyring.shardserver.coordination.Suspicions;
import org.tallyring.shardserver.peer.PeerChannels;

/**
 * Measures this shard's clock skew against the other shards. Skew matters because an owner's clock
 * timestamps increments without an event time, and decides which event times are rejected as being
 * in the future.
 *
 * <p>The skew is the median of the offsets, so only the shard with the wrong clock reports it. With
 * an even number of clocks, the controller's counts twice. Thread-safe.
 */
final class ClockSkewMonitor {

  private static final Logger log = LoggerFactory.getLogger(ClockSkewMonitor.class);

  /** The skew at which an operator should act. */
  static final Duration WARNING = Duration.ofSeconds(1);

  /** The skew at which the shard may own no ranges. */
  static final Duration MAX_SKEW = Duration.ofMinutes(1);

  private static final long PERIOD_SECONDS = 10;

  /** The measurement error is at most half of this. */
  private static final long PROBE_TIMEOUT_MILLIS = 1_000;

  /** The first probes may time out in a process that has just started, or on a busy machine. */
  private static final int ATTEMPTS_AT_START = 5;

  /**
   * The result of probing the other shards.
   *
   * @param error how far this clock is ahead of theirs
   * @param isKnown whether any shard responded, or there are no others
   * @param allAgree whether all responded, with an offset below half of {@link #WARNING}
   */
  private record Comparison(Duration error, boolean isKnown, boolean allAgree) {}

  private final String shardId;
  private final ClusterWatch watch;
  private final PeerChannels peers;
  private final InstantSource clock;
  private final Runnable onLimitExceeded;
  private volatile Duration error = Duration.ZERO;
  private volatile Set<String> neighbours = Set.of();

  /**
   * Measures nothing until it is checked or started.
   *
   * @param onLimitExceeded called each time the skew rises to {@link #MAX_SKEW}
   */
  ClockSkewMonitor(
      String shardId,
      ClusterWatch watch,
      PeerChannels peers,
      InstantSource clock,
      Runnable onLimitExceeded) {
    this.shardId = shardId;
    this.watch = watch;
    this.peers = peers;
    this.clock = clock;
    this.onLimitExceeded = onLimitExceeded;
  }

  /** How far this clock was ahead at the last measurement; negative if behind. */
  Duration error() {
    return error;
  }

  Optional<String> warning() {
    return isSkewed() ? Optional.of("the clock is " + describe(error)) : Optional.empty();
  }

  boolean isSkewed() {
    return error.abs().compareTo(WARNING) >= 0;
  }

  /**
   * Measures the skew before the shard joins. Blocks for a bounded number of attempts.
   *
   * @throws IllegalStateException if the skew is too large for the shard to own ranges
   */
  void requireSynchronized() {
    Comparison comparison = compare().join();
    for (int i = 1; i < ATTEMPTS_AT_START && !comparison.isKnown; i++) {
      comparison = compare().join();
    }
    Duration skew = comparison.error;
    if (skew.abs().compareTo(MAX_SKEW) >= 0) {
      throw new IllegalStateException(
          ("the clock is %s; the limit is %d s. Synchronize"
                  + " the clock, then start the shard again")
              .formatted(describe(skew), MAX_SKEW.toSeconds()));
    }
    update(skew);
  }

  /** Sets the shards in this process, which share its clock and need no probe. */
  void setColocated(Collection<String> shardIds) {
    neighbours = Set.copyOf(shardIds);
  }

  /** Starts periodic measurements. */
  void start(ScheduledExecutorService scheduler) {
    scheduler.scheduleWithFixedDelay(
        () -> compare().thenAccept(comparison -> update(comparison.error)),
        PERIOD_SECONDS,
        PERIOD_SECONDS,
        TimeUnit.SECONDS);
  }

  private synchronized void update(Duration skew) {
    boolean wasSkewed = isSkewed();
    boolean wasOverLimit = error.abs().compareTo(MAX_SKEW) >= 0;
    error = skew;
    if (!wasOverLimit && skew.abs().compareTo(MAX_SKEW) >= 0) {
      log.error(
          "{}: the clock is {}; draining its ranges."
              + " Synchronize the clock, then restart the shard",
          shardId,
          describe(skew));
      onLimitExceeded.run();
    } else if (!wasSkewed && isSkewed()) {
      log.warn("{}: the clock is {}. Synchronize the clock", shardId, describe(skew));
    } else if (wasSkewed && !isSkewed()) {
      log.info("{}: the clock is synchronized again", shardId);
    }
  }

  private static String describe(Duration error) {
    return "%.1f s %s the other shards"
        .formatted(error.abs().toMillis() / 1000.0, error.isNegative() ? "behind" : "ahead of");
  }

  /** Probes the monitored shards, and all shards only if one of those does not agree. */
  private CompletableFuture<Comparison> compare() {
    ClusterView view = watch.view();
    List<Member> sample = Suspicions.monitoredBy(shardId, view.members());
    Collection<Member> all = view.members().values();
    return sample.isEmpty() || sample.size() == all.size() - 1
        ? compare(view, all)
        : compare(view, sample)
            .thenCompose(
                first ->
                    first.allAgree ? CompletableFuture.completedFuture(first) : compare(view, all));
  }

  /** Ignores the shards that do not respond. */
  private CompletableFuture<Comparison> compare(ClusterView view, Collection<Member> members) {
    Map<String, Long> ahead = new ConcurrentHashMap<>();
    List<CompletableFuture<Long>> probes = new ArrayList<>();
    for (Member member : members) {
      if (!member.getId().equals(shardId)) {
        probes.add(
            aheadOf(member)
                .whenComplete(
                    (millis, failure) -> {
                      if (failure == null) {
                        ahead.put(member.getId(), millis);
                      }
                    }));
      }
    }
    return CompletableFuture.allOf(probes.toArray(CompletableFuture[]::new))
        .handle(
            (done, anyFailure) ->
                new Comparison(
                    Duration.ofMillis(
                        median(ahead.getOrDefault(view.controller(), 0L), ahead.values())),
                    probes.isEmpty() || !ahead.isEmpty(),
                    anyFailure == null
                        && ahead.values().stream()
                            .allMatch(millis -> Math.abs(millis) < WARNING.toMillis() / 2)));
  }

  private CompletableFuture<Long> aheadOf(Member member) {
    if (neighbours.contains(member.getId())) {
      return CompletableFuture.completedFuture(0L);
    }
    long sentAt = clock.millis();
    return toFuture(
            peers
                .ranges(member.getAddress())
                .withDeadlineAfter(PROBE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .tellTime(TellTimeRequest.getDefaultInstance()))
        .thenApply(response -> ahead(sentAt, response.getNowMillis(), clock.millis()));
  }

  /**
   * How far this clock is ahead of a peer's, assuming a symmetric round trip.
   *
   * @throws IllegalStateException if the round trip is negative or exceeds the probe timeout, which
   *     means that the process was paused or its clock was set
   */
  static long ahead(long sentAt, long theirs, long receivedAt) {
    long roundTrip = receivedAt - sentAt;
    if (roundTrip < 0 || roundTrip > PROBE_TIMEOUT_MILLIS) {
      throw new IllegalStateException(
          "clock probe round trip: "
              + roundTrip
              + " ms (expected: 0-"
              + PROBE_TIMEOUT_MILLIS
              + ")");
    }
    return sentAt + roundTrip / 2 - theirs;
  }

  /**
   * The median offset of this clock from all clocks, including itself.
   *
   * @param ofController the offset from the controller's clock; 0 if this shard is the controller
   * @param ofOthers the offsets from all other clocks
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
