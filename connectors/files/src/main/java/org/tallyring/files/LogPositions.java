package org.tallyring.files;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.LineSpan;

/** Assigns a source part and position to each row of an import. Not thread-safe. */
final class LogPositions {

  /** For an import that the cluster does not remember. */
  static LogPositions none() {
    return new LogPositions(null, null);
  }

  /**
   * A row's position in its source.
   *
   * @param isNew whether it lies after all rows that were counted from its file
   * @param began the time of the import that first read the row; null if it is not stored
   */
  record Position(String source, String part, long value, boolean isNew, @Nullable Long began) {

    /**
     * Converts the row. If it has no time, it gets that of its import, which an undo can reproduce.
     * That is only the start of a minute, so other metrics leave the time to the shard.
     */
    Increment increment(InputRow row, NamespaceMetrics metrics) {
      boolean isDated =
          row.timeMillis() == null
              && row.amounts().stream().allMatch(each -> metrics.sumsMinutes(each.metric()));
      return Increments.of(row, metrics, isDated ? began : null);
    }
  }

  /** The import that the rows of a file belong to. */
  record Assignment(FileImport to, CountedLines lines) {
    Assignment(FileImport to) {
      this(to, new CountedLines(to));
    }
  }

  private final @Nullable String source;
  private final @Nullable BiFunction<byte[], InputRow, Assignment> ofStream;
  private final Map<InputFile, Assignment> assigned = new HashMap<>();
  private final Map<InputFile, Dialect> dialects = new HashMap<>();
  private final Set<InputFile> skipped = new HashSet<>();
  private Supplier<byte[]> head = () -> new byte[0];
  private @Nullable InputFile file;

  /** That of the current file; null before its first row. */
  private @Nullable Assignment current;

  private LineSpan line = LineSpan.NONE;
  private long rowOfLine;

  /** That of the most recent row. */
  private @Nullable Segment segment;

  private String part = "";

  /**
   * Creates the positions of one pass over the files.
   *
   * @param ofStream identifies an unassigned stream by what has arrived with its first row; null if
   *     streams have no positions, as without {@code --source}
   */
  LogPositions(
      @Nullable String source, @Nullable BiFunction<byte[], InputRow, Assignment> ofStream) {
    this.source = source;
    this.ofStream = ofStream;
  }

  boolean isNamedSource() {
    return ofStream != null;
  }

  /** Whether the rows of a file have positions. */
  boolean tracks(InputFile input) {
    return isNamedSource() || (source != null && input.isRegular());
  }

  void assign(InputFile input, Assignment assignment) {
    assigned.put(input, assignment);
  }

  /** Sets the dialect that is stored for a new file. */
  void setDialect(InputFile input, Dialect detected) {
    dialects.put(input, detected);
  }

  /** Excludes a file from the import. */
  void skip(InputFile input) {
    skipped.add(input);
  }

  boolean skips(InputFile input) {
    return skipped.contains(input);
  }

  /** The lines that earlier imports have counted from a file; null if that is not known. */
  @Nullable CountedLines resumed(InputFile input, FileForm form) {
    Assignment assignment = assigned.get(input);
    return assignment == null || !form.hasLines() ? null : assignment.lines;
  }

  /**
   * Starts the next file.
   *
   * @param start supplies the start of the file, as far as it was read
   */
  void begin(InputFile input, Supplier<byte[]> start) {
    file = tracks(input) ? input : null;
    head = start;
    current = null;
    segment = null;
    line = LineSpan.NONE;
  }

  /**
   * Whether a row of the current file is to be sent. It is not if it was written after the file was
   * checked, or if its segment has expired.
   */
  boolean includes(InputRow row) {
    if (file == null) {
      return true;
    }
    if (current == null) {
      current =
          assigned.computeIfAbsent(
              file, stream -> Objects.requireNonNull(ofStream).apply(head.get(), row));
      Dialect dialect = dialects.get(file);
      if (dialect != null) {
        current.lines.begin(dialect);
      }
    }
    Segment found = current.to.segmentAt(row.span().start());
    // The name of a part is long, so it is built only when it can change.
    if (found != null && (!found.equals(segment) || !current.lines.isChecksummed(line))) {
      part = current.lines.part(found, row.span());
    }
    segment = found;
    return found != null && !current.lines.hasGrown(found, row.span());
  }

  /** The position of a row that was just {@linkplain #includes included}; null if it has none. */
  @Nullable Position next(InputRow row) {
    if (current == null || segment == null) {
      return null;
    }
    rowOfLine = row.span().equals(line) ? rowOfLine + 1 : 0;
    line = row.span();
    return new Position(
        current.to.source(),
        part,
        current.lines.position(line, rowOfLine),
        current.lines.isNew(line),
        segment.began(line.start()));
  }
}
