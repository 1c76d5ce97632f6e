package org.tallyring.cli.export;

import com.google.common.collect.ImmutableMap;
import java.util.List;
import java.util.Map;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.connection.ConnectorException;
import org.tallyring.export.ExportListener;
import org.tallyring.export.ExportedSeries;
import org.tallyring.export.MetricWindow;

/** Prints the progress and the summary of an export. */
final class ExportPrinter implements ExportListener, AutoCloseable {

  /** Without a terminal, a line stands in for the progress bar after this many windows. */
  private static final int WINDOWS_PER_LINE = 500;

  /** Until an export has caught up, further incomplete windows are only counted. */
  private static final int MAX_INCOMPLETE_NOTES = 10;

  private final Console console;
  private final OutputFormat format;
  private final boolean timeGiven;
  private final TaskProgress progress;
  private boolean caughtUp;
  private long probed;
  private long incomplete;
  private boolean missedWindows;

  /**
   * Creates a printer.
   *
   * @param timeGiven whether --start or --end is given, in which case expired windows are reported
   */
  ExportPrinter(Console console, OutputFormat format, boolean timeGiven) {
    this.console = console;
    this.format = format;
    this.timeGiven = timeGiven;
    this.progress = console.progress("export", "windows");
  }

  @Override
  public void progress(long done, long total) {
    report(done, total, "wrote " + done + " of " + total + " windows");
  }

  @Override
  public void probed() {
    probed++;
    report(probed, -1, "checked " + probed + " windows");
  }

  private void report(long done, long total, String line) {
    if (caughtUp) {
      return;
    }
    progress.at(done, total);
    if (!console.terminal().err() && done % WINDOWS_PER_LINE == 0) {
      console.note(line);
    }
  }

  /** Prints a window only after --follow has caught up. The summary table covers earlier ones. */
  @Override
  public void written(MetricWindow window, long revision, long keys) {
    if (!caughtUp) {
      return;
    }
    Map<String, Object> fields =
        ImmutableMap.of(
            "metric",
            window.metric(),
            "window",
            window.kind(),
            "start",
            window.start().toString(),
            "revision",
            revision,
            "keys",
            keys);
    console.print(
        format,
        "%s, %s %s, revision %d: %d keys"
            .formatted(window.metric(), window.kind(), window.start(), revision, keys),
        fields.values(),
        fields);
  }

  @Override
  public void retired(MetricWindow oldestRetained, boolean missed) {
    String windows =
        oldestRetained.kind()
            + "s of "
            + oldestRetained.metric()
            + " before "
            + oldestRetained.start();
    if (missed) {
      missedWindows = true;
      console.note(
          windows
              + " expired before all of them were exported; export more often, or export longer windows");
    } else if (timeGiven) {
      console.note(windows + " have expired");
    }
  }

  @Override
  public void incomplete(MetricWindow window, String reason) {
    if (++incomplete <= MAX_INCOMPLETE_NOTES || caughtUp) {
      console.note(
          "%s %s of %s %s".formatted(window.kind(), window.start(), window.metric(), reason));
    }
  }

  @Override
  public void frozen(MetricWindow last) {
    console.note(
        "%ss of %s before %s are older than the key TTL, so they stay as exported, without later corrections and deletions"
            .formatted(last.kind(), last.metric(), last.end()));
  }

  /** Whether the target has all counts that were requested. */
  boolean isComplete() {
    return incomplete == 0 && !missedWindows;
  }

  @Override
  public void skippedSlidingMetric(String metric) {
    console.note(metric + " is skipped: a sliding_window metric has no windows to export");
  }

  @Override
  public void waiting(ConnectorException cause) {
    console.note(cause.getMessage() + "; reconnecting");
  }

  @Override
  public void caughtUp(List<ExportedSeries> all) {
    if (!caughtUp) {
      print(all);
      caughtUp = true;
    }
  }

  void print(List<ExportedSeries> all) {
    progress.close();
    if (incomplete > MAX_INCOMPLETE_NOTES) {
      console.note("omitted " + (incomplete - MAX_INCOMPLETE_NOTES) + " more such notes");
    }
    Listing listing =
        new Listing("exported", "metric", "window", "start", "end", "windows", "written", "keys");
    for (ExportedSeries series : all) {
      listing.add(
          series.first().metric(),
          series.first().kind(),
          series.first().start(),
          series.last().end(),
          series.windows(),
          series.written(),
          series.keys());
    }
    listing.print(format, console.out());
  }

  @Override
  public void close() {
    progress.close();
  }
}
