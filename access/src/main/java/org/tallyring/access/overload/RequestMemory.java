package org.tallyring.access.overload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Charges the bytes of one request to a share of the process's heap. The shares are small, because
 * a request is on the heap several times until it ends. A lone request always fits. Thread-safe.
 */
public final class RequestMemory {
  private static final int MAX_SMALL_BYTES = 64 << 10;
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  // Separate, so that neither bulk writers nor the streams to a failed shard displace others.
  private static final Share SMALL = new Share(16);
  private static final Share LARGE = new Share(32);
  private static final Share STREAMED = new Share(16);

  private static final class Share {
    final long limit;
    final AtomicLong used = new AtomicLong();

    Share(int heapDivisor) {
      limit = Runtime.getRuntime().maxMemory() / heapDivisor;
    }
  }

  @GuardedBy("this")
  private Share share;

  @GuardedBy("this")
  private long bytes;

  @GuardedBy("this")
  private boolean released;

  /** Starts the charge of a unary request. */
  public RequestMemory() {
    this(SMALL);
  }

  private RequestMemory(Share share) {
    this.share = share;
  }

  /** Starts the charge of a batch that waits in its stream. */
  public static RequestMemory ofStreamedBatch() {
    return new RequestMemory(STREAMED);
  }

  /**
   * Charges further bytes.
   *
   * @throws StatusRuntimeException OVERLOADED if they do not fit; all bytes are then released
   */
  public synchronized void add(long more) {
    if (released) {
      return;
    }
    if (share == SMALL && bytes + more > MAX_SMALL_BYTES) {
      SMALL.used.addAndGet(-bytes);
      LARGE.used.addAndGet(bytes);
      share = LARGE;
    }
    bytes += more;
    long used = share.used.addAndGet(more);
    if (used > share.limit && used > bytes) {
      release();
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "the server has no heap for another request of this size; retry later, send fewer at once, or raise TALLY_HEAP",
          RETRY_DELAY);
    }
  }

  /** Releases all bytes, and ends the charge. */
  public synchronized void release() {
    share.used.addAndGet(-bytes);
    bytes = 0;
    released = true;
  }
}
