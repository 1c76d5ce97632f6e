package org.tallyring.aggregator.web.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Longs;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.ExceptionHandlerFunction;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.grpc.ClientDisconnects;
import org.tallyring.aggregator.grpc.GrpcErrors;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Renders every REST error as {@code {code, reason, message}}, with the HTTP status of its code.
 */
public final class RestErrors implements ExceptionHandlerFunction, ServerErrorHandler {

  private static final String REASON_PREFIX = "ERROR_REASON_";

  private static final Logger logger = LoggerFactory.getLogger(RestErrors.class);

  @Override
  public HttpResponse handleException(
      ServiceRequestContext context, HttpRequest request, Throwable cause) {
    return onServiceException(context, cause);
  }

  @Override
  public HttpResponse onServiceException(ServiceRequestContext context, Throwable cause) {
    Throwable root = Errors.unwrap(cause);
    if (root instanceof HttpStatusException rejection) {
      return ofHttp(context.request().headers(), rejection.httpStatus()).toHttpResponse();
    }
    if (root instanceof ContentTooLargeException) {
      return ofHttp(context.request().headers(), HttpStatus.REQUEST_ENTITY_TOO_LARGE)
          .toHttpResponse();
    }
    if (root instanceof RequestTimeoutException) {
      root =
          Errors.of(
              Status.Code.DEADLINE_EXCEEDED,
              ErrorReason.ERROR_REASON_DEADLINE,
              "the request timed out");
    }
    if (ClientDisconnects.isCauseOf(root)) {
      logger.debug("A client disconnected before the response: {}", context, cause);
      root = Status.CANCELLED.withDescription("the client disconnected").asRuntimeException();
    }
    if (Errors.toProto(root).getCode() == Status.Code.INTERNAL.value()) {
      logger.error("A request failed: {}", context, cause);
    }
    // A foreign origin gets HTTP 403 on every route.
    if (context.config().service().as(GrpcService.class) != null
        && Errors.toProto(root).getCode() != Status.Code.PERMISSION_DENIED.value()) {
      String type = context.request().headers().get(HttpHeaderNames.CONTENT_TYPE, "");
      return HttpResponse.of(GrpcErrors.trailersOnly(type, root));
    }
    return render(root).toHttpResponse();
  }

  /** Renders a failure by its status. */
  static AggregatedHttpResponse render(Throwable root) {
    com.google.rpc.Status status = Errors.toProto(root);
    Status.Code code = Status.fromCodeValue(status.getCode()).getCode();
    ObjectNode document = describe(root);
    if (LoadShedding.isCauseOf(root)) {
      document.put(LoadShedding.KEY, LoadShedding.VALUE);
    }
    Long cutoff = Longs.tryParse(Errors.metadataOf(root).getOrDefault("keptFromMillis", ""));
    if (cutoff != null && cutoff != Long.MIN_VALUE) {
      document.put("retained_from", Instant.ofEpochMilli(cutoff).toString());
    }
    return response(
        httpStatus(code, Errors.reasonOf(status)),
        code,
        document,
        Errors.retryDelayOf(root).orElse(null));
  }

  /** Renders Armeria's own rejections, which occur during routing or while a request is read. */
  @Override
  public AggregatedHttpResponse renderStatus(
      @Nullable ServiceRequestContext context,
      ServiceConfig config,
      @Nullable RequestHeaders headers,
      HttpStatus status,
      @Nullable String description,
      @Nullable Throwable cause) {
    return context != null && status.equals(HttpStatus.METHOD_NOT_ALLOWED)
        ? ofMethod(context)
        : ofHttp(headers, status);
  }

  /** Responds with the {@code Allow} header: 204 for OPTIONS, otherwise 405. */
  private static AggregatedHttpResponse ofMethod(ServiceRequestContext context) {
    String allowed = PathMethods.allowed(context.config().server(), context.path());
    if (context.method() == HttpMethod.OPTIONS) {
      return AggregatedHttpResponse.of(
          ResponseHeaders.of(HttpStatus.NO_CONTENT, HttpHeaderNames.ALLOW, allowed));
    }
    AggregatedHttpResponse error =
        ofHttp(context.request().headers(), HttpStatus.METHOD_NOT_ALLOWED);
    return AggregatedHttpResponse.of(
        error.headers().toBuilder().set(HttpHeaderNames.ALLOW, allowed).build(), error.content());
  }

  private static AggregatedHttpResponse ofHttp(
      @Nullable RequestHeaders headers, HttpStatus status) {
    String request = headers == null ? "request" : headers.method() + " " + headers.path();
    return switch (status.code()) {
      case 404 ->
          document(
              status,
              Status.Code.NOT_FOUND,
              ErrorReason.ERROR_REASON_PATH_NOT_FOUND,
              request + ": no such path",
              null);
      case 405 ->
          document(
              status,
              Status.Code.UNIMPLEMENTED,
              ErrorReason.ERROR_REASON_PATH_NOT_FOUND,
              request + ": method not allowed for this path",
              null);
      case 413 ->
          document(
              status,
              Status.Code.RESOURCE_EXHAUSTED,
              ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
              request + ": body too large (expected: at most " + RequestBody.MAX_BYTES + " bytes)",
              null);
      case 503 ->
          document(
              status,
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_NOT_READY,
              "the server is starting or stopping",
              Duration.ofSeconds(1));
      default ->
          status.isServerError()
              ? document(
                  status,
                  Status.Code.INTERNAL,
                  ErrorReason.ERROR_REASON_INTERNAL,
                  "internal error; the server's log has the details",
                  null)
              : document(
                  status,
                  Status.Code.INVALID_ARGUMENT,
                  ErrorReason.ERROR_REASON_BAD_PARAMETER,
                  request
                      + ": "
                      + status.reasonPhrase()
                      // The usual cause is a path with "..", in any encoding.
                      + (status.equals(HttpStatus.BAD_REQUEST)
                          ? " (pass a key that contains .. as the parameter key)"
                          : ""),
                  null);
    };
  }

  private static AggregatedHttpResponse document(
      HttpStatus status,
      Status.Code code,
      ErrorReason reason,
      String message,
      @Nullable Duration retryAfter) {
    return response(status, code, describe(code, reason, message), retryAfter);
  }

  private static AggregatedHttpResponse response(
      HttpStatus status, Status.Code code, ObjectNode document, @Nullable Duration retryAfter) {
    ResponseHeadersBuilder headers =
        ResponseHeaders.builder(status).contentType(MediaType.JSON_UTF_8);
    if (code == Status.Code.UNAUTHENTICATED) {
      headers.set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer");
    }
    if (retryAfter != null) {
      // Retry-After is in seconds, so round up.
      headers.set(
          HttpHeaderNames.RETRY_AFTER, Long.toString(retryAfter.plusMillis(999).toSeconds()));
    }
    return AggregatedHttpResponse.of(headers.build(), HttpData.wrap(Json.bytes(document)));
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
  private static HttpStatus httpStatus(Status.Code code, ErrorReason reason) {
    if (reason == ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE) {
      return HttpStatus.REQUEST_ENTITY_TOO_LARGE;
    }
    if (reason == ErrorReason.ERROR_REASON_TOO_MANY_KEYS
        || reason == ErrorReason.ERROR_REASON_NAMESPACE_FULL
        || reason == ErrorReason.ERROR_REASON_DISK_FULL) {
      return HttpStatus.INSUFFICIENT_STORAGE;
    }
    // The draft on Idempotency-Key reserves 409 for a request that a later retry would complete.
    if (reason == ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT) {
      return HttpStatus.UNPROCESSABLE_ENTITY;
    }
    return switch (code) {
      case OK -> HttpStatus.OK;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> HttpStatus.BAD_REQUEST;
      case UNAUTHENTICATED -> HttpStatus.UNAUTHORIZED;
      case PERMISSION_DENIED -> HttpStatus.FORBIDDEN;
      case NOT_FOUND -> HttpStatus.NOT_FOUND;
      case ABORTED, ALREADY_EXISTS -> HttpStatus.CONFLICT;
      case RESOURCE_EXHAUSTED -> HttpStatus.TOO_MANY_REQUESTS;
      case CANCELLED -> HttpStatus.valueOf(499);
      case UNIMPLEMENTED -> HttpStatus.NOT_IMPLEMENTED;
      case UNAVAILABLE -> HttpStatus.SERVICE_UNAVAILABLE;
      case DEADLINE_EXCEEDED -> HttpStatus.GATEWAY_TIMEOUT;
      case UNKNOWN, INTERNAL, DATA_LOSS -> HttpStatus.INTERNAL_SERVER_ERROR;
    };
  }
}
