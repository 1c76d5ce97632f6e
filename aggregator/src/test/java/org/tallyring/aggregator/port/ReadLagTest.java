package org.tallyring.aggregator.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ReadLagTest {

  private static final long NETWORK = 80;

  private final Queue<Runnable> pings = new ArrayDeque<>();
  private long now;
  private final ReadLag lag = new ReadLag(pings::add, () -> now);

  @BeforeEach
  void measureTheNetworkAndPingAgain() {
    assertThat(lag.onCall()).isZero();
    now += NETWORK;
    pings.remove().run();
    assertThat(read(ReadLag.CALLS_PER_PING)).isZero();
    assertThat(pings).hasSize(1);
  }

  private long read(int calls) {
    long last = 0;
    for (int i = 0; i < calls; i++) {
      last = lag.onCall();
    }
    return last;
  }

  @Test
  void aBacklogShowsBeforeTheReplyAndEndsWithTheNextOne() {
    now += NETWORK + 300;
    assertThat(read(1_000)).isEqualTo(300);

    now += 100;
    pings.remove().run();
    assertThat(read(1)).isEqualTo(400);

    now += NETWORK;
    pings.remove().run();
    assertThat(read(1)).isZero();
    assertThat(pings).isEmpty();
  }

  @Test
  void aBusyConnectionOfADistantClientHasNoLag() {
    now += NETWORK;
    assertThat(read(10_000)).isZero();
    pings.remove().run();
    assertThat(read(1)).isZero();
  }

  @Test
  void aPauseOfAClientWithFewCallsIsNoLag() {
    now += 5_000;
    assertThat(read(10)).isZero();
    pings.remove().run();
    assertThat(read(1)).isZero();
  }
}
