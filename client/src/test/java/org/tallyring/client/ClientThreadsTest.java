package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.WindowLevel;

/** Tests a client whose real threads fail or block. */
final class ClientThreadsTest {

  private final EventLoop clusterLoop = NetworkLoop.start("fake-cluster");
  private final FakeCluster cluster = new FakeCluster(2, 1, clusterLoop).start();
  private final NetworkLoop loop = NetworkLoop.start("tallyring-client");
  private final Queue<String> reported = new ConcurrentLinkedQueue<>();

  @AfterEach
  void close() {
    cluster.close();
    clusterLoop.close();
  }

  private TallyringClient connect(Duration deadline, Consumer<RecordFailure> onFailure) {
    return TallyringClient.builder()
        .servers(cluster.address(0))
        .namespace("shop")
        .deadline(deadline)
        .onFailure(onFailure)
        .build(cluster.channels(), loop, new Random(Seed.get()));
  }

  private void collect(RecordFailure failure) {
    reported.add(failure.increment().key() + " " + failure.cause().reason());
  }

  @Test
  void waitingCallsEndWhenTheThreadDies() throws ReflectiveOperationException {
    try (TallyringClient client = connect(Duration.ofHours(1), this::collect)) {
      SourceRecorder source = client.source("log");
      cluster.blackHole(0);
      client.record("clicks", "before");
      source.record("0", 0, Increment.of("clicks", "row"));
      CompletableFuture<Counts> read =
          client.async().count("clicks", List.of("a"), WindowSelection.allTime());

      endThreadOfNetty();

      assertThatThrownBy(read::join).hasMessageContaining("has died");
      assertThatThrownBy(source::flush).hasMessageContaining("has died");
      client.record("clicks", "after");
      client.flush();
      assertThat(reported)
          .containsExactlyInAnyOrder(
              "before ERROR_REASON_INTERNAL",
              "row ERROR_REASON_INTERNAL",
              "after ERROR_REASON_INTERNAL");
      Decision decision = client.decide("clicks", "a", Quota.per(1, WindowLevel.DAY).failOpen());
      assertThat(decision.failure().map(TallyringException::reason))
          .contains(ErrorReason.ERROR_REASON_INTERNAL);
      assertThat(client.health().reason()).contains("has died");
    }
  }

  /** Ends the thread without closing the loop, as Netty does after an error in its own code. */
  private void endThreadOfNetty() throws ReflectiveOperationException {
    for (Field field : NetworkLoop.class.getDeclaredFields()) {
      field.setAccessible(true);
      if (field.get(loop) instanceof EventLoopGroup group) {
        var _ = group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      }
    }
  }

  @Test
  void deadlinesHoldWhileTheThreadIsBlocked() {
    CompletableFuture<Void> unblocked = new CompletableFuture<>();
    loop.execute(unblocked::join);
    try (TallyringClient client = connect(Duration.ofMillis(50), this::collect)) {
      try {
        assertThatThrownBy(() -> client.count("clicks", "a"))
            .hasMessageContainingAll("deadline", cluster.address(0));
        assertThatThrownBy(client.async().query(Query.of("clicks"))::join)
            .hasMessageContaining("deadline");
        Quota quota = Quota.per(1, WindowLevel.DAY).timeout(Duration.ofMillis(50));
        assertThat(client.decideAsync("clicks", "a", quota).join().allowed()).isFalse();
        assertThat(client.health(Duration.ofMillis(50)).state())
            .isEqualTo(ClusterHealth.State.DOWN);
      } finally {
        unblocked.complete(null);
      }
    }
  }

  @Test
  @Tag(Tier.EXTENDED)
  void closeEndsWhileTheThreadIsBlockedAndTheOutcomesFollow() {
    CompletableFuture<Void> unblocked = new CompletableFuture<>();
    loop.execute(unblocked::join);
    TallyringClient client = connect(Duration.ofMillis(50), this::collect);
    CompletableFuture<RecordResult> outcome = client.recordAsync(Increment.of("clicks", "a"));
    try {
      assertThatThrownBy(client::close).hasMessageStartingWith("1 increments have no outcome");
    } finally {
      unblocked.complete(null);
    }

    assertThat(outcome.handle((result, failure) -> "ended"))
        .succeedsWithin(Duration.ofMinutes(1))
        .isEqualTo("ended");
    client.close();
  }

  /** Kotlin and Lombok throw checked exceptions from any method. */
  @Test
  void aCheckedExceptionFromTheListenerLosesNoOtherFailure() {
    Consumer<RecordFailure> listener =
        failure -> {
          reported.add(failure.increment().key());
          throwUnchecked(new IOException("thrown by the test"));
        };
    try (TallyringClient client = connect(Duration.ofMinutes(1), listener)) {
      client.recordAsync(Increment.of("clicks", "connect")).join();
      for (int i = 0; i < 100; i++) {
        client.record("unknown", "a");
      }
      client.flush();

      assertThat(reported).hasSize(100);
    }
  }

  @SuppressWarnings("unchecked")
  private static <T extends Throwable> void throwUnchecked(Throwable thrown) throws T {
    throw (T) thrown;
  }
}
