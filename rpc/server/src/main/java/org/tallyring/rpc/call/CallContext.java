package org.tallyring.rpc.call;

import io.grpc.Metadata;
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

  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("tallyring-caller-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** Adds this caller to the headers of a forwarded call. */
  public void addTo(Metadata headers) {
    headers.put(HEADER, (caller + "\n" + address).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns null unless the call was forwarded. */
  static @Nullable CallContext from(Metadata headers) {
    byte[] forwarded = headers.get(HEADER);
    String text = forwarded == null ? "" : new String(forwarded, StandardCharsets.UTF_8);
    int end = text.indexOf('\n');
    return end < 0 ? null : new CallContext(text.substring(0, end), text.substring(end + 1));
  }
}
