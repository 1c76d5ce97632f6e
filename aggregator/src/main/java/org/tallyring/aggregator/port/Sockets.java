package org.tallyring.aggregator.port;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.DatagramChannel;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.transport.Transport;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * Vert.x's own transport, with a handler for accepted connections and a bound on each read. The
 * server has no options for those, so this class implements its service provider interface.
 */
final class Sockets implements Transport, io.vertx.core.spi.transport.Transport {

  private final Transport platform =
      Transport.EPOLL != null && Transport.EPOLL.available() ? Transport.EPOLL : Transport.NIO;
  private final ChannelHandler acceptor;
  private final List<RequestLoop> loops = new CopyOnWriteArrayList<>();

  Sockets(ChannelHandler acceptor) {
    this.acceptor = acceptor;
  }

  /** The event loops of the connections. */
  List<RequestLoop> loops() {
    return loops;
  }

  @Override
  public void configure(TcpConfig config, boolean domainSocket, ServerBootstrap server) {
    platform.implementation().configure(config, domainSocket, server);
    // One read per turn of the event loop. By default a turn reads up to 1 MiB, or 10,000 calls,
    // which delay the admitted ones. The first read takes a whole request, because a turn is long
    // during a surge.
    server
        .handler(acceptor)
        .childOption(
            ChannelOption.RECVBUF_ALLOCATOR,
            new AdaptiveRecvByteBufAllocator(4 << 10, 16 << 10, 64 << 10).maxMessagesPerRead(1));
  }

  @Override
  public EventLoopGroup eventLoopGroup(int type, int threads, ThreadFactory factory, int ioRatio) {
    EventLoopGroup group =
        platform.implementation().eventLoopGroup(type, threads, factory, ioRatio);
    if (type == IO_EVENT_LOOP_GROUP) {
      group.forEach(thread -> loops.add(new RequestLoop(thread)));
    }
    return group;
  }

  @Override
  public IoHandlerFactory ioHandlerFactory() {
    return platform.implementation().ioHandlerFactory();
  }

  @Override
  @SuppressWarnings("deprecation") // The interface has this parameter.
  public DatagramChannel datagramChannel(io.netty.channel.socket.InternetProtocolFamily family) {
    return platform.implementation().datagramChannel(family);
  }

  @Override
  public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
    return platform.implementation().datagramChannelFactory();
  }

  @Override
  public ChannelFactory<? extends Channel> channelFactory(boolean domainSocket) {
    return platform.implementation().channelFactory(domainSocket);
  }

  @Override
  public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domainSocket) {
    return platform.implementation().serverChannelFactory(domainSocket);
  }

  @Override
  public String name() {
    return platform.name();
  }

  @Override
  public boolean available() {
    return true;
  }

  @Override
  public @Nullable Throwable unavailabilityCause() {
    return null;
  }

  @Override
  public io.vertx.core.spi.transport.Transport implementation() {
    return this;
  }
}
