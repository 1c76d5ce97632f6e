package org.tallyring.aggregator.server;

import com.linecorp.armeria.server.ServerBuilder;
import io.grpc.BindableService;
import io.grpc.Grpc;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.tallyring.access.AuthorizationContext;
import org.tallyring.access.DeniedCallLog;
import org.tallyring.access.InFlightCalls;
import org.tallyring.access.UnsafeRetryInterceptor;
import org.tallyring.access.overload.AdmissionControl;
import org.tallyring.access.overload.AdmissionInterceptor;
import org.tallyring.access.overload.Entrance;
import org.tallyring.aggregator.cache.ScanCache;
import org.tallyring.aggregator.collect.ClusterScans;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.Collector;
import org.tallyring.aggregator.collect.CollectorMetrics;
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.InProcessShard;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.collect.OpenRankings;
import org.tallyring.aggregator.collect.RecordCalls;
import org.tallyring.aggregator.collect.SeededCluster;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.grpc.ForwardedCounterService;
import org.tallyring.aggregator.grpc.OpenStreams;
import org.tallyring.aggregator.grpc.QueryService;
import org.tallyring.aggregator.grpc.RequestTimeouts;
import org.tallyring.aggregator.grpc.TopKService;
import org.tallyring.aggregator.grpc.TopologyService;
import org.tallyring.aggregator.query.CollectedResponses;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryMetrics;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.aggregator.web.RestServices;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.call.DirectMethods;
import org.tallyring.proto.round.ReadRoundService;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;

/**
 * Wires together an aggregator's state and services. A server, usually {@link AggregatorServer},
 * exposes them and authenticates the callers. Thread-safe.
 */
public final class AggregatorServices implements AutoCloseable {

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
  private final Entrance entrance;
  private final CollectedResponses<Object, GetTopKResponse> topKResponses;
  private final CollectedResponses<Object, QueryResponse> queryResponses;

  private AggregatorServices(AggregatorConfig config, AdmissionControl control) {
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
    entrance =
        new Entrance(
            control,
            config.metrics(),
            "aggregator",
            name -> namespaces.resolve(name, ""),
            RequestTimeouts::current);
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
    topKResponses = new CollectedResponses<>(queries);
    queryResponses = new CollectedResponses<>(queries);
    admin =
        new ForwardedAdminService(
            cluster, calls, new DefinitionChanges(calls, namespaces), watches);
  }

  /** Starts discovery and collection. The configured host and port are not used. */
  public static AggregatorServices start(AggregatorConfig config, AdmissionControl control) {
    return new AggregatorServices(config, control);
  }

  /** Returns the gRPC services. */
  public List<BindableService> grpcServices() {
    var topK = new TopKService(queries, watches, topKResponses);
    var counter = new ForwardedCounterService(cluster, calls, writes);
    DirectMethods reads =
        DirectMethods.NONE
            .with(
                CounterServiceGrpc.getGetCountsMethod(),
                entrance.guard(
                    CounterServiceGrpc.getGetCountsMethod(),
                    requestLoops::ofRequest,
                    (request, deadline, cancelled) -> counter.counts(request)))
            .with(
                TopKServiceGrpc.getGetRankMethod(),
                entrance.guard(
                    TopKServiceGrpc.getGetRankMethod(),
                    requestLoops::ofRequest,
                    (request, deadline, cancelled) -> topK.rank(request)))
            .with(
                QueryServiceGrpc.getQueryMethod(),
                entrance.guard(
                    QueryServiceGrpc.getQueryMethod(),
                    requestLoops::ofRequest,
                    (request, deadline, cancelled) -> queries.run(request, Function.identity())));
    return List.of(
        new QueryService(queries, watches, queryResponses),
        topK,
        () -> ServerInterceptors.intercept(counter, new UnsafeRetryInterceptor()),
        new ReadRoundService(reads, AuthorizationContext::requireCarried, requestLoops::current),
        admin,
        new TopologyService(cluster));
  }

  /** Returns the interceptor that admits the calls of {@link #grpcServices}. */
  ServerInterceptor admission() {
    return new AdmissionInterceptor(
        entrance,
        requestLoops::ofRequest,
        // Such a response costs less than a rejection. Hashing a large write would not.
        request ->
            request instanceof GetTopKRequest
                ? topKResponses.has(request)
                : request instanceof QueryRequest && queryResponses.has(request));
  }

  Entrance entrance() {
    return entrance;
  }

  void addRest(
      ServerBuilder server, InFlightCalls inFlight, OpenStreams streams, DeniedCallLog denials) {
    RestServices.addTo(
        server,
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
        config.origins(),
        config.security().authenticator(),
        inFlight,
        entrance,
        streams,
        denials);
  }

  /** Retries discovery immediately. Call it when a seed shard has just started. */
  public void retryDiscovery() {
    cluster.lookNow();
  }

  void addInProcessShard(String address, DirectMethods methods) {
    calls.addInProcessShard(address, new InProcessShard(methods, loop, requestLoops::current));
  }

  void rejectWritesWhile(BooleanSupplier isolated) {
    writes.rejectWhile(isolated);
  }

  /** Completes when the topology is known and a collection has covered every range. */
  public CompletableFuture<Void> complete() {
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
