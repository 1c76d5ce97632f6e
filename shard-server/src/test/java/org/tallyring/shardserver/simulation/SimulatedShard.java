package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.controller.Drains;
import org.tallyring.shardserver.grpc.AggregatorCalls;
import org.tallyring.shardserver.shard.MemberSettings;
import org.tallyring.shardserver.shard.Shard;

/** One incarnation of a production {@link Shard}, from its start until its process exits. */
final class SimulatedShard {
  private static final Duration DRAIN_TIMEOUT = ofSeconds(30);
  private static final Duration RELEASE_TIMEOUT = ofSeconds(10);

  final String id;
  final String zone;
  final SimulatedProcess process;
  final SimulatedCoordination coordination;
  final Shard shard;
  final Function<CollectTopKRequest, CompletableFuture<CollectTopKResponse>> rankings;
  private final Port port;
  private final SimulatedThread main;
  private final CompletableFuture<Void> exited = new CompletableFuture<>();
  private boolean stopping;

  SimulatedShard(SimulatedCluster cluster, MemberSettings settings) {
    id = settings.shardId();
    zone = settings.zone();
    process = new SimulatedProcess(cluster.timeline, id);
    port = new Port(process);
    main = process.newThread();
    coordination = cluster.zooKeeper.connect(process);
    shard =
        new Shard(
            settings,
            coordination,
            new SimulatedJournals(
                cluster.journals, cluster.bookies, coordination.ranges(), process),
            new SimulatedPeers(cluster, process),
            process,
            new CompositeMeterRegistry(new MockClock()));
    rankings = AggregatorCalls.rankings(id, shard.ranges(), coordination, process.clock());
    Member details = Member.newBuilder().setAddress(id).build();
    shard.start(() -> details);
  }

  <T> CompletableFuture<T> call(
      SimulatedThread caller, Function<Shard, CompletableFuture<T>> handler) {
    return port.call(caller, () -> handler.apply(shard));
  }

  boolean isStopping() {
    return stopping;
  }

  /** Ends the process. Its machine refuses connections. */
  void kill() {
    port.close();
    powerOff();
  }

  /** Ends the process. Its machine does not respond. */
  void powerOff() {
    process.timeline.trace.note("%s exits", id);
    process.exit();
    exited.complete(null);
  }

  /** Drains and stops the shard, as SIGTERM does. Completes when the process has exited. */
  CompletableFuture<Void> terminate() {
    stopping = true;
    var _ =
        completedFuture(true)
            .thenComposeAsync(signal -> atMost(DRAIN_TIMEOUT, drain()), main)
            .thenComposeAsync(drained -> atMost(RELEASE_TIMEOUT, shard.release()), main)
            .thenRunAsync(shard::leave, main)
            .whenComplete((left, failure) -> {
              if (failure == null) {
                coordination.close();
              }
              kill();
            });
    return exited;
  }

  private CompletableFuture<Void> drain() {
    CompletableFuture<Void> drained = new CompletableFuture<>();
    coordination.listen(view -> {
      if (view.rangesOwnedOrAssigned(id) == 0 || view.otherEligibleShards(id).isEmpty()) {
        drained.complete(null);
      }
    });
    return new Drains(coordination).add(id).thenCompose(requested -> drained);
  }

  private CompletableFuture<Boolean> atMost(Duration timeout, CompletableFuture<?> step) {
    CompletableFuture<Boolean> ended = step.handle((done, failure) -> true);
    process.timeline.after(timeout, () -> ended.complete(false));
    return ended;
  }
}
