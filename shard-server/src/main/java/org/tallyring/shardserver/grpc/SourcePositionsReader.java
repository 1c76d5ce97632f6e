package org.tallyring.shardserver.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.name.KeyRules;

/** Reads the counted positions of a source from the local ranges and all peers. */
final class SourcePositionsReader {

  private static final Logger log = LoggerFactory.getLogger(SourcePositionsReader.class);

  private static final long PEER_SECONDS = 5;
  private static final Duration INCOMPLETE_DELAY = Duration.ofMillis(200);

  private final String shardId;
  private final ClusterWatch watch;
  private final NamespaceDirectory namespaces;
  private final ShardRanges ranges;
  private final PeerChannels peers;
  private final ReadGuard guard;

  SourcePositionsReader(
      String shardId,
      ClusterWatch watch,
      NamespaceDirectory namespaces,
      ShardRanges ranges,
      PeerChannels peers,
      ReadGuard guard) {
    this.shardId = shardId;
    this.watch = watch;
    this.namespaces = namespaces;
    this.ranges = ranges;
    this.peers = peers;
    this.guard = guard;
  }

  /**
   * Fails unless every range responds (except for local-only requests): with a range missing, the
   * caller would resend counted records.
   */
  CompletableFuture<GetSourcePositionsResponse> positions(GetSourcePositionsRequest request) {
    guard.check();
    byte[] source = ByteString.copyFromUtf8(request.getSource()).toByteArray();
    String violation = KeyRules.violation("source", source, 0, source.length);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, "source", violation);
    }
    return namespaces
        .find(request.getNamespace(), List.of())
        .thenCompose(namespace -> positions(request, namespace))
        .thenApply(guard::checked);
  }

  private CompletableFuture<GetSourcePositionsResponse> positions(
      GetSourcePositionsRequest request, NamespaceDefinition namespace) {
    List<CompletableFuture<GetSourcePositionsResponse>> parts = new ArrayList<>();
    for (OwnedRange range : ranges.all()) {
      parts.add(
          range
              .<GetSourcePositionsResponse>read(
                  engine -> positions(engine, namespace, request.getSource()))
              .thenApply(SourcePositionsReader::orNone));
    }
    if (!request.getLocalOnly()) {
      watch.view().members().values().stream()
          .filter(member -> !member.getId().equals(shardId))
          .forEach(member -> parts.add(remote(member, namespace.getName(), request.getSource())));
    }
    return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              GetSourcePositionsResponse.Builder found = GetSourcePositionsResponse.newBuilder();
              found.setNamespaceUid(namespace.getUid());
              found.setReadsAssignedTimes(true);
              int included = 0;
              for (CompletableFuture<GetSourcePositionsResponse> part : parts) {
                // Positions from a namespace that a restore has replaced would be too high.
                if (isOf(namespace, part.join())) {
                  found.addAllPositions(part.join().getPositionsList());
                  included += part.join().getRangesIncluded();
                }
              }
              int total = watch.view().config().getRangeCount();
              if (!request.getLocalOnly() && included < total) {
                throw Errors.retryable(
                    Code.UNAVAILABLE,
                    ErrorReason.ERROR_REASON_INCOMPLETE,
                    "only " + included + " of " + total + " ranges responded. Retry",
                    INCOMPLETE_DELAY);
              }
              return found.setRangesIncluded(included).build();
            });
  }

  /** Whether the positions belong to this namespace. Earlier releases send no uid. */
  private static boolean isOf(NamespaceDefinition namespace, GetSourcePositionsResponse part) {
    return part.getNamespaceUid() == 0 || part.getNamespaceUid() == namespace.getUid();
  }

  /** A range that is not serving contributes an empty response. */
  private static GetSourcePositionsResponse orNone(@Nullable GetSourcePositionsResponse read) {
    return read == null ? GetSourcePositionsResponse.getDefaultInstance() : read;
  }

  private static GetSourcePositionsResponse positions(
      RangeEngine engine, NamespaceDefinition namespace, String source) {
    return GetSourcePositionsResponse.newBuilder()
        .setRangesIncluded(1)
        .addAllPositions(engine.reads().sourcePositions(namespace.getUid(), source))
        .build();
  }

  /** A peer that fails, or whose release does not store positions, contributes no ranges. */
  private CompletableFuture<GetSourcePositionsResponse> remote(
      Member member, String namespace, String source) {
    return Calls.toFuture(
            peers
                .counters(member.getAddress())
                .withDeadlineAfter(PEER_SECONDS, TimeUnit.SECONDS)
                .getSourcePositions(
                    GetSourcePositionsRequest.newBuilder()
                        .setNamespace(namespace)
                        .setSource(source)
                        .setLocalOnly(true)
                        .build()))
        .exceptionally(
            failure -> {
              log.warn(
                  "{} at {}: cannot read source positions ({})",
                  member.getId(),
                  member.getAddress(),
                  failure.toString());
              return GetSourcePositionsResponse.getDefaultInstance();
            });
  }
}
