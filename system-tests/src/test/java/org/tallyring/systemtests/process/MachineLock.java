package org.tallyring.systemtests.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A read-write lock across the test JVMs. The OS shares the cores equally among threads, so a
 * cluster of many busy processes leaves a standalone beside it almost nothing.
 */
final class MachineLock {

  /** Held while waiting, so that new readers cannot starve a writer. */
  private static final long TURNSTILE_BYTE = 0;

  private static final long MACHINE_BYTE = 1;

  private static @Nullable FileChannel file;
  private static int holders;

  private MachineLock() {}

  /** Blocks until this JVM holds the lock. Reentrant; the first caller decides the mode. */
  static synchronized void acquire(boolean exclusive) throws IOException {
    if (holders++ == 0) {
      Path path = Files.createDirectories(BuildPaths.work()).resolveSibling("machine.lock");
      file = FileChannel.open(path, CREATE, READ, WRITE);
      FileLock turnstile = file.lock(TURNSTILE_BYTE, 1, /* shared= */ false);
      file.lock(MACHINE_BYTE, 1, /* shared= */ !exclusive);
      turnstile.release();
    }
  }

  static synchronized void release() {
    if (--holders == 0 && file != null) {
      try {
        file.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
