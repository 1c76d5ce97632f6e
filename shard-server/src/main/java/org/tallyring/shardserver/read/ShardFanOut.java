package org.tallyring.shardserver.read;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.ranking.RangeFanOut;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.transport.call.FanOut;
import org.tallyring.transport.call.FanOut.Part;
import org.tallyring.transport.call.FanOut.Result;

/**
 * Reads ranges at their owners: on the event loops of local ranges, and with one call to each peer.
 * Retries while ranges are moving. Thread-safe and non-blocking.
 */
public final class ShardFanOut {

  private static final Logger log = LoggerFactory.getLogger(ShardFanOut.class);

  private static final long PEER_SECONDS = 5;
  private static final long SCAN_SECONDS = 10;
  private static final Duration INCOMPLETE_DELAY = Duration.ofMillis(200);

  /**
   * One kind of read.
   *
   * @param local reads those of some ranges that this shard serves
   * @param method the RPC with which a peer reads its ranges
   * @param request builds the request to a peer for some ranges
   * @param ranges finds the ranges of a peer's response, given those that the peer should serve
   */
  record Read<Q, R>(
      Function<List<Integer>, CompletableFuture<List<Part<R>>>> local,
      MethodDescriptor<Q, R> method,
      Function<List<Integer>, Q> request,
      BiFunction<R, List<Integer>, List<Integer>> ranges) {}

  private final RangeTable table;
  private final ShardRanges ranges;
  private final RangeOwners owners;
  private final PeerChannels peers;
  private final BiConsumer<Runnable, Duration> schedule;
  private volatile Map<String, ShardRanges> colocated = Map.of();

  public ShardFanOut(
      RangeTable table,
      ShardRanges ranges,
      RangeOwners owners,
      PeerChannels peers,
      ScheduledExecutorService scheduler) {
    this.table = table;
    this.ranges = ranges;
    this.owners = owners;
    this.peers = peers;
    schedule =
        (task, delay) -> {
          var _ = scheduler.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
        };
  }

  /** Registers the shards of this process by id, including this one, to be read without a call. */
  public void setColocated(Map<String, ShardRanges> shards) {
    colocated = shards;
  }

  public List<Integer> allRanges() {
    return IntStream.range(0, table.rangeCount()).boxed().toList();
  }

  /** Groups the keys by range, preserving their order. */
  Map<Integer, List<ByteString>> byRange(NamespaceDefinition namespace, List<ByteString> keys) {
    KeyHash hash = new KeyHash(namespace.getName());
    Map<Integer, List<ByteString>> grouped = new HashMap<>();
    for (ByteString key : keys) {
      int range = table.rangeOf(hash.hash(key.toByteArray()));
      grouped.computeIfAbsent(range, absent -> new ArrayList<>()).add(key);
    }
    return grouped;
  }

  /** Reads those of the ranges that this shard serves. */
  public <R> CompletableFuture<Result<R>> local(
      Collection<Integer> rangeIds, BiFunction<Integer, RangeEngine, R> read) {
    return parts(List.of(ranges), rangeIds, read).thenApply(Result::new);
  }

  /** Reads those of the ranges that a shard of this process serves. */
  <R> CompletableFuture<List<Part<R>>> localParts(
      Collection<Integer> rangeIds, BiFunction<Integer, RangeEngine, R> read) {
    return parts(colocated.isEmpty() ? List.of(ranges) : colocated.values(), rangeIds, read);
  }

  private static <R> CompletableFuture<List<Part<R>>> parts(
      Collection<ShardRanges> shards,
      Collection<Integer> rangeIds,
      BiFunction<Integer, RangeEngine, R> read) {
    List<RangeHandle> found = new ArrayList<>();
    shards.forEach(shard -> rangeIds.forEach(id -> shard.find(id).ifPresent(found::add)));
    List<Part<R>> parts = new ArrayList<>();
    return RangeFanOut.<R, List<Part<R>>>fromEach(
        found,
        range -> range.read(engine -> read.apply(range.rangeId(), engine)),
        (range, response) -> parts.add(new Part<>(response, List.of(range.rangeId()))),
        () -> parts);
  }

  /** Reads the ranges wherever they are served. Omits those that have no responding owner. */
  <Q, R> CompletableFuture<Result<R>> read(Collection<Integer> rangeIds, Read<Q, R> read) {
    return new Run<>(List.copyOf(rangeIds), read, false).run();
  }

  /**
   * Blocks for a scan of all requested ranges, for the checks of rules.
   *
   * @throws io.grpc.StatusRuntimeException INCOMPLETE if one is missing
   */
  public ScanResponse scan(
      ScanRequest request, Function<ScanRequest, CompletableFuture<ScanResponse>> local) {
    List<Integer> wanted = request.getRangesCount() > 0 ? request.getRangesList() : allRanges();
    ScanMerge merge = new ScanMerge(request);
    var read =
        new Read<ScanRequest, ScanResponse>(
            ids -> scannedParts(local.apply(request)),
            ScanServiceGrpc.getScanMethod(),
            ids -> request.toBuilder().clearRanges().addAllRanges(ids).build(),
            (response, served) -> scanned(response));
    new Run<>(wanted, read, true).run().join().responses().forEach(merge::add);
    ScanResponse result = merge.result();
    if (result.getRangesCount() < wanted.size()) {
      throw incomplete(result.getRangesCount(), wanted.size());
    }
    return result;
  }

  private static CompletableFuture<List<Part<ScanResponse>>> scannedParts(
      CompletableFuture<ScanResponse> scan) {
    return scan.orTimeout(SCAN_SECONDS, TimeUnit.SECONDS)
        .thenApply(response -> part(response, scanned(response)));
  }

  private static List<Integer> scanned(ScanResponse response) {
    if (response.getNotKeptCount() > 0) {
      throw Errors.of(
          Code.OUT_OF_RANGE,
          ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
          "its buckets have expired. Raise the retention if this persists");
    }
    return response.getRangesList().stream().map(RangeVersion::getRangeId).toList();
  }

  private static <R> List<Part<R>> part(R response, List<Integer> ranges) {
    return ranges.isEmpty() ? List.of() : List.of(new Part<>(response, ranges));
  }

  public static RuntimeException incomplete(int included, int total) {
    return Errors.retryable(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_INCOMPLETE,
        "only " + included + " of " + total + " ranges responded. Retry",
        INCOMPLETE_DELAY);
  }

  private final class Run<Q, R> extends FanOut<R> {
    private final Read<Q, R> read;

    /** Set for the scan of a rule, whose monitor reports every failure and makes the retries. */
    private final boolean strict;

    /** Whether a current owner has failed. That ends the retries, which would fail too. */
    private volatile boolean peerFailed;

    Run(List<Integer> wanted, Read<Q, R> read, boolean strict) {
      super(wanted, schedule);
      this.read = read;
      this.strict = strict;
    }

    @Override
    protected CompletableFuture<List<Part<R>>> call(List<Integer> missing) {
      Map<Member, List<Integer>> byPeer = new HashMap<>();
      for (int id : wanted) {
        owners
            .peerServing(id)
            .filter(peer -> strict || !colocated.containsKey(peer.getId()))
            .ifPresent(peer -> byPeer.computeIfAbsent(peer, absent -> new ArrayList<>()).add(id));
      }
      CompletableFuture<List<Part<R>>> found = read.local().apply(missing);
      for (Map.Entry<Member, List<Integer>> entry : byPeer.entrySet()) {
        List<Integer> ids = entry.getValue().stream().filter(missing::contains).toList();
        if (!ids.isEmpty()) {
          found = found.thenCombine(remote(entry.getKey(), ids, entry.getValue()), this::concat);
        }
      }
      return found;
    }

    @Override
    protected boolean mayRetry(Result<R> incomplete) {
      return !strict && !peerFailed;
    }

    private CompletableFuture<List<Part<R>>> remote(
        Member peer, List<Integer> ids, List<Integer> served) {
      long seconds = strict ? SCAN_SECONDS : PEER_SECONDS;
      CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(seconds, TimeUnit.SECONDS);
      var call = peers.channel(peer.getAddress()).newCall(read.method(), options);
      return Calls.toFuture(ClientCalls.futureUnaryCall(call, read.request().apply(ids)))
          .thenApply(response -> part(response, read.ranges().apply(response, served)))
          .exceptionally(failure -> omit(peer, served, failure));
    }

    /** Propagates errors of the query itself. Any other failure omits the peer's ranges. */
    private List<Part<R>> omit(Member peer, List<Integer> served, Throwable failure) {
      Throwable cause = Errors.unwrap(failure);
      Code code = Status.fromThrowable(cause).getCode();
      if (strict || code == Code.NOT_FOUND || code == Code.OUT_OF_RANGE) {
        throw new CompletionException(cause);
      }
      // The text of a timeout differs each time, which defeats the log's rate limit.
      Object text = code == Code.DEADLINE_EXCEEDED ? code : cause.toString();
      String method = read.method().getBareMethodName();
      log.warn("{} at {}: {} failed ({})", peer.getId(), peer.getAddress(), method, text);
      if (served.stream()
          .flatMap(id -> owners.peerServing(id).stream())
          .anyMatch(owner -> owner.getId().equals(peer.getId()))) {
        peerFailed = true;
      }
      return List.of();
    }
  }
}
