package org.tallyring.client.fake;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Fake shards over in-process gRPC. Like journals, the ranges' ledgers live outside the shards, so
 * the sequence rules survive failures of shards and streams.
 *
 * <p>One lock guards everything. It is held while streams are written and closed, which takes the
 * transport's lock. To avoid a deadlock, handlers run on the loop, because a direct executor would
 * call them with the transport's lock held.
 */
public final class FakeCluster implements AutoCloseable {
  /** Whether reads of counts and quotas are rejected because of their namespace's load. */
  public volatile boolean shedsReads;

  public final AtomicInteger shedReads = new AtomicInteger();

  private final List<FakeLedger> ledgers = new ArrayList<>();
  final EventLoop loop;

  /** Chooses the fault for each batch. */
  volatile Function<RecordStreamRequest, Fault> faults = request -> Fault.NONE;

  /** The delay before each batch is processed. */
  volatile Supplier<Duration> delays = () -> Duration.ZERO;

  /** Decides the batches with quotas. By default, each row passes as the first of its key. */
  public volatile Function<RecordBatch, RowResults> decisions =
      batch -> RowResults.newBuilder().addAllCounts(batch.getValuesList()).build();

  /** Whether a NOT_OWNER rejection names the owner. */
  volatile boolean hints = true;

  private volatile boolean outOfTouch;
  private volatile String version = "";
  private volatile boolean oneProcess;
  private volatile boolean forwards;

  private String prefix = "fake-" + UUID.randomUUID();
  private int firstPort = 7071;
  private String clusterId = "first";
  private int rangeCount;
  private String[] owners;
  private long[] epochs;
  private boolean[] serving;

  /** The number of restores. A batch in transit does not survive one. */
  volatile int restores;

  private final @Nullable Server[] servers;
  private final Set<Integer> paused = new HashSet<>();
  private final Set<Integer> dropped = new HashSet<>();

  /** The tasks of the shards that the client cannot reach, which run when the link is healed. */
  private final Map<Integer, List<Runnable>> blackHoles = new ConcurrentHashMap<>();

  private final Set<String> refusing = ConcurrentHashMap.newKeySet();
  private final List<Integer> receivers = new ArrayList<>();
  private final List<Server> extraServers = new ArrayList<>();
  private final List<Set<ServerCallStreamObserver<WatchTopologyResponse>>> watchers =
      new ArrayList<>();
  private final List<Set<StreamObserver<RecordStreamResponse>>> streams = new ArrayList<>();

  /** Creates a stopped cluster whose ranges are assigned round-robin. */
  public FakeCluster(int rangeCount, int shards, EventLoop loop) {
    this.loop = loop;
    servers = new Server[shards];
    createRanges(rangeCount);
    for (int shard = 0; shard < shards; shard++) {
      watchers.add(new LinkedHashSet<>());
      streams.add(new LinkedHashSet<>());
    }
  }

  private void createRanges(int count) {
    rangeCount = count;
    owners = new String[count];
    epochs = new long[count];
    serving = new boolean[count];
    Arrays.fill(serving, true);
    ledgers.clear();
    for (int range = 0; range < count; range++) {
      owners[range] = id(range % servers.length);
      epochs[range] = 1;
      ledgers.add(new FakeLedger());
    }
  }

  /**
   * Becomes a new cluster at the same addresses, with the rows and event ids of namespace "shop".
   */
  public synchronized void restore(String newId, int ranges) {
    for (int shard = 0; shard < servers.length; shard++) {
      cut(shard);
      watchers.get(shard).forEach(watcher -> watcher.onError(Status.UNAVAILABLE.asException()));
      watchers.get(shard).clear();
    }
    List<FakeLedger> backup = List.copyOf(ledgers);
    clusterId = newId;
    restores++;
    createRanges(ranges);
    backup.forEach(ledger -> ledger.copyTo(key -> ledger(rangeOf(key))));
  }

  /** Gives this stopped cluster another id, and the addresses of a cluster from one shard on. */
  public synchronized FakeCluster takeOver(FakeCluster former, int fromShard) {
    prefix = former.prefix;
    firstPort = former.firstPort + fromShard;
    clusterId = "unrelated";
    return this;
  }

  /** The range of a key in the namespace "shop". */
  public int rangeOf(String key) {
    return new RangeTable(rangeCount)
        .rangeOf(new KeyHash("shop").hash(key.getBytes(StandardCharsets.UTF_8)));
  }

  /** Starts all shards. */
  public FakeCluster start() {
    for (int shard = 0; shard < servers.length; shard++) {
      start(shard);
    }
    return this;
  }

  public synchronized void start(int shard) {
    try {
      servers[shard] =
          InProcessServerBuilder.forName(address(shard))
              .executor(task -> deliver(shard, task))
              .addService(new FakeCounterService(this, shard))
              .addService(new FakeAdminService())
              .addService(new FakeTopologyService(shard))
              .build()
              .start();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    publish();
  }

  private void deliver(int shard, Runnable task) {
    List<Runnable> held = blackHoles.get(shard);
    if (held == null) {
      loop.execute(task);
    } else {
      held.add(task);
    }
  }

  /** Holds back everything that the client sends to a shard. The other shards still reach it. */
  public void blackHole(int shard) {
    blackHoles.putIfAbsent(shard, new CopyOnWriteArrayList<>());
  }

  /** Ends a black hole. What was held back arrives late. */
  public void heal(int shard) {
    List<Runnable> held = blackHoles.remove(shard);
    if (held != null) {
      held.forEach(loop::execute);
    }
  }

  /** Makes the client's new connections to a shard fail. The other shards still reach it. */
  public void refuse(int shard) {
    refusing.add(address(shard));
  }

  /** Makes each shard pass a batch to its owner, instead of rejecting it with NOT_OWNER. */
  public void forwardBatches() {
    forwards = true;
  }

  synchronized void received(int shard) {
    receivers.add(shard);
  }

  /** The shard that each batch or count request has arrived at since the last call. */
  public synchronized List<Integer> takeReceivers() {
    List<Integer> taken = List.copyOf(receivers);
    receivers.clear();
    return taken;
  }

  /** Starts an aggregator that runs until the cluster is closed, and returns its address. */
  public synchronized String startAggregator() {
    String address = prefix + ":7070";
    try {
      extraServers.add(
          InProcessServerBuilder.forName(address)
              .executor(loop)
              .addService(new FakeTopKService(this))
              .addService(new FakeQueryService(this))
              .addService(new FakeTopologyService(0))
              .build()
              .start());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return address;
  }

  /** Stops a shard abruptly. It keeps its ranges until they are moved. */
  public synchronized void stop(int shard) {
    Server running = servers[shard];
    if (running == null) {
      return;
    }
    servers[shard] = null;
    running.shutdownNow();
    watchers.get(shard).clear();
    streams.get(shard).clear();
    publish();
  }

  /** Makes a shard ignore batches and reads, and send no topology. Its connections stay open. */
  public synchronized void pause(int shard) {
    paused.add(shard);
  }

  /** Removes a shard from the topology, without stopping it, and publishes the topology. */
  public synchronized void drop(int shard) {
    dropped.add(shard);
    publish();
  }

  synchronized boolean isPaused(int shard) {
    return paused.contains(shard);
  }

  /** The number of topology subscriptions at a shard. */
  public synchronized int watchers(int shard) {
    return watchers.get(shard).size();
  }

  /** Creates in-process channels to these shards. */
  public ShardChannels channels() {
    return new ShardChannels(address ->
        InProcessChannelBuilder.forName(
            refusing.contains(address) ? "closed-" + address : address));
  }

  public String address(int shard) {
    return prefix + ":" + (firstPort + shard);
  }

  /** Moves a range to a shard and publishes the topology. */
  public synchronized void move(int range, int shard) {
    moveSilently(range, shard);
    publish();
  }

  /** Moves a range to a shard without publishing the topology. */
  public synchronized void moveSilently(int range, int shard) {
    owners[range] = id(shard);
    epochs[range]++;
  }

  /** Sets whether the topology reports a range as served. Its owner serves it regardless. */
  public synchronized void serve(int range, boolean announced) {
    serving[range] = announced;
  }

  /** Sets whether shards report that they are disconnected from ZooKeeper. */
  public void outOfTouch(boolean outOfTouch) {
    this.outOfTouch = outOfTouch;
  }

  /** Sets the release that the shards report. */
  public void version(String version) {
    this.version = version;
  }

  /**
   * Makes the shards one process, so each accepts batches for any range. Later snapshots report it.
   */
  public void inOneProcess() {
    oneProcess = true;
  }

  /** Sends the current topology to the watchers of all shards. */
  public synchronized void publish() {
    for (int shard = 0; shard < servers.length; shard++) {
      if (!isPaused(shard)) {
        publish(shard, message());
      }
    }
  }

  /** Sends any topology to the watchers of one shard. */
  public synchronized void publish(int shard, Topology topology) {
    WatchTopologyResponse response =
        WatchTopologyResponse.newBuilder().setTopology(topology).build();
    List.copyOf(watchers.get(shard)).forEach(watcher -> watcher.onNext(response));
  }

  /** Sets the function that chooses the fault for each batch. */
  public void faults(Function<RecordStreamRequest, Fault> faults) {
    this.faults = faults;
  }

  /** Sets the delay before each batch is processed. */
  public void delays(Supplier<Duration> delays) {
    this.delays = delays;
  }

  /** Sets whether a NOT_OWNER rejection names the owner. */
  public void hints(boolean hints) {
    this.hints = hints;
  }

  /** Breaks all record streams of a shard. */
  public synchronized void cut(int shard) {
    List<StreamObserver<RecordStreamResponse>> open = List.copyOf(streams.get(shard));
    streams.get(shard).clear();
    open.forEach(stream ->
        stream.onError(Status.UNAVAILABLE.withDescription("cut by the test").asException()));
  }

  public FakeLedger ledger(int range) {
    return ledgers.get(range);
  }

  /** The rows applied in all ranges, range by range. */
  public synchronized List<FakeLedger.Row> rows() {
    List<FakeLedger.Row> rows = new ArrayList<>();
    ledgers.forEach(ledger -> rows.addAll(ledger.rows()));
    return rows;
  }

  /** The number of open record streams of a shard. */
  public synchronized int streams(int shard) {
    return streams.get(shard).size();
  }

  public int rangeCount() {
    return rangeCount;
  }

  @Override
  public synchronized void close() {
    for (Server server : servers) {
      if (server != null) {
        server.shutdownNow();
      }
    }
    extraServers.forEach(Server::shutdownNow);
  }

  boolean owns(int shard, int range) {
    return oneProcess || forwards || owners[range].equals(id(shard));
  }

  Map<String, String> ownerOf(int range) {
    int owner = Integer.parseInt(owners[range].substring("shard-".length()));
    return Map.of(
        "rangeId", Integer.toString(range),
        "owner", owners[range],
        "ownerAddress", address(owner),
        "epoch", Long.toString(epochs[range]));
  }

  synchronized void opened(int shard, StreamObserver<RecordStreamResponse> stream) {
    streams.get(shard).add(stream);
  }

  /** Unregisters a stream, and returns whether it was still open. */
  synchronized boolean ended(int shard, StreamObserver<RecordStreamResponse> stream) {
    return streams.get(shard).remove(stream);
  }

  synchronized boolean isOpen(int shard, StreamObserver<RecordStreamResponse> stream) {
    return streams.get(shard).contains(stream);
  }

  private static String id(int shard) {
    return "shard-" + shard;
  }

  /** The current topology. */
  public synchronized Topology message() {
    Topology.Builder topology =
        Topology.newBuilder()
            .setCluster("fake")
            .setClusterId(clusterId)
            .setRangeCount(rangeCount)
            .setHashName(KeyHash.NAME)
            .setOutOfTouch(outOfTouch)
            .setOneProcess(oneProcess);
    for (int shard = 0; shard < servers.length; shard++) {
      if (servers[shard] != null && !dropped.contains(shard)) {
        topology.addShards(
            ShardMember.newBuilder()
                .setVersion(version)
                .setId(id(shard))
                .setAddress(address(shard))
                .setWeight(1));
      }
    }
    for (int range = 0; range < rangeCount; range++) {
      topology.addRanges(
          RangeOwnership.newBuilder()
              .setRangeId(range)
              .setOwner(owners[range])
              .setAssigned(owners[range])
              .setEpoch(epochs[range])
              .setServing(serving[range]));
    }
    return topology.build();
  }

  /**
   * The namespace. It lists the metric "unknown", which the shards reject as if it were deleted.
   */
  public NamespaceDefinition definition() {
    NamespaceDefinition.Builder namespace = NamespaceDefinition.newBuilder();
    for (String metric : List.of("clicks", "views", "purchases", "unknown")) {
      namespace.addMetricsBuilder().setName(metric);
    }
    namespace.addMetricsBuilder().setName("revenue").setScale(2);
    return namespace.build();
  }

  private final class FakeAdminService extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void getNamespace(
        GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> responses) {
      responses.onNext(GetNamespaceResponse.newBuilder().setNamespace(definition()).build());
      responses.onCompleted();
    }
  }

  private final class FakeTopologyService extends TopologyServiceGrpc.TopologyServiceImplBase {

    private final int shard;

    FakeTopologyService(int shard) {
      this.shard = shard;
    }

    @Override
    public void getTopology(
        GetTopologyRequest request, StreamObserver<GetTopologyResponse> responses) {
      responses.onNext(GetTopologyResponse.newBuilder().setTopology(message()).build());
      responses.onCompleted();
    }

    @Override
    public void watchTopology(
        WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> responses) {
      ServerCallStreamObserver<WatchTopologyResponse> watcher =
          (ServerCallStreamObserver<WatchTopologyResponse>) responses;
      watcher.setOnCancelHandler(() -> {
        synchronized (FakeCluster.this) {
          watchers.get(shard).remove(watcher);
        }
      });
      synchronized (FakeCluster.this) {
        watchers.get(shard).add(watcher);
        if (!isPaused(shard)) {
          watcher.onNext(WatchTopologyResponse.newBuilder().setTopology(message()).build());
        }
      }
    }
  }
}
