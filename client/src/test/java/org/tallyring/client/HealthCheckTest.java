package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.ClusterHealth.State;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.fake.Fault;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.testkit.Seed;

final class HealthCheckTest {

  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

  private final EventLoop clusterLoop = NetworkLoop.start("fake-cluster");
  private final FakeCluster cluster = new FakeCluster(4, 2, clusterLoop);

  @AfterEach
  void close() {
    cluster.close();
    clusterLoop.close();
  }

  @Test
  void stateReflectsTheNumberOfServedRanges() {
    cluster.start();
    try (TallyringClient client = connect()) {
      assertThat(client.health(LONG_TIMEOUT))
          .isEqualTo(new ClusterHealth(State.UP, 4, 4, "4 of 4 ranges are served"));
      cluster.serve(1, false);
      assertThat(client.health(LONG_TIMEOUT))
          .isEqualTo(new ClusterHealth(State.DEGRADED, 3, 4, "3 of 4 ranges are served"));
      for (int range = 0; range < 4; range++) {
        cluster.serve(range, false);
      }
      assertThat(client.health(LONG_TIMEOUT))
          .isEqualTo(new ClusterHealth(State.DOWN, 0, 4, "0 of 4 ranges are served"));
    }
  }

  @Test
  void reportsDegradedIfTheShardIsDisconnectedFromZooKeeper() {
    cluster.start();
    cluster.outOfTouch(true);
    try (TallyringClient client = connect()) {
      ClusterHealth health = client.health(LONG_TIMEOUT);

      assertThat(health.state()).isEqualTo(State.DEGRADED);
      assertThat(health.rangesServed()).isEqualTo(4);
      assertThat(health.reason()).contains("disconnected from ZooKeeper");
    }
  }

  @Test
  void reportsDegradedWhileItsOwnWritesAreNotAcknowledged() {
    cluster.start();
    cluster.faults(request -> Fault.OVERLOADED);
    try (TallyringClient client = connect()) {
      client.record("clicks", "a");
      try {
        await()
            .untilAsserted(() ->
                assertThat(client.health(LONG_TIMEOUT))
                    .isEqualTo(
                        new ClusterHealth(
                            State.DEGRADED,
                            3,
                            4,
                            "4 of 4 ranges are served, but 1 of them do not acknowledge this client's writes")));
      } finally {
        cluster.faults(request -> Fault.NONE);
      }

      await().until(() -> client.health(LONG_TIMEOUT).state() == State.UP);
    }
  }

  @Test
  void fallsBackToADiscoveredShard() {
    cluster.start();
    try (TallyringClient client = connect()) {
      client.record("clicks", "a");
      client.flush();
      cluster.stop(0);

      assertThat(client.health(LONG_TIMEOUT).state()).isEqualTo(State.UP);
    }
  }

  @Test
  void reportsDownIfNoServerListens() {
    try (TallyringClient client = connect()) {
      ClusterHealth health = client.health();

      assertThat(health.state()).isEqualTo(State.DOWN);
      assertThat(health.rangesTotal()).isZero();
      assertThat(health.reason()).contains(cluster.address(0));
    }
  }

  @Test
  void reportsDownIfTheServerNeverResponds() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        TallyringClient client =
            TallyringClient.builder().servers("127.0.0.1:" + silent.getLocalPort()).build()) {
      assertThat(client.health(Duration.ofMillis(200)).state()).isEqualTo(State.DOWN);
    }
  }

  @Test
  void rejectsAZeroTimeout() {
    try (TallyringClient client = connect()) {
      assertThatThrownBy(() -> client.health(Duration.ZERO))
          .isInstanceOf(TallyringException.class)
          .hasMessage("limit: PT0S (expected: positive)");
    }
  }

  private TallyringClient connect() {
    return TallyringClient.builder()
        .servers(cluster.address(0))
        .build(cluster.channels(), NetworkLoop.start("tallyring-client"), new Random(Seed.get()));
  }
}
