package org.tallyring.connection;

import com.google.common.base.Throwables;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.ConnectException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.credential.CertificateFiles;

/** Turns a failed call into a one-line error that says what failed and what to do. */
public final class ErrorAdvice {

  private ErrorAdvice() {}

  /** The connection was refused, or there is no route to the host. */
  static ConnectorException unreachable(HostPort server, IOException cause) {
    return ConnectorException.failed(
        "cannot reach "
            + server
            + ": "
            + (cause instanceof ConnectException
                ? "connection refused"
                : oneLine(cause.getMessage()))
            + "; start a cluster with `tally standalone`, or give its address with"
            + " --server HOST:PORT",
        cause);
  }

  static ConnectorException unknownHost(HostPort server) {
    return ConnectorException.failed(
        "cannot reach " + server + ": unknown host " + server.host() + "; check --server");
  }

  /** The endpoint accepts TCP connections, but the TLS or gRPC handshake fails. */
  static ConnectorException notTallyring(
      HostPort server, boolean encrypted, @Nullable Throwable certificateError) {
    String prefix = "cannot connect to " + server + ": ";
    if (certificateError != null) {
      Throwable cause = Throwables.getRootCause(certificateError);
      if (cause instanceof CertificateExpiredException) {
        return ConnectorException.failed(
            prefix
                + "its certificate has expired ("
                + cause.getMessage()
                + "). "
                + CertificateFiles.RENEWAL_ADVICE);
      }
      if (cause instanceof CertificateNotYetValidException) {
        return ConnectorException.failed(
            prefix
                + "its certificate is not valid yet ("
                + cause.getMessage()
                + "); check this machine's clock");
      }
      return ConnectorException.failed(
          prefix
              + "its certificate is not trusted ("
              + certificateError.getMessage()
              + "); pass its CA certificate with --ca");
    }
    return ConnectorException.failed(
        prefix
            + "the endpoint does not respond as a Tallyring server; check that --server is"
            + " an aggregator, "
            + (encrypted
                ? "and omit --ca and https:// if it does not use TLS"
                : "and add --ca if it uses TLS"));
  }

  /** The server may be overloaded, paused, or behind a firewall that drops packets. */
  static ConnectorException noResponse(HostPort server, Duration waited) {
    return ConnectorException.failed(
        "no response from "
            + server
            + " within "
            + DurationText.format(waited)
            + "; it may be overloaded: retry, or raise --timeout");
  }

  static ConnectorException of(HostPort server, StatusRuntimeException failure) {
    Status status = failure.getStatus();
    String description = oneLine(status.getDescription());
    String advice = advice(Errors.reasonOf(failure));
    if (!advice.isEmpty()) {
      return ConnectorException.failed(description + "; " + advice, failure);
    }
    return switch (status.getCode()) {
      case INVALID_ARGUMENT -> ConnectorException.invalid(description);
      case DEADLINE_EXCEEDED ->
          ConnectorException.failed(
              "no response from " + server + " in time; retry, or raise --timeout", failure);
      case UNAVAILABLE ->
          ConnectorException.failed(
              server + " is not available (" + description + "); try again shortly", failure);
      case UNIMPLEMENTED ->
          ConnectorException.failed(
              server
                  + " does not implement this call; check that --server is an aggregator,"
                  + " not a shard, and that its release is as new as this command",
              failure);
      default -> ConnectorException.failed(status.getCode() + ": " + description, failure);
    };
  }

  /** Returns whether the same call may succeed later. */
  static boolean isRetryable(StatusRuntimeException failure) {
    Status.Code code = failure.getStatus().getCode();
    return code == Status.Code.UNAVAILABLE
        || code == Status.Code.DEADLINE_EXCEEDED
        || Errors.retryDelayOf(failure).isPresent();
  }

  /** Returns the next step for the user; empty if there is nothing to add to the error. */
  private static String advice(ErrorReason reason) {
    return switch (reason) {
      case ERROR_REASON_NAMESPACE_NOT_FOUND ->
          "list namespaces with `tally namespace list`, or create one with `tally"
              + " namespace create`";
      case ERROR_REASON_METRIC_NOT_FOUND ->
          "list metrics with `tally namespace describe`, or create one with `tally"
              + " metric create`";
      case ERROR_REASON_NAMESPACE_EXISTS, ERROR_REASON_METRIC_EXISTS ->
          "show it with `tally namespace describe`";
      case ERROR_REASON_SNAPSHOT_NOT_FOUND -> "list snapshots with `tally snapshot list`";
      case ERROR_REASON_SNAPSHOT_EXISTS ->
          "see `tally snapshot list`; delete it first, or choose another name";
      case ERROR_REASON_BAD_SNAPSHOT -> "use another copy of the snapshot";
      case ERROR_REASON_UNKNOWN_CALLER ->
          "pass a token with --token-file or TALLY_TOKEN; `tally token create` creates one";
      case ERROR_REASON_NOT_PERMITTED ->
          "create a token with the required role: `tally token create --role`";
      case ERROR_REASON_COUNT_OVERFLOW -> "use a smaller --delta, or smaller weights in --score";
      case ERROR_REASON_INTERNAL -> "this is a bug: please report it with the server's log";
      default -> "";
    };
  }

  private static String oneLine(@Nullable String text) {
    return text == null ? "no further details" : text.replaceAll("\\s*[\\r\\n]+\\s*", " ");
  }
}
