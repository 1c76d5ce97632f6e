package org.tallyring.files;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.zip.ZipException;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.content.Content;
import org.tallyring.mapping.DecimalMark;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.Metrics;
import org.tallyring.mapping.NumberReader;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowTimes;
import org.tallyring.mapping.time.DateHours;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.topology.name.LabelRules;

/** The input files of an import with their detected formats. Inspects them before the import. */
final class CheckedFiles {

  /** The number of Parquet rows to inspect before the import, in place of a text file's head. */
  private static final int PARQUET_SAMPLE = 1_000;

  /**
   * Bounds the notes about the contents of one file, which may have a summary row for each group.
   */
  private static final int MAX_FILE_NOTES = 10;

  private final ReplayPlan plan;
  private final Instant now;
  private final Consumer<String> notes;
  private final Map<InputFile, FileForm> forms = new LinkedHashMap<>();

  /** The start of a file is read twice, and must not produce its notes twice. */
  private final Map<InputFile, Set<String>> noted = new HashMap<>();

  /** The decimal marks of ambiguous numbers, by the index of their column. */
  private final Map<InputFile, Map<Integer, DecimalMark>> marks = new HashMap<>();

  private final Map<InputFile, Dialect> dialects = new HashMap<>();

  private boolean checksIds = true;

  CheckedFiles(ReplayPlan plan, Instant now, Consumer<String> notes) {
    this.plan = plan;
    this.now = now;
    this.notes = notes;
  }

  /** Accepts the ids that a spreadsheet has damaged, as earlier imports have. */
  void acceptDamagedIds() {
    checksIds = false;
  }

  /** The format of each file, in input order. */
  Map<InputFile, FileForm> forms() {
    return forms;
  }

  /** See {@link Replay#check}. */
  void check(List<InputFile> files) {
    int labels = plan.columns().labels().size();
    if (labels > LabelRules.MAX_LABELS && !plan.columns().isCatalog()) {
      throw ConnectorException.failed(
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

  void noteOnce(InputFile file, String note) {
    Set<String> before = noted.computeIfAbsent(file, key -> new HashSet<>());
    if (before.size() <= MAX_FILE_NOTES && before.add(note)) {
      notes.accept(
          before.size() <= MAX_FILE_NOTES
              ? note
              : file.name() + ": only the first " + MAX_FILE_NOTES + " notes are shown");
    }
  }

  /** Reports each finding once for all the files that share it. */
  void reportByFinding(Map<String, List<String>> found) {
    found.forEach((message, names) -> {
      int others = names.size() - 1;
      String more = others == 0 ? "" : " and " + others + " more";
      notes.accept(names.get(0) + more + ": " + message);
    });
  }

  private FileForm detectForm(InputFile file, Content content) throws IOException {
    FileForm form = FileFormatDetector.of(plan, file.name(), content, dialect(file));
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
          plan.exactKeys() || !checksIds
              ? inspector
              : new KeyInspector(file.name(), inspector, note -> noteOnce(file, note)),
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
  static void readAll(RowSource rows, RowHandler handler, boolean whole, LongPredicate enough)
      throws IOException {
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

  Dialect dialect(InputFile file) {
    return dialects.getOrDefault(file, Dialect.of(plan.quoting()));
  }

  /**
   * Makes the decisions that depend on whole files, or on their earlier imports.
   *
   * @param positions receive the dialects
   * @param detectsMarks false to read numbers as in a stream
   * @throws ConnectorException if a file is ambiguous
   */
  void settle(NamespaceMetrics metrics, LogPositions positions, boolean detectsMarks) {
    Set<InputFile> added = new HashSet<>();
    forEachFile((file, form, content) -> {
      if (form.format().isLog() || positions.skips(file)) {
        return;
      }
      CountedLines counted = positions.resumed(file, form);
      if (counted != null && counted.predatesDialects()) {
        requireUnchangedRules(file, form);
        return;
      }
      Dialect dialect = counted == null ? null : counted.dialect();
      FileScanner scanner = new FileScanner(plan, file, content, note -> noteOnce(file, note));
      if (dialect == null) {
        dialect = Dialect.of(scanner.quoting(form));
        added.add(file);
      } else if (plan.quoting() != null && plan.quoting() != dialect.quoting()) {
        noteOnce(
            file,
            file.name()
                + ": --quote has no effect: the file keeps the quoting of its first import. To change it, run this command with --undo first");
      }
      InputColumns columns =
          detectsMarks ? scanner.withConditionMarks(dialect, counted) : plan.columns();
      if (!dialect.equals(dialect(file)) || !columns.equals(plan.columns())) {
        dialects.put(file, dialect);
        forms.put(
            file,
            FileFormatDetector.of(plan.with(columns), file.name(), content, dialect)
                .withTimes(form.order(), form.dateHours()));
      }
    });
    if (detectsMarks) {
      detectMarks(metrics, positions);
    }
    forEachFile((file, form, content) -> {
      if (added.contains(file) && positions.tracks(file) && form.hasLines()) {
        if (new FileScanner(plan, file, content, notes)
            .startsWithTotal(form, newNumberReader(file))) {
          dialects.put(file, dialect(file).withLeadingTotal());
        }
        positions.setDialect(file, dialect(file));
      }
    });
  }

  /** Quotes, total rows and numbers had other rules before parts recorded their dialect. */
  private void requireUnchangedRules(InputFile file, FileForm form) {
    if (form.format().isTable() || plan.columns().hasNumbers()) {
      throw ConnectorException.failed(
          "the import of "
              + file.name()
              + " began with older rules for quotes, total rows and numbers. Nothing was changed. Resume or undo it with tally 0.9.0");
    }
  }

  /**
   * Decides the decimal marks of each file from all its rows. This also finds the lists that the
   * mapping would count wrongly.
   *
   * @throws ConnectorException if a number stays ambiguous
   */
  private void detectMarks(NamespaceMetrics metrics, LogPositions positions) {
    boolean isGiven = plan.columns().decimalMark() != null;
    if (plan.columns().numbers().isEmpty()) {
      return;
    }
    ToIntFunction<String> scales =
        metric ->
            metrics.existed(metric)
                ? metrics.definition(metric).getScale()
                : Objects.requireNonNullElse(plan.created().scale(metric), 0);
    forEachFile((file, form, content) -> {
      if ((isGiven && !form.format().isJson() && content.parquet() == null)
          || positions.skips(file)) {
        return;
      }
      CountedLines counted = positions.resumed(file, form);
      try (RowSource rows = open(file, form, content)) {
        // A line that is cut off within 1.250 would show a decimal point.
        rows.holdBackLastLine(line -> positions.tracks(file) && file.isBeingWritten());
        DecimalMarkDetector detector =
            new DecimalMarkDetector(
                plan,
                file.name(),
                newNumberReader(file),
                scales,
                () -> counted != null && !counted.isNew(rows.span()));
        readAll(rows, detector, /* whole= */ false, read -> false);
        if (!isGiven) {
          marks.put(file, detector.decide(!file.isRegular(), note -> noteOnce(file, note)));
        }
      }
    });
  }

  /** Reads all ambiguous numbers with one mark. */
  void assumeMark(DecimalMark mark) {
    Map<Integer, DecimalMark> all = new HashMap<>();
    IntStream.range(0, plan.columns().numbers().size()).forEach(index -> all.put(index, mark));
    forms.keySet().forEach(file -> marks.put(file, all));
  }

  /** Creates the reader for one pass over a file. */
  NumberReader newNumberReader(InputFile file) {
    return newNumberReader(file, note -> noteOnce(file, file.name() + ": " + note));
  }

  NumberReader newNumberReader(InputFile file, Consumer<String> fileNotes) {
    return new NumberReader(plan.columns(), marks.getOrDefault(file, Map.of()), fileNotes);
  }

  /**
   * Inspects the deltas of the checked files, before a metric is created. A file is read to its
   * end, a stream only at its start.
   *
   * @throws ConnectorException if a stream has decimals, or amounts fit no scale
   */
  void inspectDeltas(NewScales scales, Metrics metrics) {
    if (!scales.dependOnRows()) {
      return;
    }
    forEachFile((file, form, content) -> {
      long before = scales.fractions();
      inspect(file, form, content, scales.reading(newNumberReader(file)), () -> false);
      if (!file.isRegular() && scales.fractions() > before) {
        throw ConnectorException.invalid(
            (plan.columns().amounts().isEmpty() ? "--delta" : "--amount")
                + " has decimals, and the scale of a new metric cannot be chosen from a stream. Add --scale, for example --scale 2");
      }
    });
    scales.requireFit(metrics);
  }

  /** Whether the rows of some file have event times. */
  boolean mayHaveTimes() {
    return plan.columns().time() != null
        || plan.columns().rows().times().at() != null
        || forms.values().stream().anyMatch(form -> form.format().isLog());
  }

  /** Whether some input is a finite stream that can be read only once. */
  boolean readsPipe() {
    return forms.keySet().stream().anyMatch(file -> !file.isRegular() && !file.isFollowed());
  }

  /**
   * Whether a row is older than a time. This costs an import with {@code --create} an extra pass.
   * Of a stream, only the first 64 KiB are searched.
   */
  boolean hasTimeBefore(long millis) {
    RowTimes times = plan.columns().rows().times();
    if (times.start() != null && times.start() >= millis) {
      return false;
    }
    if (times.at() != null && times.at() < millis) {
      return true;
    }
    AtomicBoolean found = new AtomicBoolean();
    forEachFile((file, form, content) -> {
      TimeFormat format = plan.newTimeFormat(form);
      RowHandler finder =
          row -> {
            try {
              if (row.time() != null && format.millis(row.time()) < millis) {
                found.set(true);
              }
            } catch (DateTimeException invalid) {
              // The import rejects the row.
            }
          };
      inspect(file, form, content, finder, found::get);
    });
    return found.get();
  }

  /** Reads a file before the import. It must not consume content that is a stream. */
  interface Inspection {
    void accept(InputFile file, FileForm form, Content content) throws IOException;
  }

  /** Inspects the checked files in order. */
  void forEachFile(Inspection inspection) {
    forms.forEach((file, form) -> {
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

  private static RowSource open(InputFile file, FileForm form, Content content) throws IOException {
    return form.opener()
        .open(
            file.isRegular()
                ? content.in()
                : new ByteArrayInputStream(FileFormatDetector.head(content)));
  }

  private static void inspect(
      InputFile file, FileForm form, Content content, RowHandler handler, BooleanSupplier done)
      throws IOException {
    try (RowSource rows = open(file, form, content)) {
      // The import reports a file that cannot be read to its end.
      readAll(rows, handler, /* whole= */ false, read -> done.getAsBoolean());
    }
  }

  /** Whether all rows add to one metric. */
  boolean hasOneMetric() {
    return forms.values().stream().noneMatch(FileForm::hasMetrics);
  }

  static ConnectorException unreadable(InputFile file, long line, IOException e) {
    String message =
        e instanceof EOFException || e instanceof ZipException
            ? "the compressed data is damaged or truncated"
            : String.valueOf(e.getMessage());
    String where = line == 0 ? "" : " after line " + line;
    return ConnectorException.failed("cannot read " + file.name() + where + ": " + message, e);
  }
}
