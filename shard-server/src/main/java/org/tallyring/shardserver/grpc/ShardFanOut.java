package org.tallyring.shardserver.grpc;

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
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.call.MovingRangeRetries;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Reads ranges at their owners: on the event loops of local ranges, and with one call to each peer.
 * Retries while ranges are moving. Thread-safe and non-blocking.
 *
 * <p>Both owners of a moving range may respond for it. A response cannot be split by range, so one
 * that overlaps another is dropped, and its other ranges are read again.
 */
final class ShardFanOut {

  private static final Logger log = LoggerFactory.getLogger(ShardFanOut.class);

  private static final long PEER_SECONDS = 5;
  private static final Duration INCOMPLETE_DELAY = Duration.ofMillis(200);

  /**
   * One kind of read.
   *
   * @param local reads a local range, given its id
   * @param method the RPC with which a peer reads its ranges
   * @param request builds the request to a peer for some ranges
   * @param ranges finds the ranges of a peer's response, given those that the peer should serve
   */
  record Read<Q, R>(
      BiFunction<Integer, RangeEngine, R> local,
      MethodDescriptor<Q, R> method,
      Function<List<Integer>, Q> request,
      BiFunction<R, List<Integer>, List<Integer>> ranges) {}

  /** A response, and the ranges that it covers. */
  private record Part<R>(R response, List<Integer> ranges) {}

  /** Responses that have no range in common. */
  static final class Result<R> {
    private final List<Part<R>> parts = new ArrayList<>();
    private final Set<Integer> ranges = new TreeSet<>();

    /** Drops each part that overlaps an earlier one. */
    private Result(Stream<Part<R>> candidates) {
      for (Part<R> part : candidates.toList()) {
        if (!part.ranges().isEmpty() && part.ranges().stream().noneMatch(ranges::contains)) {
          parts.add(part);
          ranges.addAll(part.ranges());
        }
      }
    }

    List<R> responses() {
      return parts.stream().map(Part::response).toList();
    }

    Set<Integer> ranges() {
      return ranges;
    }

    private Result<R> or(Result<R> other) {
      return new Result<>(Stream.concat(parts.stream(), other.parts.stream()));
    }
  }

  private final RangeTable table;
  private final ShardRanges ranges;
  private final RangeOwners owners;
  private final PeerChannels peers;
  private final MovingRangeRetries retries;

  ShardFanOut(
      RangeTable table,
      ShardRanges ranges,
      RangeOwners owners,
      PeerChannels peers,
      MovingRangeRetries retries) {
    this.table = table;
    this.ranges = ranges;
    this.owners = owners;
    this.peers = peers;
    this.retries = retries;
  }

  List<Integer> allRanges() {
    return IntStream.range(0, table.rangeCount()).boxed().toList();
  }

  /** Groups the keys by range, preserving their order. */
  Map<Integer, List<ByteString>> byRange(NamespaceDefinition namespace, List<ByteString> keys) {
    KeyHash hash = new KeyHash(namespace.getName());
    return keys.stream()
        .collect(Collectors.groupingBy(key -> table.rangeOf(hash.hash(key.toByteArray()))));
  }

  /** Reads those of the ranges that this shard serves. */
  <R> CompletableFuture<Result<R>> local(
      Collection<Integer> rangeIds, BiFunction<Integer, RangeEngine, R> read) {
    List<Part<R>> parts = new ArrayList<>();
    return RangeFanOut.<R, Result<R>>fromEach(
        rangeIds.stream().flatMap(id -> ranges.find(id).stream()).toList(),
        range -> range.read(engine -> read.apply(range.rangeId(), engine)),
        (range, response) -> parts.add(new Part<>(response, List.of(range.rangeId()))),
        () -> new Result<>(parts.stream()));
  }

  /** Reads the ranges wherever they are served. Omits those that have no responding owner. */
  <Q, R> CompletableFuture<Result<R>> read(Collection<Integer> rangeIds, Read<Q, R> read) {
    Run<Q, R> run = new Run<>(rangeIds, read);
    return retries.run(
        run::attempt, result -> run.peerFailed || result.ranges.containsAll(rangeIds));
  }

  /**
   * Returns the ranges of a response to a {@code local_only} request. A shard of the previous
   * release reports only their number, which must then agree with the cluster view.
   */
  static List<Integer> reported(List<Integer> rangeIds, int count, List<Integer> expected) {
    return rangeIds.isEmpty() && count == expected.size() ? expected : rangeIds;
  }

  static RuntimeException incomplete(int included, int total) {
    return Errors.retryable(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_INCOMPLETE,
        "only " + included + " of " + total + " ranges responded. Retry",
        INCOMPLETE_DELAY);
  }

  /**
   * The attempts of one read. Their results accumulate: while ranges move one after another, no
   * single attempt may cover them all.
   */
  private final class Run<Q, R> {
    private final Collection<Integer> rangeIds;
    private final Read<Q, R> read;
    private volatile Result<R> result = new Result<>(Stream.empty());

    /** Whether a current owner has failed. That ends the retries, which would fail too. */
    private volatile boolean peerFailed;

    Run(Collection<Integer> rangeIds, Read<Q, R> read) {
      this.rangeIds = rangeIds;
      this.read = read;
    }

    CompletableFuture<Result<R>> attempt() {
      Map<Member, List<Integer>> byPeer = new HashMap<>();
      for (int id : rangeIds) {
        owners
            .peerServing(id)
            .ifPresent(peer -> byPeer.computeIfAbsent(peer, absent -> new ArrayList<>()).add(id));
      }
      CompletableFuture<Result<R>> found = local(missing(rangeIds), read.local());
      for (Map.Entry<Member, List<Integer>> peer : byPeer.entrySet()) {
        if (!missing(peer.getValue()).isEmpty()) {
          found = found.thenCombine(remote(peer.getKey(), peer.getValue()), Result::or);
        }
      }
      return found.thenApply(newest -> result = newest.or(result));
    }

    private List<Integer> missing(Collection<Integer> ids) {
      return ids.stream().filter(id -> !result.ranges.contains(id)).toList();
    }

    /** Propagates errors of the query itself. Any other failure omits the peer's ranges. */
    private CompletableFuture<Result<R>> remote(Member peer, List<Integer> served) {
      CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(PEER_SECONDS, TimeUnit.SECONDS);
      return Calls.toFuture(
              ClientCalls.futureUnaryCall(
                  peers.channel(peer.getAddress()).newCall(read.method(), options),
                  read.request().apply(missing(served))))
          .thenApply(
              response ->
                  new Result<>(
                      Stream.of(new Part<>(response, read.ranges().apply(response, served)))))
          .exceptionally(
              failure -> {
                Throwable cause = Errors.unwrap(failure);
                Code code = Status.fromThrowable(cause).getCode();
                if (code == Code.NOT_FOUND || code == Code.OUT_OF_RANGE) {
                  throw new CompletionException(cause);
                }
                log.warn(
                    "{} at {}: {} failed ({})",
                    peer.getId(),
                    peer.getAddress(),
                    read.method().getBareMethodName(),

                    // The text of a timeout differs each time, which defeats the log's rate limit.
                    code == Code.DEADLINE_EXCEEDED ? code : cause.toString());
                if (served.stream()
                    .flatMap(id -> owners.peerServing(id).stream())
                    .anyMatch(owner -> owner.getId().equals(peer.getId()))) {
                  peerFailed = true;
                }
                return new Result<>(Stream.empty());
              });
    }
  }
}
