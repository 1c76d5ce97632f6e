package org.tallyring.test;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.testkit.engine.EventConditions.event;
import static org.junit.platform.testkit.engine.EventConditions.finishedWithFailure;
import static org.junit.platform.testkit.engine.TestExecutionResultConditions.message;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.testkit.engine.EngineExecutionResults;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.tallyring.client.ClusterHealth;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TopK;
import org.tallyring.client.WindowSelection;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
final class OwnClusterIT {

  /** A fixture that the test runs through the JUnit engine. */
  @Tallyring(shared = false)
  static final class Inner {
    static @Nullable TallyringServer server;

    @Test
    void recordsAndCounts(TallyringServer given, TallyringClient client) {
      server = given;
      client.record("clicks", "oak-desk");
      client.flush();
      assertThat(client.count("clicks", "oak-desk")).isEqualTo(1);
    }

    @Test
    void buffersIncrementsDuringAnOutage(TallyringClient client, TallyringCluster cluster) {
      client.record("clicks", "oak-desk");
      client.flush();
      cluster.stop();
      assertThat(client.health().state()).isEqualTo(ClusterHealth.State.DOWN);
      client.record("clicks", "oak-desk");
      cluster.startAgain();
      client.flush();
      assertThat(client.count("clicks", "oak-desk")).isEqualTo(2);
      assertThat(client.health(Duration.ofSeconds(30)).state()).isEqualTo(ClusterHealth.State.UP);
    }

    @Test
    void keepsCountsAndEventIdsAcrossRestarts(TallyringClient client, TallyringCluster cluster) {
      Increment click =
          Increment.builder("clicks", "oak-desk").eventId(UUID.randomUUID()).delta(3).build();
      assertThat(client.recordAsync(click).join()).isEqualTo(RecordResult.APPLIED);
      for (int i = 0; i < 2; i++) {
        cluster.stop();
        cluster.startAgain();
        assertThat(client.recordAsync(click).join()).isEqualTo(RecordResult.DUPLICATE);
      }
      assertThat(client.topK("clicks", WindowSelection.allTime(), 10).items())
          .containsExactly(new TopK.Item(1, "oak-desk", 3));
    }
  }

  /** A fixture that tries to stop the shared cluster, which is not allowed. */
  @Tallyring
  static final class Sharing {
    @Test
    void stopsTheSharedCluster(TallyringCluster cluster) {
      cluster.stop();
    }
  }

  @Test
  void rejectsAClusterParameterForASharedCluster() {
    EngineTestKit.engine("junit-jupiter")
        .selectors(selectClass(Sharing.class))
        .execute()
        .testEvents()
        .assertStatistics(events -> events.failed(1))
        .failed()
        .assertEventsMatchExactly(
            event(
                finishedWithFailure(
                    message("a TallyringCluster parameter requires @Tallyring(shared = false)"))));
  }

  @Test
  void aDedicatedClusterStopsAfterItsClass() {
    TestCluster shared = SharedCluster.get();

    EngineExecutionResults results =
        EngineTestKit.engine("junit-jupiter").selectors(selectClass(Inner.class)).execute();
    for (var failed : results.allEvents().failed().list()) {
      fail(
          failed.getTestDescriptor().getDisplayName(),
          failed.getRequiredPayload(TestExecutionResult.class).getThrowable().orElse(null));
    }
    results.testEvents().assertStatistics(events -> events.succeeded(3));

    String own = requireNonNull(Inner.server).address();
    assertThat(own).isNotEqualTo(shared.address());
    assertThat(listens(own)).isFalse();
    assertThat(listens(shared.address())).isTrue();
  }

  private static boolean listens(String address) {
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }
}
