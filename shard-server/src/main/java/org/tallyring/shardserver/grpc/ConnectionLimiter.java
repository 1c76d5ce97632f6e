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
 * The open connections of a gRPC server, of which there may be so many: gRPC itself takes them all,
 * until the process can open no file any more. One too many is closed as soon as it is there.
 * Thread-safe.
 */
final class ConnectionLimiter {

  private static final boolean EPOLL = Epoll.isAvailable();

  /**
   * The threads that serve connections, for all servers of the process as gRPC's own would be: it
   * takes no other channel to accept them unless it is given the threads as well. One a core: with
   * twice as many, as Netty would have it, each wakes for half as many calls.
   */
  private static final EventLoopGroup THREADS =
      new MultiThreadIoEventLoopGroup(
          Runtime.getRuntime().availableProcessors(),
          new DefaultThreadFactory("grpc-server", true),
          EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

  private final int most;
  private final AtomicInteger open = new AtomicInteger();

  /** None yet, and at most so many. */
  ConnectionLimiter(int most) {
    this.most = most;
  }

  /** Has them counted from the moment at which the server listens. */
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

  /** Stands before Netty's own handler, which gives an accepted connection to its thread. */
  private final class Count extends ChannelInboundHandlerAdapter {

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      Channel connection = (Channel) accepted;
      if (open.incrementAndGet() > most) {
        open.decrementAndGet();
        connection.unsafe().closeForcibly();
        return;
      }
      var unused = connection.closeFuture().addListener(closed -> open.decrementAndGet());
      context.fireChannelRead(accepted);
    }
  }
}
