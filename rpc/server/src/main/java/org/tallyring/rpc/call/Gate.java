package org.tallyring.rpc.call;

import io.grpc.StatusRuntimeException;
import java.time.InstantSource;
import java.util.function.Consumer;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.InFlightCalls;

/**
 * Authenticates, bounds and admits the calls of one server, whatever their protocol. Each {@link
 * Call} passes it once. Thread-safe.
 */
public final class Gate {

  final Authenticator authenticator;
  final InFlightCalls inFlight;
  final CallAdmitter admitter;
  final DeniedCallLog denials;
  private final GracefulShutdown shutdown = new GracefulShutdown();

  public Gate(
      ServerSecurity security, InFlightCalls inFlight, CallAdmitter admitter, InstantSource clock) {
    this(security.authenticator(), new DeniedCallLog(security, clock), inFlight, admitter);
  }

  Gate(
      Authenticator authenticator,
      DeniedCallLog denials,
      InFlightCalls inFlight,
      CallAdmitter admitter) {
    this.authenticator = authenticator;
    this.inFlight = inFlight;
    this.admitter = admitter;
    this.denials = denials;
  }

  /**
   * Creates the call for a request whose headers have arrived.
   *
   * @param abort responds with an error, on any thread, unless the call has its response
   */
  public Call open(
      MethodPolicy policy, Transport transport, Consumer<StatusRuntimeException> abort) {
    return new Call(this, policy, transport, abort);
  }

  public GracefulShutdown shutdown() {
    return shutdown;
  }

  /** Whether authentication is disabled. */
  public boolean isOpen() {
    return authenticator.isOpen();
  }
}
