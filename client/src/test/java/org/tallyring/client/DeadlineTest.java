package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.fake.Fault;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.testkit.Seed;

/**
 * Tests an increment whose response is lost. The clock is manual, because the deadline must not
 * pass before the increment is sent.
 */
final class DeadlineTest {

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster cluster = new FakeCluster(1, 1, loop).start();
  private final TallyringClient client =
      TallyringClient.builder()
          .servers(cluster.address(0))
          .deadline(Duration.ofMillis(200))
          .build(cluster.channels(), loop, new Random(Seed.get()));

  DeadlineTest() {
    cluster.faults(request -> Fault.ANSWER_LOST);
  }

  @AfterEach
  void close() {
    loop.advanceDuring(client::close);
    cluster.close();
  }

  @Test
  void closeReportsAFailureAtTheDeadline() {
    CompletableFuture<RecordResult> unanswered = client.recordAsync(Increment.of("clicks", "a"));

    loop.advanceDuring(client::close);

    assertThatThrownBy(() -> unanswered.getNow(RecordResult.APPLIED))
        .cause()
        .isInstanceOfSatisfying(
            TallyringException.class, failure -> assertThat(failure.isInDoubt()).isTrue());
  }

  @Test
  void metersCountTheIncrementAsInDoubt() {
    MeterRegistry registry = new SimpleMeterRegistry();
    new TallyringMetrics(client).bindTo(registry);
    client.record("clicks", "a");

    loop.advanceDuring(client::flush);

    assertThat(registry.get("tallyring.client.in.doubt.increments").functionCounter().count())
        .isEqualTo(1);
    assertThat(registry.get("tallyring.client.waiting.increments").gauge().value()).isZero();
  }
}
