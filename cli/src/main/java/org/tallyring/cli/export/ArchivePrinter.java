package org.tallyring.cli.export;

import com.google.common.collect.ImmutableMap;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.export.archive.ArchiveExport;

/** Prints one line per update of an archive that wrote a file, and for the first update. */
final class ArchivePrinter implements ArchiveExport.Listener {

  private final Console console;
  private final OutputFormat format;
  private final @Nullable String firstNote;
  private @Nullable TaskProgress progress;
  private long rows;
  private long files;
  private boolean first = true;

  ArchivePrinter(Console console, OutputFormat format, @Nullable String firstNote) {
    this.console = console;
    this.format = format;
    this.firstNote = firstNote;
  }

  @Override
  public void progress(long archived) {
    progress = progress == null ? console.progress("archiving", "rows") : progress;
    progress.at(archived, -1);
  }

  @Override
  public void wrote(String file, long written) {
    files++;
    rows += written;
  }

  @Override
  public void caughtUp(Instant until) {
    eraseProgress();
    if (first && firstNote != null) {
      note(firstNote);
    }
    if (first || files > 0) {
      Map<String, Object> fields =
          ImmutableMap.of("rows", rows, "files", files, "until", until.toString());
      console.print(
          format,
          "archived %s rows in %s %s, up to %s"
              .formatted(rows, files, files == 1 ? "file" : "files", until),
          fields.values(),
          fields);
    }
    first = false;
    rows = 0;
    files = 0;
  }

  @Override
  public void note(String message) {
    eraseProgress();
    console.note(message);
  }

  private void eraseProgress() {
    if (progress != null) {
      progress.close();
      progress = null;
    }
  }
}
