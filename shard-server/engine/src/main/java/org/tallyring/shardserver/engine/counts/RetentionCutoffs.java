package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowLevel;

/**
 * The retention cutoff of each level. A bucket is retained while it ends after {@code watermark -
 * retention}, that is, while it starts at or after {@code start(watermark - retention)}.
 *
 * <p>A cutoff never moves back into the past, because a longer retention cannot recover expired
 * buckets. So all buckets from the cutoff on are complete.
 */
public final class RetentionCutoffs {

  /** The cutoff of a level in which nothing has expired. */
  public static final long NONE = Long.MIN_VALUE;

  /** The levels that expire. The others are retained forever. */
  public static final WindowLevel[] LEVELS = {
    WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY
  };

  private final long[] cutoffs = new long[WindowLevel.values().length];

  public RetentionCutoffs() {
    Arrays.fill(cutoffs, NONE);
  }

  /** The start of a level's first retained bucket, or {@link #NONE}. */
  public long of(WindowLevel level) {
    return cutoffs[level.ordinal()];
  }

  /** The cutoff that a level would have at a given watermark. */
  public long of(
      WindowLevel level, NamespaceDefinition definition, Calendar calendar, long watermarkMillis) {
    long current = of(level);
    return switch (level) {
      case MINUTE ->
          advanced(
              current,
              level,
              calendar,
              watermarkMillis,
              Namespaces.minuteRetentionMillis(definition));
      case HOUR ->
          advanced(
              current,
              level,
              calendar,
              watermarkMillis,
              Namespaces.hourRetentionMillis(definition));
      case DAY ->
          advanced(
              current, level, calendar, watermarkMillis, Namespaces.dayRetentionMillis(definition));
      case MONTH, ALL -> current;
    };
  }

  /**
   * Advances the cutoffs to a watermark, and returns whether any moved.
   *
   * @param calendar the definition's calendar
   */
  public boolean advance(NamespaceDefinition definition, Calendar calendar, long watermarkMillis) {
    boolean moved = false;
    for (WindowLevel level : LEVELS) {
      long cutoff = of(level, definition, calendar, watermarkMillis);
      moved |= cutoff > of(level);
      restore(level, cutoff);
    }
    return moved;
  }

  /** Lets the buckets that start after a time count again, if a wrong clock had expired them. */
  public void rewind(Calendar calendar, long timeMillis) {
    for (WindowLevel level : LEVELS) {
      restore(
          level,
          Math.min(of(level), BucketWidth.MINUTE.in(calendar).endAtOrAfter(level, timeMillis + 1)));
    }
  }

  public void restore(WindowLevel level, long cutoff) {
    cutoffs[level.ordinal()] = cutoff;
  }

  public RetentionCutoffs copy() {
    RetentionCutoffs copy = new RetentionCutoffs();
    System.arraycopy(cutoffs, 0, copy.cutoffs, 0, cutoffs.length);
    return copy;
  }

  private static long advanced(
      long current,
      WindowLevel level,
      Calendar calendar,
      long watermarkMillis,
      long retentionMillis) {
    return watermarkMillis == Long.MIN_VALUE
        ? current
        : Math.max(
            current,
            BucketWidth.MINUTE.in(calendar).start(level, watermarkMillis - retentionMillis));
  }
}
