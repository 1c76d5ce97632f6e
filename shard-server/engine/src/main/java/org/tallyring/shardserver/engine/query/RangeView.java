package org.tallyring.shardserver.engine.query;

import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.query.scan.RankedView;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.state.ChangeLog;
import org.tallyring.shardserver.engine.state.CountsVersion;

/**
 * One range's ranking at one moment, and what {@link ViewReads} needs to derive the next.
 * Immutable.
 *
 * @param mark null if only a scan can refresh the ranking
 * @param version that of the last scan; null if the ranking has changed since
 */
public record RangeView(
    Scan scan,
    RankedView ranking,
    Refresh refresh,
    @Nullable Mark mark,
    @Nullable List<CountsVersion> version) {

  /** The work that produced a view. */
  public enum Refresh {
    NONE,
    FEW_CHANGES,
    MANY_CHANGES,
    SCAN
  }

  /** The state of a metric that a ranking reflects. */
  record Mark(ChangeLog.Position position, long lateCorrections, long revision) {}

  /** Whether the metric is known to have had no increment since. */
  public boolean isLatest() {
    return mark != null && mark.position.isLatest();
  }

  /** As {@link RankedView#forEachPart}, including the log of changes. */
  public void forEachPart(ObjLongConsumer<Object> parts) {
    ranking.forEachPart(parts);
    if (mark != null) {
      mark.position.forEachPart(parts);
    }
  }
}
