package org.tallyring.aggregator.port;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.vertx.core.net.HostAndPort;

/**
 * Removes an {@code :authority} that is not one host, for which Vert.x would reset the stream.
 * Python's stubs send their whole target, which may be a list of addresses. Confined to its
 * connection.
 */
final class IgnoredAuthority extends Http2FrameListenerDecorator {

  private CharSequence lastValid = "";

  private IgnoredAuthority(Http2FrameListener listener) {
    super(listener);
  }

  /** Waits for the first stream, because Vert.x replaces its listener before that. */
  static void addTo(Http2ConnectionDecoder decoder) {
    decoder
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamAdded(Http2Stream stream) {
                if (!(decoder.frameListener() instanceof IgnoredAuthority)) {
                  decoder.frameListener(new IgnoredAuthority(decoder.frameListener()));
                }
              }
            });
  }

  /** The decoder calls only this overload. */
  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int stream,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean last)
      throws Http2Exception {
    CharSequence authority = headers.authority();
    if (authority != null && !AsciiString.contentEquals(authority, lastValid)) {
      if (HostAndPort.parseAuthority(authority.toString(), -1) == null) {
        headers.remove(Http2Headers.PseudoHeaderName.AUTHORITY.value());
      } else {
        lastValid = authority;
      }
    }
    super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, last);
  }
}
