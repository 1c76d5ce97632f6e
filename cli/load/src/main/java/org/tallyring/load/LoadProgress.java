package org.tallyring.load;

import java.io.PrintStream;
import java.time.Duration;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** Shows a progress bar for each phase of a load on a terminal. Not thread-safe. */
public final class LoadProgress implements LoadWatcher, AutoCloseable {

  private static final int UPDATE_MILLIS = 200;

  private final boolean visible;
  private final PrintStream terminal;
  private @Nullable ProgressBar bar;

  /** Creates a display, which shows nothing unless {@code visible} is true. */
  public LoadProgress(boolean visible, PrintStream terminal) {
    this.visible = visible;
    this.terminal = terminal;
  }

  @Override
  public void phase(String name, Duration length) {
    close();
    if (visible) {
      bar =
          new ProgressBarBuilder()
              .setTaskName(name)
              .setStyle(ProgressBarStyle.ASCII)
              .setConsumer(new ConsoleProgressBarConsumer(terminal))
              .setUpdateIntervalMillis(UPDATE_MILLIS)
              .clearDisplayOnFinish()
              .setInitialMax(length.isZero() ? -1 : length.toMillis())
              .setUnit(" s", 1_000)
              .build();
    }
  }

  @Override
  public void at(Duration elapsed, long acknowledged) {
    if (bar != null) {
      bar.stepTo(elapsed.toMillis());
      bar.setExtraMessage(String.format("%,d acknowledged", acknowledged));
    }
  }

  @Override
  public void close() {
    if (bar != null) {
      bar.close();
      bar = null;
    }
  }
}
