package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.testkit.Seed;

/** The clock is manual, because the deadline must not pass before the topology arrives. */
final class OutdatedClusterTest {

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster cluster = new FakeCluster(8, 3, loop);

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void theFirstQueryAndWriteFailAndNameTheUpgrade() {
    cluster.version("0.9.0");
    cluster.start();
    TallyringClient client =
        TallyringClient.builder()
            .servers(cluster.startAggregator())
            .deadline(Duration.ofSeconds(3))
            .build(cluster.channels(), loop, new Random(Seed.get()));
    CompletableFuture<?> query = client.async().query(Query.of("clicks").except("a"));
    CompletableFuture<?> write = client.recordAsync(Increment.of("clicks", "a"));

    loop.advance(Duration.ofSeconds(10));
    loop.advanceDuring(client::close);

    assertThatThrownBy(query::join).hasMessageContaining("before 0.10.0. Upgrade its servers");
    assertThatThrownBy(write::join).hasMessageContaining("before 0.10.0. Upgrade its servers");
    assertThat(cluster.rows()).isEmpty();
  }
}
