package org.tallyring.shardserver.simulation;

import io.grpc.Channel;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.Collector;
import org.tallyring.aggregator.collect.CollectorMetrics;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.InProcessShard;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.shardserver.grpc.AggregatorCalls;
import org.tallyring.transport.call.DirectMethods;

/** The aggregator's production ranking collection, in a simulated process. */
final class SimulatedAggregator implements Cluster, EventLoop {
  static final String POLLS = "ranking polls";

  final SimulatedProcess process;
  final OpenRankings rankings;
  private final SimulatedCluster cluster;
  private final SimulatedThread thread;
  private final ShardCalls calls = new ShardCalls(this, this);
  private final List<Consumer<TopologySnapshot>> listeners = new ArrayList<>();
  private Consumer<CollectTopKResponse> inspector = response -> {};
  private TopologySnapshot topology = TopologySnapshot.UNKNOWN;

  SimulatedAggregator(SimulatedCluster cluster) {
    this.cluster = cluster;
    process = new SimulatedProcess(cluster.timeline, "aggregator");
    thread = process.newThread();
    CollectedRankings collected = new CollectedRankings(process::nanos);
    rankings = new OpenRankings(collected);
    Collector collector =
        new Collector(
            this,
            calls,
            collected,
            rankings,
            new CollectorMetrics(new CompositeMeterRegistry(), collected, process.clock()),
            this);
    collector.start();
  }

  /** Shows each response of a shard, including those that the aggregator discards. */
  void inspectResponses(Consumer<CollectTopKResponse> inspector) {
    this.inspector = inspector;
  }

  /** Routes the polls of a shard over the simulated network. */
  void connectTo(String id) {
    DirectMethods methods =
        DirectMethods.NONE.with(
            RangeServiceGrpc.getCollectTopKMethod(),
            (request, deadline, cancelled) -> {
              cluster.timeline.trace.count(POLLS);
              SimulatedShard polled = cluster.shard(id);
              return polled.call(
                  thread,
                  shard ->
                      polled
                          .rankings
                          .apply(request)
                          .thenApply(response -> {
                            inspector.accept(response);
                            return response;
                          }));
            });
    calls.addInProcessShard(id, new InProcessShard(methods, () -> true, this, () -> this));
  }

  /** The topology comes straight from ZooKeeper, instead of through a shard. */
  @Override
  public Watch watch(Consumer<TopologySnapshot> listener) {
    listeners.add(listener);
    if (listeners.size() > 1) {
      return () -> listeners.remove(listener);
    }
    SimulatedCoordination coordination = cluster.zooKeeper.connect(process);
    coordination.listen(view -> {
      TopologySnapshot next = TopologySnapshot.of(AggregatorCalls.topology(view));
      if (!next.equals(topology)) {
        topology = next;
        listeners.forEach(each -> each.accept(next));
      }
    });
    return coordination::close;
  }

  @Override
  public TopologySnapshot topology() {
    return topology;
  }

  @Override
  public Channel channel(String address) {
    throw new AssertionError("no route to " + address);
  }

  @Override
  public void doubt() {}

  @Override
  public void execute(Runnable task) {
    thread.execute(task);
  }

  @Override
  public void schedule(Runnable task, Duration delay) {
    var _ = thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public long nanoTime() {
    return process.nanos();
  }

  @Override
  public void close() {
    process.exit();
  }
}
