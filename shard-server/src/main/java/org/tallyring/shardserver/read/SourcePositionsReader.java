package org.tallyring.shardserver.read;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.ImmutableSet;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.ShardParts;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.transport.call.FanOut;

/** Reads the counted positions of a source from the local ranges and all peers. Blocks. */
public final class SourcePositionsReader {

  /** The positions that an abridged response may have in full. They take a few megabytes. */
  private static final int MAX_UNABRIDGED = 10_000;

  private final ShardFanOut fanOut;
  private final NamespaceDirectory namespaces;

  public SourcePositionsReader(ShardFanOut fanOut, NamespaceDirectory namespaces) {
    this.fanOut = fanOut;
    this.namespaces = namespaces;
  }

  /** The positions in the ranges of this process. */
  public GetSourcePositionsResponse part(GetSourcePositionsRequest request) {
    check(request);
    if (request.getLockHolder() != 0) {
      return firstOf(new FanOut.Result<>(await(lock(request, List.of(0)))));
    }
    NamespaceDefinition namespace = await(namespaces.find(request.getNamespace(), List.of()));
    var found = new FanOut.Result<>(await(local(request, namespace, fanOut.allRanges())));
    return response(request, namespace, found).addAllRangeIds(found.ranges()).build();
  }

  /**
   * Fails unless every range responds: with one missing, the caller would resend counted records.
   */
  public GetSourcePositionsResponse merge(
      GetSourcePositionsRequest request,
      ShardParts<GetSourcePositionsRequest, GetSourcePositionsResponse> parts) {
    check(request);
    if (request.getLockHolder() != 0) {
      var locking =
          new ShardFanOut.Read<>(
              ids -> lock(request, ids),
              parts.method(),
              ids -> parts.toPeer(request),
              (part, served) -> part.getRangeIdsList());
      return firstOf(await(fanOut.read(List.of(0), locking)));
    }
    NamespaceDefinition namespace = await(namespaces.find(request.getNamespace(), List.of()));
    var read =
        new ShardFanOut.Read<>(
            ids -> local(request, namespace, ids),
            parts.method(),
            ids -> parts.toPeer(request.toBuilder().setNamespace(namespace.getName()).build()),
            // Positions from a namespace that a restore has replaced would be too high.
            (part, served) ->
                part.getNamespaceUid() == namespace.getUid() ? part.getRangeIdsList() : List.of());
    List<Integer> all = fanOut.allRanges();
    FanOut.Result<GetSourcePositionsResponse> found = await(fanOut.read(all, read));
    if (found.ranges().size() < all.size()) {
      throw ShardFanOut.incomplete(found.ranges().size(), all.size());
    }
    return response(request, namespace, found).build();
  }

  private static void check(GetSourcePositionsRequest request) {
    byte[] source = ByteString.copyFromUtf8(request.getSource()).toByteArray();
    String violation = KeyRules.violation("source", source, 0, source.length);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, "source", violation);
    }
  }

  /** Updates a lock in the first range, also of a namespace that its import will create. */
  private CompletableFuture<List<FanOut.Part<GetSourcePositionsResponse>>> lock(
      GetSourcePositionsRequest request, List<Integer> rangeIds) {
    return fanOut.localParts(
        rangeIds,
        (rangeId, engine) ->
            GetSourcePositionsResponse.newBuilder()
                .addRangeIds(rangeId)
                .setIsLocked(!engine.reads().importLocks().update(request, System.nanoTime()))
                .build());
  }

  /**
   * If the first range does not respond, as one of 0.10.0 may not, the lock is granted, and its
   * holder verifies it before it counts.
   */
  private static GetSourcePositionsResponse firstOf(
      FanOut.Result<GetSourcePositionsResponse> lock) {
    return lock.responses().stream()
        .findFirst()
        .orElse(GetSourcePositionsResponse.getDefaultInstance());
  }

  private CompletableFuture<List<FanOut.Part<GetSourcePositionsResponse>>> local(
      GetSourcePositionsRequest request, NamespaceDefinition namespace, List<Integer> rangeIds) {
    return fanOut.localParts(
        rangeIds,
        (rangeId, engine) ->
            GetSourcePositionsResponse.newBuilder()
                .addAllPositions(engine.reads().sourcePositions(namespace.getUid(), request))
                .build());
  }

  private static GetSourcePositionsResponse.Builder response(
      GetSourcePositionsRequest request,
      NamespaceDefinition namespace,
      FanOut.Result<GetSourcePositionsResponse> found) {
    List<SourcePosition> positions =
        found.responses().stream().flatMap(part -> part.getPositionsList().stream()).toList();
    boolean abridges = request.getAbridged() && positions.size() > MAX_UNABRIDGED;
    return GetSourcePositionsResponse.newBuilder()
        .setNamespaceUid(namespace.getUid())
        .setNamespaceRevision(namespace.getRevision())
        .setReadsAssignedTimes(true)
        .setReadsOrdinals(true)
        .setRangesIncluded(found.ranges().size())
        .addAllPositions(abridges ? abridge(positions) : positions);
  }

  /** Omits all ranges but the furthest, the first of which reports for its whole part. */
  private static List<SourcePosition> abridge(List<SourcePosition> positions) {
    Function<SourcePosition, List<String>> part =
        each -> List.of(each.getOtherSource(), each.getPart());
    Map<List<String>, List<SourcePosition>> unreported =
        positions.stream().collect(Collectors.groupingBy(part, HashMap::new, Collectors.toList()));
    List<SourcePosition> abridged = new ArrayList<>();
    for (SourcePosition range : furthest(positions)) {
      List<SourcePosition> all =
          Objects.requireNonNullElse(unreported.remove(part.apply(range)), List.of());
      SourcePosition.Builder sum =
          range.toBuilder()
              .setCountedRows(all.stream().mapToLong(SourcePosition::getCountedRows).sum())
              .setIsBeingUndone(all.stream().anyMatch(SourcePosition::getIsBeingUndone));
      boolean isKnown = all.stream().allMatch(SourcePosition::hasCountedRows);
      abridged.add((isKnown ? sum : sum.clearCountedRows()).build());
    }
    return abridged;
  }

  /**
   * The positions of the ranges that are furthest in a part, for some metric or after a restore.
   */
  private static Set<SourcePosition> furthest(List<SourcePosition> positions) {
    record Key(String source, String part, @Nullable String metric) {}
    record Furthest(SourcePosition range, long position) {}
    Map<Key, Furthest> found = new LinkedHashMap<>();
    for (SourcePosition range : positions) {
      BiConsumer<@Nullable String, Long> offer =
          (metric, position) ->
              found.merge(
                  new Key(range.getOtherSource(), range.getPart(), metric),
                  new Furthest(range, position),
                  BinaryOperator.maxBy(Comparator.comparingLong(Furthest::position)));
      offer.accept(null, range.getPosition());
      range.getRestoredPositionsList().forEach(position -> offer.accept(null, position));
      range.getByMetricList().forEach(each -> offer.accept(each.getMetric(), each.getPosition()));
    }
    return found.values().stream().map(Furthest::range).collect(ImmutableSet.toImmutableSet());
  }
}
