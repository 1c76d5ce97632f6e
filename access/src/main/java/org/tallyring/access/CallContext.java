package org.tallyring.access;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The original caller of a request. A server that forwards a call passes it in a header, which is
 * trusted only from peers.
 *
 * @param caller the caller's name
 * @param address the caller's remote address; empty if unknown
 */
public record CallContext(String caller, String address) {

  /** Set on the thread that starts the call. */
  static final Context.Key<CallContext> KEY = Context.key("tallyring-caller");

  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("tallyring-caller-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** Returns the current call's context; null if this thread is not serving a gRPC call. */
  public static @Nullable CallContext current() {
    return KEY.get();
  }

  /** Adds this caller to the headers of a forwarded call. */
  public void addTo(Metadata headers) {
    headers.put(HEADER, (caller + "\n" + address).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the current gRPC context with this caller in it. */
  public Context asGrpcContext() {
    return Context.current().withValue(KEY, this);
  }

  static CallContext of(Caller caller, ServerCall<?, ?> call, Metadata headers) {
    byte[] forwarded = headers.get(HEADER);
    if (forwarded != null && caller.isPeer()) {
      String text = new String(forwarded, StandardCharsets.UTF_8);
      int end = text.indexOf('\n');
      if (end >= 0) {
        return new CallContext(text.substring(0, end), text.substring(end + 1));
      }
    }
    return new CallContext(
        caller.name(), text(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
  }

  private static String text(@Nullable SocketAddress address) {
    String withName = address == null ? "" : address.toString();
    return withName.substring(withName.lastIndexOf('/') + 1);
  }
}
