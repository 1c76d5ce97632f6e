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

/** Reads files and records their rows, one file after the other. */
public final class Replay {

  /** The rows of a Parquet file that are inspected before the import, like the head of a text. */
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
  private final TextNormalizer plain;
  private final Map<InputFile, FileForm> forms = new LinkedHashMap<>();
  private final Map<String, List<String>> empty = new LinkedHashMap<>();

  /** The start of a file is read twice, and must not produce its notes twice. */
  private final Map<InputFile, Set<String>> noted = new HashMap<>();

  private long leftOut;

  /**
   * A replay that has not begun.
   *
   * @param rejections told of what cannot be recorded
   * @param progress told how much has been read
   * @param now when it begins
   * @param notes told what a person should know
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
    this.plain = new TextNormalizer(plan.exactKeys());
  }

  /**
   * Looks at the beginning of each file and finds out how it is written, so that a column that is
   * not there and times with several meanings are found before anything is recorded.
   *
   * @throws CliException if a column is missing, a file can be read in several ways, or not at all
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
          form = look(file, content);
        } finally {
          file.endLook(content);
        }
        forms.put(file, form);
        if (!form.found().isEmpty()) {
          found.computeIfAbsent(form.found(), what -> new ArrayList<>()).add(file.name());
        }
        OptionEffects.noteIgnored(
            plan,
            form.format(),
            note -> found.computeIfAbsent(note, what -> new ArrayList<>()).add(file.name()));
      } catch (IOException e) {
        throw unreadable(file, 0, e);
      }
    }
    tell(found);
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

  /** Says what was found in files, once for all of which it is true. */
  private void tell(Map<String, List<String>> found) {
    found.forEach(
        (what, names) -> {
          int others = names.size() - 1;
          String more = others == 0 ? "" : " and " + others + " more";
          notes.accept(names.get(0) + more + ": " + what);
        });
  }

  private FileForm look(InputFile file, Content content) throws IOException {
    FileForm form = FileFormatDetector.of(plan, file.name(), content);
    TimeInspector look =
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
          new KeyInspector(look),
          content.isWhole() || content.workbook() != null,
          read -> content.parquet() != null && read == PARQUET_SAMPLE);
    }
    boolean hasMore = content.parquet() != null || (file.isRegular() && !content.isWhole());
    if (!look.orders().isSettled() && hasMore) {
      try (RowSource rows =
          form.opener()
              .open(content.parquet() == null ? file.open() : InputStream.nullInputStream())) {
        rows.begin(look);
        while (!look.orders().isSettled() && rows.readNext(look)) {
          // A day after the 12th is looked for.
        }
      }
    }
    look.requireReadable();
    look.orders().requireSettled();
    boolean dateHours = look.dateHours().isDetected(now);
    if (dateHours) {
      noteOnce(
          file,
          file.name() + ": times are read as " + DateHours.PATTERN + ", not as seconds since 1970");
    }
    return form.withTimes(look.orders().order(), dateHours);
  }

  /** Reads rows to the end, which may be in the middle of one if it is not that of the file. */
  private static void readAll(
      RowSource rows, RowHandler handler, boolean whole, LongPredicate enough) throws IOException {
    try {
      rows.begin(handler);
      for (long read = 0; !enough.test(read) && rows.readNext(handler); read++) {
        // Everything is told to the handler.
      }
    } catch (IOException e) {
      if (whole) {
        throw e;
      }
    }
  }

  /**
   * Makes sure that the metric exists if all rows add to one.
   *
   * @throws CliException if nothing can be recorded in it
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

  /** Whether some file can be read only once, and ends. */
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
              file.endLook(content);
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

  /** Chooses the scales of new metrics. */
  NewScales newScales() {
    return new NewScales(plan, notes);
  }

  /** Whether all rows add to one metric. */
  boolean hasOneMetric() {
    return forms.values().stream().noneMatch(FileForm::hasMetrics);
  }

  /**
   * What became of a replay. What was rejected, {@link Rejections} has counted.
   *
   * @param recorded rows that count now and did not before
   * @param duplicate rows that counted already
   * @param leftOut lines that are in order and have nothing to count
   * @param changedKeys keys that were made alike with others that look the same
   * @param failure why there is more that was not recorded; null if there is not
   * @param replaced whether that is because a snapshot has replaced the counts meanwhile
   * @param doubt what is unlikely about the times of the rows; null if nothing is
   */
  public record Totals(
      long recorded,
      long duplicate,
      long leftOut,
      long changedKeys,
      @Nullable String failure,
      boolean replaced,
      @Nullable String doubt) {

    /** The same when the rest was recorded after all. */
    public Totals withoutFailure() {
      return new Totals(recorded, duplicate, leftOut, changedKeys, null, false, doubt);
    }

    /** What became of several, one after the other. */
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
   * Reads the files that were checked to their ends, or until the sink takes no more, and waits for
   * the outcome of all rows. A file that cannot be read to its end is told by the totals, since
   * what was read of it counts.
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
    tell(empty);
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
        plain.changed(),
        failure,
        outcome.replaced(),
        times.doubt());
  }

  /** How the files are read. */
  ReplayPlan plan() {
    return plan;
  }

  /** What could not be recorded. */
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
        // An archive is not read from its start to its end.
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
      if (sink.isOfLog() && form.format().hasTypedCells()) {
        throw CliException.usage(
            "--source needs a file with one event per line, and " + file.name() + " is not one");
      }
      if (sink.isOfLog() && !sink.begin(file, content::headSoFar)) {
        return true;
      }
      boolean hasText = form.format().hasTypedCells() || content.head().length > 0;
      try (RowSource rows = form.opener().open(content.in())) {
        if (sink.isOfLog()) {
          rows.holdBackLastLine(line -> isIncomplete(file, line));
        }
        TotalRow total =
            new TotalRow(
                recording(form, sink), plan.columns().delta() != null && !sink.isOfLog(), notes);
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
        // A log that was just rotated is empty, and goes on later.
        if (handler.lastLine() == 0 && !sink.isOfLog()) {
          empty
              .computeIfAbsent(nothingIn(hasText, form), what -> new ArrayList<>())
              .add(file.name());
        }
        return true;
      }
    } catch (IOException e) {
      throw unreadable(file, handler.lastLine(), e);
    }
  }

  private String nothingIn(boolean hasText, FileForm form) {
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
        plain,
        rejections,
        consumer);
  }

  private Predicate<Row> recording(FileForm form, IncrementSink sink) {
    return row -> {
      Long time = row.timeMillis();
      // An access log has one format, which cannot be given wrongly.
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
    String what =
        e instanceof EOFException || e instanceof ZipException
            ? "the compressed data is damaged or truncated"
            : String.valueOf(e.getMessage());
    String where = line == 0 ? "" : " after line " + line;
    return CliException.failed("cannot read " + file.name() + where + ": " + what, e);
  }
}
