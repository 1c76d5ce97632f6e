package org.tallyring.files;

import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.LineSource.Line;
import org.tallyring.mapping.RowHandler;

/**
 * Searches a new file for the last rows that were counted from earlier ones, which their {@link
 * RowSketch} lacks if they have grown.
 *
 * <p>Two adjacent positions give the length and the checksum of the segment between two of the last
 * lines of a file. That is evidence only if it occurs once in the new file, because otherwise
 * distinct events have equal lines. Not thread-safe.
 *
 * <p>The last rows of an earlier file are therefore found only if their keys are spread over at
 * least three or four ranges.
 */
final class OverlapDetector {

  /** Longer segments are not found. */
  private static final int MAX_SEGMENT_LINES = 64;

  /** Rows without a time recur by chance, so it takes this many in sequence. */
  private static final int MIN_UNTIMED_LINES = 8;

  /** The accepted probability that checksums match by chance in one file. */
  private static final double FALSE_POSITIVES = 1e-6;

  private record Shape(long length, int checksum) {}

  private record Segment(int file, int index) {}

  /** Consecutive segments that were found, from {@code firstLine} to the end of {@code last}. */
  private record Run(Segment last, int segments, long firstLine) {}

  private final Map<Shape, Segment> segments = new HashMap<>();

  /** A prefilter that avoids nearly all lookups in {@link #segments}. */
  private final BitSet checksums = new BitSet();

  /** Indexes the stored positions of some imports. */
  OverlapDetector(List<FileImport> imports) {
    for (int file = 0; file < imports.size(); file++) {
      List<Long> stored = imports.get(file).lines().checksummed();
      for (int i = 1; i < stored.size(); i++) {
        long from = stored.get(i - 1);
        long to = stored.get(i);
        Shape shape =
            new Shape(
                CountedLines.offset(to) - CountedLines.offset(from),
                CountedLines.checksum(to - from));
        segments.put(shape, new Segment(file, i));
        checksums.set(shape.checksum());
      }
    }
  }

  /**
   * Returns the number of a line that was counted before; 0 if there is none.
   *
   * @param survey that of the same lines
   */
  long find(LineSource lines, FileSurvey survey) throws IOException {
    // By segment: the line where it was found, or 0 if it was found again.
    Map<Segment, Long> evidence = new HashMap<>();
    long[] starts = new long[MAX_SEGMENT_LINES];
    long[] sums = new long[MAX_SEGMENT_LINES];
    @Nullable Run[] runs = new Run[MAX_SEGMENT_LINES];
    long read = 0;
    for (Line line = lines.next(RowHandler.NONE);
        line != null;
        line = lines.next(RowHandler.NONE)) {
      Run run = null;
      for (int i = 0; i < Math.min(read, MAX_SEGMENT_LINES); i++) {
        int checksum = CountedLines.checksum(line.span().checksum() - sums[i]);
        Segment segment =
            checksums.get(checksum)
                ? segments.get(new Shape(line.span().start() - starts[i], checksum))
                : null;
        if (segment != null) {
          Run before = runs[i];
          run =
              before != null && before.last.equals(new Segment(segment.file, segment.index - 1))
                  ? new Run(segment, before.segments + 1, before.firstLine)
                  : new Run(segment, 1, line.number());
        }
      }
      if (run != null
          && survey.covers(line.span())
          && isSignificant(run, line.number(), !survey.hasUntimedRows())) {
        evidence.merge(run.last, run.firstLine, (first, again) -> 0L);
      }
      int slot = (int) (read++ % MAX_SEGMENT_LINES);
      starts[slot] = line.span().start();
      sums[slot] = line.span().checksum();
      runs[slot] = run;
    }
    return evidence.values().stream()
        .mapToLong(Long::longValue)
        .filter(line -> line > 0)
        .min()
        .orElse(0);
  }

  private boolean isSignificant(Run run, long lastLine, boolean timed) {
    double trials = (double) lastLine * segments.size();
    return Math.scalb(trials, -CountedLines.CHECKSUM_BITS * run.segments) < FALSE_POSITIVES
        && (timed || lastLine - run.firstLine + 1 >= MIN_UNTIMED_LINES);
  }
}
