package org.tallyring.files;

import com.google.common.collect.Sets;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.LineSource.Line;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RowHandler;
import org.tallyring.proto.internal.v1.LastLine;

/**
 * Encodes the source positions of one file's rows, and compares the file with the stored ones.
 *
 * <p>A position is a byte offset, a flag and 19 bits of the {@link LineSpan#checksum}. The offset
 * is the start of the line plus the row's number in it, so it does not depend on the line ending.
 * Each range stores the position of its last row, and thereby a checksum of the file up to there.
 *
 * <p>A legacy position has the end of the line as its offset, no flag, and the row's index in the
 * line. An undo must reproduce every position, so the later rows of such a file go to a second
 * part, which leaves the boundary between the two encodings visible. Not thread-safe.
 *
 * <p>A closed segment also has the whole checksum of its last line. A last line without a line
 * ending counts, unless the file is followed, or grows during the import or within 2 s of its last
 * change. Adding the line ending later changes nothing.
 */
final class CountedLines {

  private static final int CHECKSUM_BITS = 19;

  static final String CONTINUATION = "+";
  private static final long FLAG = 1L << CHECKSUM_BITS;
  private static final int OFFSET_SHIFT = CHECKSUM_BITS + 1;

  /** Bounds the quadratic search for the start of a line that was counted while incomplete. */
  private static final int MAX_PREFIX_BYTES = 4096;

  /** How a file differs from what was counted. */
  sealed interface Difference {
    String describe(String file);
  }

  /** The file ends before the last counted line. */
  record Shorter() implements Difference {
    @Override
    public String describe(String file) {
      return file + " is shorter than when it was imported";
    }
  }

  /** A line in an interval was changed, added or removed. */
  record Changed(long firstLine, long lastLine) implements Difference {
    @Override
    public String describe(String file) {
      return file
          + " starts like a file that was imported before, but has changed "
          + (firstLine == lastLine ? "in line " : "between lines " + firstLine + " and ")
          + lastLine;
    }
  }

  /** A line was counted while incomplete, with the text {@code counted}, which ended the file. */
  record Extended(long line, String counted, long countedBytes) implements Difference {
    @Override
    public String describe(String file) {
      return "%s:%d was counted as '%s', and has grown since".formatted(file, line, counted);
    }
  }

  private final boolean predatesDialects;
  private final boolean isContinued;
  private @Nullable Dialect dialect;
  private final NavigableSet<Long> stored = new TreeSet<>();

  /** The checksums of the last lines of the closed segments, by their positions. */
  private final Map<Long, Long> lastLines = new HashMap<>();

  /** The end of the last line with a legacy position; 0 if there is none. */
  private final long legacyEnd;

  /** The checksums that incomplete lines were counted with, by the start of the line. */
  private final Map<Long, Long> incomplete = new HashMap<>();

  /** Collects the stored positions of one file. */
  CountedLines(FileImport of) {
    boolean hasPlainPart = false;
    boolean hasContinuation = false;
    for (Segment segment : of.segments()) {
      Map<String, Set<Long>> positions = segment.positions();
      positions.values().forEach(stored::addAll);
      hasPlainPart |= positions.containsKey(segment.name());
      hasContinuation |= positions.containsKey(segment.name() + CONTINUATION);
      for (Dialect each : Dialect.ALL) {
        if (dialect == null
            && !hasPlainPart
            && positions.containsKey(segment.name() + each.suffix())) {
          dialect = each;
        }
      }
      if (!segment.isOpen()) {
        LastLine last = segment.stored().getLast();
        lastLines.put(position(last.getStart(), last.getChecksum()), last.getChecksum());
      }
    }
    predatesDialects = hasPlainPart;
    legacyEnd =
        stored.stream()
            .filter(CountedLines::isLegacy)
            .mapToLong(CountedLines::offset)
            .max()
            .orElse(0);
    isContinued = legacyEnd > 0 || hasContinuation;
  }

  /** The dialect that the file's rows are counted in; null if none is counted. */
  @Nullable Dialect dialect() {
    return dialect;
  }

  /** Whether it has a part without a dialect. Only an access log still gets one. */
  boolean predatesDialects() {
    return predatesDialects;
  }

  /** Sets the dialect, unless the file has one. */
  void begin(Dialect detected) {
    if (dialect == null) {
      dialect = detected;
    }
  }

  /** The name of the {@link Segment} in that of a part. */
  static String withoutDialect(String part) {
    int suffix = part.indexOf(CONTINUATION);
    return suffix < 0 ? part : part.substring(0, suffix);
  }

  private static boolean isLegacy(long position) {
    return (position & FLAG) == 0;
  }

  static long offset(long position) {
    return position >>> OFFSET_SHIFT;
  }

  /** The stored bits of a checksum, or the checksum of a position. */
  private static int checksum(long value) {
    return (int) (value & (FLAG - 1));
  }

  boolean isChecksummed(LineSpan line) {
    return line.start() >= legacyEnd;
  }

  /** Whether the last line of a segment is no longer the one that was checked. */
  boolean hasGrown(Segment segment, LineSpan line) {
    return line.start() == segment.lastStart()
        && line.checksum() != segment.stored().getLast().getChecksum()
        && !incomplete.containsKey(line.start());
  }

  String part(Segment segment, LineSpan line) {
    if (!isChecksummed(line)) {
      return segment.name();
    }
    return segment.name() + (dialect != null ? dialect.suffix() : isContinued ? CONTINUATION : "");
  }

  /** The position of the row with a given index in its line. */
  long position(LineSpan line, long index) {
    if (line.start() < legacyEnd) {
      return (line.end() << OFFSET_SHIFT) + index;
    }
    long sum =
        incomplete.isEmpty()
            ? line.checksum()
            : incomplete.getOrDefault(line.start(), line.checksum());
    return position(line.start() + index, sum);
  }

  private static long position(long start, long sum) {
    return (start + 1) << OFFSET_SHIFT | FLAG | checksum(sum);
  }

  /** Whether a line lies after all counted ones. */
  boolean isNew(LineSpan line) {
    return stored.isEmpty() || line.start() >= offset(stored.last());
  }

  /**
   * Reads a file up to its last counted line.
   *
   * @param tolerateExtended whether to continue after a line that has grown, which then keeps the
   *     position that it was counted at. It is reported only while it is the last counted line
   * @return null if the counted part is unchanged
   */
  @Nullable Difference compare(LineSource lines, boolean tolerateExtended) throws IOException {
    Line line = null;
    long verified = 0;
    Extended extended = null;
    for (long position : new TreeSet<>(Sets.union(stored, lastLines.keySet()))) {
      while (line == null || line.span().end() < offset(position)) {
        line = lines.next(RowHandler.NONE);
        if (line == null) {
          return new Shorter();
        }
      }
      extended = null;
      if (isLegacy(position)) {
        if (line.span().end() != offset(position)) {
          return new Changed(1, line.number());
        }
      } else if (matches(line.span().checksum(), position)) {
        verified = line.number();
      } else {
        String prefix = countedPrefix(line, lines.charset(), position);
        if (prefix == null) {
          return new Changed(Math.min(verified + 1, line.number()), line.number());
        }
        long end = line.span().start() + prefix.getBytes(lines.charset()).length;
        extended = new Extended(line.number(), prefix, end);
        if (!tolerateExtended) {
          break;
        }
        incomplete.put(line.span().start(), position);
      }
    }
    return extended;
  }

  private boolean matches(long sum, long position) {
    return checksum(sum) == checksum(position) && lastLines.getOrDefault(position, sum) == sum;
  }

  private @Nullable String countedPrefix(Line line, Charset charset, long position) {
    byte[] bytes = line.text().getBytes(charset);
    for (int length = Math.min(bytes.length - 1, MAX_PREFIX_BYTES); length > 0; length--) {
      long sum = line.previous().checksum() + LineSource.hash(bytes, 0, length);
      if (matches(sum, position)) {
        return new String(bytes, 0, length, charset);
      }
    }
    return null;
  }
}
