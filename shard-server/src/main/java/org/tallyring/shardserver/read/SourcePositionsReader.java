package org.tallyring.shardserver.read;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.topology.name.KeyRules;

/** Reads the counted positions of a source from the local ranges and all peers. */
public final class SourcePositionsReader {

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
    return namespaces
        .find(request.getNamespace(), List.of())
        .thenCompose(namespace -> positions(request, namespace));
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
                            .addAllPositions(
                                engine.reads().sourcePositions(uid, request.getSource()))
                            .build()),
            CounterServiceGrpc.getGetSourcePositionsMethod(),
            ranges ->
                request.toBuilder().setNamespace(namespace.getName()).setLocalOnly(true).build(),
            // Positions from a namespace that a restore has replaced would be too high.
            (part, served) -> part.getNamespaceUid() == uid ? part.getRangeIdsList() : List.of());
    List<Integer> all = fanOut.allRanges();
    return (request.getLocalOnly() ? read.here(all) : fanOut.read(all, read))
        .thenApply(
            found -> {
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
              found.responses().forEach(part -> response.addAllPositions(part.getPositionsList()));
              return response.build();
            });
  }
}
