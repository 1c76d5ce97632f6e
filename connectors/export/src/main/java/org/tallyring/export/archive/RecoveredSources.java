package org.tallyring.export.archive;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.tallyring.proto.recording.SourceOrigins;
import org.tallyring.proto.v1.SourceOrigin;

/**
 * Decides whether a recovery includes the rows of sources. Not thread-safe.
 *
 * <p>A recovered row moves its source past all earlier rows. So if the archive lacks some rows or
 * positions, the recovery leaves all of them to the readers of the sources.
 */
final class RecoveredSources {

  private static final int MAX_NAMED_SOURCES = 20;

  private record RangePart(int rangeId, SourceOrigin part) {}

  private final String archive;
  private final boolean isComplete;
  private final boolean withSources;
  private final Set<String> skipped = new TreeSet<>();

  /** The rows outside the period that no recovered row has followed yet. */
  private final Multiset<RangePart> outside = HashMultiset.create();

  private long passed;

  /**
   * @param archive the source of the rows that an earlier recovery counted
   * @param isComplete whether the archive has every row since the backup, with its position
   */
  RecoveredSources(String archive, boolean isComplete, boolean withSources) {
    this.archive = archive;
    this.isComplete = isComplete;
    this.withSources = withSources;
  }

  boolean areRecovered() {
    return isComplete || withSources;
  }

  /** Whether only the user's choice includes them. */
  boolean areForced() {
    return !isComplete && withSources;
  }

  /** Gets the rows in order. */
  boolean includes(ArchivedRow row, boolean isInPeriod) {
    String origin = row.origin().getSource();
    String source = origin.isEmpty() ? row.source() : origin;
    if (!areRecovered() && !source.isEmpty() && (!source.startsWith(archive) || row.isUndo())) {
      if (isInPeriod && skipped.size() < MAX_NAMED_SOURCES) {
        skipped.add(source);
      }
      return false;
    }
    if (!origin.isEmpty() && !(isInPeriod && outside.isEmpty())) {
      RangePart part = new RangePart(row.rangeId(), SourceOrigins.withoutPosition(row.origin()));
      if (isInPeriod) {
        passed += outside.setCount(part, 0);
      } else {
        outside.add(part);
      }
    }
    return isInPeriod;
  }

  boolean omitsRows() {
    return !skipped.isEmpty();
  }

  List<String> omissions() {
    List<String> omissions = new ArrayList<>();
    if (!skipped.isEmpty()) {
      omissions.add(
          "the archive has a gap or files from before 0.8.0, so the recovery skipped the increments of sources, which count when you read them again: %s. Also repeat any --undo since the backup. If you cannot, restore again and replay with --with-sources"
              .formatted(String.join(", ", skipped)));
    }
    if (passed > 0) {
      omissions.add(
          "%d increments of sources lie outside the period, but precede recovered ones. Reading their sources again does not count them"
              .formatted(passed));
    }
    return omissions;
  }
}
