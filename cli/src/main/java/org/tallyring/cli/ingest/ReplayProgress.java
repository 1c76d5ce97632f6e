package org.tallyring.cli.ingest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import me.tongfei.progressbar.ProgressBar;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.files.InputFile;
import org.tallyring.files.Progress;

/** Draws a progress bar for the total size of an import's files. Not thread-safe. */
final class ReplayProgress implements Progress {

  private final long endBytes;
  private final ProgressBar bar;

  ReplayProgress(List<InputFile> files) {
    long total = 0;
    try {
      for (InputFile file : files) {
        total += file.size();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    boolean sizeKnown = files.stream().allMatch(InputFile::isRegular);
    endBytes = sizeKnown ? total : Long.MAX_VALUE;
    bar =
        TaskProgress.bar("replay", System.err)
            .setInitialMax(sizeKnown ? total : -1)
            .setUnit(" MiB", 1 << 20)
            .build();
  }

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
}
