package org.tallyring.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.CountedLines.Changed;
import org.tallyring.files.CountedLines.Difference;
import org.tallyring.files.CountedLines.Extended;
import org.tallyring.files.CountedLines.Shorter;
import org.tallyring.files.content.Content;
import org.tallyring.files.content.TextEncoding;
import org.tallyring.files.follow.LogPart;
import org.tallyring.files.follow.RotatedFiles;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * Compares the files of an import with what their source has counted, before anything is recorded,
 * and decides which of them resume an earlier file. Not thread-safe.
 *
 * <p>A table, or JSON with times, is identified by its header and first row. Any other file is
 * identified by up to 64 KiB that it had at its first import. So are access logs, followed files,
 * files with event ids, and new files of one import that have the same first row.
 *
 * <p>A file that ends before its last counted line is a conflict, unless the longer one is an input
 * too or its name is a rotated one. The counted part of a pipe is copied to a temporary file for
 * the comparison.
 *
 * <p>A file keeps the quoting and the leading total rows that its first import detected, until that
 * import is undone.
 */
final class SourceCheck {

  private final String source;
  private final Map<String, Set<Long>> stored;
  private final Consumer<String> notes;
  private final LogPositions positions;

  /**
   * A file, compared with the imported file that has the same start.
   *
   * @param part the part name of the imported file; null if there is none
   * @param headName identifies all complete lines of the head
   * @param rowName identifies the header and the first row; null if they do not identify the file
   * @param header the bytes before the first row; null if the rows have no times
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record Compared(
      InputFile file,
      Charset charset,
      boolean accessLog,
      @Nullable String part,
      @Nullable Difference difference,
      String headName,
      @Nullable String rowName,
      byte @Nullable [] header) {}

  /**
   * Creates a check.
   *
   * @param stored the positions of the source, by part
   */
  SourceCheck(String source, Map<String, Set<Long>> stored, Consumer<String> notes) {
    this.source = source;
    this.stored = stored;
    this.notes = notes;
    positions = new LogPositions(stored);
  }

  /**
   * Returns the positions to record the files at.
   *
   * @throws ConnectorException if rows would be lost or counted twice
   */
  LogPositions check(Replay replay) {
    boolean hasIds = replay.plan().columns().eventId() != null;
    List<Compared> files = new ArrayList<>();
    replay
        .files()
        .forEachFile(
            (file, form, content) -> {
              Charset charset = form.charset();
              if (charset != null) {
                files.add(compare(file, form, charset, content, hasIds));
              }
            });
    Map<String, Compared> unchanged = new HashMap<>();
    Map<String, Integer> sharingFirstRow = new HashMap<>();
    for (Compared each : files) {
      if (each.part != null && each.difference == null) {
        unchanged.put(each.part, each);
      }
      if (each.rowName != null) {
        sharingFirstRow.merge(each.rowName, 1, Integer::sum);
      }
    }
    Map<InputFile, Compared> added = new HashMap<>();
    for (Compared each : files) {
      if (each.part == null) {
        added.put(each.file, each);
        if (each.rowName != null && sharingFirstRow.getOrDefault(each.rowName, 0) == 1) {
          positions.add(each.file, each.rowName);
        }
      } else if (isAnotherFile(each, unchanged.get(each.part))) {
        added.put(each.file, each);
        positions.add(each.file, each.headName);
      } else {
        resume(each, unchanged.containsKey(each.part));
      }
    }
    // Event ids deduplicate an overlap, and a stream cannot be searched before it is counted.
    if (!stored.isEmpty() && !added.isEmpty() && !hasIds) {
      OverlapDetector overlaps = new OverlapDetector(stored);
      replay
          .files()
          .forEachFile(
              (file, form, content) -> {
                Compared each = added.get(file);
                if (each != null && file.isRegular()) {
                  requireNoOverlap(each, content, overlaps);
                }
              });
    }
    return positions;
  }

  private Compared compare(
      InputFile file, FileForm form, Charset charset, Content content, boolean hasIds)
      throws IOException {
    byte[] head = content.head();
    String part = LogPart.find(CountedLines.files(stored.keySet()), head).orElse(null);
    boolean accessLog = form.format().isLog();
    Difference difference = null;
    InputStream text = part == null ? null : file.readAhead(content);
    if (part != null && text != null) {
      try (LineSource lines = FileFormatDetector.lineSource(text, charset)) {
        difference = positions.counted(part).compare(lines, accessLog);
      }
    }
    FirstRow first = FirstRow.of(form, content);
    // UTF-16 and UTF-32 are transcoded, so their line offsets are not offsets into the head.
    boolean located = first.span.end() > 0 && !TextEncoding.isWide(charset);
    // Logs are never reissued with corrections, and distinct logs can start with the same line.
    boolean mayBeReissued =
        !accessLog && !file.isFollowed() && !hasIds && (first.timed || form.format().isTable());
    return new Compared(
        file,
        charset,
        accessLog,
        part,
        difference,
        LogPart.nameOfHead(head, first.span.end()),
        located && mayBeReissued ? LogPart.name(head, (int) first.span.end()) : null,
        first.timed ? Arrays.copyOf(head, located ? (int) first.span.start() : 0) : null);
  }

  /** Whether a file shares only its first row with the imported one, which is also an input. */
  private static boolean isAnotherFile(Compared file, @Nullable Compared original) {
    return file.difference != null
        && original != null
        && !original.headName.equals(file.headName)
        && !(file.difference instanceof Shorter && startsWith(original.file, file.headName));
  }

  private static boolean startsWith(InputFile file, String name) {
    return file.isRegular() && LogPart.find(List.of(name), file.head()).isPresent();
  }

  private void resume(Compared each, boolean originalIsGiven) {
    String name = each.file.name();
    if (each.difference instanceof Changed changed) {
      throw conflict(
          name
              + " has changed since it was imported, "
              + (changed.firstLine() == changed.lastLine()
                  ? "in line "
                  : "between lines " + changed.firstLine() + " and ")
              + changed.lastLine());
    }
    if (each.difference instanceof Extended extended) {
      String what =
          "%s:%d was counted as '%s', and has grown since"
              .formatted(name, extended.line(), extended.counted());
      if (!each.accessLog) {
        throw conflict(what);
      }
      notes.accept(what + ". It is not counted again");
    }
    if (each.difference instanceof Shorter) {
      // The copy of a copytruncate lacks the lines that were written just before the truncation.
      if (each.file.isFollowed() || !(originalIsGiven || RotatedFiles.hasRotatedName(name))) {
        throw conflict(name + " is shorter than when it was imported");
      }
      notes.accept(name + " is skipped: a longer version of it was imported");
      positions.skip(each.file);
    }
  }

  private void requireNoOverlap(Compared each, Content content, OverlapDetector overlaps)
      throws IOException {
    OptionalLong line =
        overlaps.find(FileFormatDetector.lineSource(content.in(), each.charset), each.header);
    if (line.isPresent()) {
      throw conflict(
          each.file.name()
              + " overlaps a file that was imported before: line "
              + line.getAsLong()
              + " is already counted");
    }
  }

  private ConnectorException conflict(String what) {
    return ConnectorException.failed(
        "source "
            + source
            + ": "
            + what
            + ". Nothing was counted from it. To replace the earlier import, run this command with --undo on a copy of the earlier file, or delete the metric or the namespace; then import again. To add rows, import a file that has only the new ones. If all rows are new events, use another --source");
  }

  /** Finds the first row in the head of a file. */
  private static final class FirstRow implements RowHandler {
    private LineSpan span = LineSpan.NONE;
    private boolean found;
    private boolean timed;

    static FirstRow of(FileForm form, Content content) throws IOException {
      FirstRow first = new FirstRow();
      try (RowSource rows =
          form.opener().open(new ByteArrayInputStream(FileFormatDetector.head(content)))) {
        rows.begin(first);
        while (!first.found && rows.readNext(first)) {
          first.span = first.found ? rows.span() : LineSpan.NONE;
        }
      }
      return first;
    }

    @Override
    public void row(RawRow row) {
      found = true;
      timed = row.time() != null;
    }
  }
}
