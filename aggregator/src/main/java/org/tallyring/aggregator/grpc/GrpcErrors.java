package org.tallyring.aggregator.grpc;

import com.google.common.net.UrlEscapers;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestContext;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.grpc.GrpcExceptionHandlerFunction;
import com.linecorp.armeria.server.RequestTimeoutException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** Maps every gRPC failure to a status code and, where one applies, an error reason. */
public final class GrpcErrors implements GrpcExceptionHandlerFunction {

  private static final Metadata.Key<com.google.rpc.Status> DETAILS =
      Metadata.Key.of(
          "grpc-status-details-bin",
          ProtoUtils.metadataMarshaller(com.google.rpc.Status.getDefaultInstance()));

  private static final String ARMERIA = "com.linecorp.";

  /** Maps Armeria's own exceptions, such as a closed connection. */
  private static final GrpcExceptionHandlerFunction DEFAULT_HANDLER =
      GrpcExceptionHandlerFunction.of();

  // Built once, because an overload ends thousands of calls per second with them.
  @SuppressWarnings("StaticAssignmentOfThrowable")
  private static final StatusRuntimeException CANCELLED =
      withReason(Status.CANCELLED.withDescription("the caller cancelled the call").asException());

  @SuppressWarnings("StaticAssignmentOfThrowable")
  private static final StatusRuntimeException TIMED_OUT =
      withReason(Status.DEADLINE_EXCEEDED.withDescription("the request timed out").asException());

  private static final Logger logger = LoggerFactory.getLogger(GrpcErrors.class);

  @Override
  public Status apply(RequestContext context, Status status, Throwable cause, Metadata trailers) {
    if (trailers.containsKey(DETAILS)) {
      return status;
    }
    StatusRuntimeException error =
        ClientDisconnects.isCauseOf(cause)
            ? CANCELLED
            : cause instanceof RequestTimeoutException
                ? TIMED_OUT
                : withReason(classify(context, status, cause));
    if (error.getStatus().getCode() == Status.Code.INTERNAL) {
      logger.error("A call failed: {}", context, cause);
    }
    Metadata details = error.getTrailers();
    if (details != null) {
      trailers.merge(details);
    }
    return error.getStatus();
  }

  /** Renders the whole response of a call that has not reached the gRPC service. */
  public static ResponseHeaders trailersOnly(String contentType, Throwable failure) {
    com.google.rpc.Status status = Errors.toProto(failure);
    return ResponseHeaders.builder(HttpStatus.OK)
        .set(HttpHeaderNames.CONTENT_TYPE, contentType)
        .setInt("grpc-status", status.getCode())
        .set("grpc-message", UrlEscapers.urlFragmentEscaper().escape(status.getMessage()))
        .set(DETAILS.name(), Base64.getEncoder().encodeToString(status.toByteArray()))
        .endOfStream(true)
        .build();
  }

  public static StatusRuntimeException tooLarge() {
    return Errors.of(
        Status.Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
        "request: too large (expected: a message of at most 4 MiB)");
  }

  private static StatusRuntimeException withReason(Throwable failure) {
    return Errors.fromProto(Errors.toProto(failure));
  }

  private static Throwable classify(RequestContext context, Status status, Throwable cause) {
    if (isFromDecoding(cause)) {
      return Errors.of(
          Status.Code.INVALID_ARGUMENT,
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "request: missing or malformed (expected: a length-prefixed message of the method's type)");
    }
    Status mapped =
        status.getCode() == Status.Code.UNKNOWN
            ? DEFAULT_HANDLER.apply(context, status, cause, new Metadata())
            : status;
    // Armeria's own error has no text, or names its class.
    if (mapped.getCode() == Status.Code.RESOURCE_EXHAUSTED
        && Objects.toString(mapped.getDescription(), ARMERIA).startsWith(ARMERIA)) {
      return tooLarge();
    }
    // Armeria returns UNKNOWN for an exception that it does not recognize.
    return mapped.getCode() == Status.Code.UNKNOWN ? cause : mapped.asRuntimeException();
  }

  /** Armeria has no exception of its own for a request that it cannot decode. */
  private static boolean isFromDecoding(Throwable cause) {
    return Arrays.stream(cause.getStackTrace())
        .takeWhile(frame -> !frame.getClassName().startsWith("org.tallyring."))
        .anyMatch(frame ->
            frame.getClassName().endsWith(".UnaryDecoderInput")
                || frame.getMethodName().equals("deserializeProto"));
  }
}
