package org.tallyring.aggregator.route;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.fake.FakeCluster;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.ManualEventLoop;
import org.tallyring.aggregator.fake.MovableClock;
import org.tallyring.aggregator.fake.TcpShards;
import org.tallyring.aggregator.route.ShardCalls.Retry;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.CreateSnapshotResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.transport.call.DirectMethods;

final class ShardCallsTest {

  /** Shuts its server down on the first Record call, without responding. */
  private static final class CrashingCounterService
      extends CounterServiceGrpc.CounterServiceImplBase {

    private final CompletableFuture<Server> server = new CompletableFuture<>();

    @Override
    public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
      server.join().shutdownNow();
    }
  }

  @Test
  void reportsInDoubtWhenTheShardDiesDuringACall() throws IOException {
    CrashingCounterService counters = new CrashingCounterService();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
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
      await().until(() -> cluster.topology().addresses().size() == 2);
      counters.server.complete(server);

      assertThat(
              new ShardCalls(cluster, loop)
                  .toAny(
                      CounterServiceGrpc.getRecordMethod(),
                      RecordRequest.getDefaultInstance(),
                      TIMEOUT,
                      Retry.UNSAFE,
                      address))
          .failsWithin(TIMEOUT)
          .withThrowableThat()
          .havingRootCause()
          .satisfies(failure ->
              assertThat(Errors.reasonOf(failure)).isEqualTo(ErrorReason.ERROR_REASON_IN_DOUBT));
    } finally {
      server.shutdownNow();
    }
  }

  @Test
  void sendsNoWriteToAnotherClusterAtTheAddressOfAShard() throws IOException {
    CompletableFuture<RecordRequest> received = new CompletableFuture<>();
    CompletableFuture<Topology> reported = new CompletableFuture<>();
    Server other =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new TopologyServiceGrpc.TopologyServiceImplBase() {
                  @Override
                  public void getTopology(
                      GetTopologyRequest request, StreamObserver<GetTopologyResponse> call) {
                    call.onNext(
                        GetTopologyResponse.newBuilder().setTopology(reported.join()).build());
                    call.onCompleted();
                  }
                })
            .addService(
                new CounterServiceGrpc.CounterServiceImplBase() {
                  @Override
                  public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
                    received.complete(request);
                    call.onNext(RecordResponse.getDefaultInstance());
                    call.onCompleted();
                  }
                })
            .build()
            .start();
    String address = "127.0.0.1:" + other.getPort();
    FakeShards shards =
        new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2");
    try (TcpShards servers = new TcpShards(shards, "shard-1");
        EventLoop loop = NetworkLoop.start("shard-calls-test");
        SeededCluster cluster = new SeededCluster(servers.addresses(), new ShardChannels(), loop)) {
      shards.join("shard-2", address);
      await().until(() -> cluster.topology().addresses().size() == 2);
      reported.complete(cluster.topology().topology().toBuilder().setCluster("other").build());

      assertThatThrownBy(() ->
              CounterServiceGrpc.newBlockingStub(cluster.channel(address))
                  .record(RecordRequest.getDefaultInstance()))
          .hasMessage("UNAVAILABLE: the server belongs to another cluster");
      assertThat(received).isNotDone();
    } finally {
      other.shutdownNow();
    }
  }

  private static Server reportingStatus(String problem) throws IOException {
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .addService(
            new AdminServiceGrpc.AdminServiceImplBase() {
              @Override
              public void getStatus(
                  GetStatusRequest request, StreamObserver<GetStatusResponse> call) {
                call.onNext(
                    GetStatusResponse.newBuilder()
                        .addProblems(StatusProblem.newBuilder().setCode(problem))
                        .build());
                call.onCompleted();
              }
            })
        .build()
        .start();
  }

  @Test
  void prefersTheStatusOfAShardThatHasAQuorum() throws IOException {
    Server isolated = reportingStatus("NO_QUORUM");
    Server connected = reportingStatus("NODE_UNREACHABLE");
    FakeShards shards =
        new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2");
    try (TcpShards servers = new TcpShards(shards, "shard-1");
        EventLoop loop = NetworkLoop.start("shard-calls-test");
        SeededCluster cluster = new SeededCluster(servers.addresses(), new ShardChannels(), loop)) {
      shards.join("shard-2", "127.0.0.1:" + isolated.getPort());
      shards.join("shard-3", "127.0.0.1:" + connected.getPort());
      await().until(() -> cluster.topology().addresses().size() == 3);
      ShardCalls calls = new ShardCalls(cluster, loop);

      // Each call starts at another shard.
      for (int i = 0; i < 3; i++) {
        assertThat(StatusCall.read(calls, "main").getProblems(0).getCode())
            .isEqualTo("NODE_UNREACHABLE");
      }
      connected.shutdownNow();
      assertThat(StatusCall.read(calls, "main").getProblems(0).getCode()).isEqualTo("NO_QUORUM");
    } finally {
      isolated.shutdownNow();
      connected.shutdownNow();
    }
  }

  @Test
  void leavesAPausedShardWhenItDropsOutExceptForLongOperations() throws Exception {
    CountDownLatch recording = new CountDownLatch(1);
    CompletableFuture<StreamObserver<CreateSnapshotResponse>> creation = new CompletableFuture<>();
    Server paused =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new CounterServiceGrpc.CounterServiceImplBase() {
                  @Override
                  public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
                    recording.countDown();
                  }
                })
            .addService(
                new AdminServiceGrpc.AdminServiceImplBase() {
                  @Override
                  public void createSnapshot(
                      CreateSnapshotRequest request, StreamObserver<CreateSnapshotResponse> call) {
                    creation.complete(call);
                  }
                })
            .build()
            .start();
    String address = "127.0.0.1:" + paused.getPort();
    FakeShards shards =
        new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2");
    try (TcpShards servers = new TcpShards(shards, "shard-1");
        EventLoop loop = NetworkLoop.start("shard-calls-test");
        SeededCluster cluster = new SeededCluster(servers.addresses(), new ShardChannels(), loop)) {
      shards.join("shard-2", address);
      await().until(() -> cluster.topology().addresses().size() == 2);
      ShardCalls calls = new ShardCalls(cluster, loop);
      CompletableFuture<RecordResponse> record =
          calls.toAny(
              CounterServiceGrpc.getRecordMethod(),
              RecordRequest.getDefaultInstance(),
              TIMEOUT,
              Retry.SAFE,
              address);
      CompletableFuture<CreateSnapshotResponse> snapshot =
          calls.to(
              address,
              AdminServiceGrpc.getCreateSnapshotMethod(),
              CreateSnapshotRequest.getDefaultInstance(),
              TIMEOUT);
      recording.await();
      StreamObserver<CreateSnapshotResponse> response = creation.get();

      shards.leave("shard-2");

      assertThat(record).succeedsWithin(TIMEOUT);
      response.onNext(CreateSnapshotResponse.getDefaultInstance());
      response.onCompleted();
      assertThat(snapshot).succeedsWithin(TIMEOUT);
    } finally {
      paused.shutdownNow();
    }
  }

  @Test
  void prefersTheShardOfThisProcessWhileItHasASession() {
    ManualEventLoop loop = new ManualEventLoop();
    FakeShards shards =
        new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2");
    AtomicBoolean hasSession = new AtomicBoolean(true);
    CollectTopKResponse own = CollectTopKResponse.newBuilder().setShardId("own").build();
    try (FakeCluster cluster = new FakeCluster(shards, "shard-1", "shard-2")) {
      ShardCalls calls = new ShardCalls(cluster, loop);
      calls.addInProcessShard(
          requireNonNull(cluster.topology().addresses().get("shard-2")),
          new InProcessShard(
              DirectMethods.NONE.with(
                  RangeServiceGrpc.getCollectTopKMethod(),
                  (request, deadline, cancelled) -> CompletableFuture.completedFuture(own)),
              hasSession::get,
              loop,
              () -> loop));
      Supplier<CollectTopKResponse> call =
          () ->
              calls
                  .toAny(
                      RangeServiceGrpc.getCollectTopKMethod(),
                      CollectTopKRequest.getDefaultInstance(),
                      TIMEOUT,
                      Retry.SAFE)
                  .join();

      assertThat(List.of(call.get(), call.get())).containsOnly(own);
      hasSession.set(false);
      assertThat(List.of(call.get(), call.get())).containsOnlyOnce(own);
    }
  }

  @Test
  void leavesASilentShardWhenTheShardOfThisProcessFails() throws Exception {
    CountDownLatch recording = new CountDownLatch(1);
    Server cutOff =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new CounterServiceGrpc.CounterServiceImplBase() {
                  @Override
                  public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
                    recording.countDown();
                  }
                })
            .addService(
                new HealthGrpc.HealthImplBase() {
                  @Override
                  public void check(
                      HealthCheckRequest request, StreamObserver<HealthCheckResponse> call) {}
                })
            .build()
            .start();
    String address = "127.0.0.1:" + cutOff.getPort();
    String local = "127.0.0.1:1";
    FakeShards shards =
        new FakeShards(
            new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2", "shard-3");
    try (TcpShards servers = new TcpShards(shards, "shard-1");
        EventLoop loop = NetworkLoop.start("shard-calls-test");
        SeededCluster cluster = new SeededCluster(servers.addresses(), new ShardChannels(), loop)) {
      shards.join("shard-2", address);
      shards.join("shard-3", local);
      await().until(() -> cluster.topology().addresses().size() == 3);
      ShardCalls calls = new ShardCalls(cluster, loop);
      calls.addInProcessShard(
          local, new InProcessShard(DirectMethods.NONE, () -> true, loop, () -> Runnable::run));
      CompletableFuture<RecordResponse> record =
          calls.toAny(
              CounterServiceGrpc.getRecordMethod(),
              RecordRequest.getDefaultInstance(),
              TIMEOUT,
              Retry.SAFE,
              address);
      recording.await();

      shards.leave("shard-3");

      assertThat(record).succeedsWithin(TIMEOUT);
      await().until(() -> calls.isSilent(address));
    } finally {
      cutOff.shutdownNow();
    }
  }

  @Test
  void skipsAnUnreachableShardEvenForNonIdempotentCalls() throws IOException {
    FakeShards shards =
        new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "shard-1", "shard-2");
    try (TcpShards servers = new TcpShards(shards, "shard-1", "shard-2");
        EventLoop loop = NetworkLoop.start("shard-calls-test")) {
      servers.stop("shard-2");
      try (SeededCluster cluster =
          new SeededCluster(servers.addresses(), new ShardChannels(), loop)) {
        await().until(() -> cluster.topology().addresses().size() == 2);
        ShardCalls calls = new ShardCalls(cluster, loop);
        RecordRequest click =
            RecordRequest.newBuilder()
                .addIncrements(
                    Increment.newBuilder()
                        .setMetric("clicks")
                        .setKey(ByteString.copyFromUtf8("lamp")))
                .build();

        // With round-robin, two of these calls would start at the stopped shard.
        for (int call = 0; call < 4; call++) {
          assertThat(
                  calls.toAny(CounterServiceGrpc.getRecordMethod(), click, TIMEOUT, Retry.UNSAFE))
              .succeedsWithin(TIMEOUT);
        }
        assertThat(shards.recorded()).hasSize(4);

        // The fake shards do not implement snapshots, so UNIMPLEMENTED proves that one was reached.
        for (int call = 0; call < 2; call++) {
          assertThat(
                  calls.toAnyForLast(
                      AdminServiceGrpc.getCreateSnapshotMethod(),
                      CreateSnapshotRequest.getDefaultInstance()))
              .failsWithin(TIMEOUT)
              .withThrowableThat()
              .withMessageContaining("UNIMPLEMENTED");
        }

        // anyAddress() also avoids the stopped shard.
        String reachable = servers.addresses().get(0);
        assertThat(List.of(calls.anyAddress(), calls.anyAddress())).containsOnly(reachable);

        servers.stop("shard-1");
        // A call may still be sent until the client notices the closed connection.
        await()
            .untilAsserted(() ->
                assertThat(
                        calls.toAny(
                            CounterServiceGrpc.getRecordMethod(), click, TIMEOUT, Retry.UNSAFE))
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining(
                        "no shard can be reached; check that the shards are running"));
      }
    }
  }

  @Test
  void aFailoverThatThrowsEndsTheCall() {
    Error bug = new NoClassDefFoundError("a bug");

    CompletableFuture<String> result =
        Failover.inOrder(
            null,
            () -> List.of("a", "b"),
            Retry.SAFE,
            (address, resent) -> {
              if (address.equals("b")) {
                throw bug;
              }
              return CompletableFuture.failedFuture(Status.UNAVAILABLE.asRuntimeException());
            });

    assertThat(result.handle((response, failure) -> failure)).isCompletedWithValue(bug);
  }
}
