package org.tallyring.files;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ImportIdentity;
import org.tallyring.proto.internal.v1.ImportSegment;
import org.tallyring.proto.internal.v1.RowDigest;
import org.tallyring.proto.recording.ImportParts;
import org.tallyring.proto.v1.MetricPosition;
import org.tallyring.proto.v1.SourcePosition;

/** An {@link ImportSegment}, and how far the ranges have counted it. Not thread-safe. */
final class Segment {

  /** Keeps the names of all segments of a namespace within the size limit of a response. */
  static final int MAX_STORED_BYTES = 1_000;

  /** An open segment has no number, and does not expire, because it may be read for years. */
  private static final String OPEN = "tally-stream~";

  private static final int NUMBER_DIGITS = 10;
  private static final Pattern SYNTAX =
      Pattern.compile("(?:" + OPEN + "|" + ImportParts.PREFIX + "(\\d{10})~)([-\\w]+)");
  private static final Pattern RELEASED_SYNTAX =
      Pattern.compile("[0-9]+-[0-9a-f]{32}((~(-?[0-9a-z]{1,12})?){8}~[-\\w]*)?");

  /** In a name of 0.10.0, the bytes before the rows whose high halves are event times. */
  static final int RELEASED_HEADER_BYTES = 20;

  private final String name;
  private final long number;
  private final ImportSegment stored;
  private final Map<String, Set<Long>> positions = new HashMap<>();
  private final Set<String> metrics = new HashSet<>();
  private long counted;
  private boolean isCountKnown = true;
  private boolean isBeingUndone;

  private Segment(String name, long number, ImportSegment stored) {
    this.name = name;
    this.number = number;
    this.stored = stored;
  }

  /** Creates a segment that has counted nothing. The number of an open one is 0. */
  static Segment of(long number, ImportSegment stored) {
    return new Segment(
        (number == 0 ? OPEN : prefix(number))
            + Base64.getUrlEncoder().withoutPadding().encodeToString(stored.toByteArray()),
        number,
        stored);
  }

  /** The start of the name of a closed segment. */
  static String prefix(long number) {
    return ImportParts.PREFIX + Strings.padStart(Long.toString(number), NUMBER_DIGITS, '0') + "~";
  }

  /** Parses the name of a part, without its dialect. Returns empty if it names no file. */
  static Optional<Segment> parse(String name) {
    Matcher matcher = SYNTAX.matcher(name);
    try {
      if (matcher.matches()) {
        long number = matcher.group(1) == null ? 0 : Long.parseLong(matcher.group(1));
        byte[] bytes = Base64.getUrlDecoder().decode(matcher.group(2));
        return Optional.of(new Segment(name, number, ImportSegment.parseFrom(bytes)));
      }
      return RELEASED_SYNTAX.matcher(name).matches()
          ? Optional.of(new Segment(name, 0, migrate(Splitter.on('~').splitToList(name))))
          : Optional.empty();
    } catch (InvalidProtocolBufferException | IllegalArgumentException partOfAnotherReader) {
      return Optional.empty();
    }
  }

  /** Reads a name from 0.10.0 or earlier as an open segment that has only the times of its rows. */
  private static ImportSegment migrate(List<String> fields) {
    ImportSegment.Builder segment = ImportSegment.newBuilder();
    ImportIdentity.Builder identity = segment.getIdentityBuilder().setFile(fields.getFirst());
    if (fields.size() == 1) {
      return segment.build();
    }
    List<LongConsumer> setters =
        List.of(
            identity::setOptions,
            identity::setAtMillis,
            identity::setStartMillis,
            identity::setEndMillis,
            identity::setCopy,
            identity::setCommand,
            segment::setBeganMillis,
            segment::setReleasedLength);
    for (int i = 0; i < setters.size(); i++) {
      if (!fields.get(i + 1).isEmpty()) {
        setters.get(i).accept(Long.parseLong(fields.get(i + 1), Character.MAX_RADIX));
      }
    }
    ByteBuffer rows = ByteBuffer.wrap(Base64.getUrlDecoder().decode(fields.getLast()));
    RowDigest.Builder times = segment.getDigestBuilder();
    for (int i = RELEASED_HEADER_BYTES; i + Long.BYTES <= rows.limit(); i += Long.BYTES) {
      long second = rows.getInt(i);
      if (second != 0) {
        times.setLastSecond(
            times.hasLastSecond() ? Math.max(second, times.getLastSecond()) : second);
        times.setFirstSecond(
            times.hasFirstSecond() ? Math.min(second, times.getFirstSecond()) : second);
      }
    }
    return segment.build();
  }

  /** Adds what one range has counted. */
  void add(SourcePosition range) {
    Set<Long> ofPart = positions.computeIfAbsent(range.getPart(), absent -> new HashSet<>());
    if (range.getPosition() >= 0) {
      ofPart.add(range.getPosition());
    }
    ofPart.addAll(range.getRestoredPositionsList());
    for (MetricPosition metric : range.getByMetricList()) {
      ofPart.add(metric.getPosition());
      metrics.add(metric.getMetric());
    }
    counted += range.getCountedRows();
    isCountKnown &= range.hasCountedRows();
    isBeingUndone |= range.getIsBeingUndone();
  }

  String name() {
    return name;
  }

  /** Its rank among the segments of its namespace, by age; 0 if it is open. */
  long number() {
    return number;
  }

  ImportSegment stored() {
    return stored;
  }

  /** The stored positions, by part. */
  Map<String, Set<Long>> positions() {
    return positions;
  }

  /** The metrics that it has counted, or will; empty if its positions apply to all. */
  Set<String> metrics() {
    return metrics;
  }

  boolean isOpen() {
    return !stored.hasLast();
  }

  boolean isBeingUndone() {
    return isBeingUndone;
  }

  /** The start of its last line, or the highest offset if it is open. */
  long lastStart() {
    return isOpen() ? Long.MAX_VALUE : stored.getLast().getStart();
  }

  /** The offset up to which rows have counted, or will once the import is resumed. */
  long end() {
    return positions.values().stream()
        .flatMap(Set::stream)
        .mapToLong(CountedLines::offset)
        .reduce(Math.max(stored.getLast().getEnd(), stored.getReleasedLength()), Math::max);
  }

  /** The time of a line's rows that have none; null to leave it to the shard. */
  @Nullable Long began(long lineStart) {
    return stored.hasBeganMillis() && (!isOpen() || lineStart < stored.getReleasedLength())
        ? stored.getBeganMillis()
        : null;
  }

  /** The increments that have not counted, as far as the ranges know. */
  long uncounted() {
    return isCountKnown ? Math.max(0, stored.getDigest().getIncrements() - counted) : 0;
  }
}
