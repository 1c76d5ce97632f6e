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
            + (why instanceof ConnectException ? "nobody listens there" : oneLine(why.getMessage()))
            + "; start a cluster with `tally standalone`, or say where it is with --server"
            + " HOST:PORT",
        why);
  }

  /** The name stands for no address. */
  static CliException unknownHost(HostPort server) {
    return CliException.failed(
        "cannot reach " + server + ": there is no host " + server.host() + "; check --server");
  }

  /** Somebody listens and closes the connection, or says something else than a gRPC server. */
  static CliException notTallyring(HostPort server, boolean encrypted, String distrust) {
    String cannot = "cannot talk to " + server + ": ";
    if (!distrust.isEmpty()) {
      return CliException.failed(
          cannot + "its certificate is not trusted (" + distrust + "); --ca takes its authority");
    }
    return CliException.failed(
        cannot
            + "something listens there that does not answer as Tallyring does; --server takes the"
            + " address of an aggregator, "
            + (encrypted
                ? "and without --ca and https:// nothing is encrypted"
                : "and --ca the authority of one that encrypts"));
  }

  /** It may be busy, stopped, or behind something that swallows packets. */
  static CliException noAnswer(HostPort server, Duration waited) {
    return CliException.failed(
        "no answer from "
            + server
            + " within "
            + DurationText.format(waited)
            + "; it may be busy: try again, or wait longer with --timeout");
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
              "no answer from " + server + " in time; try again, or wait longer with --timeout",
              failure);
      case UNAVAILABLE ->
          CliException.failed(
              server + " is not available (" + said + "); try again in a moment", failure);
      case UNIMPLEMENTED ->
          CliException.failed(
              server
                  + " does not offer this; --server takes the address of an aggregator, and only"
                  + " aggregators rank",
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
          "`tally namespace list` shows what is there, `tally namespace create` makes one";
      case ERROR_REASON_METRIC_NOT_FOUND ->
          "`tally namespace describe` shows what is there, `tally metric create` makes one";
      case ERROR_REASON_NAMESPACE_EXISTS ->
          "`tally namespace describe` shows it, `tally metric create` gives it further metrics";
      case ERROR_REASON_SNAPSHOT_NOT_FOUND -> "`tally snapshot list` shows what is there";
      case ERROR_REASON_SNAPSHOT_EXISTS ->
          "`tally snapshot list` shows it; delete it first, or take another name";
      case ERROR_REASON_BAD_SNAPSHOT -> "take another copy of it";
      case ERROR_REASON_UNKNOWN_CALLER ->
          "--token-file or TALLY_TOKEN gives one, `tally token create` makes one";
      case ERROR_REASON_NOT_PERMITTED -> "`tally token create --role` makes a token that may";
      case ERROR_REASON_COUNT_OVERFLOW -> "record a smaller --delta, or score by smaller weights";
      case ERROR_REASON_INTERNAL -> "this is a defect: please report it with the server's log";
      default -> "";
    };
  }

  private static String oneLine(@Nullable String text) {
    return text == null ? "no further details" : text.replaceAll("\\s*[\\r\\n]+\\s*", " ");
  }
}
