package org.tallyring.aggregator.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class NewConnectionsTest {
  private final AtomicInteger waiting = new AtomicInteger();
  private final AtomicBoolean overloaded = new AtomicBoolean(true);
  private final NewConnections connections =
      new NewConnections(Integer.MAX_VALUE, waiting, overloaded::get);
  private final EmbeddedChannel listener = new EmbeddedChannel(connections);

  private EmbeddedChannel connect() {
    EmbeddedChannel connection =
        new EmbeddedChannel(listener, DefaultChannelId.newInstance(), true, false);
    connection.freezeTime();
    listener.writeInbound(connection);
    return connection;
  }

  @Test
  void aConnectionCountsUntilItsFirstRequestItsCloseOrATimeout() {
    List<EmbeddedChannel> open =
        Stream.generate(this::connect).limit(NewConnections.MAX_WAITING).toList();
    assertThat(open).allMatch(EmbeddedChannel::isOpen);
    assertThat(connect().isOpen()).isFalse();

    open.get(0).writeInbound(Unpooled.wrappedBuffer(new byte[24]));
    var _ = open.get(1).close();
    for (EmbeddedChannel connection : open.subList(0, 3)) {
      connection.advanceTimeBy(NewConnections.MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
      assertThat(waiting).hasValue(NewConnections.MAX_WAITING - 2);
    }
    open.subList(0, 3).forEach(EmbeddedChannel::runPendingTasks);

    assertThat(Stream.generate(this::connect).limit(4).map(EmbeddedChannel::isOpen))
        .containsExactly(true, true, true, false);
    overloaded.set(false);
    assertThat(connect().isOpen()).isTrue();
  }
}
