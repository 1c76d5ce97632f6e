package org.tallyring.shardserver.grpc;

import io.grpc.BindableService;
import io.grpc.Deadline;
import io.grpc.ServerBuilder;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.AuditInterceptor;
import org.tallyring.access.AuthInterceptor;
import org.tallyring.access.CallLimitInterceptor;
import org.tallyring.access.InFlightCalls;
import org.tallyring.access.ServerSecurity;
import org.tallyring.proto.call.MovingRangeRetries;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.controller.Drains;
import org.tallyring.shardserver.controller.Rebalancer;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.grpc.audit.HistoryRepairs;
import org.tallyring.shardserver.grpc.correction.Corrections;
import org.tallyring.shardserver.grpc.correction.RangeCorrections;
import org.tallyring.shardserver.grpc.event.EventWatches;
import org.tallyring.shardserver.grpc.namespace.FormatGate;
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.namespace.NamespaceEditor;
import org.tallyring.shardserver.grpc.namespace.QuotaPoller;
import org.tallyring.shardserver.grpc.namespace.WebhookEditor;
import org.tallyring.shardserver.grpc.peer.ErrorInterceptor;
import org.tallyring.shardserver.grpc.peer.OwnerCalls;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.grpc.peer.RangeOwners;
import org.tallyring.shardserver.grpc.record.BatchRouter;
import org.tallyring.shardserver.grpc.record.Forwarding;
import org.tallyring.shardserver.grpc.record.RowRecorder;
import org.tallyring.shardserver.grpc.scan.RangeScans;
import org.tallyring.shardserver.grpc.snapshot.AbandonedSnapshots;
import org.tallyring.shardserver.grpc.snapshot.NamedSnapshots;
import org.tallyring.shardserver.grpc.snapshot.RangeBackups;
import org.tallyring.shardserver.grpc.snapshot.RangeSnapshots;
import org.tallyring.shardserver.grpc.snapshot.SnapshotCalls;
import org.tallyring.shardserver.grpc.snapshot.SnapshotCreation;
import org.tallyring.shardserver.grpc.snapshot.SnapshotRestoration;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.ownership.ShardMeters;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.range.RangeTable;

/** Wires together a shard's gRPC services, independently of the transport. */
final class ShardServices implements AutoCloseable {

  private final HealthStatusManager health = new HealthStatusManager();
  private final String shardId;
  private final BatchRouter router;
  private final DirectWrites writes;
  private final TopologyEndpoint topology;
  private final RangeEndpoint rangeEndpoint;
  private final RangeScans scans;
  private final EventWatches events;

  /** Runs blocking admin calls and their parallel tasks, one thread each. */
  private final ExecutorService snapshotCalls;

  private final List<BindableService> services;

  private final AuthInterceptor auth;

  private final CallLimitInterceptor limit;

  /** Null if audit logging is disabled. */
  private final @Nullable AuditInterceptor audit;

  /**
   * Creates the services.
   *
   * @param executor runs calls that would stall the transport
   * @param security authenticates and audits callers
   * @param calls counts and limits in-flight calls
   */
  ShardServices(
      String cluster,
      String shardId,
      RangeTable table,
      ShardRanges ranges,
      Coordination coordination,
      RangeListing listing,
      Rebalancer rebalancer,
      SnapshotArchive archive,
      RegisteredBookies bookies,
      ShardMeters meters,
      PeerChannels peers,
      InstantSource clock,
      ScheduledExecutorService scheduler,
      Executor executor,
      ServerSecurity security,
      InFlightCalls calls) {
    this.shardId = shardId;
    auth = new AuthInterceptor(security.authenticator());
    limit = new CallLimitInterceptor(calls);
    NamespaceDirectory namespaces =
        new NamespaceDirectory(coordination.watch(), coordination.namespaces());
    RangeOwners owners = new RangeOwners(shardId, coordination.watch());
    MovingRangeRetries movingRangeRetries =
        new MovingRangeRetries(
            (task, delay) -> scheduler.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS));
    ShardFanOut fanOut = new ShardFanOut(table, ranges, owners, peers, movingRangeRetries);
    CountsReader counts = new CountsReader(fanOut, namespaces, clock);
    SeriesReader series = new SeriesReader(fanOut, namespaces, clock);
    router =
        new BatchRouter(
            table.rangeCount(), ranges, owners, new Forwarding(peers, scheduler), namespaces);
    topology = new TopologyEndpoint(cluster, coordination, executor);
    events =
        new EventWatches(
            cluster,
            coordination.watch(),
            namespaces,
            peers::rangeStreams,
            scheduler,
            ranges.quotas());
    snapshotCalls =
        Executors.newCachedThreadPool(task -> new Thread(task, shardId + "-snapshot-call"));
    NamedSnapshots snapshots =
        new NamedSnapshots(coordination.snapshots(), archive, shardId, coordination.watch());
    new AbandonedSnapshots(snapshots, shardId, coordination.watch(), snapshotCalls).start();
    OwnerCalls ownerCalls = new OwnerCalls(coordination.watch(), peers, snapshotCalls);
    scans = new RangeScans(shardId, table, ranges, clock);
    rangeEndpoint =
        new RangeEndpoint(
            ranges,
            counts,
            series,
            new RangeRankings(
                shardId, ranges, () -> coordination.watch().view().namespaces().size(), clock),
            scans,
            router,
            namespaces,
            new RangeSnapshots(ranges, owners, snapshots),
            new RangeCorrections(ranges, owners, clock),
            clock,
            scheduler);
    audit =
        security.audit() == null
            ? null
            : new AuditInterceptor(
                name -> Optional.ofNullable(coordination.watch().view().namespaces().get(name)),
                clock,
                security.audit());
    FormatGate formats = new FormatGate(() -> coordination.watch().view().readableFormat());
    NamespaceEditor editor =
        new NamespaceEditor(
            coordination.namespaces(),
            formats,
            () -> coordination.watch().view().namespaces().size());
    String clusterId = coordination.watch().view().config().getId();
    RowRecorder rows = new RowRecorder(clusterId, table, router, namespaces, clock, scheduler);
    writes = new DirectWrites(rows::record, calls, executor);
    services =
        List.of(
            new CounterBinding(
                new CounterEndpoint(
                    rows,
                    router,
                    counts,
                    series,
                    new SourcePositionsReader(fanOut, namespaces),
                    executor)),
            rangeEndpoint,
            new ScanEndpoint(scans, namespaces),
            new AdminEndpoint(
                shardId,
                coordination.watch(),
                namespaces,
                editor,
                new Corrections(table, namespaces, ownerCalls, formats, snapshotCalls),
                new WebhookEditor(editor, namespaces, coordination.deliveries(), clock),
                ranges,
                peers,
                events,
                listing,
                new PlacementEndpoint(
                    shardId, coordination.watch(), new Drains(coordination), rebalancer, peers),
                new HistoryRepairs(
                    shardId, coordination.watch(), ranges.repair(), peers, snapshotCalls),
                new SnapshotCalls(
                    snapshots,
                    new SnapshotCreation(table, snapshots, namespaces, ownerCalls, clock),
                    new SnapshotRestoration(
                        table, snapshots, coordination.namespaces(), ownerCalls, formats, clock),
                    snapshotCalls),
                new RangeBackups(table, ranges, owners, namespaces, peers, snapshotCalls),
                new StorageCalls(bookies, coordination.tasks(), clock, snapshotCalls),
                new UsageReports(
                    shardId,
                    coordination.watch(),
                    new LocalUsage(shardId, ranges.quotas(), meters, fanOut),
                    peers,
                    bookies,
                    clock),
                coordination::sessionState,
                fanOut),
            topology);
    new QuotaPoller(shardId, coordination.watch(), ranges.quotas(), peers).start(scheduler);
    health.setStatus(PeerChannels.healthName(shardId), ServingStatus.SERVING);
    healthy(false);
  }

  /** Registers the shards of this process, including this one. */
  void setColocated(List<ShardServices> neighbours) {
    router.setColocated(neighbours.stream().map(each -> each.router).toList());
    topology.setColocated(neighbours.stream().map(each -> each.shardId).toList());
  }

  CompletableFuture<CollectTopKResponse> collectTopK(CollectTopKRequest request) {
    return rangeEndpoint.collectTopK(request);
  }

  CompletableFuture<RecordResponse> record(RecordRequest request, Deadline deadline) {
    return writes.record(request, deadline);
  }

  /** Adds all services and interceptors to a server builder. */
  <B extends ServerBuilder<B>> B addTo(B builder) {
    if (audit != null) {
      builder.intercept(audit);
    }
    // The interceptor added last runs first.
    builder
        .maxInboundMessageSize(2 * ErrorInterceptor.MAX_MESSAGE_BYTES)
        .intercept(limit)
        .intercept(auth)
        .intercept(new ErrorInterceptor())
        .addService(health.getHealthService())
        .addService(ProtoReflectionServiceV1.newInstance());
    services.forEach(builder::addService);
    return builder;
  }

  /** Sets the health status of the server and of each service. */
  void healthy(boolean serving) {
    ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    services.forEach(
        service ->
            health.setStatus(service.bindService().getServiceDescriptor().getName(), status));
  }

  /** Ends watches and forwarding streams, so that clients and peers fail over to another shard. */
  void announceShutdown() {
    health.enterTerminalState();
    rangeEndpoint.close();
    topology.close();
    events.close();
  }

  @Override
  public void close() {
    snapshotCalls.shutdownNow();
    scans.close();
  }
}
