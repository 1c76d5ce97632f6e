package org.tallyring.files;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;
import me.tongfei.progressbar.ProgressBar;
import org.tallyring.console.terminal.TaskProgress;

/** Displays how much of the input has been read. Not thread-safe. */
public interface Progress extends AutoCloseable {

  /** Displays nothing, for when stderr is not a terminal. */
  Progress SILENT = stored -> {};

  /** Reports the raw bytes read so far, across all files. */
  void readTo(long storedBytes);

  /** Closes the progress bar. */
  @Override
  default void close() {}

  /** Creates a progress bar for the total size of the files. */
  static Progress bar(List<InputFile> files, PrintStream terminal) {
    long total = 0;
    boolean sizeKnown = true;
    try {
      for (InputFile file : files) {
        sizeKnown &= file.isRegular();
        total += file.size();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    long endBytes = sizeKnown ? total : Long.MAX_VALUE;
    ProgressBar bar =
        TaskProgress.bar("replay", terminal)
            .setInitialMax(sizeKnown ? total : -1)
            .setUnit(" MiB", 1 << 20)
            .build();
    return new Progress() {
      @Override
      public void readTo(long storedBytes) {
        bar.stepTo(storedBytes);
        if (storedBytes >= endBytes) {
          bar.setExtraMessage(" waiting for acknowledgements");
        }
      }

      @Override
      public void close() {
        bar.close();
      }
    };
  }
}
