package org.tallyring.systemtests.driver;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.tallyring.systemtests.dataset.DataSet;

/**
 * Writes a data set to a process line by line, only as far as the test allows. A fault therefore
 * hits the middle of an import however fast the machine is: lines that are held back cannot have
 * been counted. Thread-safe.
 */
public final class LineFeed {

  private final Semaphore permits = new Semaphore(0);
  private final Thread writer;
  private volatile @Nullable IOException failure;

  /** Starts the writer thread, with no lines allowed yet. */
  public LineFeed(DataSet set, OutputStream sink) {
    writer = new Thread(() -> write(set, sink), "line-feed");
    writer.setDaemon(true);
    writer.start();
  }

  /** Allows this many more lines. */
  public void allow(int lines) {
    permits.release(lines);
  }

  /** Allows all remaining lines, after which the sink is closed. */
  public void allowAll() {
    permits.release(Integer.MAX_VALUE / 2);
  }

  /** Whether the whole file was written. */
  public boolean isDone() {
    return !writer.isAlive() && failure == null;
  }

  private void write(DataSet set, OutputStream sink) {
    try (BufferedReader lines =
            new BufferedReader(new InputStreamReader(set.open(), StandardCharsets.UTF_8));
        OutputStream out = new BufferedOutputStream(sink, 1 << 14)) {
      String line = lines.readLine();
      while (line != null) {
        if (!permits.tryAcquire()) {
          out.flush();
          permits.acquireUninterruptibly();
        }
        out.write(line.getBytes(StandardCharsets.UTF_8));
        out.write('\n');
        line = lines.readLine();
      }
    } catch (IOException e) {
      failure = e;
    }
  }
}
