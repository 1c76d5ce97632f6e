package org.tallyring.rpc.overload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Charges the bytes of one request to a share of the process's heap. The shares are small, because
 * a request is on the heap several times until it ends. A tenant may hold twice as much of a share
 * as remains free, so it always leaves room for others. A lone request always fits. Thread-safe.
 */
public final class RequestMemory {
  /** Begins the names of the tenants without a valid credential, who have one share together. */
  public static final String ANONYMOUS = "(anonymous)";

  static final int MAX_TINY_BYTES = 4 << 10;
  static final int MAX_SMALL_BYTES = 64 << 10;
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  // Separate, so that neither bulk writers nor the streams to a failed shard displace others.
  private static final Share TINY = new Share(16);
  private static final Share SMALL = new Share(16);
  private static final Share LARGE = new Share(32);
  private static final Share STREAMED = new Share(16);
  private static final Share UNAUTHENTICATED = new Share(64);
  private static final Share OPEN = new Share(16);
  private static final Share OPEN_UNAUTHENTICATED = new Share(64);

  private enum Kind {
    BODY,
    STREAMED_MESSAGE,
    OPEN_REQUEST
  }

  private static final class Share {
    /** The most that one tenant can hold. All together stay below 1.5 times that. */
    private final long limit;

    @GuardedBy("this")
    private final Map<String, Long> tenants = new HashMap<>();

    @GuardedBy("this")
    private long used;

    Share(int heapDivisor) {
      limit = Runtime.getRuntime().maxMemory() / heapDivisor;
    }

    synchronized boolean tryTake(String tenant, long bytes) {
      long held = tenants.getOrDefault(tenant, 0L) + bytes;
      if (used > 0 && held > 3 * limit - 2 * (used + bytes)) {
        return false;
      }
      tenants.put(tenant, held);
      used += bytes;
      return true;
    }

    synchronized void giveBack(String tenant, long bytes) {
      tenants.computeIfPresent(tenant, (name, held) -> held == bytes ? null : held - bytes);
      used -= bytes;
    }
  }

  private final Kind kind;

  @GuardedBy("this")
  private String tenant = "";

  @GuardedBy("this")
  private @Nullable Share share;

  @GuardedBy("this")
  private long bytes;

  @GuardedBy("this")
  private boolean released;

  /** Starts the charge of a unary request. */
  public RequestMemory() {
    this(Kind.BODY);
  }

  private RequestMemory(Kind kind) {
    this.kind = kind;
  }

  /** Starts the charge of a message that waits in its stream. */
  public static RequestMemory ofStreamedMessage() {
    return new RequestMemory(Kind.STREAMED_MESSAGE);
  }

  /** Starts the charge of a request that its caller keeps open, without its body. */
  public static RequestMemory ofOpenRequest() {
    return new RequestMemory(Kind.OPEN_REQUEST);
  }

  /** Moves the charge to a tenant. Fails as {@link #add} does. */
  public synchronized void assignTo(String owner) {
    set(owner, bytes);
  }

  /** Replaces the charge. Fails as {@link #add} does. */
  public synchronized void set(String owner, long total) {
    clear();
    tenant = owner;
    add(total);
  }

  /**
   * Charges further bytes.
   *
   * @throws StatusRuntimeException OVERLOADED if they do not fit; all bytes are then released
   */
  public synchronized void add(long more) {
    long total = bytes + more;
    if (released || total == 0) {
      return;
    }
    clear();
    Share fitting = shareOf(total);
    if (fitting != null && !fitting.tryTake(tenant, total)) {
      release();
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "the server has no heap for another request of this size; retry later, send fewer at once, or raise TALLY_HEAP",
          RETRY_DELAY);
    }
    share = fitting;
    bytes = total;
  }

  @GuardedBy("this")
  private @Nullable Share shareOf(long total) {
    boolean anonymous = tenant.startsWith(ANONYMOUS);
    if (kind == Kind.OPEN_REQUEST) {
      return anonymous ? OPEN_UNAUTHENTICATED : OPEN;
    }
    if (anonymous) {
      // Health checks and logins must pass while other anonymous requests fill their share.
      return total <= MAX_TINY_BYTES ? null : UNAUTHENTICATED;
    }
    if (kind == Kind.STREAMED_MESSAGE) {
      return STREAMED;
    }
    return total <= MAX_TINY_BYTES ? TINY : total <= MAX_SMALL_BYTES ? SMALL : LARGE;
  }

  /** Releases all bytes, so that the next message of a stream can be charged. */
  public synchronized void clear() {
    if (share != null) {
      share.giveBack(tenant, bytes);
      share = null;
    }
    bytes = 0;
  }

  /** Releases all bytes, and ends the charge. */
  public synchronized void release() {
    clear();
    released = true;
  }
}
