package org.tallyring.files;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.content.Content;
import org.tallyring.files.follow.WholeLines;

/** Reads files and records their rows, one file after the other. */
public final class Replay {

  private final ReplayPlan plan;
  private final Rejections rejections;
  private final Progress progress;
  private final Consumer<String> notes;
  private final Instant now;
  private final EventTimes times;
  private final TextNormalizer plain;
  private final Map<InputFile, FileForm> forms = new LinkedHashMap<>();
  private final Map<String, List<String>> empty = new LinkedHashMap<>();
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
      } catch (IOException e) {
        throw unreadable(file, 0, e);
      }
    }
    tell(found);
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
            file.name(), plan.newTimeFormat(form), now, plan.timeFormat() != null, notes);
    try (RowSource rows =
        form.opener().open(new ByteArrayInputStream(FileFormatDetector.head(content)))) {
      readAll(rows, new KeyInspector(look), content.isWhole() || content.workbook() != null);
    }
    if (!look.orders().isSettled() && file.isRegular() && !content.isWhole()) {
      try (RowSource rows = form.opener().open(file.open())) {
        rows.begin(look);
        while (!look.orders().isSettled() && rows.readNext(look)) {
          // A day after the 12th is looked for.
        }
      }
    }
    look.requireReadable();
    look.orders().requireSettled();
    return form.withOrder(look.orders().order());
  }

  /** Reads rows to the end, which may be in the middle of one if it is not that of the file. */
  private static void readAll(RowSource rows, RowHandler handler, boolean whole)
      throws IOException {
    try {
      rows.begin(handler);
      while (rows.readNext(handler)) {
        // Everything is told to the handler.
      }
    } catch (IOException e) {
      if (whole) {
        throw e;
      }
    }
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
    try {
      readAll(metrics, new MetricNames(metrics, notes), sink);
    } catch (CliException e) {
      unreadable = e;
    }
    tell(empty);
    IncrementSink.Outcome outcome = sink.finish();
    String failure = unreadable == null ? null : unreadable.getMessage();
    if (outcome.failure() != null) {
      failure =
          "given up, "
              + outcome.unfinished()
              + " rows may or may not count and the rest was not sent: "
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

  private void readAll(Metrics metrics, MetricNames metricNames, IncrementSink sink) {
    long before = 0;
    for (Map.Entry<InputFile, FileForm> entry : forms.entrySet()) {
      InputFile file = entry.getKey();
      if (!readFile(file, entry.getValue(), before, metrics, metricNames, sink)) {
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
      IncrementSink sink) {
    LastLine lastLine = new LastLine();
    try (Content content = file.content(bytes -> progress.readTo(before + bytes))) {
      if (sink.isOfLog() && !sink.begin(content.head())) {
        return true;
      }
      boolean hasText = content.workbook() != null || content.head().length > 0;
      try (RowSource rows = form.opener().open(linesOf(content, sink))) {
        TotalRow total = new TotalRow(recording(form, sink));
        RowParser parser =
            parser(
                file,
                form,
                rows,
                metrics,
                metricNames,
                mayHaveTotal(form, sink) ? total : recording(form, sink));
        lastLine.next = parser;
        rows.begin(lastLine);
        while (rows.readNext(lastLine)) {
          if (parser.stopped()) {
            return false;
          }
        }
        leftOut += parser.leftOut();
        Row sum = total.held();
        if (sum != null) {
          leftOut++;
          notes.accept(
              sum.where()
                  + " has the sum of all rows above it and is left out; --exact-keys counts it");
        }
        // A log that was just rotated is empty, and goes on later.
        if (lastLine.number == 0 && !sink.isOfLog()) {
          empty
              .computeIfAbsent(nothingIn(hasText, form), what -> new ArrayList<>())
              .add(file.name());
        }
        return true;
      }
    } catch (IOException e) {
      throw unreadable(file, lastLine.number, e);
    }
  }

  private String nothingIn(boolean hasText, FileForm form) {
    if (!hasText) {
      return "nothing to count, the file is empty";
    }
    return plan.header() && isTable(form)
        ? "nothing to count, no row comes after the names of the columns; --no-header counts the"
            + " first row too"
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
        rows::end,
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

  private boolean mayHaveTotal(FileForm form, IncrementSink sink) {
    return isTable(form) && plan.columns().delta() != null && !plan.exactKeys() && !sink.isOfLog();
  }

  private static boolean isTable(FileForm form) {
    return form.format().isDelimited() || form.format() == ReplayFormat.XLSX;
  }

  private static InputStream linesOf(Content content, IncrementSink sink) {
    return sink.isOfLog() ? new WholeLines(content.in()) : content.in();
  }

  private static CliException unreadable(InputFile file, long line, IOException e) {
    String what =
        e instanceof EOFException || e instanceof ZipException
            ? "the packed data are damaged or cut off"
            : String.valueOf(e.getMessage());
    String where = line == 0 ? "" : " after line " + line;
    return CliException.failed("cannot read " + file.name() + where + ": " + what, e);
  }

  /** Remembers how far a file was read. */
  private static final class LastLine implements RowHandler {
    private RowHandler next = RowHandler.NONE;
    private long number;

    @Override
    public void labels(Map<String, String> values) {
      next.labels(values);
    }

    @Override
    public void row(
        long line,
        String key,
        @Nullable String time,
        @Nullable String metric,
        @Nullable String delta,
        @Nullable String eventId,
        @Nullable String user) {
      number = line;
      next.row(line, key, time, metric, delta, eventId, user);
    }

    @Override
    public void rejected(long line, String reason) {
      number = line;
      next.rejected(line, reason);
    }

    @Override
    public void leftOut(long line) {
      number = line;
      next.leftOut(line);
    }
  }
}
