package org.tallyring.rpc.call;

import io.grpc.Deadline;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The connection's side of one call. A codec implements it. Thread-safe. */
public interface Transport {

  /** Names the call in the log of denials. */
  String name();

  /** Returns a header of the request; null if it is absent. The name is in lower case. */
  @Nullable String header(String name);

  /** The size of all headers of the request. */
  long headerBytes();

  /** Sets a header of the response, unless that has begun. */
  void setHeader(String name, String value);

  /** The caller's IP address; empty if unknown. */
  String address();

  /** Null for a plaintext connection. */
  @Nullable SSLSession tlsSession();

  /** The deadline that the caller has declared, if any. */
  @Nullable Deadline deadline();

  /** How long the call has waited to be read, in nanoseconds; 0 if that is not known. */
  default long unreadNanos() {
    return 0;
  }

  /** Runs the steps of the call that follow a wait. */
  Executor executor();
}
