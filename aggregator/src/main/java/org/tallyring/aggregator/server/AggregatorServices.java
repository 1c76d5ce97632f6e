package org.tallyring.aggregator.server;

import io.grpc.Grpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.tallyring.aggregator.cache.ScanCache;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.Collector;
import org.tallyring.aggregator.collect.CollectorMetrics;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.grpc.ForwardedCounterService;
import org.tallyring.aggregator.grpc.QueryService;
import org.tallyring.aggregator.grpc.TopKService;
import org.tallyring.aggregator.grpc.TopologyService;
import org.tallyring.aggregator.port.RequestLoops;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryMetrics;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.aggregator.route.InProcessShard;
import org.tallyring.aggregator.route.RecordCalls;
import org.tallyring.aggregator.route.SeededCluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.web.ProcessHealth;
import org.tallyring.aggregator.web.RestServices;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.rpc.call.CarriedReads;
import org.tallyring.rpc.call.MethodTable;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.transport.call.DirectMethods;
import org.tallyring.transport.call.LocalShard;
import org.tallyring.transport.round.ReadRoundService;

/** Wires together an aggregator's state and services. Thread-safe. */
final class AggregatorServices implements AutoCloseable {

  /**
   * An idle timeout this long disables gRPC's idle mode. An in-process shard may get no calls for a
   * long time, and may then be at its connection limit.
   */
  private static final long NEVER_IDLE_DAYS = 30;

  private final AggregatorConfig config;
  private final EventLoop loop;
  private final RequestLoops requestLoops;
  private final SeededCluster cluster;
  private final ShardCalls calls;
  private final RecordCalls writes;
  private final CollectedRankings collected;
  private final NamespaceCache namespaces;
  private final Collector collector;
  private final ForwardedAdminService admin;
  private final Queries queries;
  private final QueryWatches watches;
  private final CallAdmitter admitter;

  /** Starts discovery and collection. */
  AggregatorServices(AggregatorConfig config, AdmissionControl control) {
    loop = NetworkLoop.start("tallyring-aggregator");
    this.config = config;
    requestLoops = new RequestLoops(loop);
    cluster =
        new SeededCluster(
            config.seeds(),
            new ShardChannels(address ->
                Grpc.newChannelBuilder(address, config.security().peers().forChannel())
                    .idleTimeout(NEVER_IDLE_DAYS, TimeUnit.DAYS)
                    .intercept(new CallerPropagation())),
            loop);
    calls = new ShardCalls(cluster, requestLoops);
    writes = new RecordCalls(cluster, calls);
    collected = new CollectedRankings(System::nanoTime);
    OpenRankings rankings = new OpenRankings(collected);
    namespaces = new NamespaceCache(calls, loop);
    collector =
        new Collector(
            cluster,
            calls,
            collected,
            rankings,
            new CollectorMetrics(config.metrics(), collected, config.clock()),
            loop);
    admitter =
        new CallAdmitter(
            control, config.metrics(), "aggregator", name -> namespaces.resolve(name, ""));
    namespaces.start();
    collector.start();

    queries =
        new Queries(
            config.clock(),
            namespaces,
            collector,
            collected,
            rankings,
            calls,
            new ClusterScans(cluster, calls, loop),
            new ScanCache(System::nanoTime, config.metrics()),
            new QueryMetrics(config.metrics()),
            requestLoops);
    watches = new QueryWatches(queries, loop);
    admin = new ForwardedAdminService(cluster, calls, namespaces, watches);
  }

  MethodTable methods() {
    var topK = new TopKService(queries, watches);
    var counter = new ForwardedCounterService(cluster, calls, writes);
    DirectMethods reads =
        DirectMethods.NONE
            .with(
                CounterServiceGrpc.getGetCountsMethod(),
                CarriedReads.admitted(CounterServiceGrpc.getGetCountsMethod(), counter::counts))
            .with(
                TopKServiceGrpc.getGetRankMethod(),
                CarriedReads.admitted(TopKServiceGrpc.getGetRankMethod(), topK::rank))
            .with(
                QueryServiceGrpc.getQueryMethod(),
                CarriedReads.admitted(
                    QueryServiceGrpc.getQueryMethod(),
                    (call, request) -> queries.run(request, Function.identity())));
    MethodTable table =
        new MethodTable(request -> true)
            .add(
                new ReadRoundService(reads, CarriedReads::authorize, requestLoops::current)
                    .bindService())
            .add(new TopologyService(cluster).bindService());
    new QueryService(queries, watches).addTo(table);
    topK.addTo(table);
    counter.addTo(table);
    admin.addTo(table);
    return table;
  }

  Routes routes(ProcessHealth health) {
    return RestServices.routes(
        queries,
        watches,
        namespaces,
        admin,
        calls,
        writes,
        cluster,
        collected,
        config.metrics(),
        config.clock(),
        health);
  }

  CallAdmitter admitter() {
    return admitter;
  }

  /** Retries discovery immediately. Call it when a seed shard has just started. */
  void retryDiscovery() {
    cluster.retryDiscovery();
  }

  void addInProcessShard(String address, LocalShard shard) {
    calls.addInProcessShard(
        address,
        new InProcessShard(shard.directMethods(), shard::hasSession, loop, this::continuations));
    cluster.watchInProcess(address, shard);
  }

  /** A cold call has no event loop, and its merges must not delay the collector's. */
  private Executor continuations() {
    return Thread.currentThread().isVirtual() ? Blocking.THREADS : requestLoops.current();
  }

  void rejectWritesWhile(BooleanSupplier isolated) {
    writes.rejectWhile(isolated);
  }

  /** Completes when the topology is known and a collection has covered every range. */
  CompletableFuture<Void> complete() {
    return collector.complete();
  }

  /** Schedules a task on the shared event loop. The task must not block. */
  void schedule(Runnable task, Duration delay) {
    loop.schedule(task, delay);
  }

  /** Stops collection and closes the channels to the shards. Later requests are not served. */
  @Override
  public void close() {
    collector.close();
    namespaces.close();
    cluster.close();
    loop.close();
  }
}
