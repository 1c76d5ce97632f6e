package org.tallyring.aggregator.web.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.MapMaker;
import com.google.common.primitives.Longs;
import io.grpc.Status;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Renders every REST error as {@code {code, reason, message}}, with the HTTP status of its code.
 */
public final class RestErrors {

  private static final String REASON_PREFIX = "ERROR_REASON_";
  private static final Logger logger = LoggerFactory.getLogger(RestErrors.class);

  /** By identity, because the rejections of an overload are a few constants, and must be cheap. */
  private static final Map<Throwable, RestResponse> RENDERED = new MapMaker().weakKeys().makeMap();

  private RestErrors() {}

  /** Renders a failure by its status. */
  static RestResponse of(Throwable failure) {
    return RENDERED.computeIfAbsent(failure, same -> of(failure, document -> {}));
  }

  /** Renders a failure with further fields. */
  public static RestResponse of(Throwable failure, Consumer<ObjectNode> fields) {
    Throwable root = Errors.unwrap(failure);
    if (root instanceof CancellationException) {
      root = Status.CANCELLED.withDescription("the client disconnected").asRuntimeException();
    }
    com.google.rpc.Status status = Errors.toProto(root);
    Status.Code code = Status.fromCodeValue(status.getCode()).getCode();
    if (code == Status.Code.INTERNAL) {
      logger.error("A request failed", failure);
    }
    ObjectNode document = describe(root);
    if (LoadShedding.isCauseOf(root)) {
      document.put(LoadShedding.KEY, LoadShedding.VALUE);
    }
    Long cutoff = Longs.tryParse(Errors.metadataOf(root).getOrDefault("keptFromMillis", ""));
    if (cutoff != null && cutoff != Long.MIN_VALUE) {
      document.put("retained_from", Instant.ofEpochMilli(cutoff).toString());
    }
    fields.accept(document);
    RestResponse response = Json.response(httpStatus(code, Errors.reasonOf(status)), document);
    if (code == Status.Code.UNAUTHENTICATED) {
      return response.with("www-authenticate", "Bearer");
    }
    // Retry-After is in seconds, so round up.
    return Errors.retryDelayOf(root)
        .map(
            delay -> response.with("retry-after", Long.toString(delay.plusMillis(999).toSeconds())))
        .orElse(response);
  }

  /** Renders a 404 or a 405. */
  static RestResponse noRoute(int status, String message) {
    Status.Code code = status == 404 ? Status.Code.NOT_FOUND : Status.Code.UNIMPLEMENTED;
    return Json.response(status, describe(code, ErrorReason.ERROR_REASON_PATH_NOT_FOUND, message));
  }

  /** Renders the rejection of a request that is not valid HTTP. */
  public static RestResponse ofHttp(int status, String problem) {
    return Json.response(
        status,
        describe(
            Status.Code.INVALID_ARGUMENT,
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "request: " + problem));
  }

  /** Converts a failure to the error document. */
  public static ObjectNode describe(Throwable failure) {
    com.google.rpc.Status status = Errors.toProto(Errors.unwrap(failure));
    return describe(
        Status.fromCodeValue(status.getCode()).getCode(),
        Errors.reasonOf(status),
        status.getMessage());
  }

  private static ObjectNode describe(Status.Code code, ErrorReason reason, String message) {
    return Json.object()
        .put("code", code.name())
        .put("reason", reason.name().substring(REASON_PREFIX.length()))
        .put("message", message);
  }

  /**
   * Follows the mapping of google.rpc.Code, except where 429 would invite a futile retry: an
   * oversized message, new keys beyond a memory or key limit, and a full disk.
   */
  private static int httpStatus(Status.Code code, ErrorReason reason) {
    if (reason == ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE) {
      return 413;
    }
    if (reason == ErrorReason.ERROR_REASON_TOO_MANY_KEYS
        || reason == ErrorReason.ERROR_REASON_NAMESPACE_FULL
        || reason == ErrorReason.ERROR_REASON_DISK_FULL) {
      return 507;
    }
    // The draft on Idempotency-Key reserves 409 for a request that a later retry would complete.
    if (reason == ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT) {
      return 422;
    }
    return switch (code) {
      case OK -> 200;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case ABORTED, ALREADY_EXISTS -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case CANCELLED -> 499;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
    };
  }
}
