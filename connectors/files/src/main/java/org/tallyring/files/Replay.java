package org.tallyring.files;

import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.content.Content;
import org.tallyring.mapping.AmountParser;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.JsonEvents;
import org.tallyring.mapping.MappingException;
import org.tallyring.mapping.Metrics;
import org.tallyring.mapping.NumberReader;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowParser;
import org.tallyring.mapping.RowTimes;
import org.tallyring.mapping.TextNormalizer;

/** Imports files: reads them in order and records their rows. */
public final class Replay {

  private final ReplayPlan plan;
  private final Instant now;
  private final Rejections rejections;
  private final Progress progress;
  private final Consumer<String> notes;
  private final EventTimes times;
  private final TextNormalizer normalizer;
  private final CheckedFiles files;
  private final LabelSpellings spellings = new LabelSpellings();
  private final Map<String, List<String>> emptyFiles = new LinkedHashMap<>();

  private final RepeatedEventIds repeatedIds;

  private final Map<String, String> readerState = new HashMap<>();
  private long leftOut;
  private boolean undoes;

  /**
   * Creates an import.
   *
   * @param rejections receives the rows that cannot be recorded
   * @param now the start time of the import
   * @param notes receives notices for the user
   */
  public Replay(
      ReplayPlan plan,
      Rejections rejections,
      Progress progress,
      Instant now,
      Consumer<String> notes) {
    this(plan, rejections, progress, now, notes, new CheckedFiles(plan, now, notes));
  }

  private Replay(
      ReplayPlan plan,
      Rejections rejections,
      Progress progress,
      Instant now,
      Consumer<String> notes,
      CheckedFiles files) {
    this.plan = plan;
    this.now = now;
    this.rejections = rejections;
    this.progress = progress;
    this.notes = notes;
    this.repeatedIds = new RepeatedEventIds(notes);
    this.files = files;
    this.times = new EventTimes(now);
    this.normalizer = new TextNormalizer(plan.exactKeys());
  }

  /**
   * Inspects the head of each file and detects its format, so that missing columns and ambiguous
   * times fail before anything is recorded.
   *
   * @throws ConnectorException if a column is missing, or a file is ambiguous or unreadable
   */
  public void check(List<InputFile> inputs) {
    files.check(inputs);
  }

  /** Like {@link #check}, but accepts the ids and currencies that earlier releases have counted. */
  public void checkForUndo(List<InputFile> inputs) {
    undoes = true;
    files.acceptDamagedIds();
    check(inputs);
  }

  /** Makes the Debezium snapshots of an import the first of their tables, unless those have one. */
  void continueSnapshots(FileImport earlier) {
    earlier
        .segments()
        .forEach(each -> each.stored().getFirstSnapshotsMap().forEach(readerState::putIfAbsent));
  }

  Map<String, String> firstSnapshots() {
    return JsonEvents.firstSnapshots(readerState);
  }

  /** An import of the same files that reports nothing, for {@link #survey}. */
  Replay silent() {
    Replay silent =
        new Replay(plan, new Rejections(line -> {}), Progress.SILENT, now, note -> {}, files);
    silent.readerState.putAll(readerState);
    return silent;
  }

  /**
   * Reads the rows that a settled file would count, and leaves a stream intact.
   *
   * @param streamEnd the offset up to which to read a stream; 0 to read only its head
   */
  void survey(InputFile file, long streamEnd, Metrics metrics, Consumer<InputRow> consumer) {
    FileForm form = Objects.requireNonNull(files.forms().get(file));
    OptionEffects effects = new OptionEffects(plan, metrics.timeZone(), notes);
    FileRows handler =
        new FileRows(effects, effects.timesOf(file.name(), form), plan.columns().rows(), notes);
    try {
      InputStream text = file.isRegular() || streamEnd > 0 ? file.readAhead() : null;
      long end = file.isRegular() || text == null ? Long.MAX_VALUE : streamEnd;
      Predicate<InputRow> selected =
          selecting(
              effects,
              (row, isDated) -> {
                consumer.accept(row);
                return true;
              });
      try (RowSource rows = form.opener().open(text == null ? file.openHead() : text)) {
        readRows(
            file,
            form,
            rows,
            handler,
            plan.newAmountParser(metrics, notes),
            files.newNumberReader(file, notes),
            form.hasLines(),
            row -> selected.test(row) && row.span().end() < end);
      }
    } catch (IOException e) {
      // The import counts the lines before the damage, and a repaired file resumes after them.
      if (!form.hasLines()) {
        throw CheckedFiles.unreadable(file, 0, e);
      }
    } catch (MappingException reportedByTheImport) {
      // It counts the rows before that one.
    }
  }

  /**
   * Ensures that the metric exists, if all rows have the same one.
   *
   * @throws ConnectorException if the metric is unusable
   */
  void requireMetric(NamespaceMetrics metrics) {
    if (files.hasOneMetric()) {
      plan.requireMetrics(metrics);
    }
  }

  NewScales newScales() {
    return new NewScales(plan, notes);
  }

  /**
   * The result of an import. {@link Rejections} counts the rejected rows.
   *
   * @param recorded rows that were newly counted
   * @param duplicate rows that were already counted
   * @param leftOut valid lines with nothing to count
   * @param changedKeys keys that normalization changed
   * @param failure why the import is incomplete; null if it is complete
   * @param replaced whether the reason is that a snapshot replaced the counts
   * @param timeWarning a warning about implausible event times; null if there is none
   */
  public record Totals(
      long recorded,
      long duplicate,
      long leftOut,
      long changedKeys,
      @Nullable String failure,
      boolean replaced,
      @Nullable String timeWarning) {

    /** Clears the failure, after a retry has recorded the remaining rows. */
    public Totals withoutFailure() {
      return new Totals(recorded, duplicate, leftOut, changedKeys, null, false, timeWarning);
    }

    /** Removes the rows that turned out not to have counted from the duplicates. */
    Totals withoutDuplicates(long rows) {
      return new Totals(
          recorded,
          Math.max(0, duplicate - rows),
          leftOut,
          changedKeys,
          failure,
          replaced,
          timeWarning);
    }

    /** Adds up consecutive imports. The last failure and the last warning win. */
    public static Totals sum(List<Totals> all) {
      Totals sum = new Totals(0, 0, 0, 0, null, false, null);
      for (Totals each : all) {
        sum =
            new Totals(
                sum.recorded + each.recorded,
                sum.duplicate + each.duplicate,
                sum.leftOut + each.leftOut,
                sum.changedKeys + each.changedKeys,
                each.failure == null ? sum.failure : each.failure,
                sum.replaced || each.replaced,
                each.timeWarning == null ? sum.timeWarning : each.timeWarning);
      }
      return sum;
    }
  }

  /**
   * Reads the checked files until they end or the sink aborts, then waits for the outcome of all
   * rows. A read error is reported in the totals rather than thrown, because the rows before it are
   * counted.
   */
  Totals run(Metrics metrics, LogPositions positions, IncrementSink sink) {
    RuntimeException unreadable = null;
    AmountParser amounts = plan.newAmountParser(metrics, notes);
    OptionEffects effects = new OptionEffects(plan, metrics.timeZone(), notes);
    try {
      readAll(amounts, positions, sink, effects);
      effects.report();
      amounts.reportRounding(notes);
      spellings.report(notes);
    } catch (ConnectorException | MappingException e) {
      unreadable = e;
    }
    files.reportByFinding(emptyFiles);
    IncrementSink.Outcome outcome = sink.finish();
    String failure = unreadable == null ? null : unreadable.getMessage();
    if (outcome.failure() != null) {
      failure =
          "the import stopped: "
              + outcome.unfinished()
              + " rows are in doubt and the rest was not sent: "
              + outcome.failure();
    }
    return new Totals(
        outcome.applied(),
        outcome.duplicate(),
        leftOut,
        normalizer.changed(),
        failure,
        outcome.replaced(),
        times.warning());
  }

  CheckedFiles files() {
    return files;
  }

  ReplayPlan plan() {
    return plan;
  }

  Instant now() {
    return now;
  }

  Rejections rejections() {
    return rejections;
  }

  private void readAll(
      AmountParser amounts, LogPositions positions, IncrementSink sink, OptionEffects effects) {
    long before = 0;
    for (Map.Entry<InputFile, FileForm> entry : files.forms().entrySet()) {
      InputFile file = entry.getKey();
      if (!positions.skips(file)
          && !readFile(file, entry.getValue(), before, amounts, positions, sink, effects)) {
        return;
      }
      try {
        before += file.size();
        // A ZIP archive is not read sequentially, so its progress may stop short of its size.
        progress.readTo(before);
      } catch (IOException e) {
        throw CheckedFiles.unreadable(file, 0, e);
      }
    }
  }

  private boolean readFile(
      InputFile file,
      FileForm form,
      long before,
      AmountParser amounts,
      LogPositions positions,
      IncrementSink sink,
      OptionEffects effects) {
    FileRows handler =
        new FileRows(
            effects,
            effects.timesOf(file.name(), form),
            plan.columns().rows(),
            note -> files.noteOnce(file, file.name() + ": " + note));
    try (Content content = file.content(bytes -> progress.readTo(before + bytes))) {
      positions.begin(file, content::headSoFar);
      boolean mayGrow = positions.tracks(file) && form.hasLines();
      boolean hasText = form.format().hasTypedCells() || content.head().length > 0;
      try (RowSource rows = form.opener().open(content.in())) {
        Predicate<InputRow> consumer = recording(form, positions, sink, effects);
        NumberReader numbers = files.newNumberReader(file);
        if (!readRows(file, form, rows, handler, amounts, numbers, mayGrow, consumer)) {
          return false;
        }
        // An empty file is normal for a log that was just rotated.
        if (handler.lastLine() == 0 && !positions.isNamedSource()) {
          emptyFiles
              .computeIfAbsent(emptyFileMessage(hasText, form), message -> new ArrayList<>())
              .add(file.name());
        }
        return true;
      }
    } catch (IOException e) {
      throw CheckedFiles.unreadable(file, handler.lastLine(), e);
    }
  }

  /** Maps the rows of an open file. Returns false if the consumer has stopped. */
  private boolean readRows(
      InputFile file,
      FileForm form,
      RowSource rows,
      FileRows handler,
      AmountParser amounts,
      NumberReader numbers,
      boolean mayGrow,
      Predicate<InputRow> consumer)
      throws IOException {
    if (mayGrow) {
      rows.holdBackLastLine(line -> isIncomplete(file, line));
    }
    if (!undoes) {
      numbers.onMixedCurrencies(problem -> {
        throw ConnectorException.invalid(
            file.name()
                + ": "
                + problem
                + ", which cannot be added. Convert them, or count each currency in its own metric with --where");
      });
    }
    TotalRows totals =
        new TotalRows(plan, files.dialect(file), numbers, rows::span, mayGrow, handler);
    RowHandler first = TotalRows.applies(plan, form) ? totals : handler;
    RowParser parser =
        new RowParser(
            file.name(),
            form.hasLines() ? totals::span : handler::ordinal,
            plan.newTimeFormat(form),
            amounts,
            normalizer,
            rejections.sink(file.name(), consumer));
    amounts.readWith(numbers);
    parser.resume(readerState);
    handler.passTo(parser);
    rows.begin(handler);
    while (rows.readNext(first)) {
      if (parser.stopped()) {
        return false;
      }
    }
    totals.finish();
    leftOut += parser.leftOut();
    return true;
  }

  private String emptyFileMessage(boolean hasText, FileForm form) {
    if (!hasText) {
      return "nothing to count, the file is empty";
    }
    return plan.header() && form.format().isTable() && form.format() != ReplayFormat.PARQUET
        ? "nothing to count, no row follows the header; --no-header counts the first row too"
        : "nothing to count, there is no event";
  }

  /** Dates and selects rows. The consumer also learns whether {@code --at} has dated one. */
  private Predicate<InputRow> selecting(
      OptionEffects effects, BiPredicate<InputRow, Boolean> consumer) {
    RowTimes options = plan.columns().rows().times();
    return given -> {
      InputRow row =
          given.timeMillis() == null && options.at() != null ? given.at(options.at()) : given;
      Long time = row.timeMillis();
      if (given.timeMillis() == null) {
        effects.untimed(given);
      }
      String excluding = time == null ? null : options.excluding(time);
      if (excluding != null) {
        effects.skipped(excluding);
        leftOut++;
        return true;
      }
      return consumer.test(row, given.timeMillis() == null);
    };
  }

  private Predicate<InputRow> recording(
      FileForm form, LogPositions positions, IncrementSink sink, OptionEffects effects) {
    return selecting(
        effects,
        (row, isDated) -> {
          if (!positions.includes(row)) {
            leftOut++;
            return true;
          }
          // An access log has a fixed time format, so its times need no plausibility check.
          if (row.timeMillis() != null && !isDated && !form.format().isLog()) {
            times.add(row.timeMillis());
          }
          spellings.add(row.labels());
          if (!plan.columns().changes()) {
            repeatedIds.add(row);
          }
          return sink.record(row, positions.next(row));
        });
  }

  private boolean isIncomplete(InputFile file, long line) {
    boolean incomplete = file.isBeingWritten();
    if (incomplete) {
      notes.accept(
          file.name()
              + ":"
              + line
              + " has no line ending and may still be written, so it is left for the next import");
    }
    return incomplete;
  }
}
