package org.tallyring.shardserver.journal.bookie;

import java.io.File;
import java.util.Arrays;
import org.tallyring.shardserver.disk.DiskSpace;

/** Measures a bookie's disk and its own data, and publishes the reserve that follows from them. */
final class DiskMeter {

  private final BookieSettings settings;
  private final BookieRegistration registration;
  private volatile long storedBytes;

  DiskMeter(BookieSettings settings, BookieRegistration registration) {
    this.settings = settings;
    this.registration = registration;
  }

  /** Does not block. Any thread may call it. */
  DiskSpace space() {
    return DiskSpace.of(settings.directory(), storedBytes, settings.reserveBytes());
  }

  /** Sums the entry logs. It ignores small changes, because each is a write to ZooKeeper. */
  DiskSpace refresh() {
    File entries = settings.directory().resolve("ledgers/current").toFile();
    File[] logs = entries.listFiles((directory, name) -> name.endsWith(".log"));
    long found = logs == null ? 0 : Arrays.stream(logs).mapToLong(File::length).sum();
    if (Math.abs(found - storedBytes) > storedBytes / 32 + (4 << 20)) {
      storedBytes = found;
    }
    DiskSpace space = space();
    registration.publish(space);
    return space;
  }
}
