package org.tallyring.console.connection;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.ErrorReason;

/** Says what a failed call means and what to do about it, in one line. */
public final class ErrorAdvice {

  private ErrorAdvice() {}

  /** Nobody listens there, or there is no way to it. */
  static CliException unreachable(HostPort server, IOException why) {
    return CliException.failed(
        "cannot reach "
            + server
            + ": "
            + (why instanceof ConnectException ? "connection refused" : oneLine(why.getMessage()))
            + "; start a cluster with `tally standalone`, or give its address with"
            + " --server HOST:PORT",
        why);
  }

  /** The name stands for no address. */
  static CliException unknownHost(HostPort server) {
    return CliException.failed(
        "cannot reach " + server + ": unknown host " + server.host() + "; check --server");
  }

  /** Somebody listens and closes the connection, or says something else than a gRPC server. */
  static CliException notTallyring(HostPort server, boolean encrypted, String distrust) {
    String cannot = "cannot connect to " + server + ": ";
    if (!distrust.isEmpty()) {
      return CliException.failed(
          cannot
              + "its certificate is not trusted ("
              + distrust
              + "); pass its CA certificate with --ca");
    }
    return CliException.failed(
        cannot
            + "the endpoint does not respond as a Tallyring server; check that --server is"
            + " an aggregator, "
            + (encrypted
                ? "and omit --ca and https:// if it does not use TLS"
                : "and add --ca if it uses TLS"));
  }

  /** It may be busy, stopped, or behind something that swallows packets. */
  static CliException noAnswer(HostPort server, Duration waited) {
    return CliException.failed(
        "no response from "
            + server
            + " within "
            + DurationText.format(waited)
            + "; it may be overloaded: retry, or raise --timeout");
  }

  /** A call that failed. */
  static CliException of(HostPort server, StatusRuntimeException failure) {
    Status status = failure.getStatus();
    String said = oneLine(status.getDescription());
    String next = next(Errors.reasonOf(failure));
    if (!next.isEmpty()) {
      return CliException.failed(said + "; " + next, failure);
    }
    return switch (status.getCode()) {
      case INVALID_ARGUMENT -> CliException.usage(said);
      case DEADLINE_EXCEEDED ->
          CliException.failed(
              "no response from " + server + " in time; retry, or raise --timeout", failure);
      case UNAVAILABLE ->
          CliException.failed(
              server + " is not available (" + said + "); try again shortly", failure);
      case UNIMPLEMENTED ->
          CliException.failed(
              server
                  + " does not implement this call; check that --server is an aggregator,"
                  + " not a shard",
              failure);
      default -> CliException.failed(status.getCode() + ": " + said, failure);
    };
  }

  /** Whether the same call may succeed later without any other change. */
  static boolean mayPass(StatusRuntimeException failure) {
    Status.Code code = failure.getStatus().getCode();
    return code == Status.Code.UNAVAILABLE
        || code == Status.Code.DEADLINE_EXCEEDED
        || Errors.retryDelayOf(failure).isPresent();
  }

  /** What to do next; empty when the error itself says so. */
  private static String next(ErrorReason reason) {
    return switch (reason) {
      case ERROR_REASON_NAMESPACE_NOT_FOUND ->
          "list namespaces with `tally namespace list`, or create one with `tally"
              + " namespace create`";
      case ERROR_REASON_METRIC_NOT_FOUND ->
          "list metrics with `tally namespace describe`, or create one with `tally"
              + " metric create`";
      case ERROR_REASON_NAMESPACE_EXISTS ->
          "show it with `tally namespace describe`, or add metrics with `tally metric create`";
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
