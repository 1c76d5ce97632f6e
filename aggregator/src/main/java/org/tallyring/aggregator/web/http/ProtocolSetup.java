package org.tallyring.aggregator.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.CombinedChannelDuplexHandler;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.flush.FlushConsolidationHandler;
import java.util.function.Consumer;

/**
 * Completes the pipeline of a connection once its protocol is known. Armeria adds its codec when it
 * has seen the first bytes, so this handler passes those on separately. Confined to its connection.
 */
public final class ProtocolSetup extends ChannelInboundHandlerAdapter {
  private final Runnable onEnd;
  private final ChannelHandler rejections;
  private final Consumer<Channel> onHttp2;
  private int missingBytes = 4;

  private ProtocolSetup(Runnable onEnd, ChannelHandler rejections, Consumer<Channel> onHttp2) {
    this.onEnd = onEnd;
    this.rejections = rejections;
    this.onHttp2 = onHttp2;
  }

  /**
   * Prepares a new connection.
   *
   * @param onEnd runs when the first request begins or the connection closes
   * @param rejections the {@link EarlyRejections} of the connection, if it uses HTTP/1
   */
  public static void install(
      ChannelPipeline pipeline,
      boolean tls,
      Runnable onEnd,
      ChannelHandler rejections,
      Consumer<Channel> onHttp2) {
    // Either way it sees plaintext, ahead of the codec.
    if (tls) {
      pipeline.addLast(new ProtocolSetup(onEnd, rejections, onHttp2));
    } else {
      pipeline.addFirst(new ProtocolSetup(onEnd, rejections, onHttp2));
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    int first = Math.min(missingBytes, bytes.readableBytes());
    missingBytes -= first;
    context.fireChannelRead(bytes.readRetainedSlice(first));
    if (missingBytes > 0 || context.isRemoved()) {
      bytes.release();
      return;
    }
    ChannelPipeline pipeline = context.pipeline();
    ChannelHandlerContext http1 = pipeline.context(CombinedChannelDuplexHandler.class);
    ChannelHandlerContext http2 = pipeline.context(Http2ConnectionHandler.class);
    if (http1 != null) {
      pipeline.addAfter(http1.name(), null, rejections);
      pipeline.addAfter(http1.name(), null, new IgnoredUpgrade());
    } else if (http2 != null) {
      resetAfterEarlyResponses(http2);
      // The responses of one turn share a system call. Armeria merges them only during a read.
      pipeline.addBefore(
          http2.name(),
          null,
          new FlushConsolidationHandler(
              FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES,
              /* consolidateWhenNoReadInProgress= */ true));
      onHttp2.accept(context.channel());
    }
    context.fireChannelRead(bytes);
    if (!context.isRemoved()) {
      pipeline.remove(this);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    onEnd.run();
  }

  /**
   * Stops a request that already has its response with NO_ERROR, as RFC 9113 asks in section 8.1.
   * Armeria would send CANCEL, which makes some clients discard the response.
   */
  private static void resetAfterEarlyResponses(ChannelHandlerContext context) {
    Http2ConnectionHandler codec = (Http2ConnectionHandler) context.handler();
    codec
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamHalfClosed(Http2Stream stream) {
                if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
                  var _ =
                      codec.resetStream(
                          context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
                }
              }
            });
  }
}
