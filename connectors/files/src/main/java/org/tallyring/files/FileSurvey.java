package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Sets;
import java.io.IOException;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowTimes;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.topology.name.MetricSpelling;

/**
 * Reads the rows that an import would count from one file. It sketches them, and searches them for
 * the rows of other imports. Not thread-safe.
 *
 * <p>Distinct events can have equal rows. So a sample is a single row only if the rows have times
 * and rarely recur, and otherwise a run of rows. It is evidence only if it is found exactly once.
 * Stored sketches depend on the hashes.
 */
final class FileSurvey implements RowHandler {

  private static final int RUN_ROWS = 8;
  private static final int MAX_SAMPLES = 16;
  private static final long MIX = 0x9E3779B97F4A7C15L;

  /** Unrelated files may have one in this many samples in common. */
  private static final int MIN_SAMPLES = 4;

  /** Rows recur often if more than one in this many does. */
  private static final int RARE = 16;

  /** Where a sample was found; {@code line} is 0 if it was found again. */
  private record Hit(long row, long line) {}

  private final ReplayPlan plan;
  private final boolean hasLines;
  private final boolean isLog;
  private final TimeFormat timeFormat;
  private final Consumer<String> timeCheck;
  private final RowSource rows;
  private final long from;
  private final Set<Long> wanted;

  /** The limit of each import that starts like this file, until a row below it is found. */
  private final IdentityHashMap<FileImport, Long> limits = new IdentityHashMap<>();

  private final Set<FileImport> repeated = Sets.newIdentityHashSet();
  private final Set<String> metricCells = new HashSet<>();
  private final Map<Long, Hit> hits = new HashMap<>();
  private final Sampler singles = new Sampler(1);
  private final Sampler runs = new Sampler(RUN_ROWS);
  private final long[] run = new long[RUN_ROWS];
  private final Sum ofLines = new Sum();
  private final Sum ofCells = new Sum();

  /** Recent hashes, by their low bits. */
  private final long[] recent = new long[1 << 12];

  private LineSpan before = LineSpan.NONE;
  private LineSpan first = LineSpan.NONE;
  private LineSpan last = LineSpan.NONE;
  private long count;
  private long recurrences;
  private boolean hasUntimed;

  /**
   * Creates the survey of an open file.
   *
   * @param timeCheck throws for a time that fails the import
   * @param from the offset of the first row that is new to this import
   * @param sameStart the other imports whose files start like this one
   * @param wanted the samples to search for
   */
  FileSurvey(
      ReplayPlan plan,
      FileForm form,
      Consumer<String> timeCheck,
      RowSource rows,
      long from,
      List<FileImport> sameStart,
      Set<Long> wanted) {
    this.plan = plan;
    this.hasLines = form.hasLines();
    this.isLog = form.format().isLog();
    this.timeFormat = plan.newTimeFormat(form);
    this.timeCheck = timeCheck;
    this.rows = rows;
    this.from = from;
    this.wanted = wanted;
    sameStart.forEach(other -> limits.put(other, other.limit()));
  }

  /** Reads the rows up to an offset. */
  void read(long end) throws IOException {
    rows.begin(this);
    do {
      before = rows.span();
    } while (before.end() < end && rows.readNext(this));
  }

  @Override
  public void row(RawRow row) {
    LineSpan span = rows.span();
    if (span.start() < from) {
      return;
    }
    RowTimes times = plan.columns().rows().times();
    String text = row.time();
    if (text != null) {
      timeCheck.accept(text);
    }
    Long time;
    try {
      time = text == null || text.isBlank() ? times.at() : Long.valueOf(timeFormat.millis(text));
    } catch (DateTimeException rejectedByTheImport) {
      return;
    }
    if (time != null && times.excluding(time) != null) {
      return;
    }
    hasUntimed |= time == null;
    String metric = row.amounts().metric();
    if (metric != null && metricCells.size() < NamespaceMetrics.MAX_METRICS) {
      metricCells.add(metric);
    }
    if (!limits.isEmpty()) {
      findRepeats(span, time);
    }
    first = count == 0 ? span : first;
    long cells = hash(row);
    ofCells.add(cells);
    // The elements of one line share its hash.
    if (!hasLines || !span.equals(last)) {
      add(hasLines ? span.checksum() - before.checksum() : cells, time, row.line());
    }
    last = span;
  }

  private void findRepeats(LineSpan span, @Nullable Long time) {
    limits
        .entrySet()
        .removeIf(each ->
            span.start() >= each.getValue()
                || ((time == null || each.getKey().name().times().excluding(time) == null)
                    && repeated.add(each.getKey())));
  }

  private static long hash(RawRow row) {
    RawRow.Amounts amounts = row.amounts();
    List<@Nullable String> cells = new ArrayList<>(row.keyParts());
    cells.addAll(Arrays.asList(row.time(), amounts.metric(), amounts.delta()));
    cells.addAll(Arrays.asList(row.eventId(), row.user()));
    cells.addAll(amounts.operands());
    cells.addAll(new TreeMap<>(row.labels()).values());
    byte[] bytes = String.join("\n", cells).getBytes(UTF_8);
    return LineSource.hash(bytes, 0, bytes.length);
  }

  private void add(long hash, @Nullable Long time, long line) {
    int slot = (int) hash & (recent.length - 1);
    recurrences += recent[slot] == hash ? 1 : 0;
    recent[slot] = hash;
    ofLines.add(hash);
    run[(int) (count++ % RUN_ROWS)] = hash;
    long seconds = time == null ? 0 : Math.floorDiv(time, 1000);
    sample(singles, seconds, hash, line);
    if (count >= RUN_ROWS) {
      long ofRun = 0;
      for (int i = 0; i < RUN_ROWS; i++) {
        ofRun = ofRun * MIX + run[(int) ((count + i) % RUN_ROWS)];
      }
      sample(runs, seconds, ofRun, line);
    }
  }

  private void sample(Sampler sampler, long seconds, long hash, long line) {
    long sample = seconds << Integer.SIZE | hash >>> Integer.SIZE;
    sampler.add(sample, seconds);
    if (!wanted.isEmpty() && wanted.contains(sample)) {
      hits.merge(sample, new Hit(count, line), (once, again) -> new Hit(0, 0));
    }
  }

  RowSketch sketch() {
    return hasUntimed || recurrences * RARE > count
        ? new RowSketch(sum().all, tailSum(), runs.stride, runs.samples())
        : new RowSketch(sum().all, tailSum(), 0, singles.samples());
  }

  /** The counted cells survive a conversion of the file, but a few can be equal by chance. */
  private Sum sum() {
    return count >= RUN_ROWS ? ofCells : ofLines;
  }

  private long tailSum() {
    return count > (hasUntimed ? 2 : 1) ? sum().all - sum().first : 0;
  }

  /** Whether another file has the same rows, in any order or apart from the first. */
  boolean hasRowsOf(RowSketch other) {
    long tail = tailSum();
    return count > 0
        && (sum().all == other.sum()
            || (tail != 0 && (tail == other.tailSum() || tail == other.sum())));
  }

  boolean isEmpty() {
    return count == 0;
  }

  /** Whether a line lies between the first row and the last. */
  boolean covers(LineSpan line) {
    return line.start() >= first.start() && line.start() <= last.start();
  }

  /** The metrics that the rows count in. */
  Set<String> metrics() {
    Set<String> metrics = new HashSet<>();
    metricCells.forEach(cell -> metrics.add(MetricSpelling.of(cell.strip())));
    return metrics.isEmpty() ? Set.copyOf(plan.fixedMetrics()) : metrics;
  }

  /** The last line with a row. */
  LineSpan last() {
    return last;
  }

  boolean hasUntimedRows() {
    return hasUntimed;
  }

  /** Whether an import would have counted one of these rows, if its file were this one. */
  boolean repeats(FileImport sameStart) {
    return repeated.contains(sameStart);
  }

  /**
   * Returns the number of a line that another file has too; 0 if they do not seem to overlap.
   *
   * @param isInput whether the command has the other file too, as it has the parts of a rotated log
   */
  long overlap(RowSketch other, boolean isInput) {
    if (hits.isEmpty()) {
      return 0;
    }
    List<Long> expected =
        other.samples().stream().filter(sample -> singles.spans(sample, 0)).toList();
    // A log can have equal lines on both sides of a rotation, within one second.
    if (isLog && isInput && expected.size() == 1 && !singles.spans(expected.get(0), 1)) {
      return 0;
    }
    List<Hit> found =
        expected.stream()
            .flatMap(sample -> Stream.ofNullable(hits.get(sample)))
            .filter(hit -> hit.line > 0)
            .toList();
    // Runs without a time recur by chance, but hardly at the same distance from each other.
    boolean overlaps =
        (!hasUntimed && 2 * found.size() >= expected.size())
            || IntStream.range(1, found.size())
                .anyMatch(i -> found.get(i).row - found.get(i - 1).row == other.stride());
    return overlaps ? found.stream().mapToLong(Hit::line).min().orElse(0) : 0;
  }

  /** Whether another file has rows without a time, and is shown not to be a version of this one. */
  boolean isUnrelatedTo(RowSketch other) {
    return hasUntimed
        && other.samples().size() >= MIN_SAMPLES
        && other.samples().stream().filter(hits::containsKey).count() * MIN_SAMPLES
            <= other.samples().size();
  }

  /** A sum of hashes, which does not depend on their order. */
  private static final class Sum {
    private long all;
    private long first;

    void add(long hash) {
      first = all == 0 ? hash : first;
      all += hash;
    }
  }

  /** Retains evenly spaced samples of a sequence of unknown length. */
  private static final class Sampler {
    private final List<Long> spaced = new ArrayList<>();
    private int stride;
    private long seen;
    private long minSeconds = Long.MAX_VALUE;
    private long maxSeconds = Long.MIN_VALUE;
    private long earliest;
    private long latest;

    Sampler(int stride) {
      this.stride = stride;
    }

    void add(long sample, long seconds) {
      if (seconds < minSeconds) {
        minSeconds = seconds;
        earliest = sample;
      }
      if (seconds >= maxSeconds) {
        maxSeconds = seconds;
        latest = sample;
      }
      if (seen++ % stride == 0) {
        spaced.add(sample);
      }
      if (spaced.size() == MAX_SAMPLES) {
        for (int i = MAX_SAMPLES - 1; i > 0; i -= 2) {
          spaced.remove(i);
        }
        stride *= 2;
      }
    }

    /** Whether the time of a sample lies within those that were added. It wraps after 136 years. */
    boolean spans(long sample, int marginSeconds) {
      long offset = Integer.toUnsignedLong((int) ((sample >> Integer.SIZE) - minSeconds));
      return offset >= marginSeconds && offset <= maxSeconds - minSeconds - marginSeconds;
    }

    List<Long> samples() {
      return seen == 0
          ? List.of()
          : Stream.concat(spaced.stream(), Stream.of(earliest, latest)).distinct().toList();
    }
  }
}
