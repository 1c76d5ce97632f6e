package org.tallyring.access;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * For whom a call is made, and from where. A server that hands a call on for somebody says so in a
 * header, which is believed of servers of the cluster only.
 *
 * @param caller the caller's name
 * @param address where he calls from; empty if that is not known
 */
public record CallContext(String caller, String address) {

  /** For whom the call at hand is made, on the thread that begins it. */
  static final Context.Key<CallContext> KEY = Context.key("tallyring-caller");

  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("tallyring-caller-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** For whom the call at hand is made; null if this thread serves none over gRPC. */
  public static @Nullable CallContext current() {
    return KEY.get();
  }

  /** Adds to the headers of a call for whom it is made. */
  public void addTo(Metadata headers) {
    headers.put(HEADER, (caller + "\n" + address).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the current gRPC context with this caller in it. */
  public Context asGrpcContext() {
    return Context.current().withValue(KEY, this);
  }

  static CallContext of(Caller caller, ServerCall<?, ?> call, Metadata headers) {
    byte[] said = headers.get(HEADER);
    if (said != null && caller.isPeer()) {
      String text = new String(said, StandardCharsets.UTF_8);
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
