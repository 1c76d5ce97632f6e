package org.tallyring.shardserver.journal.bookie;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Times one small fsync per second, to report a slow or hung disk. The journal's own fsyncs would
 * not do, because the shards stop writing to such a bookie. Thread-safe.
 */
final class DiskProbe implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(DiskProbe.class);

  private static final long INTERVAL_SECONDS = 1;

  private static final long SLOW_NANOS = Duration.ofMillis(500).toNanos();

  /** A disk is reported once consecutive slow fsyncs have taken this long together. */
  private static final long REPORTED_NANOS = Duration.ofSeconds(3).toNanos();

  /** Writes and syncs a byte. */
  interface Sync {
    void run() throws IOException;
  }

  private final Sync sync;
  private final LongSupplier nanos;
  private final ScheduledExecutorService thread = LoggingScheduler.daemon("disk-probe");

  private boolean inFlight;
  private long startedAt;
  private long lastNanos;
  private long slowNanos;

  DiskProbe(Sync sync, LongSupplier nanos) {
    this.sync = sync;
    this.nanos = nanos;
  }

  /** Starts to probe by overwriting the first byte of a file. */
  static DiskProbe start(FileChannel file) {
    DiskProbe probe =
        new DiskProbe(
            () -> {
              file.write(ByteBuffer.allocate(1), 0);
              file.force(false);
            },
            System::nanoTime);
    var _ =
        probe.thread.scheduleWithFixedDelay(
            probe::run, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
    return probe;
  }

  void run() {
    begin();
    try {
      sync.run();
    } catch (IOException e) {
      // The bookie reports a full or failed disk when its own writes fail.
      log.debug("Cannot probe the disk", e);
    }
    end();
  }

  private synchronized void begin() {
    inFlight = true;
    startedAt = nanos.getAsLong();
  }

  private synchronized void end() {
    inFlight = false;
    lastNanos = nanos.getAsLong() - startedAt;
    slowNanos = lastNanos < SLOW_NANOS ? 0 : slowNanos + lastNanos;
  }

  private long pendingNanos() {
    return inFlight ? nanos.getAsLong() - startedAt : 0;
  }

  /** The duration of the last fsync, or the age of the one in flight if that is longer. */
  synchronized double latencySeconds() {
    return Math.max(lastNanos, pendingNanos()) / 1e9;
  }

  synchronized Optional<String> problem() {
    long pending = pendingNanos();
    if (slowNanos + (pending < SLOW_NANOS ? 0 : pending) < REPORTED_NANOS) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            pending >= REPORTED_NANOS
                ? "the disk hangs: an fsync has not returned for %.1f s"
                : "the disk is slow: an fsync takes %.1f s",
            latencySeconds()));
  }

  /** Does not interrupt a probe, because that would close its file. */
  @Override
  public void close() {
    thread.shutdown();
  }
}
