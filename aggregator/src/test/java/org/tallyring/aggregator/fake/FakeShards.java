package org.tallyring.aggregator.fake;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateNamespaceResponse;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.LogEntry;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.RangeVerification;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.SeriesPoint;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetNamespaceLimitsResponse;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.VerifyRangesResponse;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.RankedView;
import org.tallyring.query.scan.Scan;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;
import org.tallyring.transport.call.DirectMethods;
import org.tallyring.transport.round.ReadRoundService;

/**
 * Fake shards for aggregator tests, without journal or coordination. Thread-safe; changes are
 * visible to the next call.
 */
public final class FakeShards {

  /** The uid of the namespace "default". */
  public static final long UID = 7;

  /** The deletion of this namespace gets no response. */
  public static final String STALLED_NAMESPACE = "stalled";

  /** The context of the call that deletes {@link #STALLED_NAMESPACE}. */
  public final CompletableFuture<Context> stalledDeletion = new CompletableFuture<>();

  private final InstantSource clock;
  private final RangeTable table;
  private final List<FakeRange> ranges = new ArrayList<>();
  private final Map<String, String> addresses = new LinkedHashMap<>();
  private final Map<String, NamespaceDefinition> namespaces = new TreeMap<>();
  private final List<StreamObserver<WatchTopologyResponse>> watchers = new ArrayList<>();

  /** The number of events sent to the latest watch. */
  public final AtomicLong eventsSent = new AtomicLong();

  /** The number of cancelled event watches. */
  public final AtomicLong watchesEnded = new AtomicLong();

  /** How much later than the clock the second round of a rank is dated. */
  public volatile long probeDelayMillis;

  /** Whether {@code ListNamespaces} gets no response, as from a hung shard. */
  public volatile boolean silentOnNamespaces;

  /** The number of {@code ListNamespaces} calls. */
  public final AtomicLong namespacesListed = new AtomicLong();

  private final Map<String, List<CollectTopKRequest>> collections = new HashMap<>();
  private volatile boolean withoutSession;
  private final List<RecordRequest> recorded = new ArrayList<>();
  private int queries;

  /** The rankings pinned by first pages, by shard and pin id. */
  private final Map<String, Map<RangeVersion, RankedView>> pinned = new HashMap<>();

  /** The same for the merged groups of label values. */
  private final Map<String, ScanResponse> pinnedGroups = new HashMap<>();

  /** The shard that received each batch of a stream. */
  public final List<String> batchReceivers = new CopyOnWriteArrayList<>();

  /** Whether scans get no response. */
  public volatile boolean holdsScans;

  /** The shard that never responds to a scan. */
  public volatile String pausedShard = "";

  /** Range 0 is missing from scans that end at this time or before. */
  public volatile long firstRangeMissingUntilMillis = Long.MIN_VALUE;

  /** Whether probes get no response either. */
  public volatile boolean holdsProbes;

  /** The shard that cannot read its history files. */
  public volatile String damagedShard = "";

  /** How many scans without a response were cancelled. */
  public final AtomicLong scansCancelled = new AtomicLong();

  /** The shards that publish nothing while a collector selects nothing. */
  public volatile Set<String> selectiveShards = Set.of();

  /** Assigns the ranges to the given shards round-robin. */
  public FakeShards(InstantSource clock, int rangeCount, String... shardIds) {
    this.clock = clock;
    table = new RangeTable(rangeCount);
    for (int i = 0; i < rangeCount; i++) {
      ranges.add(new FakeRange(i, shardIds[i % shardIds.length]));
    }
    define(
        NamespaceDefinition.newBuilder()
            .setName("default")
            .setUid(UID)
            .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
            .build());
  }

  /** Returns the window of "default"/"clicks" that contains a time, at the given level. */
  public static WindowKey window(WindowLevel level, long timeMillis) {
    return new WindowKey(UID, "clicks", level, level.start(timeMillis));
  }

  /** The same window of another metric of "default". */
  public static WindowKey of(String metric, WindowKey window) {
    return new WindowKey(UID, metric, window.level(), window.startMillis());
  }

  /** Drops the pinned views that later pages read. */
  public synchronized void expireViews() {
    pinned.clear();
  }

  /** The range of a key of "default". */
  public int rangeOf(String key) {
    return table.rangeOf(new KeyHash("default").hash(ByteString.copyFromUtf8(key).toByteArray()));
  }

  /** Adds a delta to a key in one window. */
  public synchronized void count(WindowKey window, String key, long delta) {
    ranges.get(rangeOf(key)).count(window, ByteString.copyFromUtf8(key), delta);
  }

  /** Applies a late correction to a final window. */
  public synchronized void correct(WindowKey window, String key, long delta) {
    ranges.get(rangeOf(key)).correct(window, ByteString.copyFromUtf8(key), delta);
  }

  /** Sets the error bounds of a range's counts in a window. */
  public synchronized void quality(int rangeId, WindowKey window, CountQuality quality) {
    ranges.get(rangeId).quality(window, quality);
  }

  /** Sets a range's retention cutoffs for one metric. */
  public synchronized void keep(int rangeId, String metric, KeptBuckets kept) {
    ranges.get(rangeId).keep(metric, kept);
  }

  /** Sets a range's retention cutoffs for all metrics. */
  public synchronized void keep(int rangeId, KeptBuckets kept) {
    ranges.get(rangeId).keep(kept);
  }

  /** Moves a range. */
  public synchronized void move(int rangeId, String newOwner) {
    ranges.get(rangeId).moveTo(newOwner);
  }

  /** Reverts a range to its previous owner and epoch, simulating a stale owner. */
  public synchronized void revert(int rangeId, String oldOwner) {
    ranges.get(rangeId).owner = oldOwner;
    ranges.get(rangeId).epoch--;
  }

  /** Adds a shard to the topology. */
  public synchronized void join(String shardId, String address) {
    addresses.put(shardId, address);
    notifyWatchers();
  }

  /** Removes a shard from the topology. */
  public synchronized void leave(String shardId) {
    addresses.remove(shardId);
    notifyWatchers();
  }

  /** Defines a namespace or redefines it. */
  public synchronized void define(NamespaceDefinition namespace) {
    namespaces.put(namespace.getName(), namespace);
  }

  /** Sends the current topology to all watchers. */
  public synchronized void notifyWatchers() {
    watchers.forEach(watcher -> watcher.onNext(topologyResponse()));
  }

  public synchronized Topology topology() {
    Topology.Builder topology =
        Topology.newBuilder()
            .setCluster("test")
            .setClusterId("test-id")
            .setRangeCount(table.rangeCount())
            .setHashName(KeyHash.NAME)
            .setController("shard-1");
    addresses.forEach((id, address) ->
        topology.addShards(ShardMember.newBuilder().setId(id).setAddress(address).setWeight(1)));
    for (FakeRange range : ranges) {
      topology.addRanges(
          RangeOwnership.newBuilder()
              .setRangeId(range.id)
              .setOwner(range.owner)
              .setAssigned(range.owner)
              .setEpoch(range.epoch)
              .setServing(true));
    }
    return topology.build();
  }

  /** Returns the collection requests that a shard received, oldest first. */
  public synchronized List<CollectTopKRequest> collections(String shardId) {
    return List.copyOf(collections.getOrDefault(shardId, List.of()));
  }

  /** Returns the number of scans served by all shards. */
  public synchronized int queries() {
    return queries;
  }

  /** Returns the {@code Record} requests received. Their increments are not counted. */
  public synchronized List<RecordRequest> recorded() {
    return List.copyOf(recorded);
  }

  private WatchTopologyResponse topologyResponse() {
    return WatchTopologyResponse.newBuilder().setTopology(topology()).build();
  }

  /** Sets whether the shards are disconnected from ZooKeeper and so reject scans. */
  public void loseSession(boolean lost) {
    withoutSession = lost;
  }

  private static RuntimeException noSessionError() {
    return Errors.of(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NO_SESSION,
        "session: LOST (expected: CONNECTED)");
  }

  /** Returns a shard's response to a collection request. */
  public synchronized CollectTopKResponse collect(String shardId, CollectTopKRequest request) {
    collections.computeIfAbsent(shardId, id -> new ArrayList<>()).add(request);
    CollectTopKResponse.Builder response = CollectTopKResponse.newBuilder().setShardId(shardId);
    Map<Integer, RangeVersion> known = new HashMap<>();
    request.getKnownList().forEach(version -> known.put(version.getRangeId(), version));
    Map<WindowKey, Long> floors = new HashMap<>();
    request
        .getFloorsList()
        .forEach(floor ->
            floors.put(
                new WindowKey(
                    floor.getNamespaceUid(),
                    floor.getMetric(),
                    Windows.level(floor.getWindow()).orElseThrow(),
                    floor.getStartMillis()),
                floor.getCount()));
    for (FakeRange range : ranges) {
      if (range.owner.equals(shardId)) {
        response.addRanges(
            range.collected(
                known.getOrDefault(range.id, RangeVersion.getDefaultInstance()),
                floors,
                clock.millis(),
                "clicks",
                UID));
      }
    }
    namespaces.values().forEach(each -> response.getCoveredBuilder().addUids(each.getUid()));
    response.setSelective(request.getSelective() && selectiveShards.contains(shardId));
    if (response.getSelective() && request.getSelectedCount() == 0) {
      response
          .getRangesBuilderList()
          .forEach(range ->
              range.clearRankings().clearLateCorrections().getVersionBuilder().clearVersion());
    }
    return response.build();
  }

  /** The services of one shard. */
  public List<BindableService> services(String shardId) {
    Counters counters = new Counters(shardId);
    DirectMethods reads =
        DirectMethods.NONE.with(
            CounterServiceGrpc.getGetCountsMethod(),
            (request, deadline, cancelled) ->
                CompletableFuture.completedFuture(counters.counts(request)));
    return List.of(
        new Ranges(shardId),
        new Scans(shardId),
        counters,
        new ReadRoundService(reads, (method, request) -> {}, ManualEventLoop::new),
        new Admin(),
        new TopologyWatches());
  }

  private final class Ranges extends RangeServiceGrpc.RangeServiceImplBase {

    private final String shardId;

    Ranges(String shardId) {
      this.shardId = shardId;
    }

    @Override
    public void tellTime(TellTimeRequest request, StreamObserver<TellTimeResponse> call) {
      if (!holdsProbes) {
        call.onNext(TellTimeResponse.getDefaultInstance());
        call.onCompleted();
      }
    }

    @Override
    public void collectTopK(CollectTopKRequest request, StreamObserver<CollectTopKResponse> call) {
      call.onNext(collect(shardId, request));
      call.onCompleted();
    }
  }

  private final class Scans extends ScanServiceGrpc.ScanServiceImplBase {
    private final String shardId;

    Scans(String shardId) {
      this.shardId = shardId;
    }

    @Override
    public void scan(ScanRequest request, StreamObserver<ScanResponse> call) {
      if (holdsScans || shardId.equals(pausedShard)) {
        ((ServerCallStreamObserver<ScanResponse>) call)
            .setOnCancelHandler(scansCancelled::incrementAndGet);
        return;
      }
      try {
        if (withoutSession) {
          throw noSessionError();
        }
        if (shardId.equals(damagedShard)) {
          throw Errors.of(
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE,
              "history file 7 is unreadable");
        }
        call.onNext(scan(request));
        call.onCompleted();
      } catch (StatusRuntimeException rejected) {
        call.onError(rejected);
      }
    }

    private ScanResponse scan(ScanRequest request) {
      synchronized (FakeShards.this) {
        queries++;
        ScanMerge merge = new ScanMerge(request);
        Map<RangeVersion, RankedView> views =
            pinned.computeIfAbsent(shardId + request.getPinId(), added -> new HashMap<>());
        long asOf =
            clock.millis() + (request.getRows().getProbesCount() > 0 ? probeDelayMillis : 0);
        BiConsumer<RangeVersion, ScanResponse> add =
            (range, part) ->
                merge.add(part.toBuilder().addRanges(range).setAsOfMillis(asOf).build());
        if (request.getPinned()) {
          Optional.ofNullable(pinnedGroups.get(shardId + request.getPinId())).ifPresent(merge::add);
          views.forEach(
              (range, view) -> add.accept(range, view.select(request.getRows(), key -> true)));
          return merge.result();
        }
        Scan scan = new Scan(request.getPlan(), Calendar.UTC);
        long uid =
            namespaces
                .getOrDefault(request.getNamespace(), NamespaceDefinition.getDefaultInstance())
                .getUid();
        List<Interval> needed = scan.bounds().values().stream().flatMap(List::stream).toList();
        boolean lacksFirstRange =
            !needed.isEmpty()
                && needed.stream()
                    .allMatch(time -> time.endMillis() <= firstRangeMissingUntilMillis);
        for (FakeRange range : ranges) {
          if (!range.owner.equals(shardId)
              || (range.id == 0 && lacksFirstRange)
              || range.epoch < request.getMinEpochs(range.id)
              || (request.getRangesCount() > 0 && !request.getRangesList().contains(range.id))) {
            continue;
          }
          RangeScan evaluation = new RangeScan(scan, range.view(uid, request.getPlan()), () -> {});
          if (!needed.stream().allMatch(range.kept(scan.bounds().keySet())::keeps)) {
            merge.add(
                ScanResponse.newBuilder()
                    .addAllNotKept(range.keptFrom(scan.bounds().keySet(), needed))
                    .build());
          } else if (request.getPinId() == 0 || !scan.isOneRanking()) {
            add.accept(
                range.version(),
                evaluation.run(request.getRows(), key -> rangeOf(key.toStringUtf8()) == range.id));
          } else {
            RankedView view = evaluation.view();
            views.put(range.version(), view);
            add.accept(range.version(), view.select(request.getRows(), key -> true));
          }
        }
        if (request.getPinId() != 0 && !scan.isOneRanking()) {
          pinnedGroups.put(shardId + request.getPinId(), merge.result());
        }
        return merge.result();
      }
    }
  }

  private final class Counters extends CounterServiceGrpc.CounterServiceImplBase {

    private final String shardId;

    Counters(String shardId) {
      this.shardId = shardId;
    }

    @Override
    public void record(RecordRequest request, StreamObserver<RecordResponse> call) {
      if (request.getIncrementsList().stream().anyMatch(each -> each.getKey().isEmpty())) {
        call.onError(Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, "key", "key: empty"));
        return;
      }
      synchronized (FakeShards.this) {
        recorded.add(request);
      }
      call.onNext(RecordResponse.newBuilder().setApplied(request.getIncrementsCount()).build());
      call.onCompleted();
    }

    @Override
    public StreamObserver<RecordStreamRequest> recordStream(
        StreamObserver<RecordStreamResponse> call) {
      return new StreamObserver<>() {
        @Override
        public void onNext(RecordStreamRequest request) {
          batchReceivers.add(shardId);
          call.onNext(
              RecordStreamResponse.newBuilder()
                  .setSessionId(request.getSessionId())
                  .setSequence(request.getBatch().getSequence())
                  .setOutcome(RecordStreamResponse.Outcome.OUTCOME_APPLIED)
                  .build());
        }

        @Override
        public void onError(Throwable gone) {}

        @Override
        public void onCompleted() {
          call.onCompleted();
        }
      };
    }

    @Override
    public void getCounts(GetCountsRequest request, StreamObserver<GetCountsResponse> call) {
      call.onNext(counts(request));
      call.onCompleted();
    }

    GetCountsResponse counts(GetCountsRequest request) {
      GetCountsResponse.Builder response =
          GetCountsResponse.newBuilder()
              .setLabel(
                  AnswerLabel.newBuilder()
                      .setWindow(request.getWindow().getWindow())
                      .setBucket(
                          request.getWindow().hasLast()
                              ? Window.WINDOW_MINUTE
                              : Window.WINDOW_UNSPECIFIED)
                      .setExact(true)
                      .setRangesTotal(1)
                      .setRangesIncluded(1));
      synchronized (FakeShards.this) {
        for (ByteString key : request.getKeysList()) {
          response.addCounts(
              KeyCount.newBuilder()
                  .setKey(key)
                  .setCount(
                      ranges
                          .get(rangeOf(key.toStringUtf8()))
                          .get(window(WindowLevel.ALL, 0), key)));
        }
      }
      return response.build();
    }

    @Override
    public void getSeries(GetSeriesRequest request, StreamObserver<GetSeriesResponse> call) {
      Interval period = Selections.period(request, BucketWidth.MINUTE, clock.millis());
      WindowLevel step = period.level();
      GetSeriesResponse.Builder response =
          GetSeriesResponse.newBuilder()
              .setLabel(
                  AnswerLabel.newBuilder()
                      .setWindow(request.getStep())
                      .setStartTime(ProtoTimes.timestamp(period.startMillis()))
                      .setEndTime(ProtoTimes.timestamp(period.endMillis()))
                      .setExact(true)
                      .setRangesTotal(1)
                      .setRangesIncluded(1));
      for (long start = period.startMillis(); start < period.endMillis(); start = step.end(start)) {
        synchronized (FakeShards.this) {
          response.addPoints(
              SeriesPoint.newBuilder()
                  .setStartTime(ProtoTimes.timestamp(start))
                  .setCount(
                      ranges
                          .get(rangeOf(request.getKey().toStringUtf8()))
                          .get(window(step, start), request.getKey())));
        }
      }
      call.onNext(response.build());
      call.onCompleted();
    }
  }

  private final class Admin extends AdminServiceGrpc.AdminServiceImplBase {

    @Override
    public void createNamespace(
        CreateNamespaceRequest request, StreamObserver<CreateNamespaceResponse> call) {
      NamespaceDefinition created = request.getNamespace().toBuilder().setUid(99).build();
      define(created);
      call.onNext(CreateNamespaceResponse.newBuilder().setNamespace(created).build());
      call.onCompleted();
    }

    @Override
    public void getMetricStats(
        GetMetricStatsRequest request, StreamObserver<GetMetricStatsResponse> call) {
      GetMetricStatsResponse.Builder response = GetMetricStatsResponse.newBuilder();
      synchronized (FakeShards.this) {
        namespaces
            .getOrDefault(request.getNamespace(), NamespaceDefinition.getDefaultInstance())
            .getMetricsList()
            .forEach(metric -> response.addMetricsBuilder().setMetric(metric));
      }
      call.onNext(response.build());
      call.onCompleted();
    }

    @Override
    public void listNamespaces(
        ListNamespacesRequest request, StreamObserver<ListNamespacesResponse> call) {
      namespacesListed.incrementAndGet();
      if (silentOnNamespaces) {
        return;
      }
      synchronized (FakeShards.this) {
        call.onNext(
            ListNamespacesResponse.newBuilder().addAllNamespaces(namespaces.values()).build());
      }
      call.onCompleted();
    }

    @Override
    public void listRanges(ListRangesRequest request, StreamObserver<ListRangesResponse> call) {
      ListRangesResponse.Builder response = ListRangesResponse.newBuilder();
      for (RangeOwnership range : topology().getRangesList()) {
        response.addRanges(
            RangeStatus.newBuilder()
                .setRangeId(range.getRangeId())
                .setOwner(range.getOwner())
                .setEpoch(range.getEpoch())
                .setState("SERVING")
                .setKeys(17)
                .setIncrementsPerSecond(4));
      }
      call.onNext(response.build());
      call.onCompleted();
    }

    @Override
    public void setNamespaceLimits(
        SetNamespaceLimitsRequest request, StreamObserver<SetNamespaceLimitsResponse> call) {
      NamespaceDefinition.Builder limited;
      synchronized (FakeShards.this) {
        limited = Objects.requireNonNull(namespaces.get(request.getNamespace())).toBuilder();
      }
      limited.getLimitsBuilder().mergeFrom(request.getLimits());
      define(limited.build());
      call.onNext(SetNamespaceLimitsResponse.newBuilder().setNamespace(limited).build());
      call.onCompleted();
    }

    @Override
    public void getNamespaceUse(
        GetNamespaceUseRequest request, StreamObserver<GetNamespaceUseResponse> call) {
      call.onNext(GetNamespaceUseResponse.newBuilder().setKeys(17).setWatchers(2).build());
      call.onCompleted();
    }

    @Override
    public void getNamespace(
        GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> call) {
      NamespaceDefinition found;
      synchronized (FakeShards.this) {
        found = namespaces.get(request.getName());
      }
      if (found == null) {
        call.onError(notFound(request.getName()));
      } else {
        call.onNext(GetNamespaceResponse.newBuilder().setNamespace(found).build());
        call.onCompleted();
      }
    }

    /** Sends numbered events without end, subject to flow control. */
    @Override
    public void watchEvents(
        WatchEventsRequest request, StreamObserver<WatchEventsResponse> observer) {
      ServerCallStreamObserver<WatchEventsResponse> call =
          (ServerCallStreamObserver<WatchEventsResponse>) observer;
      AtomicLong number = new AtomicLong();
      call.setOnCancelHandler(() -> watchesEnded.incrementAndGet());
      call.setOnReadyHandler(() -> {
        while (call.isReady()) {
          long next = number.incrementAndGet();
          call.onNext(
              WatchEventsResponse.newBuilder()
                  .addEvents(Event.newBuilder().setNumber(next).setNamespace("n".repeat(1_000)))
                  .setResumeToken(request.getResumeToken() + next)
                  .build());
          eventsSent.set(next);
        }
      });
    }

    @Override
    public void verifyRanges(
        VerifyRangesRequest request, StreamObserver<VerifyRangesResponse> call) {
      for (int rangeId : request.getRangeIdsList()) {
        call.onNext(
            VerifyRangesResponse.newBuilder()
                .setRangesTotal(request.getRangeIdsCount())
                .setRange(RangeVerification.newBuilder().setRangeId(rangeId))
                .build());
      }
      call.onCompleted();
    }

    @Override
    public void readLog(ReadLogRequest request, StreamObserver<ReadLogResponse> call) {
      call.onNext(
          ReadLogResponse.newBuilder()
              .setEntry(LogEntry.newBuilder().setPosition(request.getFrom()))
              .build());
      call.onCompleted();
    }

    @Override
    public void deleteNamespace(
        DeleteNamespaceRequest request, StreamObserver<DeleteNamespaceResponse> call) {
      if (request.getName().equals(STALLED_NAMESPACE)) {
        stalledDeletion.complete(Context.current());
        return;
      }
      synchronized (FakeShards.this) {
        namespaces.remove(request.getName());
      }
      call.onNext(DeleteNamespaceResponse.getDefaultInstance());
      call.onCompleted();
    }
  }

  private static RuntimeException notFound(String namespace) {
    return Errors.of(
        Status.Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
        "namespace: " + namespace + " (expected: one that exists)");
  }

  private final class TopologyWatches extends TopologyServiceGrpc.TopologyServiceImplBase {

    @Override
    public void watchTopology(
        WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> call) {
      ((ServerCallStreamObserver<WatchTopologyResponse>) call)
          .setOnCancelHandler(() -> {
            synchronized (FakeShards.this) {
              watchers.remove(call);
            }
          });
      synchronized (FakeShards.this) {
        watchers.add(call);
        call.onNext(topologyResponse());
      }
    }
  }
}
