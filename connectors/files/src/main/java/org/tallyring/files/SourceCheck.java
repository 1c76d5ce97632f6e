package org.tallyring.files;

import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.toMap;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.CountedLines.Changed;
import org.tallyring.files.CountedLines.Difference;
import org.tallyring.files.CountedLines.Shorter;
import org.tallyring.files.ImportMatcher.Input;
import org.tallyring.files.follow.RotatedFiles;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RowCondition;
import org.tallyring.proto.internal.v1.ImportSegment;
import org.tallyring.proto.internal.v1.LastLine;
import org.tallyring.proto.internal.v1.RowDigest;
import org.tallyring.proto.internal.v1.StoredCondition;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Ensures, before anything is recorded, that no row of an import would be lost or count twice. The
 * rows that a file does not {@linkplain ImportMatcher resume} become a new segment, unless they
 * {@linkplain RowComparison repeat} another import into their metrics, or another file of the
 * command. Not thread-safe.
 *
 * <p>A file keeps the quoting and the leading total rows that its first import detected, until that
 * import is undone.
 */
final class SourceCheck {

  private static final String REPLACE =
      "To replace the earlier import, first repeat its command with --undo";

  /** The error about the latest import advises a {@code --start} that avoids the others too. */
  private static final Comparator<FileImport> LATEST_FIRST =
      comparingLong(FileImport::lastSecond).reversed();

  /** The new rows of a file, which can be read again. */
  private record NewRows(Input input, FileSurvey survey, Consumer<Consumer<InputRow>> reread) {}

  private final ImportHistory history;
  private final Replay replay;
  private final ReplayPlan plan;
  private final Duration idHorizon;
  private final OptionalLong expiredUntil;
  private final boolean follows;
  private final Consumer<String> notes;
  private final ImportMatcher matcher;
  private final Map<InputFile, FileImport> resumed = new HashMap<>();

  private final List<Segment> added = new ArrayList<>();

  /** The file of each closed segment that this command resumes, by the name of the segment. */
  private final Map<String, InputFile> resumedSegments = new HashMap<>();

  /**
   * Finds the imports that the files resume.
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
    this.replay = replay;
    this.plan = replay.plan();
    this.idHorizon = Duration.ofMillis(Namespaces.eventIdHorizonMillis(namespace));
    this.expiredUntil = history.expiredUntil();
    this.follows = follows;
    this.notes = notes;
    matcher = new ImportMatcher(history, replay, plan.again());
    for (Input input : matcher.inputs()) {
      FileImport found = matcher.resume(input, notes);
      if (found != null) {
        resumed.put(input.file(), found);
        found.segments().stream()
            .filter(each -> !each.isOpen())
            .forEach(each -> resumedSegments.put(each.name(), input.file()));
        replay.continueSnapshots(found);
      }
    }
    if (resumed.size() < matcher.inputs().size() && !plan.again()) {
      Set<String> metrics = Set.copyOf(plan.fixedMetrics());
      history.all().stream()
          .filter(each -> each.source().equals(history.source()) && each.countsAny(metrics))
          .forEach(replay::continueSnapshots);
    }
  }

  /** The positions to record the files at, which {@link #check} completes. */
  LogPositions positions() {
    return matcher.positions();
  }

  List<ImportMatcher.Incomplete> incomplete() {
    return matcher.incomplete();
  }

  /** The segments that this command adds, in the order of its rows. */
  List<Segment> added() {
    return added;
  }

  /**
   * Compares the new rows of the settled files.
   *
   * @throws ConnectorException if rows would be lost or counted twice
   */
  void check(NamespaceMetrics metrics) {
    Replay surveys = replay.silent();
    EarlierFiles earlier = new EarlierFiles(replay, metrics);
    for (Input input : matcher.inputs()) {
      check(input, surveys, metrics, earlier);
      if (added.size() > ImportHistory.MAX_SEGMENTS) {
        throw ConnectorException.failed(
            "one command can import at most %d new files. Nothing was counted. Import them in several commands, the oldest first"
                .formatted(ImportHistory.MAX_SEGMENTS));
      }
    }
  }

  private void check(Input input, Replay surveys, NamespaceMetrics metrics, EarlierFiles earlier) {
    boolean isCopy = matcher.beginsCopy(input);
    FileImport own = isCopy ? null : ownImport(input);
    List<FileImport> sameStart =
        isCopy
            ? List.of()
            : history.startingLike(input.start().head()).stream()
                .filter(each -> !each.equals(own))
                .sorted(LATEST_FIRST)
                .toList();
    // A stream may never end, so it is read only as far as another import has.
    long streamEnd = sameStart.stream().mapToLong(FileImport::end).max().orElse(0);
    // The imports that would have counted a new row, if their file were this one.
    Set<FileImport> selecting = new HashSet<>();
    Map<FileImport, Long> ends = new HashMap<>();
    sameStart.forEach(each -> ends.put(each, each.end()));
    Map<Long, FileSurvey> gaps = new TreeMap<>();
    surveys.survey(
        input.file(),
        streamEnd,
        metrics,
        row -> {
          long gap = gapOf(row, own);
          if (gap >= 0) {
            gaps.computeIfAbsent(gap, absent -> new FileSurvey()).add(row);
            Long time = row.timeMillis();
            ends.forEach((other, end) -> {
              if (row.span().start() < end
                  && (time == null || other.times().excluding(time) == null)) {
                selecting.add(other);
              }
            });
          }
        });
    Map<Long, NewRows> newRows = new TreeMap<>();
    gaps.forEach((from, survey) -> {
      Consumer<Consumer<InputRow>> reread =
          consumer ->
              surveys.survey(
                  input.file(),
                  streamEnd,
                  metrics,
                  row -> {
                    if (gapOf(row, own) == from) {
                      consumer.accept(row);
                    }
                  });
      newRows.put(from, new NewRows(input, survey, reread));
    });
    Set<FileImport> unrelated = new HashSet<>();
    for (FileImport other : sameStart) {
      Optional<NewRows> rivalling =
          newRows.values().stream().filter(rows -> isRival(input, rows.survey, other)).findFirst();
      if (rivalling.isPresent()) {
        Difference difference = input.compare(new CountedLines(other));
        if (difference == null && (excludesRowsOf(other) || isDatedApart(input, other))) {
          unrelated.add(other);
        } else if (own == null && difference instanceof Shorter && isOlderVersion(input, other)) {
          notes.accept(input.file().name() + " is skipped: a longer version of it was imported");
          matcher.positions().skip(input.file());
          return;
        } else if (selecting.contains(other)) {
          requireOtherLines(rivalling.get(), own == null, other, difference);
        }
      }
    }
    if (!isCopy && !follows) {
      newRows.forEach((from, rows) -> {
        if (own != null && mayBeAnotherDay(rows, from, own)) {
          throw conflict(
              input,
              own,
              "%s has no times, and begins with all lines of %s"
                  .formatted(input.file().name(), describe(input, own)),
              "If it is that file and has grown, add --resume");
        }
        requireNotExpired(input, rows.survey, metrics);
        requireNewRows(rows, own, from == 0, unrelated, earlier);
      });
    }
    FileImport target = own;
    String rowName = input.start().rowName();
    if (input.file().isRegular()) {
      if (target == null) {
        String file = Objects.requireNonNullElse(rowName, input.start().headName());
        target = matcher.begin(input, file, history.nextNumber());
      }
      for (Map.Entry<Long, FileSurvey> gap : gaps.entrySet()) {
        add(input, target, gap.getKey(), gap.getValue(), surveys.firstSnapshots());
      }
    } else if (target != null || rowName != null) {
      // The name of a stream must not depend on how much of it has arrived.
      ImportMatcher.open(
          target == null ? matcher.begin(input, Objects.requireNonNull(rowName), 0) : target);
    }
  }

  /** The import that a file resumes, which an earlier file of the command may have extended. */
  private @Nullable FileImport ownImport(Input input) {
    FileImport own = resumed.get(input.file());
    if (own == null) {
      return added.isEmpty() ? null : matcher.resume(input, note -> {});
    }
    Input first = Objects.requireNonNull(matcher.inputOf(own));
    if (first.index() != input.index()
        && input.compare(new CountedLines(own)) instanceof Changed changed) {
      throw conflict(input, own, changed.describe(input.file().name()), REPLACE);
    }
    return own;
  }

  /** The offset of the new segment that a row belongs to; -1 if it is not new. */
  private long gapOf(InputRow row, @Nullable FileImport own) {
    long start = row.span().start();
    if (own == null) {
      return 0;
    }
    boolean hasExpired = expiredUntil.isPresent() && start < own.end();
    return own.segmentAt(start) != null || hasExpired ? -1 : own.gapAt(start);
  }

  /** Whether another import could have counted the same events. */
  private boolean isRival(Input input, FileSurvey survey, FileImport other) {
    // A name for the source says that its other files are not those of the default source.
    return other.countsAny(survey.metrics())
        && (!history.isNamed()
            || other.source().equals(history.source())
            || matcher.isSameFile(input, other))
        && !(survey.hasIds() && areIdsRetained(other));
  }

  /** Whether event ids deduplicate the rows that this import has in common with another. */
  private boolean areIdsRetained(FileImport other) {
    long since = replay.now().minus(idHorizon).toEpochMilli();
    return other.identity().getOptions() == plan.fingerprint()
        && other.segments().stream().allMatch(each -> each.stored().getBeganMillis() > since);
  }

  /** Whether no line can meet the conditions of both imports. */
  private boolean excludesRowsOf(FileImport other) {
    return other.segments().stream()
        .flatMap(each -> each.stored().getConditionsList().stream())
        .map(each ->
            new RowCondition(
                "--where",
                new ColumnRef("--where", each.getColumn()),
                RowCondition.Operator.valueOf(each.getOperator()),
                each.getValuesList(),
                /* mark= */ null))
        .anyMatch(theirs -> plan.columns().rows().where().stream().anyMatch(theirs::excludes));
  }

  /**
   * Whether {@code --at} gives the rows another time than an import did. An unmodified file that
   * was imported without a time is no other day's.
   */
  private boolean isDatedApart(Input input, FileImport other) {
    Long at = plan.columns().rows().times().at();
    Long otherAt = other.times().at();
    return plan.columns().time() == null
        && at != null
        && (otherAt == null
            ? other.hasUntimedRows() && !input.wasReadBy(other)
            : !at.equals(otherAt));
  }

  /** The copy of a copytruncate lacks the lines that were written just before the truncation. */
  private boolean isOlderVersion(Input input, FileImport longer) {
    return matcher.fits(longer)
        && !input.file().isFollowed()
        && matcher.isSameFile(input, longer)
        && RotatedFiles.hasRotatedName(input.file().name());
  }

  /** Fails if a file has the lines of another import that starts like it, or is a version of it. */
  private void requireOtherLines(
      NewRows rows, boolean isNew, FileImport other, @Nullable Difference difference) {
    Input input = rows.input;
    String name = input.file().name();
    if (difference == null && matcher.fits(other)) {
      if (isNew) {
        throw conflict(
            input,
            other,
            "%s begins with all lines of %s".formatted(name, describe(input, other)),
            "If it is that file under another name, add --resume");
      }
    } else if (difference == null) {
      throw conflict(
          rows,
          other,
          "%s was already imported %s%s"
              .formatted(name, howItDiffers(other), asOther(input, other)));
    } else if (isNew && !isDatedApart(input, other) && isReissue(input, other)) {
      throw conflict(rows, other, difference.describe(name) + asOther(input, other));
    }
  }

  /**
   * Whether a file replaces one that has the same first row: with the same time, or with no digests
   * to show otherwise.
   */
  private boolean isReissue(Input input, FileImport other) {
    if (other.isOpen()) {
      return !input.file().isRegular() || !ReleasedSamples.recognizes(other);
    }
    return (input.hasPathOf(other) || !input.file().isRegular()) && !other.hasUntimedRows();
  }

  /** Whether a file that seems to have grown may be a new one that has replaced the old. */
  private boolean mayBeAnotherDay(NewRows rows, long from, FileImport own) {
    // An incomplete segment is no longer part of its import.
    boolean lacksTimes =
        (from > 0 && own.hasUntimedRows())
            || incomplete().stream()
                .anyMatch(each ->
                    each.input().index() == rows.input.index()
                        && each.segment().stored().getDigest().getHasUntimedRows());
    return lacksTimes && !rows.survey.hasIds() && !history.isNamed() && !plan.resumes();
  }

  private void requireNotExpired(Input input, FileSurvey survey, NamespaceMetrics metrics) {
    RowDigest digest = survey.digest();
    long earliest =
        digest.hasFirstSecond() || !input.file().isRegular()
            ? Duration.ofSeconds(digest.getFirstSecond()).toMillis()
            : input.location().getModifiedMillis();
    if (expiredUntil.isPresent()
        && (digest.hasFirstSecond() || input.file().isRegular())
        && earliest <= expiredUntil.getAsLong()
        && survey.metrics().stream().anyMatch(metrics::existed)) {
      throw ConnectorException.failed(
          "%s may have been imported before: the namespace remembers its last %d files, and no longer those up to %s. Nothing was counted. To count only later rows, add --start. If all rows are new events, add --again"
              .formatted(
                  input.file().name(),
                  ImportHistory.MAX_SEGMENTS,
                  Instant.ofEpochMilli(expiredUntil.getAsLong())));
    }
  }

  private void requireNewRows(
      NewRows rows,
      @Nullable FileImport own,
      boolean isWholeFile,
      Set<FileImport> unrelated,
      EarlierFiles earlier) {
    Input input = rows.input;
    boolean isLog = input.form().format().isLog();
    RowDigest digest = rows.survey.digest();
    Predicate<FileImport> isRival =
        other -> !unrelated.contains(other) && isRival(input, rows.survey, other);
    if (own == null && digest.getHasUntimedRows() && input.file().isRegular()) {
      FileImport other =
          ReleasedSamples.find(input, history.all().stream().filter(isRival).toList());
      if (other != null) {
        throw conflict(
            rows, other, input.file().name() + " repeats rows of " + describe(input, other));
      }
    }
    List<FileImport> rivals =
        history.all().stream()
            .filter(other -> other.meets(digest) && isRival.test(other))
            // Distinct events without a time have equal rows, also within one file.
            .filter(other -> !other.equals(own) || !digest.getHasUntimedRows())
            .sorted(LATEST_FIRST)
            .toList();
    // A log can have equal lines on both sides of a rotation, within one second.
    Predicate<FileImport> mayAdjoin =
        other -> other.equals(own) || (isLog && matcher.inputOf(other) != null);
    Map<FileImport, List<RowDigest>> digests =
        rivals.stream().collect(toMap(other -> other, FileImport::digests));
    RowComparison stored = new RowComparison(rows.survey, isWholeFile, isLog, digests, rows.reread);
    Map<FileImport, List<RowDigest>> reread = new HashMap<>();
    for (FileImport other : rivals) {
      require(
          rows,
          own,
          other,
          stored.repetition(other, input.hasPathOf(other), mayAdjoin.test(other)));
      boolean isShort = stored.isWithinPeriod(other, mayAdjoin.test(other));
      boolean hasOtherOptions = other.identity().getOptions() != plan.fingerprint();
      Optional<RowDigest> again = Optional.empty();
      if ((isShort || hasOtherOptions) && digest.hasFirstSecond() && !excludesRowsOf(other)) {
        again =
            isShort
                ? earlier.digest(other, digest.getFirstSecond(), digest.getLastSecond())
                : earlier.digest(other, Long.MIN_VALUE, Long.MAX_VALUE);
      }
      again.ifPresent(found -> reread.put(other, List.of(found)));
      if (isShort && (again.isEmpty() || hasOtherOptions) && !excludesRowsOf(other)) {
        require(rows, own, other, stored.doubt(other));
      }
    }
    RowComparison exact = new RowComparison(rows.survey, isWholeFile, isLog, reread, rows.reread);
    for (FileImport other : rivals) {
      if (reread.containsKey(other)
          && exact.repetition(other, input.hasPathOf(other), mayAdjoin.test(other)) != null) {
        require(rows, own, other, "overlaps %s, which has the same rows at the same times");
      }
    }
  }

  /** Fails if a {@link RowComparison} has an objection. */
  private void require(
      NewRows rows, @Nullable FileImport own, FileImport other, @Nullable String objection) {
    if (objection != null) {
      String origin = other.equals(own) ? "its own earlier lines" : describe(rows.input, other);
      throw conflict(rows, other, rows.input.file().name() + " " + objection.formatted(origin));
    }
  }

  private void add(
      Input input, FileImport to, long from, FileSurvey survey, Map<String, String> snapshots) {
    LineSpan last = survey.last();
    ImportSegment.Builder stored =
        input.location().toBuilder()
            .setIdentity(to.identity())
            .setFrom(from)
            .setLast(
                LastLine.newBuilder()
                    .setStart(last.start())
                    .setEnd(last.end())
                    .setChecksum(last.checksum()))
            .setDigest(survey.digest())
            .putAllFirstSnapshots(snapshots);
    // Two commands that start together choose the same name, unless both are to count.
    Instant began = plan.again() ? replay.now() : replay.now().truncatedTo(ChronoUnit.MINUTES);
    stored.setBeganMillis(began.toEpochMilli());
    for (RowCondition each : plan.columns().rows().where()) {
      stored.addConditions(
          StoredCondition.newBuilder()
              .setColumn(each.column().text())
              .setOperator(each.operator().name())
              .addAllValues(each.values()));
    }
    while (stored.build().getSerializedSize() > Segment.MAX_STORED_BYTES) {
      if (stored.getConditionsCount() > 0
          && stored.getConditions(0).getSerializedSize() > Segment.MAX_STORED_BYTES / 10) {
        // Without a condition, a later import with other options fails instead of counting.
        stored.removeConditions(0);
      } else if (survey.shrink()) {
        stored.setDigest(survey.digest());
      } else if (stored.getConditionsCount() > 0) {
        stored.clearConditions();
      } else {
        throw ConnectorException.failed(
            "%s has the change events of %d tables, which one import cannot remember. Nothing was counted. Select a table with --where source.table=NAME"
                .formatted(input.file().name(), snapshots.size()));
      }
    }
    Segment segment = history.number(stored);
    segment.metrics().addAll(survey.metrics());
    to.add(segment);
    added.add(segment);
  }

  /** Whether the command resumes rows that an earlier one may have failed to count. */
  boolean resumesSegments() {
    return !resumedSegments.isEmpty();
  }

  /**
   * Reports the rows of resumed segments that the cluster has rejected earlier. Their ranges have
   * since passed their positions, and so take them for duplicates.
   *
   * @param later the imports after all rows were sent
   * @return the number of rows that were reported as rejected
   */
  long reportUncounted(ImportHistory later) {
    long all = 0;
    for (FileImport each : later.all()) {
      for (Segment segment : each.segments()) {
        InputFile file = resumedSegments.get(segment.name());
        if (file == null || segment.uncounted() == 0) {
          continue;
        }
        RowDigest digest = segment.stored().getDigest();
        long rows =
            Math.ceilDiv(
                segment.uncounted(), Math.ceilDiv(digest.getIncrements(), digest.getRows()));
        if (plan.hasEventIds()) {
          notes.accept(
              "%s: %d of its rows never counted from it, because their event ids were known or the cluster rejected them"
                  .formatted(file.name(), rows));
        } else {
          all += rows;
          replay
              .rejections()
              .add(
                  file.name(),
                  "the cluster rejected %d of its rows in an earlier import, and they have not counted. Import those rows from a file of their own, with --again"
                      .formatted(rows),
                  rows);
        }
      }
    }
    return all;
  }

  private String describe(Input input, FileImport other) {
    Input original = matcher.inputOf(other);
    if (original != null && original.index() != input.index()) {
      return original.file().name();
    }
    return isElsewhere(input, other)
        ? other.path()
        : "a file that was imported before" + (other.path().isEmpty() ? "" : " from that path");
  }

  private String asOther(Input input, FileImport other) {
    return isElsewhere(input, other) ? " (as " + describe(input, other) + ")" : "";
  }

  private static boolean isElsewhere(Input input, FileImport other) {
    return !other.path().isEmpty() && !other.path().equals(input.location().getPath());
  }

  private String howItDiffers(FileImport other) {
    if (!other.source().equals(history.source())) {
      return history.isNamed() ? "without --source" : "with --source " + other.source();
    }
    return other.identity().getOptions() == plan.fingerprint()
        ? "with another --start, --end or --at"
        : "with other options";
  }

  private ConnectorException conflict(NewRows rows, FileImport other, String what) {
    return conflict(rows.input, other, what, adviseStart(rows, other) + REPLACE);
  }

  /** Says how to count the rows after those of another import; empty if that cannot be done. */
  private String adviseStart(NewRows rows, FileImport other) {
    long last = other.lastSecond();
    RowDigest digest = rows.survey.digest();
    // Nothing is known about the times of the lines that an open segment has gained.
    if (last == Long.MIN_VALUE
        || (rows.input.file().isRegular() && digest.getLastSecond() <= last)
        || other.segments().stream()
            .anyMatch(each -> each.isOpen() && each.end() > each.stored().getReleasedLength())) {
      return "";
    }
    AtomicInteger ownSum = new AtomicInteger();
    rows.reread.accept(row -> {
      Long time = row.timeMillis();
      if (time != null && FileSurvey.second(time) == last) {
        ownSum.addAndGet((int) FileSurvey.hash(row));
      }
    });
    int otherSum =
        other.digests().stream()
            .filter(each -> each.getLastSecond() == last)
            .mapToInt(RowDigest::getLastSecondSum)
            .sum();
    // If rows have only dates, the earlier file may have ended in the middle of its last day.
    String omitted =
        ownSum.get() == 0 || otherSum == 0 || ownSum.get() == otherSum
            ? ""
            : "That omits its rows at %s, which differ from the earlier ones: to count them instead, undo the earlier import, repeat it with --end %<s, and use --start %<s. "
                .formatted(Instant.ofEpochSecond(last));
    return "To count only the later rows, add --start %s. %s"
        .formatted(Instant.ofEpochSecond(last + 1), omitted);
  }

  private ConnectorException conflict(
      Input input, FileImport other, String what, String ifSameEvents) {
    boolean canBeDated = other.hasUntimedRows() && plan.columns().rows().times().at() == null;
    String option =
        matcher.isSameFile(input, other) && !plan.resumes()
            ? "add --again"
            : "import it separately, with a --source of its own";
    return ConnectorException.failed(
        "%s%s. Nothing was counted. %s. If its rows are other events, %s"
            .formatted(
                history.isNamed() ? "source " + history.source() + ": " : "",
                what,
                ifSameEvents,
                canBeDated ? "date them with --at, or " + option : option));
  }
}
