package org.tallyring.client;

import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ErrorReason;

/**
 * A failed write or read. Handle it by {@link #reason()}, {@link #isRetryable()} and {@link
 * #isInDoubt()}, never by its message.
 */
public final class TallyringException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private static final Set<ErrorReason> RETRYABLE =
      EnumSet.of(
          ErrorReason.ERROR_REASON_NOT_OWNER,
          ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
          ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
          ErrorReason.ERROR_REASON_NO_SESSION,
          ErrorReason.ERROR_REASON_OVERLOADED,
          ErrorReason.ERROR_REASON_NAMESPACE_BUSY,
          ErrorReason.ERROR_REASON_DISK_FULL,
          ErrorReason.ERROR_REASON_INCOMPLETE,
          ErrorReason.ERROR_REASON_NOT_READY,
          ErrorReason.ERROR_REASON_DEADLINE);

  private final ErrorReason reason;
  private final boolean inDoubt;

  private TallyringException(
      ErrorReason reason, boolean inDoubt, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.inDoubt = inDoubt;
  }

  /** Creates a definite failure: nothing was recorded. */
  public static TallyringException definite(ErrorReason reason, String message) {
    return new TallyringException(reason, false, message, null);
  }

  /** Creates a definite failure with a cause. */
  public static TallyringException definite(ErrorReason reason, String message, Throwable cause) {
    return new TallyringException(reason, false, message, cause);
  }

  /** Creates a failure after which the increment may or may not have counted. */
  public static TallyringException inDoubt(String message) {
    return inDoubt(message, null);
  }

  /** As {@link #inDoubt(String)}, with a cause. */
  public static TallyringException inDoubt(String message, @Nullable Throwable cause) {
    return new TallyringException(ErrorReason.ERROR_REASON_IN_DOUBT, true, message, cause);
  }

  /** The reason, as in the gRPC API. */
  public ErrorReason reason() {
    return reason;
  }

  /**
   * Whether a retry of the same operation may succeed. False if the outcome is {@linkplain
   * #isInDoubt() in doubt}, because a retry could then double-count.
   */
  public boolean isRetryable() {
    return !inDoubt && RETRYABLE.contains(reason);
  }

  /**
   * Whether the increment may have counted despite the failure. The client keeps retrying it until
   * the client is closed, but does not report the outcome.
   */
  public boolean isInDoubt() {
    return inDoubt;
  }
}
