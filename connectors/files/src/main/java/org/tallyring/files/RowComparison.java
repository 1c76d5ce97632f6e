package org.tallyring.files;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.InputRow;
import org.tallyring.proto.internal.v1.RowDigest;

/**
 * Compares the new rows of a file with the digests of other imports. Rows with times are compared
 * by period. A file may have no times, or only one, so rows are also compared by their order. Not
 * thread-safe.
 */
final class RowComparison {

  /** The requests of a log are written when they end, so consecutive logs can overlap this long. */
  private static final long LOG_DISORDER_SECONDS = 60;

  /** The rows of another import. */
  private static final class Other {
    final List<RowDigest> digests;
    final LongSummaryStatistics seconds = new LongSummaryStatistics();
    final Periods periods;

    /** The sums of the rows of its first and its last second. */
    final TreeMap<Long, Integer> edges = new TreeMap<>();

    Other(List<RowDigest> digests) {
      this.digests = digests;
      periods =
          new Periods(digests.stream().mapToLong(RowDigest::getPeriodSeconds).reduce(1, Math::max));
      for (RowDigest digest : digests) {
        periods.add(digest);
        if (digest.hasFirstSecond()) {
          seconds.accept(digest.getFirstSecond());
          seconds.accept(digest.getLastSecond());
          edges.merge(digest.getFirstSecond(), digest.getFirstSecondSum(), Integer::sum);
          if (digest.getLastSecond() > digest.getFirstSecond()) {
            edges.merge(digest.getLastSecond(), digest.getLastSecondSum(), Integer::sum);
          }
        }
      }
      edges.keySet().removeIf(second -> second > seconds.getMin() && second < seconds.getMax());
    }

    /** An import by 0.10.0 has only the times of its rows. */
    boolean hasPeriods() {
      return digests.getFirst().getPeriodSeconds() > 0;
    }
  }

  private final FileSurvey survey;
  private final RowDigest own;
  private final boolean isWholeFile;
  private final boolean isLog;
  private final Map<FileImport, Other> others = new HashMap<>();

  /** The new rows, in the periods of the other imports. By their length. */
  private final Map<Long, Periods> periods = new HashMap<>();

  /** The sums of the new rows at the first and the last second of each other import. */
  private final Map<Long, Integer> edges = new HashMap<>();

  /** How often the new rows have each end of another import. */
  private final Map<Long, Integer> ends = new HashMap<>();

  /**
   * Prepares the comparison with some imports.
   *
   * @param isWholeFile whether the new rows start with the first one of their file
   * @param reread passes the new rows to a consumer again. It is called only if it must be
   */
  RowComparison(
      FileSurvey survey,
      boolean isWholeFile,
      boolean isLog,
      Map<FileImport, List<RowDigest>> imports,
      Consumer<Consumer<InputRow>> reread) {
    this.survey = survey;
    this.own = survey.digest();
    this.isWholeFile = isWholeFile;
    this.isLog = isLog;
    // Restricts the memory to the periods that can be equal, however long the file is.
    Map<Long, Periods> wanted = new HashMap<>();
    Set<Long> runRows = new HashSet<>();
    for (FileImport each : imports.keySet()) {
      Other other = new Other(imports.get(each));
      others.put(each, other);
      other.edges.keySet().forEach(second -> edges.put(second, 0));
      for (RowDigest digest : other.digests) {
        if (digest.getPeriodSeconds() > 0) {
          wanted.computeIfAbsent(other.periods.seconds(), Periods::new).add(digest);
        }
        for (long end : digest.getEndsList()) {
          ends.put(end, 0);
          runRows.add(Math.min(digest.getRows(), RowRuns.MAX_ROWS));
        }
      }
    }
    wanted.keySet().forEach(seconds -> periods.put(seconds, new Periods(seconds)));
    if (!wanted.isEmpty() || !ends.isEmpty()) {
      RowRuns runs = new RowRuns();
      reread.accept(row -> add(row, wanted, runs, runRows));
    }
  }

  private void add(InputRow row, Map<Long, Periods> wanted, RowRuns runs, Set<Long> runRows) {
    long hash = FileSurvey.hash(row);
    Long time = row.timeMillis();
    if (time != null) {
      long second = FileSurvey.second(time);
      edges.computeIfPresent(second, (edge, sum) -> sum + (int) hash);
      periods.forEach((seconds, sums) -> {
        if (wanted.getOrDefault(seconds, sums).isNear(second)) {
          sums.add(second, (int) hash);
        }
      });
    }
    runs.add(hash);
    runRows.forEach(rows -> ends.computeIfPresent(runs.last(rows), (end, found) -> found + 1));
  }

  /**
   * Says why the new rows may be those of another import, as the predicate of a sentence.
   *
   * @param isSamePath whether it was read from the same path
   * @param mayAdjoin whether the new rows may continue it, so that both have one time in common
   * @return null if the digests show no repetition
   */
  @Nullable String repetition(FileImport of, boolean isSamePath, boolean mayAdjoin) {
    Other other = Objects.requireNonNull(others.get(of));
    if (isWholeFile && own.getSum() == other.digests.stream().mapToLong(RowDigest::getSum).sum()) {
      return "has the rows of %s";
    }
    String period = own.hasFirstSecond() ? repeatedPeriod(other, mayAdjoin) : null;
    if (period != null) {
      return period;
    }
    // Rows that recur within the file are no evidence.
    if (other.digests.stream()
        .flatMap(digest -> digest.getEndsList().stream())
        .anyMatch(end -> ends.getOrDefault(end, 0) == 1)) {
      return "overlaps %s: it has the first or the last rows of that file";
    }
    return isWholeFile
            && hasBlocksOf(other.digests.getFirst(), isSamePath || !own.getHasUntimedRows())
        ? "has the rows of %s, apart from a few that have changed"
        : null;
  }

  private @Nullable String repeatedPeriod(Other other, boolean mayAdjoin) {
    long first = first(other);
    long last = last(other);
    if (first > last || (mayAdjoin && first == last) || !other.hasPeriods()) {
      return null;
    }
    long seconds = other.periods.seconds();
    LongStream periodsRepeated =
        other.periods.repeatedBy(periods.getOrDefault(seconds, new Periods(seconds)), first, last);
    LongStream edgesRepeated =
        other.edges.subMap(first, true, last, true).entrySet().stream()
            .filter(
                edge -> !hasWholePeriod(other) && edge.getValue().equals(edges.get(edge.getKey())))
            .mapToLong(Map.Entry::getKey);
    OptionalLong repeated = LongStream.concat(periodsRepeated, edgesRepeated).findFirst();
    return repeated.isEmpty()
        ? null
        : overlap(other)
            + ", and have the same rows at "
            + Instant.ofEpochSecond(Math.max(first, repeated.getAsLong()));
  }

  /** Whether the time that both cover is too short for the periods of another import. */
  boolean isWithinPeriod(FileImport of, boolean mayAdjoin) {
    Other other = Objects.requireNonNull(others.get(of));
    long seconds = last(other) - first(other);
    return own.hasFirstSecond()
        && first(other) <= last(other)
        && !(mayAdjoin && seconds == 0)
        && !(isLog && seconds <= LOG_DISORDER_SECONDS && !isInside(other))
        && !hasWholePeriod(other);
  }

  /**
   * Says why rows {@linkplain #isWithinPeriod within a period} cannot be taken for new ones.
   *
   * @return null if they repeat no hour, or the edges of the other import show that they differ
   */
  @Nullable String doubt(FileImport of) {
    Other other = Objects.requireNonNull(others.get(of));
    long seconds = last(other) - first(other);
    boolean isComparable =
        other.hasPeriods()
            && (other.periods.seconds() <= Periods.HOUR
                || !isWholeFile
                || (seconds == 0 && other.edges.containsKey(first(other)))
                || seconds == other.seconds.getMax() - other.seconds.getMin());
    return isComparable ? null : overlap(other) + ", in which their rows cannot be compared";
  }

  private String overlap(Other other) {
    return "overlaps %s: both cover the time from "
        + Instant.ofEpochSecond(first(other))
        + " to "
        + Instant.ofEpochSecond(last(other));
  }

  private long first(Other other) {
    return Math.max(own.getFirstSecond(), other.seconds.getMin());
  }

  private long last(Other other) {
    return Math.min(own.getLastSecond(), other.seconds.getMax());
  }

  private boolean hasWholePeriod(Other other) {
    return other.hasPeriods() && other.periods.hasPeriodWithin(first(other), last(other));
  }

  private boolean isInside(Other other) {
    return own.getFirstSecond() > other.seconds.getMin()
        && own.getLastSecond() < other.seconds.getMax();
  }

  /**
   * Whether the file is a version of another one, in which some rows were corrected.
   *
   * @param isLikely whether equal blocks are unlikely to be chance, so that half of them suffice
   */
  private boolean hasBlocksOf(RowDigest other, boolean isLikely) {
    int blocks = 0;
    int differing = 0;
    while (blocks < other.getBlockSumsCount()
        && (blocks + 1) * other.getBlockRows() <= own.getRows()) {
      differing += survey.block(blocks, other.getBlockRows()) == other.getBlockSums(blocks) ? 0 : 1;
      blocks++;
    }
    return differing * (isLikely ? 2 : 4) < blocks;
  }
}
