package org.tallyring.files;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.follow.LogPart;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.LineSpan;

/** Assigns a source part and position to each row of an import. Not thread-safe. */
final class LogPositions {

  /**
   * A row's position in its source.
   *
   * @param isNew whether it lies after all rows that were counted from its file
   */
  record Position(String part, long value, boolean isNew) {}

  private final Map<String, Set<Long>> stored;

  /** The files of earlier imports, and those that this one has started, by name. */
  private final Map<String, CountedLines> files = new HashMap<>();

  private final Map<InputFile, String> added = new HashMap<>();
  private final Map<InputFile, Dialect> dialects = new HashMap<>();
  private final Set<InputFile> skipped = new HashSet<>();
  private Supplier<byte[]> head = () -> new byte[0];
  private @Nullable String addedName;
  private @Nullable Dialect dialect;

  /** The current file; null before its first row. */
  private @Nullable CountedLines current;

  private boolean started;
  private boolean resumedEarlierPart;
  private LineSpan line = LineSpan.NONE;
  private long rowOfLine;

  /** Starts from the positions that the cluster has stored, by part. */
  LogPositions(Map<String, Set<Long>> stored) {
    this.stored = stored;
    CountedLines.files(stored.keySet()).forEach(this::counted);
  }

  CountedLines counted(String name) {
    return files.computeIfAbsent(name, absent -> new CountedLines(name, stored));
  }

  /** Sets the part name of a new file. The default name is a hash of its whole head. */
  void add(InputFile file, String name) {
    added.put(file, name);
  }

  /** Sets the dialect that is stored for a new file. */
  void setDialect(InputFile file, Dialect detected) {
    dialects.put(file, detected);
  }

  /** Excludes a file from the import. */
  void skip(InputFile file) {
    skipped.add(file);
  }

  boolean skips(InputFile file) {
    return skipped.contains(file);
  }

  /** The lines that earlier imports have counted from a file; null if it is new. */
  @Nullable CountedLines resumed(InputFile file, byte[] start) {
    return added.containsKey(file)
        ? null
        : LogPart.find(files.keySet(), start).map(this::counted).orElse(null);
  }

  /** See {@link IncrementSink#begin}. */
  boolean begin(InputFile file, Supplier<byte[]> start) {
    head = start;
    addedName = added.get(file);
    dialect = dialects.get(file);
    current = null;
    line = LineSpan.NONE;
    return !skipped.contains(file);
  }

  /**
   * Whether the source has earlier files, but no file of this import resumed one. An overlap cannot
   * be ruled out.
   */
  boolean matchesNoEarlierFile() {
    return started && !stored.isEmpty() && !resumedEarlierPart;
  }

  /** The position of the next row of the current file. */
  Position next(InputRow row) {
    if (current == null) {
      String name = addedName == null ? nameOf(head.get(), row) : addedName;
      started = true;
      resumedEarlierPart |= CountedLines.files(stored.keySet()).contains(name);
      current = counted(name);
      if (dialect != null) {
        current.begin(dialect);
      }
    }
    rowOfLine = row.span().equals(line) ? rowOfLine + 1 : 0;
    line = row.span();
    return new Position(current.part(line), current.position(line, rowOfLine), current.isNew(line));
  }

  private String nameOf(byte[] start, InputRow first) {
    return LogPart.find(files.keySet(), start)
        .orElseGet(() -> LogPart.nameOfHead(start, first.span().end()));
  }
}
