package org.tallyring.files;

import static java.util.function.Predicate.not;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.CountedLines.Changed;
import org.tallyring.files.CountedLines.Difference;
import org.tallyring.files.CountedLines.Shorter;
import org.tallyring.files.ImportMatcher.Input;
import org.tallyring.files.LogPositions.Assignment;
import org.tallyring.files.follow.LogPart;
import org.tallyring.files.follow.RotatedFiles;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Ensures, before anything is recorded, that no row of an import would be lost or count twice. The
 * rows that a file does not {@linkplain ImportMatcher resume} must not be those of another import
 * into their metrics, or of another file of the command. Not thread-safe.
 *
 * <p>A file that ends before its last counted line is a conflict, unless the longer one is an input
 * too or its name is a rotated one. The counted part of a pipe is copied to a temporary file for
 * the comparison.
 *
 * <p>A file keeps the quoting and the leading total rows that its first import detected, until that
 * import is undone.
 */
final class SourceCheck {

  /** Leaves room for other sources among the parts that a range stores. */
  private static final int MAX_IMPORTS = 8_000;

  /** The length of a file whose rows are not lines. Its ordinals lie below it. */
  private static final long WHOLE_FILE = 1L << 40;

  private final ImportHistory history;
  private final ReplayPlan plan;
  private final Instant now;
  private final Duration idHorizon;
  private final OptionEffects effects;
  private final boolean follows;
  private final Consumer<String> notes;
  private final ImportMatcher matcher;

  /** The imports of regular files that this command begins. */
  private final List<Assignment> begun = new ArrayList<>();

  /** The first file of each import that this command resumes or begins. */
  private final IdentityHashMap<FileImport, Input> given = new IdentityHashMap<>();

  private final Set<Long> samples = new HashSet<>();

  /**
   * Creates a check.
   *
   * @param namespace the definition, or the default instance if the import creates it
   * @param follows whether the files are those of a followed log, which cannot overlap
   */
  SourceCheck(
      ImportHistory history,
      Replay replay,
      NamespaceDefinition namespace,
      boolean follows,
      Consumer<String> notes) {
    this.history = history;
    this.plan = replay.plan();
    this.now = replay.now();
    this.idHorizon = Duration.ofMillis(Namespaces.eventIdHorizonMillis(namespace));
    this.effects = new OptionEffects(plan, Namespaces.zoneUnlessUtc(namespace), notes);
    this.follows = follows;
    this.notes = notes;
    matcher = new ImportMatcher(history, replay, plan.again());
  }

  /**
   * Returns the positions to record the files at.
   *
   * @throws ConnectorException if rows would be lost or counted twice
   */
  LogPositions check() {
    history.all().forEach(each -> samples.addAll(each.name().sketch().samples()));
    Map<InputFile, FileImport> resumed = new HashMap<>();
    for (Input input : matcher.inputs()) {
      FileImport found = matcher.resume(input, notes);
      if (found != null) {
        resumed.put(input.file(), found);
        given.putIfAbsent(found, input);
      }
    }
    for (Input input : matcher.inputs()) {
      try {
        check(input, resumed.get(input.file()));
      } catch (IOException e) {
        throw CheckedFiles.unreadable(input.file(), 0, e);
      }
    }
    if (!history.isNamed() && !begun.isEmpty() && imports().count() > MAX_IMPORTS) {
      throw ConnectorException.failed(
          "a namespace remembers at most "
              + MAX_IMPORTS
              + " imported files. Nothing was counted. Import into another namespace, or from standard input, which is not remembered");
    }
    return matcher.positions();
  }

  private Stream<FileImport> imports() {
    return Stream.concat(history.all().stream(), begun.stream().map(Assignment::to));
  }

  private void check(Input input, @Nullable FileImport stored) throws IOException {
    if (matcher.beginsCopy(input)) {
      begin(input, survey(input, 0, List.of()), /* sharesStart= */ false);
      return;
    }
    List<FileImport> sameStart = new ArrayList<>(history.startingLike(input.start().head()));
    FileImport own = stored == null ? continueBegun(input, sameStart) : stored;
    if (stored != null
        && !input.equals(given.get(stored))
        && input.compare(stored.lines()) instanceof Changed changed) {
      throw conflict(changed.describe(input.file().name()));
    }
    sameStart.remove(own);
    FileSurvey survey = survey(input, own == null ? 0 : own.limit(), sameStart);
    Set<String> metrics = survey.metrics();
    Predicate<FileImport> isRival =
        other -> !other.equals(own) && other.countsAny(metrics) && !areIdsRetained(other.name());
    List<FileImport> repeated = sameStart.stream().filter(isRival.and(survey::repeats)).toList();
    for (FileImport other : repeated) {
      Difference difference = input.compare(other.lines());
      if (difference == null) {
        throw conflict(input.file().name() + " was already imported " + howItDiffers(other));
      }
      if (own == null && difference instanceof Shorter && isOlderVersion(input, other)) {
        notes.accept(input.file().name() + " is skipped: a longer version of it was imported");
        matcher.positions().skip(input.file());
        return;
      }
      if (own == null && !isAnotherFile(input, survey, other)) {
        throw conflict(difference.describe(input.file().name()));
      }
    }
    List<FileImport> rivals = follows ? List.of() : imports().filter(isRival).toList();
    rivals.forEach(other -> requireNoSamples(input, survey, other, own == null));
    if (own == null) {
      requireNoSegments(input, survey, rivals.stream().filter(not(sameStart::contains)));
      begin(input, survey, !repeated.isEmpty());
    } else {
      if (!follows && !survey.hasUntimedRows() && !areIdsRetained(own.name())) {
        requireNoOverlap(
            input,
            "its own earlier lines",
            survey.overlap(own.name().sketch(), /* isInput= */ true));
      }
      own.reserve(survey.last());
    }
  }

  /** Assigns a file that is a copy of an earlier input, or a longer version, to its import. */
  private @Nullable FileImport continueBegun(Input input, List<FileImport> sameStart) {
    for (Assignment earlier : begun) {
      if (LogPart.startsWith(input.start().head(), earlier.to().name().file())) {
        if (input.compare(earlier.to().lines()) == null) {
          matcher.positions().assign(input.file(), earlier);
          return earlier.to();
        }
        sameStart.add(earlier.to());
      }
    }
    return null;
  }

  private FileSurvey survey(Input input, long from, List<FileImport> sameStart) throws IOException {
    InputFile file = input.file();
    // A stream may never end, so it is read only as far as another import has.
    long end =
        file.isRegular()
            ? Long.MAX_VALUE
            : sameStart.stream().mapToLong(FileImport::limit).max().orElse(0);
    InputStream text = end == 0 ? null : file.readAhead();
    try (RowSource rows = input.form().opener().open(text == null ? file.openHead() : text)) {
      Consumer<String> times = effects.timesOf(file.name(), input.form());
      FileSurvey survey = new FileSurvey(plan, input.form(), times, rows, from, sameStart, samples);
      try {
        survey.read(text == null ? Long.MAX_VALUE : end);
      } catch (IOException e) {
        // The import counts the lines before the damage, and a repaired file resumes after them.
        if (!input.form().hasLines()) {
          throw e;
        }
      }
      return survey;
    }
  }

  /** Whether event ids deduplicate the rows that this import has in common with another. */
  private boolean areIdsRetained(ImportName other) {
    return plan.hasEventIds()
        && Objects.equals(other.options(), plan.fingerprint())
        && other.began() != null
        && other.began() > now.minus(idHorizon).toEpochMilli();
  }

  /** The copy of a copytruncate lacks the lines that were written just before the truncation. */
  private boolean isOlderVersion(Input input, FileImport longer) {
    Input original = given.get(longer);
    return matcher.fits(longer)
        && !input.file().isFollowed()
        && (original == null
            ? RotatedFiles.hasRotatedName(input.file().name())
            : LogPart.startsWith(original.start().head(), input.start().headName()));
  }

  /** Whether a file shares only its first row with that of another import. */
  private boolean isAnotherFile(Input input, FileSurvey survey, FileImport other) {
    Input original = given.get(other);
    return (original != null && !original.start().headName().equals(input.start().headName()))
        || isDatedApart(other)
        || (!history.isNamed() && survey.isUnrelatedTo(other.name().sketch()));
  }

  /** Whether {@code --at} dates the rows of both imports, at different times. */
  private boolean isDatedApart(FileImport other) {
    Long at = plan.columns().rows().times().at();
    Long otherAt = other.name().times().at();
    return plan.columns().time() == null && at != null && otherAt != null && !at.equals(otherAt);
  }

  private void requireNoSamples(Input input, FileSurvey survey, FileImport other, boolean isNew) {
    Input original = given.get(other);
    String origin = original == null ? "a file that was imported before" : original.file().name();
    if (isNew && !isDatedApart(other) && survey.hasRowsOf(other.name().sketch())) {
      throw conflict(input.file().name() + " has the rows of " + origin);
    }
    requireNoOverlap(input, origin, survey.overlap(other.name().sketch(), original != null));
  }

  /** Searches for the last rows of the imports that have counted more than they have sketched. */
  private void requireNoSegments(Input input, FileSurvey survey, Stream<FileImport> rivals)
      throws IOException {
    List<FileImport> grown =
        rivals
            .filter(other -> other.counted() > other.name().length())
            .filter(other -> other.name().began() != null || !plan.hasEventIds())
            .toList();
    Charset charset = input.form().charset();
    if (!grown.isEmpty() && charset != null && input.file().isRegular()) {
      try (LineSource lines = FileFormatDetector.lineSource(input.file().open(), charset)) {
        long line = new OverlapDetector(grown).find(lines, survey);
        requireNoOverlap(input, "a file that was imported before", line);
      }
    }
  }

  private void requireNoOverlap(Input input, String origin, long line) {
    if (line > 0) {
      throw conflict(
          "%s overlaps %s: line %d is in both".formatted(input.file().name(), origin, line));
    }
  }

  /**
   * Begins the import of a new file.
   *
   * @param sharesStart whether another file has its first row, which then does not identify it
   */
  private void begin(Input input, FileSurvey survey, boolean sharesStart) {
    String rowName = sharesStart ? null : input.start().rowName();
    if (!input.file().isRegular()) {
      // The name of a stream must not depend on how much of it has arrived.
      if (rowName != null) {
        FileImport stream = matcher.begin(rowName, input.index(), null, 0, RowSketch.NONE);
        matcher.positions().assign(input.file(), new Assignment(stream));
      }
      return;
    }
    // Two commands that start together must choose the same name, unless both are to count.
    Instant began = plan.again() ? now : now.truncatedTo(ChronoUnit.MINUTES);
    FileImport added =
        matcher.begin(
            Objects.requireNonNullElse(rowName, input.start().headName()),
            input.index(),
            survey.hasUntimedRows() || plan.hasEventIds() || plan.again()
                ? began.toEpochMilli()
                : null,
            input.form().hasLines() ? survey.last().end() : WHOLE_FILE,
            survey.sketch());
    Assignment assignment = new Assignment(added);
    matcher.positions().assign(input.file(), assignment);
    if (!survey.isEmpty()) {
      added.metrics().addAll(survey.metrics());
      added.reserve(survey.last());
      begun.add(assignment);
      given.put(added, input);
      samples.addAll(added.name().sketch().samples());
    }
  }

  /**
   * Fails if another command has imported one of the new files since the check. Their names differ
   * only if the file has grown between their checks, or has no times and a minute has ended.
   *
   * @param later queries the imports again
   */
  void requireNoRace(Supplier<ImportHistory> later) {
    if (begun.isEmpty() || plan.hasEventIds() || plan.again()) {
      return;
    }
    Set<String> known = imports().map(each -> each.name().text()).collect(Collectors.toSet());
    for (FileImport other : later.get().all()) {
      if (!known.contains(other.name().text()) && other.name().copy() == 0 && matcher.fits(other)) {
        for (Assignment own : begun) {
          Input input = Objects.requireNonNull(given.get(own.to()));
          if (other.name().file().equals(own.to().name().file())
              && input.compare(other.lines()) == null) {
            throw ConnectorException.failed(
                "another command has imported %s at the same time, so its rows have counted twice. Run this command once with --undo"
                    .formatted(input.file().name()));
          }
        }
      }
    }
  }

  private String howItDiffers(FileImport other) {
    if (!other.source().equals(history.source())) {
      return history.isNamed() ? "without --source" : "with --source " + other.source();
    }
    return Objects.equals(other.name().options(), plan.fingerprint())
        ? "with another --start, --end or --at"
        : "with other options";
  }

  private ConnectorException conflict(String what) {
    return ConnectorException.failed(
        (history.isNamed() ? "source " + history.source() + ": " : "")
            + what
            + ". Nothing was counted. To replace the earlier import, repeat its command with --undo on the original file, or delete the metric; then import again. To add rows, import only the new ones, for example with --start or --end. If all rows are new events, add --again");
  }
}
