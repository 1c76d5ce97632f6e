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
  public static final int MAX_TINY_BYTES = 4 << 10;
  public static final int MAX_SMALL_BYTES = 64 << 10;
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  // Separate, so that neither bulk writers nor the streams to a failed shard displace others.
  private static final Share TINY = new Share(16);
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
    this(TINY);
  }

  private RequestMemory(Share share) {
    this.share = share;
  }

  /** Starts the charge of a message that waits in its stream. */
  public static RequestMemory ofStreamedMessage() {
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
    long total = bytes + more;
    Share fitting = total <= MAX_TINY_BYTES ? TINY : total <= MAX_SMALL_BYTES ? SMALL : LARGE;
    if (share != STREAMED && share != fitting) {
      clear();
      share = fitting;
    }
    long used = share.used.addAndGet(total - bytes);
    bytes = total;
    if (used > share.limit && used > bytes) {
      release();
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "the server has no heap for another request of this size; retry later, send fewer at once, or raise TALLY_HEAP",
          RETRY_DELAY);
    }
  }

  /** Releases all bytes, so that the next message of a stream can be charged. */
  public synchronized void clear() {
    share.used.addAndGet(-bytes);
    bytes = 0;
  }

  /** Releases all bytes, and ends the charge. */
  public synchronized void release() {
    clear();
    released = true;
  }
}
