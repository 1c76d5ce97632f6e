package org.tallyring.shardserver.shard;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.JournalTimes;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.shardserver.clock.RangeTime;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.engine.time.JournalTime;
import org.tallyring.shardserver.ownership.term.RangeHandle;

/**
 * Gives a shard's clock its first reference, and reports what is wrong with its time. Thread-safe.
 */
public final class ClockMonitor {

  private static final Logger log = LoggerFactory.getLogger(ClockMonitor.class);

  private final String shardId;
  private final ShardClock clock;
  private boolean witnessed;
  private List<String> logged = List.of();

  ClockMonitor(String shardId, ShardClock clock) {
    this.shardId = shardId;
    this.clock = clock;
  }

  /**
   * Confirms the start of the oldest journal segment, because the first range to open may be empty
   * and have no time. A newer segment may have been started under a wrong clock.
   */
  synchronized void follow(ClusterView view) {
    if (!witnessed) {
      OptionalLong oldest =
          view.ranges().stream()
              .flatMap(range -> range.getSegmentsList().stream())
              .mapToLong(JournalSegment::getBegunAtMillis)
              .filter(millis -> millis > 0)
              .min();
      oldest.ifPresent(clock::witness);
      witnessed = oldest.isPresent();
    }
  }

  /** Adds the problems of the clock, and the times of some ranges, to a shard's own status. */
  public void report(Collection<RangeHandle> ranges, GetStatusResponse.Builder status) {
    long now = clock.millis();
    JournalTimes.Builder times = status.addAllProblems(problems()).getJournalTimesBuilder();
    for (RangeHandle range : ranges) {
      RangeTime time = range.time();
      if (time.millis() - now > ShardClock.TOLERATED_MILLIS) {
        times
            .setRangesAhead(times.getRangesAhead() + 1)
            .setAheadMillis(Math.max(times.getAheadMillis(), time.millis() - now));
      }
      if (now - time.returnedToMillis() < JournalTime.REPORTED_MILLIS) {
        times.setMisdatedIncrements(times.getMisdatedIncrements() + time.misdatedIncrements());
      }
    }
  }

  private List<StatusProblem> problems() {
    List<StatusProblem> problems = new ArrayList<>();
    long ignored = clock.ignoredMillis();
    long error = clock.errorMillis();
    long jump = clock.jumpMillis();
    if (ignored > 0) {
      problems.add(
          Problem.CLOCK_STEPPED_BACK.of(
              "the clock has stepped back by "
                  + Problem.duration(ignored)
                  + ", and the server's time does not follow"));
    } else if (clock.isSkewed()) {
      problems.add(
          Problem.CLOCK_SKEW.of(
              "the clock is %s %s the other shards"
                  .formatted(
                      Problem.duration(Math.abs(error)), error < 0 ? "behind" : "ahead of")));
    }
    if (jump > 0) {
      problems.add(
          Problem.CLOCK_JUMPED.of(
              "the clock has jumped ahead by "
                  + Problem.duration(jump)
                  + ", and increments count at the new time"));
    }
    return problems;
  }

  synchronized void logChanges() {
    List<StatusProblem> problems = problems();
    problems.stream()
        .filter(problem -> !logged.contains(problem.getCode()))
        .forEach(
            problem -> log.warn("{}: {}. {}", shardId, problem.getMessage(), problem.getRemedy()));
    if (problems.isEmpty() && !logged.isEmpty()) {
      log.info("{}: the clock is trusted again", shardId);
    }
    logged = problems.stream().map(StatusProblem::getCode).toList();
  }
}
