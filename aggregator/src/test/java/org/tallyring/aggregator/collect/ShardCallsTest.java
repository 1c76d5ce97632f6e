package org.tallyring.aggregator.collect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.collect.ShardCalls.Repeat;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.MovableClock;
import org.tallyring.aggregator.fake.TcpShards;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;

final class ShardCallsTest {

  private static final Duration LIMIT = Duration.ofSeconds(20);

  /** Takes increments, and dies of the first. */
  private static final class Mortal extends CounterServiceGrpc.CounterServiceImplBase {

    private final CompletableFuture<Server> server = new CompletableFuture<>();

    @Override
    public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
      server.join().shutdownNow();
    }
  }

  @Test
  void aShardThatDiesOfACallLeavesItInDoubt() throws IOException {
    Mortal counters = new Mortal();
    Server server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(counters)
            .build()
            .start();
    String address = "127.0.0.1:" + server.getPort();
    FakeShards shards =
        new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2");
    try (TcpShards servers = new TcpShards(shards, "shard-1");
        EventLoop loop = NetworkLoop.start("shard-calls-test");
        SeededCluster cluster = new SeededCluster(servers.addresses(), new ShardChannels(), loop)) {
      shards.join("shard-2", address);
      await().atMost(LIMIT).until(() -> cluster.picture().addresses().size() == 2);
      counters.server.complete(server);

      assertThat(
              new ShardCalls(cluster)
                  .toAny(
                      CounterServiceGrpc.getRecordMethod(),
                      RecordRequest.getDefaultInstance(),
                      LIMIT,
                      Repeat.UNSAFE,
                      address))
          .failsWithin(LIMIT)
          .withThrowableThat()
          .havingRootCause()
          .satisfies(
              failure ->
                  assertThat(Errors.reasonOf(failure))
                      .isEqualTo(ErrorReason.ERROR_REASON_IN_DOUBT));
    } finally {
      server.shutdownNow();
    }
  }

  @Test
  void aShardThatIsNotThereIsPassedOverEvenByWhatMayBeSentOnlyOnce() throws IOException {
    FakeShards shards =
        new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2");
    try (TcpShards servers = new TcpShards(shards, "shard-1", "shard-2");
        EventLoop loop = NetworkLoop.start("shard-calls-test")) {
      servers.stop("shard-2");
      try (SeededCluster cluster =
          new SeededCluster(servers.addresses(), new ShardChannels(), loop)) {
        await().atMost(LIMIT).until(() -> cluster.picture().addresses().size() == 2);
        ShardCalls calls = new ShardCalls(cluster);
        RecordRequest click =
            RecordRequest.newBuilder()
                .addIncrements(Increment.newBuilder().setMetric("clicks"))
                .build();

        // They take turns, so that two of these begin with the one that is away.
        for (int call = 0; call < 4; call++) {
          assertThat(calls.toAny(CounterServiceGrpc.getRecordMethod(), click, LIMIT, Repeat.UNSAFE))
              .succeedsWithin(LIMIT);
        }
        assertThat(shards.recorded()).hasSize(4);

        // These shards make no snapshots, and one has to be there to say so.
        for (int call = 0; call < 2; call++) {
          assertThat(
                  calls.toAnyForLast(
                      AdminServiceGrpc.getCreateSnapshotMethod(),
                      CreateSnapshotRequest.getDefaultInstance()))
              .failsWithin(LIMIT)
              .withThrowableThat()
              .withMessageContaining("UNIMPLEMENTED");
        }

        // Whoever makes a call of his own is not sent there either.
        String there = servers.addresses().get(0);
        assertThat(List.of(calls.anyAddress(), calls.anyAddress())).containsOnly(there);

        servers.stop("shard-1");
        // Until its end has arrived here, a call may still leave.
        await()
            .atMost(LIMIT)
            .untilAsserted(
                () ->
                    assertThat(
                            calls.toAny(
                                CounterServiceGrpc.getRecordMethod(), click, LIMIT, Repeat.UNSAFE))
                        .failsWithin(LIMIT)
                        .withThrowableThat()
                        .withMessageContaining(
                            "no shard can be reached; check that the shards are running"));
      }
    }
  }
}
