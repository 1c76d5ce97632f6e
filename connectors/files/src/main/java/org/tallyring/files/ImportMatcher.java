package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Comparator.comparingLong;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.CountedLines.Difference;
import org.tallyring.files.CountedLines.Extended;
import org.tallyring.files.LogPositions.Assignment;
import org.tallyring.files.follow.LogPart;
import org.tallyring.mapping.InputRow;

/**
 * Finds the earlier import that each file of a command resumes: one that has the same source and
 * options, and whose counted lines the file has unchanged. Not thread-safe.
 *
 * <p>{@code --again} begins a copy, which is a separate import of each file. The same command
 * without that option then resumes or undoes the copy, even for files that it had not reached.
 */
final class ImportMatcher {

  /**
   * A file that has positions.
   *
   * @param index its place among those of the command
   */
  record Input(InputFile file, FileForm form, FileStart start, int index) {

    /** Returns null if the file has the counted lines unchanged. */
    @Nullable Difference compare(CountedLines counted) {
      Charset charset = form.charset();
      try (InputStream text = charset == null ? null : file.readAhead()) {
        return text == null || charset == null
            ? null
            : counted.compare(FileFormatDetector.lineSource(text, charset), form.format().isLog());
      } catch (IOException e) {
        throw CheckedFiles.unreadable(file, 0, e);
      }
    }
  }

  private final ImportHistory history;
  private final ReplayPlan plan;
  private final LogPositions positions;
  private final List<Input> inputs = new ArrayList<>();

  /** See {@link ImportName#command}. */
  private final long command;

  /** The copy that this command begins or resumes; 0 for none. */
  private final long copy;

  /**
   * Identifies the checked files.
   *
   * @param again whether to begin a copy
   */
  ImportMatcher(ImportHistory history, Replay replay, boolean again) {
    this.history = history;
    plan = replay.plan();
    positions = new LogPositions(history.source(), history.isNamed() ? this::ofStream : null);
    Hasher files = Hashing.sha256().newHasher().putLong(plan.fingerprint());
    replay
        .files()
        .forEachFile((file, form, content) -> {
          if (positions.tracks(file)) {
            FileStart start = FileStart.of(plan, file, form, content);
            files.putString(start.headName(), UTF_8).putLong(file.size());
            inputs.add(new Input(file, form, start, inputs.size()));
          }
        });
    command = Integer.toUnsignedLong(files.hash().asInt());
    long latest = 0;
    for (FileImport each : history.all()) {
      long index = each.name().command() - command;
      if (again || (fits(each) && index >= 0 && index < inputs.size())) {
        latest = Math.max(latest, each.name().copy());
      }
    }
    copy = again ? latest + 1 : latest;
  }

  /** Returns the positions that the files were recorded at. They skip files that were not. */
  static LogPositions forUndo(ImportHistory history, Replay replay) {
    ImportMatcher matcher = new ImportMatcher(history, replay, /* again= */ false);
    Set<String> metrics = Set.copyOf(replay.plan().fixedMetrics());
    for (Input input : matcher.inputs) {
      if (matcher.resume(input, note -> {}) == null) {
        // The fingerprints of the counted rows show whether the file still gives the same rows.
        matcher
            .candidates(input.start.head(), input.index)
            .filter(each -> input.form.hasMetrics() || each.countsAny(metrics))
            .findFirst()
            .ifPresentOrElse(
                each -> matcher.positions.assign(input.file, new Assignment(each)),
                () -> matcher.positions.skip(input.file));
      }
    }
    return matcher.positions;
  }

  List<Input> inputs() {
    return inputs;
  }

  LogPositions positions() {
    return positions;
  }

  /** Whether a file is to count whatever was imported before, because of {@code --again}. */
  boolean beginsCopy(Input input) {
    return copy > 0 && candidates(input.start.head(), input.index).findAny().isEmpty();
  }

  /** Whether an import has the source and the options of this one. */
  boolean fits(FileImport other) {
    return other.source().equals(history.source()) && other.name().fits(plan);
  }

  /** The imports of this source that a file may belong to, with the most likely first. */
  private Stream<FileImport> candidates(byte[] head, int index) {
    return history.startingLike(head).stream()
        .filter(each -> each.source().equals(history.source()))
        .filter(each ->
            copy == 0 || (each.name().copy() == copy && each.name().command() == command + index))
        .sorted(
            comparingLong((FileImport each) -> each.name().copy())
                .thenComparingLong(FileImport::counted)
                .reversed());
  }

  /** Assigns a file to the import that it resumes, and returns that; null if there is none. */
  @Nullable FileImport resume(Input input, Consumer<String> notes) {
    for (FileImport each :
        candidates(input.start.head(), input.index).filter(this::fits).toList()) {
      Assignment assignment = new Assignment(each);
      Difference difference = input.compare(assignment.lines());
      if (difference instanceof Extended && input.form.format().isLog()) {
        notes.accept(difference.describe(input.file.name()) + ". It is not counted again");
      } else if (difference != null) {
        continue;
      }
      positions.assign(input.file, assignment);
      return each;
    }
    return null;
  }

  /** Creates an import that has counted nothing. See {@link ImportName} for the parameters. */
  FileImport begin(String file, int index, @Nullable Long began, long length, RowSketch sketch) {
    return new FileImport(
        history.source(),
        new ImportName(
            file,
            plan.fingerprint(),
            plan.columns().rows().times(),
            copy,
            copy == 0 ? 0 : command + index,
            began,
            length,
            sketch));
  }

  /** A slow stream may show which file it is only with its first row. */
  private Assignment ofStream(byte[] head, InputRow first) {
    String file = LogPart.nameOfHead(head, first.span().end());
    return new Assignment(
        candidates(head, 0)
            .filter(this::fits)
            .findFirst()
            .orElseGet(() -> begin(file, 0, null, 0, RowSketch.NONE)));
  }
}
