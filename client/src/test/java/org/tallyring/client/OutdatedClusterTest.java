package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.testkit.Seed;

final class OutdatedClusterTest {

  private final EventLoop clusterLoop = NetworkLoop.start("fake-cluster");
  private final FakeCluster cluster = new FakeCluster(8, 3, clusterLoop);

  @AfterEach
  void close() {
    cluster.close();
    clusterLoop.close();
  }

  @Test
  void theFirstQueryAndWriteFailAndNameTheUpgrade() {
    cluster.version("0.8.0");
    cluster.start();
    try (TallyringClient client =
        TallyringClient.builder()
            .servers(cluster.startAggregator())
            .deadline(Duration.ofSeconds(3))
            .build(cluster.channels(), NetworkLoop.start("client"), new Random(Seed.get()))) {
      CompletableFuture<?> query = client.async().query(Query.of("clicks").except("a"));
      CompletableFuture<?> write = client.recordAsync(Increment.of("clicks", "a"));

      assertThatThrownBy(query::join).hasMessageContaining("before 0.9.0. Upgrade its servers");
      assertThatThrownBy(write::join).hasMessageContaining("before 0.9.0. Upgrade its servers");
      assertThat(cluster.rows()).isEmpty();
    }
  }
}
