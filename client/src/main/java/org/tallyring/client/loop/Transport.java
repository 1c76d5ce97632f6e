package org.tallyring.client.loop;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.util.concurrent.ThreadFactory;

/** Chooses Netty's transport: epoll where it is available, and otherwise NIO. */
final class Transport {

  private Transport() {}

  // Netty 4.2 deprecates these classes, but older gRPC versions embed 4.1, which has no others.
  @SuppressWarnings("deprecation")
  static EventLoopGroup singleThread(ThreadFactory thread) {
    // A conditional expression would name their common superclass, which 4.1 lacks.
    if (Epoll.isAvailable()) {
      return new EpollEventLoopGroup(1, thread);
    }
    return new NioEventLoopGroup(1, thread);
  }

  static Class<? extends Channel> channelType() {
    return Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
  }
}
