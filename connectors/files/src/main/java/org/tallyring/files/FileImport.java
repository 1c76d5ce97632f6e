package org.tallyring.files;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.RowTimes;
import org.tallyring.proto.internal.v1.ImportIdentity;
import org.tallyring.proto.internal.v1.RowDigest;

/**
 * The import of one file. Each command that finds new lines in the file adds a segment. Not
 * thread-safe.
 */
final class FileImport {

  private final String source;
  private final ImportIdentity identity;

  /** By their first offsets. */
  private final NavigableMap<Long, Segment> segments = new TreeMap<>();

  FileImport(String source, ImportIdentity identity) {
    this.source = source;
    this.identity = identity;
  }

  String source() {
    return source;
  }

  ImportIdentity identity() {
    return identity;
  }

  /** The segments, in the order of the file. */
  Collection<Segment> segments() {
    return segments.values();
  }

  void add(Segment segment) {
    segments.put(segment.stored().getFrom(), segment);
  }

  /** The segment of a line; null if none has it. */
  @Nullable Segment segmentAt(long lineStart) {
    Map.Entry<Long, Segment> before = segments.floorEntry(lineStart);
    return before == null || lineStart > before.getValue().lastStart() ? null : before.getValue();
  }

  /** The offset at which a new segment for a line starts. */
  long gapAt(long lineStart) {
    Map.Entry<Long, Segment> before = segments.floorEntry(lineStart);
    return before == null ? 0 : before.getValue().lastStart() + 1;
  }

  /** The offset up to which rows have counted, or will once the import is resumed. */
  long end() {
    return segments.isEmpty() ? 0 : segments.lastEntry().getValue().end();
  }

  /** Whether it is a stream, or from 0.10.0, so that some of its rows have no digests. */
  boolean isOpen() {
    return segmentAt(Long.MAX_VALUE) != null;
  }

  /** The latest path of the file; empty if it is unknown. */
  String path() {
    return segments().stream()
        .map(each -> each.stored().getPath())
        .reduce("", (earlier, later) -> later.isEmpty() ? earlier : later);
  }

  List<RowDigest> digests() {
    return segments().stream().map(each -> each.stored().getDigest()).toList();
  }

  /** The time of its latest row that has a digest; {@link Long#MIN_VALUE} if there is none. */
  long lastSecond() {
    return digests().stream()
        .filter(RowDigest::hasLastSecond)
        .mapToLong(RowDigest::getLastSecond)
        .reduce(Long.MIN_VALUE, Math::max);
  }

  /** Whether it has rows of the same time as some others, or both have rows without one. */
  boolean meets(RowDigest other) {
    for (RowDigest own : digests()) {
      if ((own.getHasUntimedRows() && other.getHasUntimedRows())
          || (own.hasFirstSecond()
              && other.hasFirstSecond()
              && own.getFirstSecond() <= other.getLastSecond()
              && other.getFirstSecond() <= own.getLastSecond())) {
        return true;
      }
    }
    return false;
  }

  boolean hasUntimedRows() {
    return digests().stream().anyMatch(RowDigest::getHasUntimedRows);
  }

  boolean countsAny(Set<String> metrics) {
    return segments().stream()
        .anyMatch(
            each -> each.metrics().isEmpty() || !Collections.disjoint(each.metrics(), metrics));
  }

  RowTimes times() {
    return new RowTimes(
        identity.hasAtMillis() ? identity.getAtMillis() : null,
        identity.hasStartMillis() ? identity.getStartMillis() : null,
        identity.hasEndMillis() ? identity.getEndMillis() : null,
        /* hasLocal= */ false);
  }

  /** Whether a plan counts the same rows in the same way, as far as the identity shows. */
  boolean fits(ReplayPlan plan) {
    RowTimes given = plan.columns().rows().times();
    return !identity.hasOptions()
        || (identity.getOptions() == plan.fingerprint()
            && times().equals(new RowTimes(given.at(), given.start(), given.end(), false)));
  }
}
