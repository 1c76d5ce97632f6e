package org.tallyring.proto.error;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Any;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Builds and reads the errors of Tallyring's API.
 *
 * <p>An error is a {@code google.rpc.Status}: a status code, a human-readable message, and as its
 * first detail an {@link ErrorInfo} whose domain is {@value #DOMAIN} and whose reason is an {@link
 * ErrorReason} without its prefix. Callers branch on the code and the reason, never on the message.
 *
 * <p>Thread-safe. Reading never fails on a peer's input: a detail that is corrupt, from another
 * domain or from a later version reads as absent.
 */
public final class Errors {

  /** The domain of every {@link ErrorInfo} of this API. */
  public static final String DOMAIN = "tallyring";

  /**
   * Messages with more bytes of UTF-8 are truncated. A message may quote a rejected argument, and
   * appears up to three times in the trailers: percent-encoded, in the status, and in a field
   * violation. That takes up to 6 bytes for each of its own, and nginx accepts 4 KiB of headers.
   */
  static final int MAX_MESSAGE_BYTES = 512;

  private static final String ELLIPSIS = "…";

  private static final String REASON_PREFIX = "ERROR_REASON_";

  /** A negative value stops the retry policy of the caller's channel; see gRFC A6. */
  private static final Metadata.Key<String> RETRY_PUSHBACK =
      Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);

  private Errors() {}

  /**
   * Creates an error without metadata.
   *
   * @throws IllegalArgumentException if the code is OK, or the reason is unspecified or
   *     unrecognized
   */
  public static StatusRuntimeException of(Status.Code code, ErrorReason reason, String message) {
    return of(code, reason, message, Map.of());
  }

  /**
   * Creates an error with metadata. {@link ErrorReason} documents the keys of each reason.
   *
   * @throws IllegalArgumentException if the code is OK, or the reason is unspecified or
   *     unrecognized
   */
  public static StatusRuntimeException of(
      Status.Code code, ErrorReason reason, String message, Map<String, String> metadata) {
    return fromProto(status(code, reason, message, metadata).build());
  }

  /**
   * Creates a transient error, which the caller should retry after {@code retryAfter}.
   *
   * @throws IllegalArgumentException if the code is OK, or the reason is unspecified or
   *     unrecognized
   */
  public static StatusRuntimeException retryable(
      Status.Code code, ErrorReason reason, String message, Duration retryAfter) {
    return retryable(code, reason, message, retryAfter, Map.of());
  }

  /**
   * Creates a transient error with metadata.
   *
   * @throws IllegalArgumentException if the code is OK, or the reason is unspecified or
   *     unrecognized
   */
  public static StatusRuntimeException retryable(
      Status.Code code,
      ErrorReason reason,
      String message,
      Duration retryAfter,
      Map<String, String> metadata) {
    RetryInfo retryInfo =
        RetryInfo.newBuilder()
            .setRetryDelay(
                com.google.protobuf.Duration.newBuilder()
                    .setSeconds(retryAfter.getSeconds())
                    .setNanos(retryAfter.getNano()))
            .build();
    return fromProto(
        status(code, reason, message, metadata).addDetails(Any.pack(retryInfo)).build());
  }

  /**
   * Creates an INVALID_ARGUMENT error that names the invalid field.
   *
   * @param field its path in the request, for example {@code increments[3].key}
   * @throws IllegalArgumentException if the reason is unspecified or unrecognized
   */
  public static StatusRuntimeException invalid(ErrorReason reason, String field, String message) {
    BadRequest badRequest =
        BadRequest.newBuilder()
            .addFieldViolations(
                BadRequest.FieldViolation.newBuilder()
                    .setField(field)
                    .setDescription(truncated(message)))
            .build();
    return fromProto(
        status(Status.Code.INVALID_ARGUMENT, reason, message, Map.of())
            .addDetails(Any.pack(badRequest))
            .build());
  }

  /** Creates the error for an invalid value: {@code field: value (expected: rule)}. */
  public static StatusRuntimeException invalid(
      ErrorReason reason, String field, Object value, String rule) {
    return invalid(reason, field, field + ": " + value + " (expected: " + rule + ")");
  }

  /**
   * Converts any failure to the status for a caller: the first status in its chain of causes. A
   * failure without one is a bug. It becomes INTERNAL with a fixed message, because its own message
   * could leak sensitive data.
   *
   * <p>gRPC's own statuses carry no reason; one is added where the code is unambiguous.
   */
  public static com.google.rpc.Status toProto(Throwable failure) {
    com.google.rpc.Status status = StatusProto.fromThrowable(failure);
    if (status == null || status.getCode() == Status.Code.OK.value()) {
      return status(
              Status.Code.INTERNAL,
              ErrorReason.ERROR_REASON_INTERNAL,
              "internal error; the server's log has the details",
              Map.of())
          .build();
    }
    if (status.getDetailsCount() > 0) {
      return status;
    }
    ErrorReason reason =
        switch (Status.fromCodeValue(status.getCode()).getCode()) {
          case DEADLINE_EXCEEDED -> ErrorReason.ERROR_REASON_DEADLINE;
          // The transport uses this for a peer that is unreachable or shutting down.
          case UNAVAILABLE -> ErrorReason.ERROR_REASON_NOT_READY;
          // The transport uses this only for a message above the size limit.
          case RESOURCE_EXHAUSTED -> ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE;
          case INTERNAL, UNKNOWN -> ErrorReason.ERROR_REASON_INTERNAL;
          default -> ErrorReason.ERROR_REASON_UNSPECIFIED;
        };
    return reason == ErrorReason.ERROR_REASON_UNSPECIFIED
        ? status
        : status.toBuilder().addDetails(Any.pack(info(reason, Map.of()))).build();
  }

  /**
   * Converts a status from a message to an exception. An unknown code becomes UNKNOWN.
   *
   * @throws IllegalArgumentException if the status is OK
   */
  public static StatusRuntimeException fromProto(com.google.rpc.Status status) {
    if (status.getCode() == Status.Code.OK.value()) {
      throw new IllegalArgumentException("status: OK (expected: an error)");
    }
    Status.Code known = Status.fromCodeValue(status.getCode()).getCode();
    Metadata trailers = new Metadata();
    if (known == Status.Code.RESOURCE_EXHAUSTED && !isBackpressure(reasonOf(status))) {
      // A retry policy sees only the code, and a full disk or namespace does not pass by waiting.
      trailers.put(RETRY_PUSHBACK, "-1");
    }
    return StatusProto.toStatusRuntimeException(
        status.toBuilder().setCode(known.value()).build(), trailers);
  }

  private static boolean isBackpressure(ErrorReason reason) {
    return reason == ErrorReason.ERROR_REASON_OVERLOADED
        || reason == ErrorReason.ERROR_REASON_NAMESPACE_BUSY;
  }

  /** Strips the {@link CompletionException} wrappers from a failure. */
  public static Throwable unwrap(Throwable failure) {
    Throwable root = failure;
    while (root instanceof CompletionException && root.getCause() != null) {
      root = root.getCause();
    }
    return root;
  }

  /**
   * Returns the reason of the first status in the chain of causes; {@link
   * ErrorReason#ERROR_REASON_UNSPECIFIED} if it is absent or unknown.
   */
  public static ErrorReason reasonOf(Throwable failure) {
    com.google.rpc.Status status = StatusProto.fromThrowable(failure);
    return status == null ? ErrorReason.ERROR_REASON_UNSPECIFIED : reasonOf(status);
  }

  /**
   * Returns the reason of a status; {@link ErrorReason#ERROR_REASON_UNSPECIFIED} if it is absent or
   * unknown.
   */
  public static ErrorReason reasonOf(com.google.rpc.Status status) {
    return infoOf(status)
        .map(info -> reasonNamed(info.getReason()))
        .orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
  }

  /** Returns the delay before a retry, if the failure specifies one. */
  public static Optional<Duration> retryDelayOf(Throwable failure) {
    com.google.rpc.Status status = StatusProto.fromThrowable(failure);
    return status == null
        ? Optional.empty()
        : detail(status, RetryInfo.class)
            .map(RetryInfo::getRetryDelay)
            .map(delay -> Duration.ofSeconds(delay.getSeconds(), delay.getNanos()));
  }

  /** Returns the metadata of a failure; empty if it has none. */
  public static Map<String, String> metadataOf(Throwable failure) {
    com.google.rpc.Status status = StatusProto.fromThrowable(failure);
    return status == null
        ? Map.of()
        : infoOf(status).map(ErrorInfo::getMetadataMap).orElse(Map.of());
  }

  private static com.google.rpc.Status.Builder status(
      Status.Code code, ErrorReason reason, String message, Map<String, String> metadata) {
    return com.google.rpc.Status.newBuilder()
        .setCode(code.value())
        .setMessage(truncated(message))
        .addDetails(Any.pack(info(reason, metadata)));
  }

  private static ErrorInfo info(ErrorReason reason, Map<String, String> metadata) {
    if (reason == ErrorReason.ERROR_REASON_UNSPECIFIED || reason == ErrorReason.UNRECOGNIZED) {
      throw new IllegalArgumentException("reason: " + reason + " (expected: a named reason)");
    }
    return ErrorInfo.newBuilder()
        .setDomain(DOMAIN)
        .setReason(reason.name().substring(REASON_PREFIX.length()))
        .putAllMetadata(metadata)
        .build();
  }

  private static Optional<ErrorInfo> infoOf(com.google.rpc.Status status) {
    return detail(status, ErrorInfo.class).filter(info -> info.getDomain().equals(DOMAIN));
  }

  private static ErrorReason reasonNamed(String name) {
    EnumValueDescriptor value = ErrorReason.getDescriptor().findValueByName(REASON_PREFIX + name);
    return value == null ? ErrorReason.ERROR_REASON_UNSPECIFIED : ErrorReason.valueOf(value);
  }

  private static <T extends Message> Optional<T> detail(
      com.google.rpc.Status status, Class<T> type) {
    for (Any any : status.getDetailsList()) {
      if (any.is(type)) {
        try {
          return Optional.of(any.unpack(type));
        } catch (InvalidProtocolBufferException corrupt) {
          // A peer sent a corrupt detail. The code and the message are still useful.
          return Optional.empty();
        }
      }
    }
    return Optional.empty();
  }

  private static String truncated(String message) {
    return truncated(message, MAX_MESSAGE_BYTES);
  }

  /**
   * Shortens a message to a number of bytes of UTF-8, including the ellipsis that then ends it.
   *
   * @param maxBytes at least 3
   */
  public static String truncated(String message, int maxBytes) {
    byte[] bytes = message.getBytes(UTF_8);
    if (bytes.length <= maxBytes) {
      return message;
    }
    int end = maxBytes - ELLIPSIS.getBytes(UTF_8).length;
    // A continuation byte is in the middle of a character.
    while ((bytes[end] & 0xC0) == 0x80) {
      end--;
    }
    return new String(bytes, 0, end, UTF_8) + ELLIPSIS;
  }

  /** The status code with which a write is rejected for a reason. */
  public static Status.Code codeOfRejection(ErrorReason reason) {
    return switch (reason) {
      case ERROR_REASON_COUNT_OVERFLOW -> Status.Code.OUT_OF_RANGE;
      case ERROR_REASON_BELOW_MINIMUM, ERROR_REASON_ABOVE_MAXIMUM, ERROR_REASON_UPGRADE_REQUIRED ->
          Status.Code.FAILED_PRECONDITION;
      case ERROR_REASON_TOO_MANY_KEYS, ERROR_REASON_NAMESPACE_FULL ->
          Status.Code.RESOURCE_EXHAUSTED;
      case ERROR_REASON_EVENT_ID_CONFLICT -> Status.Code.ALREADY_EXISTS;
      case ERROR_REASON_METRIC_NOT_FOUND,
          ERROR_REASON_NAMESPACE_NOT_FOUND,
          ERROR_REASON_WINDOW_NOT_RETAINED ->
          Status.Code.NOT_FOUND;
      case ERROR_REASON_SNAPSHOT_CONFLICT -> Status.Code.ABORTED;
      case ERROR_REASON_NOT_PERMITTED -> Status.Code.PERMISSION_DENIED;
      default -> Status.Code.INVALID_ARGUMENT;
    };
  }
}
