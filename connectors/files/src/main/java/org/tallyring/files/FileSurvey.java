package org.tallyring.files;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.LineSpan;
import org.tallyring.proto.internal.v1.RowDigest;
import org.tallyring.topology.source.RowFingerprint;

/**
 * Digests the rows that a command would add to the import of one file. It reads them as they would
 * be counted, so the layout of the file has no effect. Stored digests depend on the hashes. Not
 * thread-safe.
 */
final class FileSurvey {

  private static final int MAX_BLOCKS = 16;

  private final Periods periods = new Periods(1);
  private final LongSummaryStatistics seconds = new LongSummaryStatistics();
  private final Set<String> metrics = new HashSet<>();
  private final RowRuns runs = new RowRuns();

  /** The sums up to each row at which a block of some file can end, by the number of rows. */
  private final Map<Long, Long> sums = new HashMap<>(Map.of(0L, 0L));

  private long rows;
  private long increments;
  private long sum;
  private long firstRun;
  private int firstSecondSum;
  private int lastSecondSum;
  private boolean hasUntimed;
  private boolean hasIds = true;
  private LineSpan last = LineSpan.NONE;

  /** The hash of a row. It omits the event id, which another export may lack. */
  static long hash(InputRow row) {
    long key = RowFingerprint.ofKey(row.key(), 0, row.key().length);
    long user = RowFingerprint.ofEventId(row.user(), 0, row.user().length);
    long labels = RowFingerprint.ofLabels(row.labels());
    long second = row.timeMillis() == null ? 0 : second(row.timeMillis());
    long hash = 0;
    for (InputRow.Amount amount : row.amounts()) {
      hash +=
          RowFingerprint.of(
              amount.metric().hashCode(), key, amount.minorUnits(), second, labels, user);
    }
    return hash;
  }

  static long second(long millis) {
    return Math.floorDiv(millis, 1000);
  }

  void add(InputRow row) {
    long hash = hash(row);
    Long time = row.timeMillis();
    if (time == null) {
      hasUntimed = true;
    } else {
      addTimed(second(time), (int) hash);
    }
    for (InputRow.Amount amount : row.amounts()) {
      metrics.add(amount.metric());
      increments += amount.number().signum() == 0 ? 0 : 1;
    }
    hasIds &= row.eventId() != null;
    last = row.span();
    sum += hash;
    rows++;
    if (rows >> Long.numberOfTrailingZeros(rows) < MAX_BLOCKS) {
      sums.put(rows, sum);
    }
    runs.add(hash);
    if (rows <= RowRuns.MAX_ROWS) {
      firstRun = runs.last(rows);
    }
  }

  private void addTimed(long second, int hash) {
    if (second <= seconds.getMin()) {
      firstSecondSum = (second == seconds.getMin() ? firstSecondSum : 0) + hash;
    }
    if (second >= seconds.getMax()) {
      lastSecondSum = (second == seconds.getMax() ? lastSecondSum : 0) + hash;
    }
    seconds.accept(second);
    periods.add(second, hash);
    periods.bound();
  }

  /** The metrics that the rows count in. */
  Set<String> metrics() {
    return metrics;
  }

  /** Whether every row has an event id. */
  boolean hasIds() {
    return hasIds;
  }

  /** The last line with a row. */
  LineSpan last() {
    return last;
  }

  /** The sum of a block, which must end within the rows. */
  int block(int index, long blockRows) {
    return (int)
        (sums.getOrDefault((index + 1) * blockRows, 0L) - sums.getOrDefault(index * blockRows, 0L));
  }

  /** Makes the digest smaller. Returns false if it cannot. */
  boolean shrink() {
    boolean hasPeriods = digest().getPeriodSumsCount() > 2;
    if (hasPeriods) {
      periods.lengthen();
    }
    return hasPeriods;
  }

  RowDigest digest() {
    RowDigest.Builder digest =
        RowDigest.newBuilder()
            .setRows(rows)
            .setIncrements(increments)
            .setSum(sum)
            .setHasUntimedRows(hasUntimed);
    if (seconds.getCount() > 0) {
      periods.store(digest.setFirstSecond(seconds.getMin()).setLastSecond(seconds.getMax()));
      digest.setFirstSecondSum(firstSecondSum).setLastSecondSum(lastSecondSum);
    }
    long blockRows = Math.max(1, Long.highestOneBit(rows) * 2 / MAX_BLOCKS);
    for (int i = 0; i < rows / blockRows; i++) {
      digest.addBlockSums(block(i, blockRows));
    }
    if (rows >= RowRuns.MIN_ROWS) {
      digest.addEnds(firstRun).addEnds(runs.last(rows));
    }
    return digest.setBlockRows(blockRows).build();
  }
}
