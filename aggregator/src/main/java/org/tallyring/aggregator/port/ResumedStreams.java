package org.tallyring.aggregator.port;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2RemoteFlowController;

/**
 * Resumes every HTTP/2 stream when its connection has drained. Confined to its connection.
 *
 * <p>Vert.x holds a stream's writes back until Netty reports that the stream is writable. Netty
 * checks the streams only if it has seen the connection full. With TLS, that event can arrive after
 * the connection has drained again, and a stream that was paused meanwhile would wait forever.
 */
final class ResumedStreams extends ChannelInboundHandlerAdapter {

  private final Http2RemoteFlowController flowControl;
  private boolean scheduled;

  ResumedStreams(Http2RemoteFlowController flowControl) {
    this.flowControl = flowControl;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    context.fireChannelWritabilityChanged();
    if (context.channel().isWritable() && !scheduled) {
      scheduled = true;
      // This event can occur inside a write.
      context.executor().execute(() -> resume(context));
    }
  }

  private void resume(ChannelHandlerContext context) {
    scheduled = false;
    try {
      // This changes no window, and makes Netty check all streams.
      flowControl.initialWindowSize(flowControl.initialWindowSize());
    } catch (Http2Exception e) {
      context.fireExceptionCaught(e);
    }
  }
}
