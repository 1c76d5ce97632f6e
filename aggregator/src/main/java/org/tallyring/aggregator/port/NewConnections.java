package org.tallyring.aggregator.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Closes new connections above the limit on connections. During an overload, it also bounds those
 * between their accept and their first request, which includes the wait for an event loop and the
 * TLS handshake. Runs on the listener's thread.
 *
 * <p>An HTTP/1 client opens another connection whenever its others are busy, and a new connection
 * costs more than a request. A slow moment would therefore make the server slower still, until it
 * only sets up connections whose callers have left. Leaving them in the kernel's backlog has the
 * same effect.
 */
final class NewConnections extends ChannelInboundHandlerAdapter {

  static final int MAX_WAITING = 256;

  /** A silent connection stops counting, or a few idle ones would keep all others out. */
  static final long MAX_WAIT_MILLIS = 1_000;

  private final int maxOpen;
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger waiting;
  private final BooleanSupplier overloaded;

  NewConnections(int maxOpen, AtomicInteger waiting, BooleanSupplier overloaded) {
    this.maxOpen = maxOpen;
    this.waiting = waiting;
    this.overloaded = overloaded;
  }

  int open() {
    return open.get();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    if (open.get() >= maxOpen || (waiting.get() >= MAX_WAITING && overloaded.getAsBoolean())) {
      connection.config().setOption(ChannelOption.SO_LINGER, 0);
      connection.unsafe().closeForcibly();
      return;
    }
    open.incrementAndGet();
    waiting.incrementAndGet();
    AtomicBoolean waits = new AtomicBoolean(true);
    Runnable endWait =
        () -> {
          if (waits.getAndSet(false)) {
            waiting.decrementAndGet();
          }
        };
    connection.pipeline().addLast(new ProtocolSetup(endWait));
    context.fireChannelRead(connection);
    // A listener needs the event loop that the connection has just got.
    var _ =
        connection
            .closeFuture()
            .addListener(closed -> {
              open.decrementAndGet();
              endWait.run();
            });
    var _ = connection.eventLoop().schedule(endWait, MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
  }
}
