package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.testkit.Seed;

/** Tests a client whose cluster is down, while another one has the addresses of its shards. */
final class OtherClusterTest {

  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster own = new FakeCluster(4, 3, loop).start();
  private final FakeCluster other = new FakeCluster(4, 2, loop);
  private final TallyringClient client =
      TallyringClient.builder()
          .servers(own.address(0))
          .namespace("shop")
          .deadline(DEADLINE)
          .build(own.channels(), loop, new Random(Seed.get()));

  @BeforeEach
  void connectToEveryShard() {
    loop.runAll();
    for (String key : List.of("a", "b", "c", "d", "e", "f", "g", "h")) {
      await(() -> client.count("clicks", key));
    }
    own.close();
  }

  @AfterEach
  void close() {
    loop.advanceDuring(client::close);
    own.close();
    other.close();
  }

  @Test
  void aWriteWaitsForItsOwnCluster() {
    other.takeOver(own, 1).start();
    CompletableFuture<RecordResult> desk = client.recordAsync(Increment.of("clicks", "desk"));
    loop.advance(DEADLINE.dividedBy(2));
    assertThat(other.rows()).isEmpty();

    other.close();
    own.start();

    assertThat(await(desk::join)).isEqualTo(RecordResult.APPLIED);
    assertThat(own.rows()).extracting(FakeLedger.Row::key).containsExactly("desk");
  }

  @Test
  void aReadNeverReachesTheOtherCluster() {
    other.takeOver(own, 1).start();
    CompletableFuture<Counts> read =
        client.async().count("clicks", List.of("a"), WindowSelection.allTime());
    loop.advance(DEADLINE);

    assertThat(other.takeReceivers()).isEmpty();
    assertThat(read.handle((counts, failure) -> failure).join())
        .isInstanceOfSatisfying(
            TallyringException.class,
            failure -> assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE));
  }

  @Test
  void healthIsDown() {
    other.takeOver(own, 1).start();

    assertThat(await(() -> client.health(DEADLINE)).state()).isEqualTo(ClusterHealth.State.DOWN);
  }

  @Test
  void aConfiguredServerLeadsToItsNewCluster() {
    other.takeOver(own, 0).start();

    await(() -> client.recordAsync(Increment.of("clicks", "desk")).join());

    assertThat(other.rows()).extracting(FakeLedger.Row::key).containsExactly("desk");
    assertThat(await(() -> client.count("clicks", "desk"))).isEqualTo(1);
  }

  private <T> T await(Supplier<T> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    loop.advanceDuring(() -> result.complete(call.get()));
    return result.join();
  }
}
