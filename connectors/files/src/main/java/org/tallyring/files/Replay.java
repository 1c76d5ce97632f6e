package org.tallyring.files;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.content.Content;
import org.tallyring.files.time.DateHours;
import org.tallyring.topology.name.LabelRules;

/** Imports files: reads them in order and records their rows. */
public final class Replay {

  /** The number of Parquet rows to inspect before the import, in place of a text file's head. */
  private static final int PARQUET_SAMPLE = 1_000;

  /**
   * Bounds the notes about the contents of one file, which may have a summary row for each group.
   */
  private static final int MAX_FILE_NOTES = 10;

  private final ReplayPlan plan;
  private final Rejections rejections;
  private final Progress progress;
  private final Consumer<String> notes;
  private final Instant now;
  private final EventTimes times;
  private final TextNormalizer normalizer;
  private final Map<InputFile, FileForm> forms = new LinkedHashMap<>();
  private final Map<String, List<String>> emptyFiles = new LinkedHashMap<>();

  /** The start of a file is read twice, and must not produce its notes twice. */
  private final Map<InputFile, Set<String>> noted = new HashMap<>();

  private long leftOut;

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
    this.plan = plan;
    this.rejections = rejections;
    this.progress = progress;
    this.notes = notes;
    this.now = now;
    this.times = new EventTimes(now);
    this.normalizer = new TextNormalizer(plan.exactKeys());
  }

  /**
   * Inspects the head of each file and detects its format, so that missing columns and ambiguous
   * times fail before anything is recorded.
   *
   * @throws CliException if a column is missing, or a file is ambiguous or unreadable
   */
  public void check(List<InputFile> files) {
    int labels = plan.columns().labels().size();
    if (labels > LabelRules.MAX_LABELS) {
      throw CliException.failed(
          "--label: " + labels + " labels (expected: at most " + LabelRules.MAX_LABELS + ")");
    }
    Map<String, List<String>> found = new LinkedHashMap<>();
    for (InputFile file : files) {
      try {
        Content content = file.content(bytes -> {});
        FileForm form;
        try {
          form = detectForm(file, content);
        } finally {
          file.endInspection(content);
        }
        forms.put(file, form);
        if (!form.description().isEmpty()) {
          found.computeIfAbsent(form.description(), message -> new ArrayList<>()).add(file.name());
        }
        OptionEffects.noteIgnored(
            plan,
            form.format(),
            note -> found.computeIfAbsent(note, message -> new ArrayList<>()).add(file.name()));
      } catch (IOException e) {
        throw unreadable(file, 0, e);
      }
    }
    reportByFinding(found);
  }

  private void noteOnce(InputFile file, String note) {
    Set<String> before = noted.computeIfAbsent(file, key -> new HashSet<>());
    if (before.size() <= MAX_FILE_NOTES && before.add(note)) {
      notes.accept(
          before.size() <= MAX_FILE_NOTES
              ? note
              : file.name() + ": only the first " + MAX_FILE_NOTES + " notes are shown");
    }
  }

  /** Reports each finding once for all the files that share it. */
  private void reportByFinding(Map<String, List<String>> found) {
    found.forEach(
        (message, names) -> {
          int others = names.size() - 1;
          String more = others == 0 ? "" : " and " + others + " more";
          notes.accept(names.get(0) + more + ": " + message);
        });
  }

  private FileForm detectForm(InputFile file, Content content) throws IOException {
    FileForm form = FileFormatDetector.of(plan, file.name(), content);
    TimeInspector inspector =
        new TimeInspector(
            file.name(),
            plan.newTimeFormat(form),
            now,
            plan.timeFormat() != null,
            note -> noteOnce(file, note));
    try (RowSource rows =
        form.opener().open(new ByteArrayInputStream(FileFormatDetector.head(content)))) {
      readAll(
          rows,
          new KeyInspector(inspector),
          content.isWhole() || content.workbook() != null,
          read -> content.parquet() != null && read == PARQUET_SAMPLE);
    }
    boolean hasMore = content.parquet() != null || (file.isRegular() && !content.isWhole());
    if (!inspector.orders().isSettled() && hasMore) {
      try (RowSource rows =
          form.opener()
              .open(content.parquet() == null ? file.open() : InputStream.nullInputStream())) {
        rows.begin(inspector);
        while (!inspector.orders().isSettled() && rows.readNext(inspector)) {
          // Search for a day above 12, which determines the date order.
        }
      }
    }
    inspector.requireReadable();
    inspector.orders().requireSettled();
    boolean dateHours = inspector.dateHours().isDetected(now);
    if (dateHours) {
      noteOnce(
          file,
          file.name() + ": times are read as " + DateHours.PATTERN + ", not as seconds since 1970");
    }
    return form.withTimes(inspector.orders().order(), dateHours);
  }

  /**
   * Reads rows until the input ends or {@code enough} holds. Unless the input is the whole file, it
   * may end inside a row, so read errors are ignored.
   */
  private static void readAll(
      RowSource rows, RowHandler handler, boolean whole, LongPredicate enough) throws IOException {
    try {
      rows.begin(handler);
      for (long read = 0; !enough.test(read) && rows.readNext(handler); read++) {
        // The handler receives the rows.
      }
    } catch (IOException e) {
      if (whole) {
        throw e;
      }
    }
  }

  /**
   * Ensures that the metric exists, if all rows have the same one.
   *
   * @throws CliException if the metric is unusable
   */
  void requireMetric(Metrics metrics) {
    String violation = hasOneMetric() ? metrics.require(plan.defaultMetric()) : null;
    if (violation != null) {
      throw CliException.failed(violation);
    }
    if (hasOneMetric()) {
      plan.requireScale(metrics);
    }
  }

  /**
   * Inspects the deltas of the checked files, before a metric is created. A file is read to its
   * end, a stream only at its start.
   *
   * @throws CliException if a stream has decimals
   */
  void inspectDeltas(NewScales scales) {
    if (!scales.dependOnRows()) {
      return;
    }
    forEachFile(
        (file, form, content) -> {
          long before = scales.fractions();
          inspect(file, form, content, scales, () -> false);
          if (!file.isRegular() && scales.fractions() > before) {
            throw CliException.usage(
                "--delta has decimals, and the scale of a new metric cannot be chosen from a stream. Add --scale, for example --scale 2");
          }
        });
  }

  /** Whether the rows of some file have event times. */
  boolean mayHaveTimes() {
    return plan.columns().time() != null
        || forms.values().stream().anyMatch(form -> form.format().isLog());
  }

  /** Whether some input is a finite stream that can be read only once. */
  boolean readsPipe() {
    return forms.keySet().stream().anyMatch(file -> !file.isRegular() && !file.isFollowed());
  }

  /** Whether a row is older than a time. Only the start of a stream is searched. */
  boolean hasTimeBefore(long millis) {
    OldRowFinder finder = new OldRowFinder(millis);
    forEachFile(
        (file, form, content) ->
            inspect(file, form, content, finder.reading(plan.newTimeFormat(form)), finder::found));
    return finder.found();
  }

  /** Reads a file before the import. It must not consume content that is a stream. */
  interface Inspection {
    void accept(InputFile file, FileForm form, Content content) throws IOException;
  }

  /** Inspects the checked files in order. */
  void forEachFile(Inspection inspection) {
    forms.forEach(
        (file, form) -> {
          try {
            Content content = file.content(bytes -> {});
            try {
              inspection.accept(file, form, content);
            } finally {
              file.endInspection(content);
            }
          } catch (IOException e) {
            throw unreadable(file, 0, e);
          }
        });
  }

  private static void inspect(
      InputFile file, FileForm form, Content content, RowHandler handler, BooleanSupplier done)
      throws IOException {
    InputStream in =
        file.isRegular()
            ? content.in()
            : new ByteArrayInputStream(FileFormatDetector.head(content));
    try (RowSource rows = form.opener().open(in)) {
      // The import reports a file that cannot be read to its end.
      readAll(rows, handler, /* whole= */ false, read -> done.getAsBoolean());
    }
  }

  NewScales newScales() {
    return new NewScales(plan, notes);
  }

  /** Whether all rows add to one metric. */
  boolean hasOneMetric() {
    return forms.values().stream().noneMatch(FileForm::hasMetrics);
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
   * @param doubt a warning about implausible event times; null if there is none
   */
  public record Totals(
      long recorded,
      long duplicate,
      long leftOut,
      long changedKeys,
      @Nullable String failure,
      boolean replaced,
      @Nullable String doubt) {

    /** Clears the failure, after a retry has recorded the remaining rows. */
    public Totals withoutFailure() {
      return new Totals(recorded, duplicate, leftOut, changedKeys, null, false, doubt);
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
                each.doubt == null ? sum.doubt : each.doubt);
      }
      return sum;
    }
  }

  /**
   * Reads the checked files until they end or the sink aborts, then waits for the outcome of all
   * rows. A read error is reported in the totals rather than thrown, because the rows before it are
   * counted.
   */
  public Totals run(Metrics metrics, IncrementSink sink) {
    CliException unreadable = null;
    OptionEffects effects = new OptionEffects(plan, metrics.timeZone(), notes);
    try {
      readAll(metrics, new MetricNames(metrics, notes), sink, effects);
      effects.report();
    } catch (CliException e) {
      unreadable = e;
    }
    reportByFinding(emptyFiles);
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

  ReplayPlan plan() {
    return plan;
  }

  Rejections rejections() {
    return rejections;
  }

  private void readAll(
      Metrics metrics, MetricNames metricNames, IncrementSink sink, OptionEffects effects) {
    long before = 0;
    for (Map.Entry<InputFile, FileForm> entry : forms.entrySet()) {
      InputFile file = entry.getKey();
      if (!readFile(file, entry.getValue(), before, metrics, metricNames, sink, effects)) {
        return;
      }
      try {
        before += file.size();
        // A ZIP archive is not read sequentially, so its progress may stop short of its size.
        progress.readTo(before);
      } catch (IOException e) {
        throw unreadable(file, 0, e);
      }
    }
  }

  private boolean readFile(
      InputFile file,
      FileForm form,
      long before,
      Metrics metrics,
      MetricNames metricNames,
      IncrementSink sink,
      OptionEffects effects) {
    FileRows handler =
        new FileRows(
            effects,
            effects.timesOf(file.name(), form),
            plan.columns().rows().dropQuery(),
            note -> noteOnce(file, file.name() + ": " + note));
    try (Content content = file.content(bytes -> progress.readTo(before + bytes))) {
      if (sink.tracksPositions() && form.format().hasTypedCells()) {
        throw CliException.usage(
            "--source needs a file with one event per line, and " + file.name() + " is not one");
      }
      if (sink.tracksPositions() && !sink.begin(file, content::headSoFar)) {
        return true;
      }
      boolean hasText = form.format().hasTypedCells() || content.head().length > 0;
      try (RowSource rows = form.opener().open(content.in())) {
        if (sink.tracksPositions()) {
          rows.holdBackLastLine(line -> isIncomplete(file, line));
        }
        TotalRow total =
            new TotalRow(
                recording(form, sink),
                plan.columns().delta() != null && !sink.tracksPositions(),
                notes);
        boolean mayHaveTotal = form.format().isTable() && !plan.exactKeys();
        RowParser parser =
            parser(
                file,
                form,
                rows,
                metrics,
                metricNames,
                mayHaveTotal ? total : recording(form, sink));
        handler.passTo(parser);
        rows.begin(handler);
        while (rows.readNext(handler)) {
          if (parser.stopped()) {
            return false;
          }
        }
        leftOut += parser.leftOut();
        leftOut += total.finish();
        // An empty file is normal for a log that was just rotated.
        if (handler.lastLine() == 0 && !sink.tracksPositions()) {
          emptyFiles
              .computeIfAbsent(emptyFileMessage(hasText, form), message -> new ArrayList<>())
              .add(file.name());
        }
        return true;
      }
    } catch (IOException e) {
      throw unreadable(file, handler.lastLine(), e);
    }
  }

  private String emptyFileMessage(boolean hasText, FileForm form) {
    if (!hasText) {
      return "nothing to count, the file is empty";
    }
    return plan.header() && form.format().isTable() && form.format() != ReplayFormat.PARQUET
        ? "nothing to count, no row follows the header; --no-header counts the first row too"
        : "nothing to count, there is no event";
  }

  private RowParser parser(
      InputFile file,
      FileForm form,
      RowSource rows,
      Metrics metrics,
      MetricNames metricNames,
      Predicate<Row> consumer) {
    return new RowParser(
        file.name(),
        rows::span,
        plan.newTimeFormat(form),
        plan.defaultMetric(),
        metricNames,
        metrics,
        normalizer,
        rejections,
        consumer);
  }

  private Predicate<Row> recording(FileForm form, IncrementSink sink) {
    return row -> {
      Long time = row.timeMillis();
      // An access log has a fixed time format, so its times need no plausibility check.
      if (time != null && !form.format().isLog()) {
        times.add(time);
      }
      return sink.record(row);
    };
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

  private static CliException unreadable(InputFile file, long line, IOException e) {
    String message =
        e instanceof EOFException || e instanceof ZipException
            ? "the compressed data is damaged or truncated"
            : String.valueOf(e.getMessage());
    String where = line == 0 ? "" : " after line " + line;
    return CliException.failed("cannot read " + file.name() + where + ": " + message, e);
  }
}
