package org.tallyring.aggregator.port;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;

/**
 * Completes the pipeline of a connection at its first request. Vert.x adds its codec when it has
 * seen the first bytes, so this handler passes those on separately. Confined to its connection.
 */
final class ProtocolSetup extends ChannelInboundHandlerAdapter {

  /** The responses of one turn share a system call. Vert.x merges them only during a read. */
  private static final class MergedFlushes extends FlushConsolidationHandler {

    MergedFlushes() {
      super(DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, /* consolidateWhenNoReadInProgress= */ true);
    }

    /**
     * Does not flush. The channel can fill up between the two buffers of a frame, and the listeners
     * of a flush would then write their frames into it.
     */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      context.fireChannelWritabilityChanged();
    }
  }

  private final Runnable onFirstRequest;

  /** The length of the preface of HTTP/2. No request with a header is shorter. */
  private int missingBytes = 24;

  ProtocolSetup(Runnable onFirstRequest) {
    this.onFirstRequest = onFirstRequest;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ChannelPipeline pipeline = context.pipeline();
    ChannelHandlerContext tls = pipeline.context(SslHandler.class);
    if (tls != null && pipeline.first() == this) {
      // The request begins only after the handshake.
      pipeline.addAfter(tls.name(), null, new ProtocolSetup(onFirstRequest));
      context.fireChannelRead(message);
      remove(context);
      return;
    }
    ByteBuf bytes = (ByteBuf) message;
    int first = Math.min(missingBytes, bytes.readableBytes());
    missingBytes -= first;
    context.fireChannelRead(bytes.readRetainedSlice(first));
    if (missingBytes > 0 || context.isRemoved()) {
      bytes.release();
      return;
    }
    ChannelHandlerContext http1 = pipeline.context(HttpRequestDecoder.class);
    Http2ConnectionHandler http2 = pipeline.get(Http2ConnectionHandler.class);
    if (http1 != null) {
      pipeline.addAfter(http1.name(), null, new IgnoredUpgrade());
    } else if (http2 != null) {
      IgnoredAuthority.addTo(http2.decoder());
      pipeline.addAfter(context.name(), null, new MergedFlushes());
      pipeline.addAfter(context.name(), null, new ResumedStreams(http2.encoder().flowController()));
    }
    onFirstRequest.run();
    context.fireChannelRead(bytes);
    remove(context);
  }

  private void remove(ChannelHandlerContext context) {
    if (!context.isRemoved()) {
      context.pipeline().remove(this);
    }
  }
}
