package org.tallyring.shardserver.read;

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
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.topology.name.KeyRules;

/** Reads the counted positions of a source from the local ranges and all peers. */
public final class SourcePositionsReader {

  /** The positions that an abridged response may have in full. They take a few megabytes. */
  private static final int MAX_UNABRIDGED = 10_000;

  private final ShardFanOut fanOut;
  private final NamespaceDirectory namespaces;

  public SourcePositionsReader(ShardFanOut fanOut, NamespaceDirectory namespaces) {
    this.fanOut = fanOut;
    this.namespaces = namespaces;
  }

  /**
   * Fails unless every range responds (except for local-only requests): with a range missing, the
   * caller would resend counted records.
   */
  public CompletableFuture<GetSourcePositionsResponse> positions(
      GetSourcePositionsRequest request) {
    byte[] source = ByteString.copyFromUtf8(request.getSource()).toByteArray();
    String violation = KeyRules.violation("source", source, 0, source.length);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, "source", violation);
    }
    if (request.getLockHolder() != 0) {
      return lock(request);
    }
    return namespaces
        .find(request.getNamespace(), List.of())
        .thenCompose(namespace -> positions(request, namespace));
  }

  /**
   * Updates a lock, also of a namespace that its import will create. If the first range does not
   * respond, as one of 0.10.0 may not, the lock is granted, and its holder verifies it before it
   * counts.
   */
  private CompletableFuture<GetSourcePositionsResponse> lock(GetSourcePositionsRequest request) {
    ShardFanOut.Read<GetSourcePositionsRequest, GetSourcePositionsResponse> read =
        new ShardFanOut.Read<>(
            ids ->
                fanOut.localParts(
                    ids,
                    (rangeId, engine) ->
                        GetSourcePositionsResponse.newBuilder()
                            .addRangeIds(rangeId)
                            .setIsLocked(
                                !engine.reads().importLocks().update(request, System.nanoTime()))
                            .build()),
            CounterServiceGrpc.getGetSourcePositionsMethod(),
            ranges -> request.toBuilder().setLocalOnly(true).build(),
            (part, served) -> part.getRangeIdsList());
    return (request.getLocalOnly() ? read.here(List.of(0)) : fanOut.read(List.of(0), read))
        .thenApply(found ->
            found.responses().stream()
                .findFirst()
                .orElse(GetSourcePositionsResponse.getDefaultInstance()));
  }

  private CompletableFuture<GetSourcePositionsResponse> positions(
      GetSourcePositionsRequest request, NamespaceDefinition namespace) {
    long uid = namespace.getUid();
    ShardFanOut.Read<GetSourcePositionsRequest, GetSourcePositionsResponse> read =
        new ShardFanOut.Read<>(
            ids ->
                fanOut.localParts(
                    ids,
                    (rangeId, engine) ->
                        GetSourcePositionsResponse.newBuilder()
                            .addAllPositions(engine.reads().sourcePositions(uid, request))
                            .build()),
            CounterServiceGrpc.getGetSourcePositionsMethod(),
            ranges ->
                request.toBuilder().setNamespace(namespace.getName()).setLocalOnly(true).build(),
            // Positions from a namespace that a restore has replaced would be too high.
            (part, served) -> part.getNamespaceUid() == uid ? part.getRangeIdsList() : List.of());
    List<Integer> all = fanOut.allRanges();
    return (request.getLocalOnly() ? read.here(all) : fanOut.read(all, read))
        .thenApply(found -> {
          GetSourcePositionsResponse.Builder response =
              GetSourcePositionsResponse.newBuilder()
                  .setNamespaceUid(uid)
                  .setNamespaceRevision(namespace.getRevision())
                  .setReadsAssignedTimes(true)
                  .setReadsOrdinals(true)
                  .setRangesIncluded(found.ranges().size());
          if (request.getLocalOnly()) {
            response.addAllRangeIds(found.ranges());
          } else if (found.ranges().size() < all.size()) {
            throw ShardFanOut.incomplete(found.ranges().size(), all.size());
          }
          List<SourcePosition> positions =
              found.responses().stream().flatMap(part -> part.getPositionsList().stream()).toList();
          boolean abridges = request.getAbridged() && positions.size() > MAX_UNABRIDGED;
          return response.addAllPositions(abridges ? abridge(positions) : positions).build();
        });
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
