package org.tallyring.storage;

import com.google.common.primitives.Longs;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * An exclusive lock on an S3 prefix that expires when its process dies. Thread-safe.
 *
 * <p>A process writes its own object under {@value #DIRECTORY}, and then lists the others. Listings
 * are strongly consistent, so of two processes at least one sees the other. The holder rewrites its
 * object periodically. Ages are differences of the server's timestamps, so local clocks do not
 * matter.
 */
final class S3Lease implements AutoCloseable {

  /** Arrow and Spark skip names that start with an underscore. */
  static final String DIRECTORY = "_locks/";

  private static final int RENEWALS_PER_TERM = 6;

  private final S3Client client;
  private final S3Location location;
  private final Duration term;
  private final LongSupplier nanoTime;
  private final String key;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          new ThreadFactoryBuilder().setNameFormat("s3-lease").setDaemon(true).build());

  private volatile long renewedNanos;
  private volatile @Nullable Throwable lastFailure;

  S3Lease(S3Client client, S3Location location, Duration term, LongSupplier nanoTime) {
    this.client = client;
    this.location = location;
    this.term = term;
    this.nanoTime = nanoTime;
    key = location.prefix() + DIRECTORY + UUID.randomUUID();
  }

  /** Takes the lock. Waits for another lock to expire, and fails as soon as that one is renewed. */
  void acquire(Consumer<String> notes) throws IOException {
    Map<String, Instant> first = liveRivals();
    Map<String, Instant> rivals = first;
    if (!rivals.isEmpty()) {
      notes.accept(
          "%s is locked; waiting up to %d s for the lock to expire"
              .formatted(location, term.toSeconds()));
    }
    while (!rivals.isEmpty()) {
      // So that a rival that is waiting too does not take this process for the holder.
      client.deleteObject(request -> request.bucket(location.bucket()).key(key));
      if (!first.entrySet().containsAll(rivals.entrySet())) {
        throw new ObjectStore.LockedException(location.toString());
      }
      LockSupport.parkNanos(term.toNanos() / RENEWALS_PER_TERM);
      rivals = liveRivals();
    }
    requireHeld();
    long period = term.toNanos() / RENEWALS_PER_TERM;
    var _ = timer.scheduleWithFixedDelay(this::renew, period, period, TimeUnit.NANOSECONDS);
  }

  /** Writes the own object, deletes expired ones, and returns the others with their timestamps. */
  private Map<String, Instant> liveRivals() throws IOException {
    renewedNanos = write();
    Map<String, Instant> locks = new HashMap<>();
    client
        .listObjectsV2Paginator(
            request -> request.bucket(location.bucket()).prefix(location.prefix() + DIRECTORY))
        .contents()
        .forEach(object -> locks.put(object.key(), object.lastModified()));
    Instant now = locks.remove(key);
    if (now == null) {
      throw new StoreException(
          "the server does not list a new object at once, which locking needs",
          "Use a server with consistent listings",
          null);
    }
    for (Map.Entry<String, Instant> lock : Map.copyOf(locks).entrySet()) {
      if (lock.getValue().plus(term).isBefore(now)) {
        client.deleteObject(request -> request.bucket(location.bucket()).key(lock.getKey()));
        locks.remove(lock.getKey());
      }
    }
    return locks;
  }

  /** Returns the start of the request, because the server's timestamp cannot be earlier. */
  private long write() {
    long startNanos = nanoTime.getAsLong();
    // Unique content, because a server may keep the timestamp of an unchanged object.
    byte[] content = Longs.toByteArray(startNanos);
    // A bucket with Object Lock rejects a write without a checksum.
    client.putObject(
        request ->
            request.bucket(location.bucket()).key(key).contentMD5(Md5Utils.md5AsBase64(content)),
        RequestBody.fromBytes(content));
    return startNanos;
  }

  /** Extends the term. A renewal that ends too late is void, because a rival may have the lock. */
  void renew() {
    try {
      if (isHeld()) {
        long startNanos = write();
        if (isHeld()) {
          renewedNanos = startNanos;
        }
      }
    } catch (RuntimeException | Error retriedLater) {
      // A task that throws is not repeated. If no renewal succeeds, requireHeld reports this.
      lastFailure = retriedLater;
    }
  }

  private boolean isHeld() {
    return nanoTime.getAsLong() - renewedNanos
        < term.toNanos() - term.toNanos() / RENEWALS_PER_TERM;
  }

  /** Fails if another process may have taken the lock. */
  void requireHeld() throws IOException {
    if (!isHeld()) {
      throw new StoreException(
          "the lock has expired, because the server was slow or unreachable, or this process was paused",
          "Check the connection to the server",
          lastFailure);
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
    if (isHeld()) {
      try {
        client.deleteObject(request -> request.bucket(location.bucket()).key(key));
      } catch (SdkException expiresAnyway) {
        // The next writer waits for the term.
      }
    }
  }
}
