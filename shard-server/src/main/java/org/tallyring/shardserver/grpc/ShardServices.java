package org.tallyring.shardserver.grpc;

import io.grpc.ServerBuilder;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.call.AuditLog;
import org.tallyring.rpc.call.CarriedReads;
import org.tallyring.rpc.call.Gate;
import org.tallyring.rpc.call.GrpcJavaCodec;
import org.tallyring.rpc.call.MethodTable;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.InFlightCalls;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.event.EventWatches;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.namespace.QuotaPoller;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.ranking.RangeRankings;
import org.tallyring.shardserver.read.CountsReader;
import org.tallyring.shardserver.read.SeriesReader;
import org.tallyring.shardserver.rule.RuleMonitor;
import org.tallyring.shardserver.snapshot.AbandonedSnapshots;
import org.tallyring.shardserver.snapshot.NamedSnapshots;
import org.tallyring.shardserver.view.RangeScans;
import org.tallyring.shardserver.write.BatchRouter;
import org.tallyring.shardserver.write.RowRecorder;
import org.tallyring.shardserver.write.WriteQueue;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.transport.call.DeadlineQueue;
import org.tallyring.transport.call.DirectMethods;
import org.tallyring.transport.call.LocalShard;
import org.tallyring.transport.round.ReadRoundService;
import org.tallyring.transport.round.Scheduler;
import org.tallyring.transport.round.SmallReads;

/** Wires together a shard's gRPC services, independently of the transport. */
public final class ShardServices implements LocalShard, AutoCloseable {

  private final HealthStatusManager health = new HealthStatusManager();
  private final String shardId;
  private final ShardRouting routing;
  private final DirectMethods directMethods;
  private final TopologyEndpoint topology;
  private final RangeEndpoint rangeEndpoint;
  private final RangeScans scans;
  private final RuleMonitor rules;
  private final EventWatches events;

  private final OwnerCalls owners;
  private final AbandonedSnapshots abandonedSnapshots;
  private final MethodTable methods = new MethodTable(ShardServices::queues);

  /** The services that report the shard's health. */
  private final List<String> serviceNames;

  final AdmissionControl admission;
  private final GrpcJavaCodec codec;

  /**
   * Creates the services.
   *
   * @param executor runs calls that would stall the transport
   * @param security authenticates and audits callers
   * @param calls counts and limits in-flight calls
   * @param admitter admits the calls that arrive over gRPC
   */
  public ShardServices(
      String cluster,
      ShardRouting routing,
      ClusterAdmin clusterAdmin,
      SnapshotArchive archive,
      Executor executor,
      ServerSecurity security,
      InFlightCalls calls,
      CallAdmitter admitter) {
    shardId = routing.shard.id();
    this.routing = routing;
    admission = admitter.control();
    BatchRouter router = routing.router;
    RangeTable table = routing.shard.table();
    ShardRanges ranges = routing.ranges;
    ClusterWatch watch = routing.watch;
    NamespaceDirectory namespaces = routing.namespaces;
    ShardClock clock = routing.clock();

    codec = new GrpcJavaCodec(new Gate(security, calls, admitter, clock), executor);

    CountsReader counts = new CountsReader(routing.fanOut, namespaces, clock);
    SeriesReader series = new SeriesReader(routing.fanOut, namespaces, clock);

    topology = new TopologyEndpoint(cluster, routing.coordination, executor);
    events =
        new EventWatches(
            cluster,
            watch,
            namespaces,
            routing.peers::rangeStreams,
            routing.scheduler,
            ranges.quotas());

    NamedSnapshots snapshots =
        new NamedSnapshots(routing.coordination.snapshots(), archive, shardId, watch);
    abandonedSnapshots = new AbandonedSnapshots(snapshots, shardId, watch);
    abandonedSnapshots.start();

    scans = new RangeScans(shardId, table, ranges, clock, admission::scansAreBehind);
    var scanEndpoint = new ScanEndpoint(scans, namespaces);
    rules =
        new RuleMonitor(
            routing.shard,
            ranges,
            watch,
            request -> routing.fanOut.scan(request, here -> scanEndpoint.run(here, () -> false)),
            routing.scheduler);
    rangeEndpoint =
        new RangeEndpoint(
            ranges,
            counts,
            series,
            new RangeRankings(shardId, ranges, () -> watch.view().namespaces(), clock),
            scans,
            router,
            namespaces,
            clock,
            routing.coordination::isResponsive,
            routing.scheduler);
    AuditLog audit =
        security.audit() == null
            ? null
            : new AuditLog(
                name -> Optional.ofNullable(watch.view().namespaces().get(name)),
                clock,
                security.audit());
    var cold = new ColdMethods(routing, audit);
    owners = new OwnerCalls(watch, routing.peers);
    new NamespaceAdmin(cold, routing, owners).addRows(rules);
    SnapshotAdmin.addTo(cold, routing, snapshots, owners);
    clusterAdmin.addTo(cold, routing);

    String clusterId = watch.view().config().getId();
    Scheduler roundWriter = CallThreads.direct(routing.scheduler);
    var timeouts = new DeadlineQueue(roundWriter::schedule, System::nanoTime);
    RowRecorder rows =
        new RowRecorder(
            clusterId,
            table,
            router,
            counts,
            routing.shard.meters(),
            namespaces,
            clock,
            routing.scheduler,
            timeouts,
            admission::rangesAreBehind);
    var writes = new WriteQueue(rows::record, calls.limit(), executor, timeouts);
    var counter = new CounterEndpoint(writes, router, counts, series, executor);
    DirectMethods reads =
        DirectMethods.NONE
            .with(CounterServiceGrpc.getGetCountsMethod(), DirectCalls.lookup(counter::counts))
            .with(CounterServiceGrpc.getGetSeriesMethod(), DirectCalls.lookup(series::series))
            .with(
                ScanServiceGrpc.getScanMethod(),
                DirectCalls.internal(
                    (request, deadline, cancelled) -> scanEndpoint.run(request, cancelled)));
    directMethods =
        reads
            .with(cold.directMethods())
            .with(CounterServiceGrpc.getRecordMethod(), DirectCalls.write(writes))
            .with(
                RangeServiceGrpc.getCollectTopKMethod(),
                DirectCalls.internal(
                    (request, deadline, cancelled) -> rangeEndpoint.collectTopK(request)));
    Stream.of(
            new CounterBinding(counter),
            new ReadRoundService(reads, CarriedReads::authorize, () -> roundWriter),
            rangeEndpoint,
            scanEndpoint,
            topology)
        .forEach(service -> methods.add(service.bindService()));
    methods.declare(AdminServiceGrpc.getServiceDescriptor());
    methods.addStream(
        AdminServiceGrpc.getWatchEventsMethod(),
        ServerCalls.asyncServerStreamingCall((request, call) ->
            events.begin(request, (ServerCallStreamObserver<WatchEventsResponse>) call)));
    cold.addTo(methods);
    serviceNames = methods.services().stream().map(ServiceDescriptor::getName).toList();
    methods
        .add(health.getHealthService().bindService())
        .add(ProtoReflectionServiceV1.newInstance().bindService());
    new QuotaPoller(shardId, watch, ranges.quotas(), routing.peers).start(routing.scheduler);
    rules.start();
    health.setStatus(PeerChannels.healthName(shardId), ServingStatus.SERVING);
    healthy(false);
  }

  /** Registers the shards of this process, including this one. */
  public void setColocated(List<ShardServices> neighbours) {
    routing.router.setColocated(neighbours.stream().map(each -> each.routing.router).toList());
    routing.fanOut.setColocated(
        neighbours.stream()
            .collect(Collectors.toMap(each -> each.shardId, each -> each.routing.ranges)));
    topology.setColocated(neighbours.stream().map(each -> each.shardId).toList());
  }

  @Override
  public DirectMethods directMethods() {
    return directMethods;
  }

  @Override
  public boolean hasSession() {
    return routing.coordination.sessionState() == SessionState.CONNECTED;
  }

  @Override
  public Runnable watchTopology(StreamObserver<WatchTopologyResponse> watcher) {
    return topology.watchInProcess(watcher);
  }

  /** Adds all services to a server builder, behind the gate. */
  <B extends ServerBuilder<B>> B addTo(B builder) {
    codec.addTo(builder, methods);
    return builder;
  }

  /**
   * Admin calls pass through up to three servers, and only the aggregator admits them. It has also
   * admitted a small count, which costs as little as a rejection.
   */
  private static boolean queues(Object request) {
    return request instanceof RecordRequest
        || request instanceof GetSeriesRequest
        || (request instanceof GetCountsRequest && !SmallReads.isSmall(request));
  }

  /** Sets the health status of the server and of each service. */
  public void healthy(boolean serving) {
    ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    serviceNames.forEach(name -> health.setStatus(name, status));
  }

  /** Ends watches and forwarding streams, so that clients and peers fail over to another shard. */
  void announceShutdown() {
    health.enterTerminalState();
    rangeEndpoint.close();
    topology.close();
    events.close();
    rules.close();
  }

  @Override
  public void close() {
    owners.close();
    abandonedSnapshots.close();
    rules.close();
    scans.close();
  }
}
