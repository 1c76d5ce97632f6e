package org.tallyring.proto.error;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Map;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The OVERLOADED error that means "send less". The same reason also reports a full heap and a slow
 * disk, which are outages, so this error has the metadata {@code limit=load}.
 */
public final class LoadShedding {
  public static final String KEY = "limit";
  public static final String VALUE = "load";

  private LoadShedding() {}

  public static StatusRuntimeException error(String message, Duration retryAfter) {
    return Errors.retryable(
        Status.Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_OVERLOADED,
        message,
        retryAfter,
        Map.of(KEY, VALUE));
  }

  public static boolean isCauseOf(com.google.rpc.Status error) {
    return error.getCode() == Status.Code.RESOURCE_EXHAUSTED.value()
        && isCauseOf(Errors.fromProto(error));
  }

  public static boolean isCauseOf(Throwable failure) {
    return VALUE.equals(Errors.metadataOf(failure).get(KEY));
  }
}
