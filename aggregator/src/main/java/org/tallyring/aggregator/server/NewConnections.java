package org.tallyring.aggregator.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Bounds the connections between their accept and their first request during an overload, and
 * closes the excess. That includes the wait for an event loop and the TLS handshake. Thread-safe.
 *
 * <p>An HTTP/1 client opens another connection whenever its others are busy, and a new connection
 * costs more than a request. A slow moment would therefore make the server slower still, until it
 * only sets up connections whose callers have left. Leaving them in the kernel's backlog has the
 * same effect.
 */
@ChannelHandler.Sharable
final class NewConnections extends ChannelInboundHandlerAdapter {
  static final int MAX_WAITING = 256;

  /** A silent connection stops counting, or a few idle ones would keep all others out. */
  static final long MAX_WAIT_MILLIS = 1_000;

  /** Marks a listener that has this handler, and a connection that it has counted. */
  private static final AttributeKey<Boolean> SEEN = AttributeKey.valueOf("tallyring-seen");

  private final BooleanSupplier overloaded;
  private final AtomicInteger waiting;

  NewConnections(AtomicInteger waiting, BooleanSupplier overloaded) {
    this.waiting = waiting;
    this.overloaded = overloaded;
  }

  /**
   * Call it when an event loop sets up a connection. Only a connection reveals its listener.
   *
   * @return must run when the first request begins or the connection closes
   */
  Runnable reachedLoop(Channel connection) {
    Channel listener = connection.parent();
    if (listener.attr(SEEN).setIfAbsent(true) == null) {
      // Ahead of the limit on connections, which would not notice those that are closed here.
      listener.pipeline().addFirst(this);
    }
    Future<?> timeout =
        connection
            .eventLoop()
            .schedule(() -> endWait(connection), MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    return () -> {
      timeout.cancel(false);
      endWait(connection);
    };
  }

  private void endWait(Channel connection) {
    if (connection.attr(SEEN).getAndSet(null) != null) {
      waiting.decrementAndGet();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    if (waiting.get() >= MAX_WAITING && overloaded.getAsBoolean()) {
      connection.unsafe().closeForcibly();
      return;
    }
    waiting.incrementAndGet();
    connection.attr(SEEN).set(true);
    context.fireChannelRead(connection);
    if (!connection.isOpen()) {
      // The limit on connections has closed it.
      endWait(connection);
    }
  }
}
