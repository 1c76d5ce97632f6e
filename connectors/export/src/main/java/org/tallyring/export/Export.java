package org.tallyring.export;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.error.Errors;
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

/** Writes each final window that its target does not have in the present revision. */
final class Export {

  /**
   * How long after a window became final an increment can still be on its way that was accepted
   * before, and so counts in it without raising its revision. Aggregators reckon with as much.
   */
  private static final long SETTLING_MILLIS = 5_000;

  /** Rankings are read from views that may be up to a second old. */
  private static final long VIEW_PAUSE_MILLIS = 200;

  /** More than that: a revision that does not come is of before a restore. */
  private static final int VIEW_PAUSES = 25;

  /** How often a window is begun again because its pages were not read in time. */
  private static final int ATTEMPTS = 5;

  private final Rankings rankings;
  private final Target target;
  private final Scope scope;
  private final NamespaceDefinition definition;
  private final ExportListener listener;
  private final BooleanSupplier stopped;
  private final BucketWidth borders;
  private final List<Series> all = new ArrayList<>();

  /**
   * Nothing looked at yet.
   *
   * @param definition that of the namespace
   * @param stopped asked between two windows whether to stop
   */
  Export(
      Rankings rankings,
      Target target,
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
    this.borders = BucketWidth.MINUTE.in(Namespaces.calendar(definition));
  }

  /** Writes what is missing of the windows that are final now. */
  List<Series> writeAll() {
    for (MetricDefinition metric : definition.getMetricsList()) {
      if (scope.hasMetric(metric.getName()) && metric.hasSlidingWindow()) {
        listener.withoutWindows(metric.getName());
      } else if (scope.hasMetric(metric.getName())) {
        for (WindowLevel level : scope.levels()) {
          look(metric.getName(), level);
        }
      }
    }
    long total = all.stream().mapToLong(series -> series.missing().size()).sum();
    long done = 0;
    for (Series series : all) {
      for (Series.Found found : series.missing()) {
        if (stopped.getAsBoolean()) {
          return all;
        }
        write(series, found);
        listener.progress(++done, total);
      }
      series.missing().clear();
    }
    return all;
  }

  /**
   * Writes windows as they become final and as they are corrected, until it is stopped or the
   * namespace has changed.
   */
  void follow(Corrections corrections) {
    while (!stopped.getAsBoolean()) {
      @Nullable MetricWindow told = corrections.next();
      @Nullable MetricWindow corrected = told == null ? null : told.in(borders.calendar());
      if (corrections.isEverythingNew()) {
        return;
      }
      for (Series series : all) {
        if (corrected != null && series.has(corrected) && scope.contains(corrected)) {
          write(series, new Series.Found(corrected, 0));
        }
        if (isNextDue(series.last())) {
          extend(series);
        }
      }
    }
  }

  /** Writes what became final since. */
  private void extend(Series series) {
    MetricWindow before = series.last();
    GetTopKResponse latest = settled(before.metric(), before.level());
    MetricWindow last = window(before, latest);
    if (last.startMillis() > before.startMillis() && !stopped.getAsBoolean()) {
      series.extendTo(last);
      find(series, latest, before.endMillis());
      series.missing().forEach(found -> write(series, found));
      series.missing().clear();
    }
  }

  /** By the clock here; whether it is final the cluster says. */
  private boolean isNextDue(MetricWindow last) {
    return last.endMillis() < scope.endMillis()
        && borders.end(last.level(), last.endMillis())
                + Namespaces.latenessMillis(definition)
                + SETTLING_MILLIS
            <= System.currentTimeMillis();
  }

  private void look(String metric, WindowLevel level) {
    @Nullable GetTopKResponse latest = settled(metric, level);
    MetricWindow last = window(new MetricWindow(metric, level, 0, borders.calendar()), latest);
    if (last.startMillis() >= scope.endMillis()) {
      last = last.at(borders.start(level, scope.endMillis() - 1));
      latest = rankings.look(last);
    }
    tellOfRetired(
        last.at(Math.max(WindowLevel.MIN_TIME_MILLIS, borders.start(level, scope.startMillis()))),
        last);
    if (latest != null) {
      Series series = new Series(last);
      find(series, latest, scope.startMillis());
      all.add(series);
    }
  }

  /** The latest final window, as soon as it changes by corrections only. */
  private GetTopKResponse settled(String metric, WindowLevel level) {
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
      pause(Math.max(missing, VIEW_PAUSE_MILLIS));
    }
  }

  private static MetricWindow window(MetricWindow ofSeries, GetTopKResponse answer) {
    return ofSeries.at(ProtoTimes.millis(answer.getLabel().getStartTime()));
  }

  private void tellOfRetired(MetricWindow wanted, MetricWindow last) {
    MetricWindow kept = wanted.at(rankings.keptFrom(wanted));
    if (kept.startMillis() > wanted.startMillis()) {
      @Nullable MetricWindow done = target.revisions().floorKey(last);
      listener.retired(
          kept,
          done != null
              && done.metric().equals(last.metric())
              && done.level() == last.level()
              && done.endMillis() < kept.startMillis());
    }
  }

  /** Finds what is missing, from the latest window back to the one that contains {@code from}. */
  private void find(Series series, GetTopKResponse latest, long from) {
    Set<MetricWindow> counted = new HashSet<>();
    MetricWindow window = series.last();
    @Nullable GetTopKResponse answer = latest;
    long firstStart = borders.start(window.level(), from);
    while (answer != null && window.startMillis() >= firstStart) {
      boolean isEmpty = answer.getItemsCount() == 0;
      if (!isEmpty) {
        series.countFound(window);
      }
      long revision = answer.getLabel().getRevision();
      @Nullable Long known = target.revisions().get(window);
      // An empty one is remembered if it is the latest: it says up to when everything is there.
      boolean isMissing =
          known == null ? !isEmpty || window.equals(series.last()) : known != revision;
      if (isMissing) {
        series.missing().add(new Series.Found(window, revision));
      }
      counted.add(window);
      if (!answer.hasPreviousStartTime()) {
        break;
      }
      window = window.at(ProtoTimes.millis(answer.getPreviousStartTime()));
      if (window.startMillis() >= firstStart) {
        answer = rankings.look(window);
      }
    }
    // What is left is of another namespace of the same name, or of before a restore.
    target
        .revisions()
        .subMap(
            window.at(Math.min(firstStart, series.last().startMillis())), true, series.last(), true)
        .forEach(
            (there, revision) -> {
              if (revision == Target.OUTDATED && !counted.contains(there)) {
                series.missing().add(new Series.Found(there, 0));
              }
            });
    Collections.sort(series.missing());
  }

  /** Writes a window, from the beginning again if its pages were forgotten before all were read. */
  private void write(Series series, Series.Found found) {
    for (int attempt = 1; ; attempt++) {
      try {
        writeOnce(series, found);
        return;
      } catch (CliException failure) {
        if (Rankings.isGone(failure)) {
          // It was kept a moment ago. What is there of it stays.
          return;
        }
        if (attempt == ATTEMPTS
            || Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_CURSOR_EXPIRED) {
          throw failure;
        }
      }
    }
  }

  private void writeOnce(Series series, Series.Found found) {
    MetricWindow window = found.window();
    Rankings.Page page = first(window);
    for (int i = 0; i < VIEW_PAUSES && page.label().getRevision() < found.revision(); i++) {
      pause(VIEW_PAUSE_MILLIS);
      page = first(window);
    }
    long revision = page.label().getRevision();
    @Nullable Long known = target.revisions().get(window);
    if (known != null && known == revision) {
      return;
    }
    try (Target.Writing writing = target.begin(window, revision, page.label().getScale())) {
      if (writing == null) {
        return;
      }
      long rows = 0;
      while (true) {
        List<RankedRow> some = page.rows();
        if (some.size() > scope.top() - rows) {
          some = some.subList(0, (int) (scope.top() - rows));
        }
        writing.write(some);
        rows += some.size();
        if (page.next().isEmpty() || rows == scope.top()) {
          break;
        }
        page = rankings.page(window, page.next());
      }
      writing.finish();
      if (rows > 0 || known != null) {
        series.countWritten(rows);
        listener.written(window, revision, rows);
      }
    }
  }

  private Rankings.Page first(MetricWindow window) {
    boolean holdsAll =
        definition.getMetricsList().stream()
            .noneMatch(
                metric -> metric.getName().equals(window.metric()) && metric.hasHeavyHitters());
    return holdsAll ? rankings.page(window, "") : rankings.best(window);
  }

  private static void pause(long millis) {
    LockSupport.parkNanos(Duration.ofMillis(millis).toNanos());
  }
}
