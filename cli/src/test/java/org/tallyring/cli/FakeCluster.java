package org.tallyring.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.recording.BatchExpander;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateMetricResponse;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateNamespaceResponse;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.DeleteThresholdResponse;
import org.tallyring.proto.v1.DrainShardRequest;
import org.tallyring.proto.v1.DrainShardResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.ListBookiesResponse;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.LogEntry;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.RangeVerification;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.RebalanceResponse;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordTaskSuccessRequest;
import org.tallyring.proto.v1.RecordTaskSuccessResponse;
import org.tallyring.proto.v1.RemoveBookieRequest;
import org.tallyring.proto.v1.RemoveBookieResponse;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetNamespaceLimitsResponse;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SetThresholdResponse;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.SwapMetricResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.VerifyRangesResponse;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.testkit.Waits;

/**
 * An in-memory fake of a cluster's public gRPC API. One shard owns both ranges and also serves
 * queries. Every window returns the all-time counts. Thread-safe.
 */
final class FakeCluster implements AutoCloseable {

  private static final int RANGES = 2;

  /** Silenced, because it would log each call that the CLI first tries over gRPC-Web. */
  private static final Logger CONNECTIONS =
      Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerTransport.connections");

  static {
    CONNECTIONS.setLevel(Level.WARNING);
  }

  /** Later event times are rejected, as by a shard with a fixed clock. */
  static final long LATEST_EVENT_MILLIS = 4_000_000_000_000L;

  private final Server server;
  private final FakeQueries queries = new FakeQueries(this);
  private final Map<String, NamespaceDefinition> namespaces = new ConcurrentHashMap<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private final List<RecordRequest> records = new ArrayList<>();
  private final Set<String> eventIds = new HashSet<>();
  private final Set<String> overcounted = new HashSet<>();
  private final List<WindowSelector> selectors = new CopyOnWriteArrayList<>();
  private final List<WatchEventsRequest> watches = new CopyOnWriteArrayList<>();
  private final List<LogEntry> log = new CopyOnWriteArrayList<>();
  private final List<ReadLogRequest> logRequests = new CopyOnWriteArrayList<>();
  private final List<RangeVerification> verifications = new CopyOnWriteArrayList<>();
  private final List<VerifyRangesRequest> verifyRequests = new CopyOnWriteArrayList<>();
  private final AtomicBoolean failNextStream = new AtomicBoolean();
  private final Queue<WatchEventsResponse> events = new ConcurrentLinkedQueue<>();
  private final List<ShardMember> gone = new CopyOnWriteArrayList<>();

  /** The number of ledgers that a removed bookie still needs re-replicated. */
  volatile int ledgersToCopy;

  private final List<String> placementCalls = new CopyOnWriteArrayList<>();
  private final Queue<RebalanceResponse> rebalances = new ConcurrentLinkedQueue<>();

  /** The owner of all ranges for each of the next topology polls; shard-1 once it is empty. */
  private final Queue<String> ownerPerPoll = new ConcurrentLinkedQueue<>();

  private final Queue<MemberState> statePerPoll = new ConcurrentLinkedQueue<>();

  private volatile @Nullable NamespaceDefinition createdAfterListing;
  private volatile int rangesIncluded = RANGES;

  private volatile boolean outOfTouch;
  private volatile String version = "";
  private int unavailableResponses;

  private FakeCluster() {
    namespaces.put("default", namespace("default", "clicks"));
    try {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .addService(new Counter())
              .addService(queries)
              .addService(new Admin())
              .addService(new Topologies())
              .build()
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static FakeCluster start() {
    return new FakeCluster();
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  /** Adds a namespace as the server would have stored it. */
  void addNamespace(NamespaceDefinition namespace) {
    namespaces.put(namespace.getName(), namespace);
  }

  /** Returns the count of a key; 0 if it was never seen. */
  synchronized long count(String namespace, String metric, String key) {
    return counts.getOrDefault(namespace + "/" + metric + "/" + key, 0L);
  }

  /** Makes the next Record calls return UNAVAILABLE, after they are applied or deduplicated. */
  synchronized void failRecordCalls(int times) {
    unavailableResponses = times;
  }

  /** Makes the topology report that the shard is disconnected from ZooKeeper. */
  void disconnectFromZooKeeper() {
    outOfTouch = true;
  }

  synchronized List<RecordRequest> records() {
    return List.copyOf(records);
  }

  /** Simulates another client that creates the namespace just after the namespaces are listed. */
  void createAfterListing(String namespace, String metric) {
    createdAfterListing = namespace(namespace, metric);
  }

  /** Appends an entry to the journal, which all ranges share. */
  void log(LogEntry entry) {
    log.add(entry);
  }

  List<ReadLogRequest> logRequests() {
    return List.copyOf(logRequests);
  }

  /** Adds a result for VerifyRanges to return. */
  void verify(RangeVerification range) {
    verifications.add(range);
  }

  List<VerifyRangesRequest> verifyRequests() {
    return List.copyOf(verifyRequests);
  }

  /** Makes the next log or verification stream fail after its first response. */
  void failNextStreamAfterOneResponse() {
    failNextStream.set(true);
  }

  void enqueueEvents(WatchEventsResponse response) {
    events.add(response);
  }

  List<WatchEventsRequest> watches() {
    return List.copyOf(watches);
  }

  /** Adds a shard that the topology lists as gone. */
  void addGoneShard(ShardMember shard) {
    gone.add(shard);
  }

  /** Makes the next {@code polls} topology polls report another owner for all ranges. */
  void moveFrom(String owner, int polls) {
    ownerPerPoll.addAll(Collections.nCopies(polls, owner));
  }

  /** Makes the next topology polls list shard-2, each in one state. */
  void reportStates(MemberState... states) {
    statePerPoll.addAll(List.of(states));
  }

  /** Queues a Rebalance response. Once the queue is empty, responses have no moves. */
  void enqueueRebalance(RebalanceResponse response) {
    rebalances.add(response);
  }

  /** Returns the drain, bookie removal and rebalance calls, oldest first. */
  List<String> placementCalls() {
    return List.copyOf(placementCalls);
  }

  void includeRanges(int ranges) {
    rangesIncluded = ranges;
  }

  FakeQueries queries() {
    return queries;
  }

  /** The counts of a metric by key. */
  synchronized Map<String, Long> counts(String namespace, String metric) {
    String prefix = namespace + "/" + metric + "/";
    Map<String, Long> ofMetric = new TreeMap<>();
    counts.forEach((name, count) -> {
      if (name.startsWith(prefix)) {
        ofMetric.put(name.substring(prefix.length()), count);
      }
    });
    return ofMetric;
  }

  List<String> metrics(String namespace) {
    NamespaceDefinition definition = namespaces.get(namespace);
    return definition == null
        ? List.of()
        : definition.getMetricsList().stream().map(MetricDefinition::getName).toList();
  }

  private synchronized void add(String namespace, String metric, ByteString key, long delta) {
    String name = namespace + "/" + metric + "/" + key.toStringUtf8();
    counts.merge(name, overcounted.remove(name) ? delta + 1 : delta, Long::sum);
  }

  /** Makes the key's next increment count 1 too much. */
  synchronized void overcountOnce(String namespace, String metric, String key) {
    overcounted.add(namespace + "/" + metric + "/" + key);
  }

  /** Deduplicates by key and event id. An increment without an event id is always new. */
  private synchronized boolean isNew(ByteString key, ByteString eventId) {
    return eventId.isEmpty()
        || eventIds.add(key.toStringUtf8() + "/" + HexFormat.of().formatHex(eventId.toByteArray()));
  }

  AnswerLabel label(WindowSelector selector) {
    selectors.add(selector);
    AnswerLabel.Builder label =
        label()
            .setWindow(
                RequestChecks.isAllTime(selector) ? Window.WINDOW_ALL : selector.getWindow());
    if (selector.hasLast()) {
      long end = selector.getTime().getSeconds();
      label
          .setBucket(Window.WINDOW_MINUTE)
          .setStartTime(Timestamp.newBuilder().setSeconds(end - selector.getLast().getSeconds()))
          .setEndTime(Timestamp.newBuilder().setSeconds(end));
    }
    return label.build();
  }

  private AnswerLabel.Builder label() {
    return AnswerLabel.newBuilder()
        .setAsOfTime(Timestamp.newBuilder().setSeconds(1_000_000_000))
        .setExact(true)
        .setRangesTotal(RANGES)
        .setRangesIncluded(rangesIncluded);
  }

  /** Returns the requested windows and spans, oldest first. */
  List<WindowSelector> selectors() {
    return List.copyOf(selectors);
  }

  private static NamespaceDefinition namespace(String name, String... metrics) {
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setName(name);
    for (String metric : metrics) {
      definition.addMetrics(MetricDefinition.newBuilder().setName(metric));
    }
    return definition.build();
  }

  /** Sets the release that the first shard reports. */
  public void version(String version) {
    this.version = version;
  }

  private Topology topology() {
    Topology.Builder topology =
        Topology.newBuilder()
            .setCluster("fake")
            .setClusterId("fake-id")
            .setRangeCount(RANGES)
            .setHashName("xxh3-64")
            .setController("shard-1")
            .setOutOfTouch(outOfTouch)
            .addShards(
                ShardMember.newBuilder()
                    .setId("shard-1")
                    .setVersion(version)
                    .setAddress(address())
                    .setWeight(1)
                    .setState(MemberState.MEMBER_STATE_ACTIVE));
    topology.addAllGoneShards(gone);
    if (!statePerPoll.isEmpty()) {
      topology.addShardsBuilder().setId("shard-2").setState(statePerPoll.poll());
    }
    String owner = ownerPerPoll.isEmpty() ? "shard-1" : ownerPerPoll.poll();
    for (int i = 0; i < RANGES; i++) {
      topology.addRanges(
          RangeOwnership.newBuilder()
              .setRangeId(i)
              .setOwner(owner)
              .setAssigned("shard-1")
              .setEpoch(1)
              .setServing(true));
    }
    return topology.build();
  }

  private static <T> void respond(StreamObserver<T> observer, T response) {
    observer.onNext(response);
    observer.onCompleted();
  }

  @Override
  public void close() {
    server.shutdownNow();
    try {
      server.awaitTermination(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Counter extends CounterServiceGrpc.CounterServiceImplBase {
    @Override
    public void record(RecordRequest request, StreamObserver<RecordResponse> observer) {
      synchronized (FakeCluster.this) {
        boolean duplicate =
            !request.getRequestId().isEmpty()
                && records.stream().anyMatch(r -> r.getRequestId().equals(request.getRequestId()));
        records.add(request);
        if (!duplicate) {
          for (Increment increment : request.getIncrementsList()) {
            if (!isNew(increment.getKey(), increment.getEventId())) {
              duplicate = true;
              continue;
            }
            add(
                request.getNamespace(),
                increment.getMetric(),
                increment.getKey(),
                increment.hasDelta() ? increment.getDelta() : 1);
          }
        }
        if (unavailableResponses > 0) {
          unavailableResponses--;
          observer.onError(
              Errors.of(
                  Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT, "outcome: unknown"));
          return;
        }
        respond(
            observer,
            RecordResponse.newBuilder()
                .setApplied(duplicate ? 0 : 1)
                .setDuplicate(duplicate ? 1 : 0)
                .build());
      }
    }

    @Override
    public StreamObserver<RecordStreamRequest> recordStream(
        StreamObserver<RecordStreamResponse> observer) {
      return new StreamObserver<>() {
        @Override
        public void onNext(RecordStreamRequest request) {
          observer.onNext(apply(request));
          request.getTogetherList().forEach(this::onNext);
        }

        @Override
        public void onError(Throwable failure) {
          // The client has disconnected.
        }

        @Override
        public void onCompleted() {
          observer.onCompleted();
        }
      };
    }

    private RecordStreamResponse apply(RecordStreamRequest request) {
      RecordBatch batch = BatchExpander.of(request.getBatch());
      RecordStreamResponse.Builder response =
          RecordStreamResponse.newBuilder()
              .setSessionId(request.getSessionId())
              .setRangeId(batch.getRangeId())
              .setSequence(batch.getSequence());
      for (int i = 0; i < batch.getTimeOffsetsMillisCount(); i++) {
        if (batch.getBaseTimeMillis() + batch.getTimeOffsetsMillis(i) > LATEST_EVENT_MILLIS) {
          response.addInvalidRows(i);
        }
      }
      if (response.getInvalidRowsCount() > 0) {
        return response
            .setOutcome(RecordStreamResponse.Outcome.OUTCOME_REFUSED)
            .setError(
                Errors.toProto(
                    Errors.invalid(
                        ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
                        "rows[0]",
                        "event time: too far ahead")))
            .build();
      }
      int offset = 0;
      int idOffset = 0;
      for (int i = 0; i < batch.getKeyLengthsCount(); i++) {
        int end = offset + batch.getKeyLengths(i);
        int idEnd =
            idOffset + (batch.getEventIdLengthsCount() == 0 ? 0 : batch.getEventIdLengths(i));
        int metric = batch.getMetricIndexesCount() == 0 ? 0 : batch.getMetricIndexes(i);
        ByteString key = batch.getKeys().substring(offset, end);
        if (isNew(key, batch.getEventIds().substring(idOffset, idEnd))) {
          add(
              batch.getNamespace(),
              batch.getMetrics(metric),
              key,
              (batch.getDeltasCount() == 0 ? 1 : batch.getDeltas(i))
                  * (batch.getRepeatsCount() == 0 ? 1 : batch.getRepeats(i)));
        } else {
          response.addDuplicateRows(i);
        }
        offset = end;
        idOffset = idEnd;
      }
      return response.setOutcome(RecordStreamResponse.Outcome.OUTCOME_APPLIED).build();
    }

    /** Remembers no import. */
    @Override
    public void getSourcePositions(
        GetSourcePositionsRequest request, StreamObserver<GetSourcePositionsResponse> observer) {
      respond(observer, GetSourcePositionsResponse.newBuilder().setRangesIncluded(RANGES).build());
    }

    @Override
    public void getCounts(GetCountsRequest request, StreamObserver<GetCountsResponse> observer) {
      GetCountsResponse.Builder response =
          GetCountsResponse.newBuilder().setLabel(label(request.getWindow()));
      for (ByteString key : request.getKeysList()) {
        if (rangesIncluded == RANGES || !key.toStringUtf8().startsWith("lost")) {
          response.addCounts(
              KeyCount.newBuilder()
                  .setKey(key)
                  .setCount(
                      count(request.getNamespace(), request.getMetric(), key.toStringUtf8())));
        }
      }
      respond(observer, response.build());
    }
  }

  private final class Admin extends AdminServiceGrpc.AdminServiceImplBase {

    @Override
    public void recordTaskSuccess(
        RecordTaskSuccessRequest request, StreamObserver<RecordTaskSuccessResponse> observer) {
      observer.onNext(RecordTaskSuccessResponse.getDefaultInstance());
      observer.onCompleted();
    }

    @Override
    public void createNamespace(
        CreateNamespaceRequest request, StreamObserver<CreateNamespaceResponse> observer) {
      NamespaceDefinition requested = request.getNamespace();
      if (requested.getMetricsCount() == 0) {
        requested = requested.toBuilder().addMetrics(namespace("", "clicks").getMetrics(0)).build();
      }
      NamespaceDefinition existing = namespaces.putIfAbsent(requested.getName(), requested);
      if (existing != null && !existing.equals(requested)) {
        observer.onError(
            Errors.of(
                Status.Code.ALREADY_EXISTS,
                ErrorReason.ERROR_REASON_NAMESPACE_EXISTS,
                "namespace: " + requested.getName() + " (expected: a new name)"));
        return;
      }
      respond(observer, CreateNamespaceResponse.newBuilder().setNamespace(requested).build());
    }

    @Override
    public void listNamespaces(
        ListNamespacesRequest request, StreamObserver<ListNamespacesResponse> observer) {
      respond(
          observer,
          ListNamespacesResponse.newBuilder()
              .addAllNamespaces(new TreeMap<>(namespaces).values())
              .build());
      NamespaceDefinition created = createdAfterListing;
      if (created != null) {
        namespaces.put(created.getName(), created);
      }
    }

    @Override
    public void getNamespace(
        GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> observer) {
      NamespaceDefinition definition = namespaces.get(request.getName());
      if (definition == null) {
        observer.onError(notFound(request.getName()));
        return;
      }
      respond(observer, GetNamespaceResponse.newBuilder().setNamespace(definition).build());
    }

    @Override
    public void deleteNamespace(
        DeleteNamespaceRequest request, StreamObserver<DeleteNamespaceResponse> observer) {
      if (namespaces.remove(request.getName()) == null) {
        observer.onError(notFound(request.getName()));
        return;
      }
      respond(observer, DeleteNamespaceResponse.getDefaultInstance());
    }

    @Override
    public void createMetric(
        CreateMetricRequest request, StreamObserver<CreateMetricResponse> observer) {
      NamespaceDefinition changed =
          namespaces.computeIfPresent(
              request.getNamespace(),
              (name, old) ->
                  old.getMetricsList().contains(request.getMetric())
                      ? old
                      : old.toBuilder().addMetrics(request.getMetric()).build());
      if (changed == null) {
        observer.onError(notFound(request.getNamespace()));
        return;
      }
      respond(observer, CreateMetricResponse.newBuilder().setNamespace(changed).build());
    }

    @Override
    public void swapMetric(SwapMetricRequest request, StreamObserver<SwapMetricResponse> observer) {
      NamespaceDefinition.Builder changed = required(request.getNamespace()).toBuilder();
      for (MetricDefinition.Builder metric : changed.getMetricsBuilderList()) {
        if (metric.getName().equals(request.getMetric().getName())) {
          metric.clear().mergeFrom(request.getMetric());
        }
      }
      namespaces.put(request.getNamespace(), changed.build());
      respond(observer, SwapMetricResponse.newBuilder().setNamespace(changed).build());
    }

    @Override
    public void setNamespaceLimits(
        SetNamespaceLimitsRequest request, StreamObserver<SetNamespaceLimitsResponse> observer) {
      NamespaceDefinition.Builder changed = required(request.getNamespace()).toBuilder();
      changed.getLimitsBuilder().mergeFrom(request.getLimits());
      request
          .getRemovedList()
          .forEach(
              name -> NamespaceLimit.named(name).orElseThrow().remove(changed.getLimitsBuilder()));
      namespaces.put(changed.getName(), changed.build());
      observer.onNext(SetNamespaceLimitsResponse.newBuilder().setNamespace(changed).build());
      observer.onCompleted();
    }

    @Override
    public void getNamespaceUse(
        GetNamespaceUseRequest request, StreamObserver<GetNamespaceUseResponse> observer) {
      observer.onNext(
          GetNamespaceUseResponse.newBuilder()
              .setRate(12)
              .setKeys(345)
              .setShardsTotal(3)
              .setShardsIncluded(2)
              .build());
      observer.onCompleted();
    }

    @Override
    public void getMetricStats(
        GetMetricStatsRequest request, StreamObserver<GetMetricStatsResponse> observer) {
      GetMetricStatsResponse.Builder response =
          GetMetricStatsResponse.newBuilder()
              .setRangesTotal(RANGES)
              .setRangesIncluded(rangesIncluded);
      required(request.getNamespace())
          .getMetricsList()
          .forEach(metric ->
              response.addMetrics(
                  MetricStats.newBuilder()
                      .setMetric(metric)
                      .setHits(9)
                      .setKeys(2)
                      .setEntries(4)
                      .setPruned(1)
                      .setBytes(80)));
      respond(observer, response.build());
    }

    @Override
    public void setThreshold(
        SetThresholdRequest request, StreamObserver<SetThresholdResponse> observer) {
      NamespaceDefinition changed =
          namespaces.computeIfPresent(
              request.getNamespace(),
              (name, old) -> old.toBuilder().addRules(request.getRule()).build());
      respond(observer, SetThresholdResponse.newBuilder().setNamespace(changed).build());
    }

    @Override
    public void deleteThreshold(
        DeleteThresholdRequest request, StreamObserver<DeleteThresholdResponse> observer) {
      NamespaceDefinition changed =
          namespaces.computeIfPresent(
              request.getNamespace(), (name, old) -> old.toBuilder().clearRules().build());
      respond(observer, DeleteThresholdResponse.newBuilder().setNamespace(changed).build());
    }

    @Override
    public void watchEvents(
        WatchEventsRequest request, StreamObserver<WatchEventsResponse> observer) {
      watches.add(request);
      WatchEventsResponse response = events.poll();
      if (response == null) {
        observer.onCompleted();
        return;
      }
      observer.onNext(response);
      observer.onError(
          Errors.of(
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_NOT_READY,
              "this shard stops (expected: another shard)"));
    }

    @Override
    public void verifyRanges(
        VerifyRangesRequest request, StreamObserver<VerifyRangesResponse> observer) {
      verifyRequests.add(request);
      List<VerifyRangesResponse> responses = new ArrayList<>();
      for (RangeVerification range : verifications) {
        if (request.getRangeIdsCount() == 0
            || request.getRangeIdsList().contains(range.getRangeId())) {
          int total =
              request.getRangeIdsCount() == 0 ? verifications.size() : request.getRangeIdsCount();
          responses.add(
              VerifyRangesResponse.newBuilder().setRangesTotal(total).setRange(range).build());
        }
      }
      stream(observer, responses);
    }

    @Override
    public void readLog(ReadLogRequest request, StreamObserver<ReadLogResponse> observer) {
      logRequests.add(request);
      List<ReadLogResponse> responses = new ArrayList<>();
      JournalPosition from = request.getFrom();
      for (LogEntry entry : log) {
        JournalPosition position = entry.getPosition();
        if (position.getEntry() > from.getEntry()
            || (position.getEntry() == from.getEntry() && position.getPart() >= from.getPart())) {
          responses.add(ReadLogResponse.newBuilder().setEntry(entry).build());
        }
      }
      stream(observer, responses);
    }

    private <T> void stream(StreamObserver<T> observer, List<T> responses) {
      for (T response : responses) {
        observer.onNext(response);
        if (failNextStream.compareAndSet(true, false)) {
          observer.onError(
              Errors.of(
                  Status.Code.UNAVAILABLE,
                  ErrorReason.ERROR_REASON_NOT_READY,
                  "this shard stops (expected: another shard)"));
          return;
        }
      }
      observer.onCompleted();
    }

    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<GetStatusResponse> observer) {
      observer.onNext(GetStatusResponse.getDefaultInstance());
      observer.onCompleted();
    }

    @Override
    public void listRanges(ListRangesRequest request, StreamObserver<ListRangesResponse> observer) {
      respond(
          observer,
          ListRangesResponse.newBuilder()
              .addRanges(
                  RangeStatus.newBuilder()
                      .setRangeId(0)
                      .setOwner("shard-1")
                      .setEpoch(1)
                      .setState("SERVING")
                      .setKeys(3)
                      .setIncrements(5)
                      .setJournalBytes(70)
                      .setIncrementsPerSecond(12)
                      .setBytes(340)
                      .setCopies(1))
              .build());
    }

    @Override
    public void drainShard(DrainShardRequest request, StreamObserver<DrainShardResponse> observer) {
      placementCalls.add("drain " + request.getShardId());
      if (request.getShardId().equals("shard-9")) {
        observer.onError(
            Errors.of(
                Status.Code.NOT_FOUND,
                ErrorReason.ERROR_REASON_SHARD_NOT_FOUND,
                "shard: shard-9 (expected: a live one, of [shard-1])"));
        return;
      }
      respond(observer, DrainShardResponse.newBuilder().setRangesLeft(RANGES).build());
    }

    @Override
    public void listBookies(
        ListBookiesRequest request, StreamObserver<ListBookiesResponse> observer) {
      respond(
          observer,
          ListBookiesResponse.newBuilder()
              .addBookies(
                  Bookie.newBuilder()
                      .setId("bookie-1")
                      .setAddress("10.0.0.1:7080")
                      .setZone("north")
                      .setState(BookieState.BOOKIE_STATE_WRITABLE))
              .addBookies(
                  Bookie.newBuilder().setId("bookie-2").setState(BookieState.BOOKIE_STATE_GONE))
              .build());
    }

    /** Re-replicates one ledger per call. */
    @Override
    public void removeBookie(
        RemoveBookieRequest request, StreamObserver<RemoveBookieResponse> observer) {
      placementCalls.add((request.getReplace() ? "replace " : "remove ") + request.getBookieId());
      respond(observer, RemoveBookieResponse.newBuilder().setLedgersLeft(ledgersToCopy).build());
      ledgersToCopy = Math.max(0, ledgersToCopy - 1);
    }

    @Override
    public void rebalance(RebalanceRequest request, StreamObserver<RebalanceResponse> observer) {
      placementCalls.add(request.getDryRun() ? "rebalance dry" : "rebalance");
      RebalanceResponse next = rebalances.poll();
      respond(observer, next == null ? RebalanceResponse.getDefaultInstance() : next);
    }

    private NamespaceDefinition required(String name) {
      return Objects.requireNonNull(namespaces.get(name));
    }

    private static Throwable notFound(String name) {
      return Errors.of(
          Status.Code.NOT_FOUND,
          ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
          "namespace: " + name + " (expected: one that exists)");
    }
  }

  private final class Topologies extends TopologyServiceGrpc.TopologyServiceImplBase {
    @Override
    public void getTopology(
        GetTopologyRequest request, StreamObserver<GetTopologyResponse> observer) {
      respond(observer, GetTopologyResponse.newBuilder().setTopology(topology()).build());
    }

    @Override
    public void watchTopology(
        WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> observer) {
      observer.onNext(WatchTopologyResponse.newBuilder().setTopology(topology()).build());
    }
  }
}
