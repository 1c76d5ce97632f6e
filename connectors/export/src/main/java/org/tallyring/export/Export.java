package org.tallyring.export;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/**
 * Writes each final window whose current revision the target lacks.
 *
 * <p>The expiry of a key raises revisions as a deletion does, and the cluster does not record which
 * of the two removed a key. So a window is frozen in the target once a key TTL can have reached it.
 */
final class Export {

  /**
   * How long an accepted increment can still be in flight after its window became final. It counts
   * in the window without raising the revision. Aggregators assume the same bound.
   */
  private static final long SETTLING_MILLIS = 5_000;

  /** The delay between polls of a ranking view, which may be up to a second stale. */
  private static final long VIEW_POLL_MILLIS = 200;

  /** A revision that does not appear within this many polls predates a restore. */
  private static final int MAX_VIEW_POLLS = 25;

  /** The attempts to write a window whose page cursor expires. */
  private static final int MAX_ATTEMPTS = 5;

  /** Covers event times ahead of the clock, and the time that it takes to read a window. */
  private static final Duration EXPIRY_MARGIN = Duration.ofMinutes(30);

  /** A change of attributes outdates every window, and has no event. */
  private static final Duration ATTRIBUTE_POLL = Duration.ofSeconds(10);

  private static final String EXPIRED_KEYS =
      "may lack keys that the key TTL has deleted. Exclude it with --start. For later windows, export shorter ones more often, or remove the TTL";

  private final ExportedRankings rankings;
  private final ExportTarget target;
  private final Scope scope;
  private final NamespaceDefinition definition;
  private final ExportListener listener;
  private final BooleanSupplier stopped;
  private final BucketWidth boundaries;
  private final List<ExportedSeries> allSeries = new ArrayList<>();

  /**
   * Creates an export of one namespace.
   *
   * @param stopped polled between windows
   */
  Export(
      ExportedRankings rankings,
      ExportTarget target,
      Scope scope,
      NamespaceDefinition definition,
      ExportListener listener,
      BooleanSupplier stopped) {
    this.rankings = rankings;
    this.target = target;
    this.scope = scope;
    this.definition = definition;
    this.listener = listener;
    this.stopped = stopped;
    this.boundaries = BucketWidth.MINUTE.in(Namespaces.calendar(definition));
  }

  /** Writes the missing and outdated windows among those that are final now. */
  List<ExportedSeries> writeAll() {
    for (MetricDefinition metric : definition.getMetricsList()) {
      if (scope.hasMetric(metric.getName()) && metric.hasSlidingWindow()) {
        listener.skippedSlidingMetric(metric.getName());
      } else if (scope.hasMetric(metric.getName())) {
        for (WindowLevel level : scope.levels()) {
          scanSeries(metric.getName(), level);
        }
      }
    }
    long total = allSeries.stream().mapToLong(series -> series.missing().size()).sum();
    long done = 0;
    for (ExportedSeries series : allSeries) {
      // Otherwise the retry of an incomplete export would succeed.
      stored(series)
          .forEach((window, revision) -> {
            if (revision == ExportTarget.FROZEN_INCOMPLETE && scope.contains(window)) {
              listener.incomplete(window, EXPIRED_KEYS);
            }
          });
      for (ExportedSeries.MissingWindow missingWindow : series.missing()) {
        if (stopped.getAsBoolean()) {
          return allSeries;
        }
        write(series, missingWindow);
        listener.progress(++done, total);
      }
      series.missing().clear();
      List<MetricWindow> frozen = stored(series).keySet().stream().filter(this::isFrozen).toList();
      if (!frozen.isEmpty()) {
        listener.frozen(frozen.get(frozen.size() - 1));
      }
    }
    return allSeries;
  }

  private Map<MetricWindow, Long> stored(ExportedSeries series) {
    return target.revisions().subMap(series.last().at(Long.MIN_VALUE), true, series.last(), true);
  }

  /**
   * Writes windows as they become final or are corrected. Returns when stopped, or when a full
   * rescan is needed.
   */
  void follow(CorrectionWatch corrections) {
    long checkedNanos = System.nanoTime();
    while (!stopped.getAsBoolean()) {
      if (scope.usesAttributes(definition)
          && System.nanoTime() - checkedNanos > ATTRIBUTE_POLL.toNanos()) {
        if (allSeries.stream().anyMatch(this::hasOutdatedWindow)) {
          return;
        }
        checkedNanos = System.nanoTime();
      }
      @Nullable MetricWindow reported = corrections.next();
      @Nullable MetricWindow corrected =
          reported == null ? null : reported.withCalendar(boundaries.calendar());
      if (corrections.isRescanNeeded()) {
        return;
      }
      for (ExportedSeries series : allSeries) {
        if (corrected != null && series.has(corrected) && scope.contains(corrected)) {
          write(series, new ExportedSeries.MissingWindow(corrected, 0));
        }
        if (isNextDue(series.last())) {
          extend(series);
        }
      }
    }
  }

  /** Checks the window that the last scan wrote first, because it has the oldest attributes. */
  private boolean hasOutdatedWindow(ExportedSeries series) {
    for (Map.Entry<MetricWindow, Long> window : stored(series).entrySet()) {
      if (window.getValue() != ExportTarget.OUTDATED
          && !isFrozen(window.getKey())
          && scope.contains(window.getKey())
          && rankings.probe(window.getKey()) != null) {
        return firstPage(window.getKey()).label().getRevision() != window.getValue();
      }
    }
    return false;
  }

  /** Writes the windows that became final after the last one of the series. */
  private void extend(ExportedSeries series) {
    MetricWindow before = series.last();
    GetTopKResponse latest = awaitSettled(before.metric(), before.level());
    MetricWindow last = window(before, latest);
    if (last.startMillis() > before.startMillis() && !stopped.getAsBoolean()) {
      series.extendTo(last);
      findMissing(series, latest, before.endMillis());
      series.missing().forEach(missingWindow -> write(series, missingWindow));
      series.missing().clear();
    }
  }

  /** Estimates by the local clock. Only the cluster decides whether a window is final. */
  private boolean isNextDue(MetricWindow last) {
    return last.endMillis() < scope.endMillis()
        && boundaries.end(last.level(), last.endMillis())
                + Namespaces.latenessMillis(definition)
                + SETTLING_MILLIS
            <= System.currentTimeMillis();
  }

  private void scanSeries(String metric, WindowLevel level) {
    @Nullable GetTopKResponse latest = awaitSettled(metric, level);
    MetricWindow last = window(new MetricWindow(metric, level, 0, boundaries.calendar()), latest);
    if (last.startMillis() >= scope.endMillis()) {
      last = last.at(boundaries.start(level, scope.endMillis() - 1));
      latest = rankings.probe(last);
    }
    reportExpired(
        last.at(
            Math.max(WindowLevel.MIN_TIME_MILLIS, boundaries.start(level, scope.startMillis()))),
        last);
    if (latest != null) {
      ExportedSeries series = new ExportedSeries(last);
      findMissing(series, latest, scope.startMillis());
      allSeries.add(series);
    }
  }

  /** Returns the latest final window, after waiting until only corrections can change it. */
  private GetTopKResponse awaitSettled(String metric, WindowLevel level) {
    while (true) {
      GetTopKResponse latest = rankings.latestFinal(metric, level);
      AnswerLabel label = latest.getLabel();
      long missing =
          ProtoTimes.millis(label.getEndTime())
              + Namespaces.latenessMillis(definition)
              + SETTLING_MILLIS
              - ProtoTimes.millis(label.getAsOfTime());
      if (missing <= 0 || stopped.getAsBoolean()) {
        return latest;
      }
      pause(Math.max(missing, VIEW_POLL_MILLIS));
    }
  }

  private static MetricWindow window(MetricWindow seriesWindow, GetTopKResponse response) {
    return seriesWindow.at(ProtoTimes.millis(response.getLabel().getStartTime()));
  }

  private void reportExpired(MetricWindow wanted, MetricWindow last) {
    MetricWindow firstRetained = wanted.at(rankings.firstRetainedStart(wanted));
    if (firstRetained.startMillis() > wanted.startMillis()) {
      @Nullable MetricWindow done = target.revisions().floorKey(last);
      long expiredEnd = Math.min(firstRetained.startMillis(), last.endMillis());
      // A first export requests expired windows only with a start, or with an end among them.
      boolean requested =
          scope.startMillis() > WindowLevel.MIN_TIME_MILLIS || expiredEnd == last.endMillis();
      listener.retired(
          firstRetained,
          (done != null && done.metric().equals(last.metric()) && done.level() == last.level())
              ? done.endMillis() < expiredEnd
              : requested);
    }
  }

  /** Collects the windows to write, from the latest back to the one that contains {@code from}. */
  private void findMissing(ExportedSeries series, GetTopKResponse latest, long from) {
    Set<MetricWindow> visited = new HashSet<>();
    MetricWindow window = series.last();
    @Nullable GetTopKResponse response = latest;
    long firstStart = boundaries.start(window.level(), from);
    CountedWindows counted = new CountedWindows(rankings, boundaries, firstStart);
    while (response != null && window.startMillis() >= firstStart) {
      // A key whose count is 0 can still have counts per label value, which cancel out.
      boolean isEmpty = response.getItemsCount() == 0 && !hasLabeledRows(window);
      if (!isEmpty) {
        series.countNonEmpty(window);
      }
      long revision = response.getLabel().getRevision();
      @Nullable Long storedRevision = target.revisions().get(window);
      // The latest window is recorded even if it is empty: it marks how far the export is complete.
      boolean isMissing =
          storedRevision == null
              ? !isEmpty || window.equals(series.last())

              // A probe has no filters, so its revision omits the changes of attributes.
              : storedRevision != revision || scope.usesAttributes(definition);
      if (!isFrozen(window) && (isMissing || mayLackExpiredKeys(window, response.getLabel()))) {
        series.missing().add(new ExportedSeries.MissingWindow(window, revision));
      }
      visited.add(window);
      listener.probed();
      if (!response.hasPreviousStartTime()) {
        break;
      }
      window = window.at(ProtoTimes.millis(response.getPreviousStartTime()));
      while (window.startMillis() >= firstStart
          && !target.revisions().containsKey(window)
          && counted.contains(window)) {
        // A new window is written whatever its revision is, so it needs no probe.
        series.countNonEmpty(window);
        series.missing().add(new ExportedSeries.MissingWindow(window, 0));
        window = window.at(boundaries.start(window.level(), window.startMillis() - 1));
      }
      if (window.startMillis() >= firstStart) {
        response = rankings.probe(window);
      }
    }
    // The remaining outdated windows belong to a deleted namespace of the same name, or predate a
    // restore.
    target
        .revisions()
        .subMap(
            window.at(Math.min(firstStart, series.last().startMillis())), true, series.last(), true)
        .forEach((stored, revision) -> {
          if (revision == ExportTarget.OUTDATED && !visited.contains(stored)) {
            series.missing().add(new ExportedSeries.MissingWindow(stored, 0));
          }
        });
    series.missing().sort(Comparator.comparing(ExportedSeries.MissingWindow::window));
  }

  private boolean isFrozen(MetricWindow window) {
    return ExportTarget.isFrozen(target.revisions().getOrDefault(window, 0L));
  }

  /**
   * A key expires when its last increment is before the UTC day that contains now minus the TTL.
   */
  private boolean mayLackExpiredKeys(MetricWindow window, AnswerLabel label) {
    return definition.hasKeyTtlMillis()
        && Instant.ofEpochMilli(
                ProtoTimes.millis(label.getAsOfTime()) - definition.getKeyTtlMillis())
            .plus(EXPIRY_MARGIN)
            .truncatedTo(ChronoUnit.DAYS)
            .isAfter(window.start());
  }

  private boolean hasLabeledRows(MetricWindow window) {
    try {
      return scope.usesLabels() && !firstPage(window).rows().isEmpty();
    } catch (ConnectorException failure) {
      if (ExportedRankings.isWindowExpired(failure)) {
        return false;
      }
      throw failure;
    }
  }

  /** Writes a window, restarting from the first page if the cursor expires. */
  private void write(ExportedSeries series, ExportedSeries.MissingWindow missingWindow) {
    for (int attempt = 1; ; attempt++) {
      try {
        writeOnce(series, missingWindow);
        return;
      } catch (ConnectorException failure) {
        if (ExportedRankings.isWindowExpired(failure)) {
          // The window has just expired. The target keeps its existing rows.
          return;
        }
        if (attempt == MAX_ATTEMPTS
            || Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_CURSOR_EXPIRED) {
          throw failure;
        }
      }
    }
  }

  private void writeOnce(ExportedSeries series, ExportedSeries.MissingWindow missingWindow) {
    MetricWindow window = missingWindow.window();
    ExportedRankings.Page page = firstPage(window);
    for (int i = 0;
        i < MAX_VIEW_POLLS && page.label().getRevision() < missingWindow.revision();
        i++) {
      pause(VIEW_POLL_MILLIS);
      page = firstPage(window);
    }
    long revision = page.label().getRevision();
    if (isFrozen(window)) {
      return;
    }
    if (mayLackExpiredKeys(window, page.label()) && target.has(window)) {
      target.mark(window, ExportTarget.FROZEN);
      return;
    }
    @Nullable Long storedRevision = target.revisions().get(window);
    if (storedRevision != null && storedRevision == revision) {
      return;
    }
    try (ExportTarget.Writing writing = target.begin(window, revision, page.label().getScale())) {
      if (writing == null) {
        return;
      }
      long rows =
          scope.by().isEmpty()
              ? writePages(window, Map.of(), page, writing)
              : writeGroups(window, writing);
      writing.finish();
      if (rows > 0 || storedRevision != null) {
        series.countWritten(rows);
        listener.written(window, revision, rows);
      }
    }
    reportIfIncomplete(window, page.label());
  }

  private void reportIfIncomplete(MetricWindow window, AnswerLabel label) {
    if (scope.usesLabels() && label.getMaxError() != 0) {
      listener.incomplete(
          window,
          "lacks %s whose labels are unknown, because a label had too many values. An export without --where and --by is complete"
              .formatted(
                  label.getValues()
                      ? "values"
                      : "a count of " + Decimals.of(label.getMaxError(), label.getScale())));
      // Otherwise the next run would skip the window, and succeed.
      target.mark(window, ExportTarget.OUTDATED);
    }
    if (mayLackExpiredKeys(window, label)) {
      listener.incomplete(window, EXPIRED_KEYS);
      target.mark(window, ExportTarget.FROZEN_INCOMPLETE);
    }
  }

  /**
   * A correction that arrives meanwhile raises the revision, so the next run rewrites the window.
   */
  private long writeGroups(MetricWindow window, ExportTarget.Writing writing) {
    long rows = 0;
    for (ExportedRankings.Group group : rankings.groups(window, scope.by())) {
      ExportedRankings.Page first =
          group.first().size() >= Math.min(group.keys(), scope.top())
              ? new ExportedRankings.Page(AnswerLabel.getDefaultInstance(), group.first(), "")
              : rankings.page(window, group.labels(), "");
      rows += writePages(window, group.labels(), first, writing);
    }
    return rows;
  }

  private long writePages(
      MetricWindow window,
      Map<String, String> labels,
      ExportedRankings.Page first,
      ExportTarget.Writing writing) {
    long rows = 0;
    for (ExportedRankings.Page page = first; ; page = rankings.page(window, labels, page.next())) {
      List<RankedRow> pageRows = page.rows().stream().limit(scope.top() - rows).toList();
      writing.write(pageRows, labels);
      rows += pageRows.size();
      if (page.next().isEmpty() || rows == scope.top()) {
        return rows;
      }
    }
  }

  private ExportedRankings.Page firstPage(MetricWindow window) {
    if (!scope.by().isEmpty()) {
      return rankings.topKeysOfGroups(window, scope.by());
    }
    boolean storesAllKeys =
        definition.getMetricsList().stream()
            .noneMatch(
                metric -> metric.getName().equals(window.metric()) && metric.hasHeavyHitters());
    return storesAllKeys ? rankings.page(window, Map.of(), "") : rankings.topKeys(window);
  }

  private static void pause(long millis) {
    LockSupport.parkNanos(Duration.ofMillis(millis).toNanos());
  }
}
