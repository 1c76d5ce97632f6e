package org.tallyring.shardserver.grpc;

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits a gRPC server's open connections by closing excess ones on accept. gRPC alone would accept
 * them until the process runs out of file descriptors. Thread-safe.
 */
final class ConnectionLimiter {

  private static final boolean EPOLL = Epoll.isAvailable();

  /**
   * Event loops shared by all servers of the process, like gRPC's default ones. gRPC requires them
   * with a custom server channel. One per core: with Netty's default of two, each wake-up handles
   * half as many calls.
   */
  static final EventLoopGroup THREADS =
      new MultiThreadIoEventLoopGroup(
          Runtime.getRuntime().availableProcessors(),
          new DefaultThreadFactory("grpc-server", true),
          EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

  private final int maxConnections;
  private final AtomicInteger open = new AtomicInteger();

  ConnectionLimiter(int maxConnections) {
    this.maxConnections = maxConnections;
  }

  /** Installs the limiter on a server builder. */
  NettyServerBuilder of(NettyServerBuilder server) {
    return server
        .bossEventLoopGroup(THREADS)
        .workerEventLoopGroup(THREADS)
        .channelFactory(this::accepting);
  }

  private ServerChannel accepting() {
    ServerChannel channel = EPOLL ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    channel.pipeline().addLast(new Count());
    return channel;
  }

  int open() {
    return open.get();
  }

  /** Runs before Netty's acceptor, which registers the connection with an event loop. */
  private final class Count extends ChannelInboundHandlerAdapter {

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      Channel connection = (Channel) accepted;
      if (open.incrementAndGet() > maxConnections) {
        open.decrementAndGet();
        connection.unsafe().closeForcibly();
        return;
      }
      var _ = connection.closeFuture().addListener(closed -> open.decrementAndGet());
      context.fireChannelRead(accepted);
    }
  }
}
