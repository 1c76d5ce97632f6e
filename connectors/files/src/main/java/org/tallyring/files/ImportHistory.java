package org.tallyring.files;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.follow.LogPart;
import org.tallyring.proto.internal.v1.ImportSegment;
import org.tallyring.proto.recording.ImportParts;
import org.tallyring.proto.v1.SourcePosition;

/**
 * The imports into a namespace that a new one could repeat. Two named sources are separate by the
 * user's word, but the default source is compared with all. Not thread-safe.
 */
final class ImportHistory {

  /** The source of regular files that are imported without {@code --source}. */
  static final String DEFAULT_SOURCE = "tally replay";

  /**
   * Older segments have expired. This is below {@link ImportParts#RETAINED}, so every range still
   * has the positions of the others, also after some were undone.
   */
  static final int MAX_SEGMENTS = 8_000;

  private record Named(String source, String name) {}

  private final String source;
  private final List<FileImport> imports = new ArrayList<>();
  private final Map<String, List<FileImport>> byFile = new HashMap<>();

  /** The numbers of first bytes that identify the files. */
  private final NavigableSet<Integer> lengths = new TreeSet<>();

  /** The segments of all sources that have a number. */
  private final NavigableMap<Long, Segment> numbered = new TreeMap<>();

  /**
   * Reads the imports.
   *
   * @param named the value of {@code --source}
   * @param positions those of all sources
   */
  ImportHistory(@Nullable String named, List<SourcePosition> positions) {
    source = named == null ? DEFAULT_SOURCE : named;
    Map<Named, Optional<Segment>> segments = new LinkedHashMap<>();
    for (SourcePosition range : positions) {
      String from = range.getOtherSource().isEmpty() ? source : range.getOtherSource();
      segments
          .computeIfAbsent(
              new Named(from, CountedLines.withoutDialect(range.getPart())),
              absent -> Segment.parse(absent.name))
          .ifPresent(segment -> segment.add(range));
    }
    segments.values().forEach(parsed -> parsed.ifPresent(this::addNumbered));
    long expired = nextNumber() - 1 - MAX_SEGMENTS;
    Map<List<Object>, FileImport> found = new LinkedHashMap<>();
    segments.forEach((part, parsed) -> {
      Segment segment = parsed.orElse(null);
      if (segment != null
          && (segment.isOpen() || segment.number() > expired)
          && (!isNamed() || part.source.equals(source) || part.source.equals(DEFAULT_SOURCE))) {
        ImportSegment stored = segment.stored();
        // Only their names tell the imports of 0.10.0 apart that start with the same row.
        Object series =
            stored.getIdentity().getFirstSegment() == 0 ? part.name : stored.getIdentity();
        found
            .computeIfAbsent(
                List.of(part.source, series),
                absent -> new FileImport(part.source, stored.getIdentity()))
            .add(segment);
      }
    });
    found.values().forEach(this::add);
  }

  /** Adds an import. Those of the current command are compared like the stored ones. */
  void add(FileImport added) {
    imports.add(added);
    lengths.add(LogPart.lengthOf(added.identity().getFile()));
    byFile.computeIfAbsent(added.identity().getFile(), absent -> new ArrayList<>()).add(added);
  }

  private void addNumbered(Segment segment) {
    if (!segment.isOpen()) {
      numbered.put(segment.number(), segment);
    }
  }

  long nextNumber() {
    return numbered.isEmpty() ? 1 : numbered.lastKey() + 1;
  }

  /** Numbers a segment of the current command, and passes on the time of those that it expires. */
  Segment number(ImportSegment.Builder stored) {
    expiredUntil(nextNumber()).ifPresent(stored::setExpiredUntilMillis);
    Segment segment = Segment.of(nextNumber(), stored.build());
    addNumbered(segment);
    return segment;
  }

  /** The latest time of the rows whose segments have expired, if some have. */
  OptionalLong expiredUntil() {
    return expiredUntil(nextNumber() - 1);
  }

  private OptionalLong expiredUntil(long latest) {
    if (latest <= MAX_SEGMENTS) {
      return OptionalLong.empty();
    }
    ImportSegment last = numbered.lastEntry().getValue().stored();
    return LongStream.concat(
            last.hasExpiredUntilMillis()
                ? LongStream.of(last.getExpiredUntilMillis())
                : LongStream.empty(),
            numbered.headMap(latest - MAX_SEGMENTS, true).values().stream()
                .mapToLong(each -> latestMillis(each.stored())))
        .max();
  }

  /** The time of the import stands in for rows that have none, or were rejected as future ones. */
  private static long latestMillis(ImportSegment segment) {
    long imported = segment.getBeganMillis() + TimeUnit.HOURS.toMillis(1);
    return segment.getDigest().getHasUntimedRows()
        ? imported
        : Math.min(imported, TimeUnit.SECONDS.toMillis(segment.getDigest().getLastSecond()));
  }

  String source() {
    return source;
  }

  boolean isNamed() {
    return !source.equals(DEFAULT_SOURCE);
  }

  List<FileImport> all() {
    return imports;
  }

  /** The imports of the files that start with the same bytes. */
  List<FileImport> startingLike(byte[] head) {
    return lengths.headSet(head.length, true).stream()
        .map(length -> LogPart.name(head, length))
        .flatMap(file -> byFile.getOrDefault(file, List.of()).stream())
        .toList();
  }
}
