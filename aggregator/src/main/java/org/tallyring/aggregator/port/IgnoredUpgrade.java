package org.tallyring.aggregator.port;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;

/**
 * Keeps an HTTP/1 connection from upgrading to HTTP/2, which RFC 9113 has deprecated. The JDK's
 * client requests that by default, and then sometimes stalls on a large first response. Clients
 * that start with HTTP/2, as those of gRPC do, are not affected.
 */
final class IgnoredUpgrade extends ChannelInboundHandlerAdapter {
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest request) {
      request.headers().remove(HttpHeaderNames.UPGRADE);
    }
    context.fireChannelRead(message);
  }
}
