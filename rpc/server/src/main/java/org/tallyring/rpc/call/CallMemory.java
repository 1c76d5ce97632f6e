package org.tallyring.rpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.overload.RequestMemory;

/**
 * Bounds the size of a call's request, and charges its heap to a tenant: while it arrives, when it
 * is decompressed, and before it is decoded. Its methods throw MESSAGE_TOO_LARGE or OVERLOADED.
 * Thread-safe.
 */
public final class CallMemory {

  /** The size limit for a caller without a token, if that of the method is higher. */
  private static final int MAX_ANONYMOUS_BYTES = 1 << 20;

  /** A decoded request may take this many times the size limit. */
  private static final int MAX_EXPANSION = 8;

  /** The shares of the heap assume that a request takes this many times its charge. */
  private static final int USUAL_EXPANSION = 4;

  /** The heap of an open request, with the start of its body. */
  private static final int OPEN_REQUEST_BYTES = 8 << 10;

  private static final int PIECE_BYTES = 64 << 10;

  private final Call call;

  @GuardedBy("this")
  private @Nullable RequestMemory body;

  @GuardedBy("this")
  private @Nullable RequestMemory awaited;

  @GuardedBy("this")
  private @Nullable String namespace;

  @GuardedBy("this")
  private boolean released;

  CallMemory(Call call) {
    this.call = call;
  }

  /** Charges the call itself until its request has arrived, because its caller may stall. */
  public synchronized void awaitRequest() {
    if (!released && !call.hasArrived() && !call.policy().isBetweenServers()) {
      awaited = chargeOpenRequest();
    }
  }

  /** Starts a charge for the call itself, which the caller of this method must release. */
  public synchronized RequestMemory chargeOpenRequest() {
    RequestMemory open = RequestMemory.ofOpenRequest();
    open.set(tenant(), OPEN_REQUEST_BYTES + call.transport().headerBytes());
    return open;
  }

  synchronized void arrived() {
    if (awaited != null) {
      awaited.release();
    }
  }

  /** Moves the charge to the namespace that the caller is authorized for. */
  public synchronized void assignTo(String owner) {
    namespace = owner;
    if (body != null) {
      body.assignTo(owner);
    }
  }

  /** Checks a size that the request has declared. */
  public void checkSize(long bytes) {
    if (bytes > maxBytes()) {
      throw tooLarge("expected: at most " + sizeText(maxBytes()));
    }
  }

  /** Charges the bytes that a request has so far. */
  public void charge(long bytes) {
    checkSize(bytes);
    set(bytes);
  }

  /** Reads a decompressing stream. It stops at the size limit, as data can expand 1,000-fold. */
  public byte[] read(InputStream decompressed) throws IOException {
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    for (byte[] piece = decompressed.readNBytes(PIECE_BYTES);
        piece.length > 0;
        piece = decompressed.readNBytes(PIECE_BYTES)) {
      charge(whole.size() + piece.length);
      whole.writeBytes(piece);
    }
    return whole.toByteArray();
  }

  /** The most heap that a decoded request may take. */
  public long maxHeap() {
    return (long) MAX_EXPANSION * maxBytes();
  }

  /** Charges a request that is about to be decoded, given an estimate of the heap for that. */
  public void chargeDecoded(long bytes, long heap) {
    checkSize(bytes);
    long maxHeap = maxHeap();
    if (heap > maxHeap) {
      throw tooLarge(
          "its values take over " + sizeText(maxHeap) + " of memory; send fewer at once");
    }
    set(Math.max(bytes, heap / USUAL_EXPANSION));
  }

  /** Releases a message that its stream has passed on. */
  synchronized void clear() {
    if (body != null) {
      body.clear();
    }
  }

  synchronized void release() {
    released = true;
    arrived();
    clear();
  }

  private synchronized void set(long bytes) {
    if (released || call.policy().isBetweenServers()) {
      return;
    }
    if (body == null) {
      body = call.timesOut() ? new RequestMemory() : RequestMemory.ofStreamedMessage();
    }
    body.set(tenant(), bytes);
  }

  /**
   * Each address without a token is a tenant, so that a stranger's stalled uploads leave room for
   * those with a write key in the body. No namespace has a space in its name.
   */
  @GuardedBy("this")
  private String tenant() {
    if (namespace != null) {
      return namespace;
    }
    return call.isStranger() || call.caller().equals(Caller.NOBODY)
        ? RequestMemory.ANONYMOUS + call.transport().address()
        : "caller " + call.caller().name();
  }

  private int maxBytes() {
    int ofMethod = call.policy().maxBytes();
    return call.caller().equals(Caller.NOBODY) ? Math.min(ofMethod, MAX_ANONYMOUS_BYTES) : ofMethod;
  }

  private static String sizeText(long bytes) {
    return bytes >= 1 << 20 ? (bytes >> 20) + " MiB" : (bytes >> 10) + " KiB";
  }

  private static StatusRuntimeException tooLarge(String problem) {
    return Errors.of(
        Status.Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
        "request: too large (" + problem + ")");
  }
}
