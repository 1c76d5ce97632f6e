package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingLong;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.CountedLines.Difference;
import org.tallyring.files.CountedLines.Extended;
import org.tallyring.files.LogPositions.Assignment;
import org.tallyring.files.follow.LogPart;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.RowTimes;
import org.tallyring.proto.internal.v1.ImportIdentity;
import org.tallyring.proto.internal.v1.ImportSegment;

/**
 * Finds the earlier import that each file of a command resumes: one of the {@linkplain #isSameFile
 * same file}, with the same source and options, whose lines the file has unchanged. Not
 * thread-safe.
 *
 * <p>{@code --again} begins a copy, which is a separate import of each file. The same command
 * without that option then resumes or undoes the copy, even for files that it had not reached.
 */
final class ImportMatcher {

  /**
   * A file that has positions.
   *
   * @param index its index among those of the command
   * @param location has only the fields about its path
   */
  record Input(InputFile file, FileForm form, FileStart start, int index, ImportSegment location) {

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

    /** Whether an import has read its path, apart from rotation and compression. */
    boolean hasPathOf(FileImport other) {
      return location.getPathHash() != 0
          && other.segments().stream()
              .anyMatch(each -> each.stored().getPathHash() == location.getPathHash());
    }

    /** Whether an import has read it, at any path, and it has not been modified since. */
    boolean wasReadBy(FileImport other) {
      return other.segments().stream()
          .map(Segment::stored)
          .anyMatch(each ->
              each.getModifiedMillis() == location.getModifiedMillis()
                  && each.getFileKey() == location.getFileKey());
    }
  }

  /** A segment whose last line was incomplete, and must be undone before it counts again. */
  record Incomplete(Input input, Segment segment, Extended line) {}

  private final ImportHistory history;
  private final ReplayPlan plan;
  private final LogPositions positions;
  private final List<Input> inputs = new ArrayList<>();
  private final List<Incomplete> incomplete = new ArrayList<>();

  /** The first file of each import that this command resumes or begins. */
  private final Map<FileImport, Input> given = new HashMap<>();

  /** The files of a new import share its assignment, and so the dialect of the first. */
  private final Map<FileImport, Assignment> begun = new HashMap<>();

  /** See {@link ImportIdentity#getCommand}. */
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
            inputs.add(new Input(file, form, start, inputs.size(), file.location()));
          }
        });
    command = Integer.toUnsignedLong(files.hash().asInt());
    long latest = 0;
    for (FileImport each : history.all()) {
      long index = each.identity().getCommand() - command;
      if (again
          || (fits(each)
              && index >= 0
              && index < inputs.size()
              && isSameFile(inputs.get((int) index), each))) {
        latest = Math.max(latest, each.identity().getCopy());
      }
    }
    copy = again ? latest + 1 : latest;
  }

  /**
   * Returns the positions that the files were recorded at. They skip files that were not.
   *
   * @param only the name of the only segment to undo; null for all
   */
  static LogPositions forUndo(ImportHistory history, Replay replay, @Nullable String only) {
    ImportMatcher matcher = new ImportMatcher(history, replay, /* again= */ false);
    for (Input input : matcher.inputs) {
      Assignment found = matcher.toUndo(input, only);
      if (found == null) {
        matcher.positions.skip(input.file);
        continue;
      }
      if (only != null) {
        found.to().segments().removeIf(each -> !each.name().equals(only));
      } else if (found.to().segmentAt(0) == null && history.expiredUntil().isPresent()) {
        throw ConnectorException.failed(
            "cannot undo the import of %s: its start is older than the last %d imports. Delete the metric instead"
                .formatted(input.file.name(), ImportHistory.MAX_SEGMENTS));
      }
      matcher.positions.assign(input.file, found);
      replay.continueSnapshots(found.to());
    }
    return matcher.positions;
  }

  /** The user names the import, so the file may be a copy of it, or have another layout. */
  private @Nullable Assignment toUndo(Input input, @Nullable String only) {
    List<FileImport> candidates =
        candidates(input)
            .filter(each ->
                only == null || each.segments().stream().anyMatch(one -> one.name().equals(only)))
            .toList();
    for (FileImport each : candidates) {
      Assignment assignment = new Assignment(each);
      Difference difference = fits(each) ? input.compare(assignment.lines()) : null;
      if (difference instanceof Extended line && !input.form.format().isLog()) {
        input.file.endAt(line.countedBytes());
      }
      if (fits(each) && (difference == null || difference instanceof Extended)) {
        return assignment;
      }
    }
    // The fingerprints of the counted rows show whether the file still gives the same rows.
    Set<String> metrics = Set.copyOf(plan.fixedMetrics());
    return candidates.stream()
        .filter(each -> input.form.hasMetrics() || each.countsAny(metrics))
        .findFirst()
        .map(Assignment::new)
        .orElse(null);
  }

  List<Input> inputs() {
    return inputs;
  }

  LogPositions positions() {
    return positions;
  }

  List<Incomplete> incomplete() {
    return incomplete;
  }

  /** The file of this command that an import has; null if it has none. */
  @Nullable Input inputOf(FileImport other) {
    return given.get(other);
  }

  /** Whether a file is to count whatever was imported before, because of {@code --again}. */
  boolean beginsCopy(Input input) {
    return copy > 0 && candidates(input).findAny().isEmpty();
  }

  /** Whether an import has the source and the options of this one. */
  boolean fits(FileImport other) {
    return other.source().equals(history.source()) && other.fits(plan);
  }

  /**
   * Whether a file that has the lines of an import is its file beyond doubt. Two shops can write
   * equal rows, and so can two days without times. The lines of an access log are too detailed for
   * that, and a source has only one writer.
   */
  boolean isSameFile(Input input, FileImport other) {
    if (plan.resumes() || input.hasPathOf(other)) {
      return true;
    }
    boolean isOneWriter =
        history.isNamed() && other.source().equals(history.source()) && !other.hasUntimedRows();
    Input original = given.get(other);
    return (original == null || original.index == input.index)
        && (isOneWriter
            || input.form.format().isLog()
            || !input.file.isRegular()
            || other.path().isEmpty()
            || input.wasReadBy(other));
  }

  /** The imports of this source that a file may belong to, with the most likely first. */
  private Stream<FileImport> candidates(Input input) {
    return candidates(input.start.head(), input.index)
        .sorted(comparing(each -> !input.hasPathOf(each)));
  }

  private Stream<FileImport> candidates(byte[] head, int index) {
    return history.startingLike(head).stream()
        .filter(each -> each.source().equals(history.source()))
        .filter(each ->
            copy == 0
                || (each.identity().getCopy() == copy
                    && each.identity().getCommand() == command + index))
        .sorted(
            comparingLong((FileImport each) -> each.identity().getCopy())
                .thenComparingLong(FileImport::end)
                .reversed());
  }

  /** Assigns a file to the import that it resumes, and returns that; null if there is none. */
  @Nullable FileImport resume(Input input, Consumer<String> notes) {
    for (FileImport each : candidates(input).filter(this::fits).toList()) {
      if (!isSameFile(input, each)) {
        continue;
      }
      if (each.segments().stream().anyMatch(Segment::isBeingUndone)) {
        throw ConnectorException.failed(
            "the undo of %s has not finished. Nothing was counted. Run this command with --undo, and then without it"
                .formatted(input.file.name()));
      }
      Assignment assignment = new Assignment(each);
      Difference difference = input.compare(assignment.lines());
      if (difference instanceof Extended && input.form.format().isLog()) {
        notes.accept(difference.describe(input.file.name()) + ". It is not counted again");
      } else if (difference instanceof Extended line && !each.isOpen() && input.file.isRegular()) {
        Segment last = List.copyOf(each.segments()).getLast();
        if (line.countedBytes() != last.stored().getLast().getEnd()) {
          continue;
        }
        incomplete.add(new Incomplete(input, last, line));
        each.segments().remove(last);
        assignment = new Assignment(each);
      } else if (difference != null) {
        continue;
      }
      assign(input, begun.getOrDefault(each, assignment));
      return each;
    }
    return null;
  }

  private void assign(Input input, Assignment assignment) {
    positions.assign(input.file, assignment);
    given.putIfAbsent(assignment.to(), input);
  }

  /** Assigns a file to a new import, which has no segments yet. */
  FileImport begin(Input input, String file, long firstSegment) {
    FileImport added = begin(file, input.index, firstSegment);
    assign(input, begun.computeIfAbsent(added, Assignment::new));
    history.add(added);
    return added;
  }

  private FileImport begin(String file, int index, long firstSegment) {
    RowTimes times = plan.columns().rows().times();
    ImportIdentity.Builder identity =
        ImportIdentity.newBuilder()
            .setFile(file)
            .setOptions(plan.fingerprint())
            .setCopy(copy)
            .setCommand(copy == 0 ? 0 : command + index)
            .setFirstSegment(firstSegment);
    Optional.ofNullable(times.at()).ifPresent(identity::setAtMillis);
    Optional.ofNullable(times.start()).ifPresent(identity::setStartMillis);
    Optional.ofNullable(times.end()).ifPresent(identity::setEndMillis);
    return new FileImport(history.source(), identity.build());
  }

  /** Gives all later lines to one segment, whose name is the same for every reader of a stream. */
  static FileImport open(FileImport stream) {
    if (!stream.isOpen()) {
      stream.add(
          Segment.of(
              0,
              ImportSegment.newBuilder()
                  .setIdentity(stream.identity())
                  .setFrom(stream.gapAt(Long.MAX_VALUE))
                  .build()));
    }
    return stream;
  }

  /** A slow stream may show which file it is only with its first row. */
  private Assignment ofStream(byte[] head, InputRow first) {
    String file = LogPart.nameOfHead(head, first.span().end());
    return new Assignment(
        open(
            candidates(head, 0).filter(this::fits).findFirst().orElseGet(() -> begin(file, 0, 0))));
  }
}
