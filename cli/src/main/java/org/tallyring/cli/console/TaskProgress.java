package org.tallyring.cli.console;

import java.io.PrintStream;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** A progress bar for a long task. Not thread-safe. */
public final class TaskProgress implements AutoCloseable {

  private static final int UPDATE_MILLIS = 200;
  private static final int UNKNOWN = -1;

  private final @Nullable ProgressBar bar;

  private TaskProgress(@Nullable ProgressBar bar) {
    this.bar = bar;
  }

  /**
   * Starts a progress bar with an unknown total.
   *
   * @param task the bar's caption
   * @param unit the counted unit, such as {@code ranges}; may be empty
   * @param visible false to draw nothing
   */
  public static TaskProgress of(String task, String unit, boolean visible, PrintStream terminal) {
    if (!visible) {
      return new TaskProgress(null);
    }
    ProgressBarBuilder builder = bar(task, terminal).setInitialMax(UNKNOWN);
    return new TaskProgress((unit.isEmpty() ? builder : builder.setUnit(" " + unit, 1)).build());
  }

  /** Returns a builder with the style that all progress bars share. */
  public static ProgressBarBuilder bar(String task, PrintStream terminal) {
    return new ProgressBarBuilder()
        .setTaskName(task)
        .setStyle(ProgressBarStyle.ASCII)
        .setConsumer(new ConsoleProgressBarConsumer(terminal))
        .setUpdateIntervalMillis(UPDATE_MILLIS)
        .clearDisplayOnFinish();
  }

  /** Updates the progress and the total. */
  public void at(long done, long total) {
    if (bar != null) {
      bar.maxHint(total);
      bar.stepTo(done);
    }
  }

  /** Erases the bar. */
  @Override
  public void close() {
    if (bar != null) {
      bar.close();
    }
  }
}
