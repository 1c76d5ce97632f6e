package org.tallyring.shardserver.correction;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.SetRangeAttributesRequest;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.SetAttributesRequest;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.namespace.AttributeChecks;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Validates updates of attributes, and sends them to the owners of their ranges, following ranges
 * that move. A call blocks until every range has journaled and applied its part.
 */
public final class AttributeWrites {
  /** A part ends after this many bytes. With the largest update, it still fits a journal entry. */
  private static final int PART_BYTES = 256 << 10;

  private static final int MAX_PART_BYTES = 3 * PART_BYTES;

  private final RangeTable table;
  private final NamespaceDirectory namespaces;
  private final ClusterWatch watch;
  private final OwnerCalls owners;

  public AttributeWrites(
      RangeTable table, NamespaceDirectory namespaces, ClusterWatch watch, OwnerCalls owners) {
    this.table = table;
    this.namespaces = namespaces;
    this.watch = watch;
    this.owners = owners;
  }

  /** Serves SetAttributes. It stops retrying when the current call is cancelled. */
  public SetAttributesResponse set(SetAttributesRequest request) {
    if (request.getUpdatesCount() < 1 || request.getUpdatesCount() > AttributeRules.MAX_UPDATES) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "updates",
          request.getUpdatesCount(),
          "1.." + AttributeRules.MAX_UPDATES);
    }
    // The definition that this shard has seen may predate a declaration or a restore.
    NamespaceDefinition seen = await(namespaces.find(request.getNamespace(), List.of()));
    Set<String> declared = Set.copyOf(seen.getAttributesList());
    if (request.getUpdatesList().stream()
        .allMatch(update -> declared.containsAll(update.getAttributesMap().keySet()))) {
      try {
        return write(request, seen);
      } catch (StatusRuntimeException failure) {
        if (Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT) {
          throw failure;
        }
      }
    }
    return write(request, namespaces.findStored(seen.getName()));
  }

  private SetAttributesResponse write(SetAttributesRequest request, NamespaceDefinition namespace) {
    // A shard of 0.10.0 stores a declaration, as an unknown field, in any format.
    AttributeChecks.requireFormat(namespace.getAttributesList(), watch.view());
    SetAttributesResponse.Builder response = SetAttributesResponse.newBuilder();
    KeyHash hash = new KeyHash(namespace.getName());
    Map<Integer, List<Integer>> rowsByRange = new HashMap<>();
    for (int row = 0; row < request.getUpdatesCount(); row++) {
      AttributeUpdate update = request.getUpdates(row);
      RowFailure.Builder violation = AttributeRules.violation(update, namespace);
      if (violation == null) {
        rowsByRange
            .computeIfAbsent(
                table.rangeOf(hash.hash(update.getKey().toByteArray())), range -> new ArrayList<>())
            .add(row);
      } else {
        response.addFailures(violation.setRow(row));
      }
    }
    if (response.getFailuresCount() > 0 && !request.getPartial()) {
      return finish(
          request, response.setLeftOut(request.getUpdatesCount() - response.getFailuresCount()));
    }
    List<Integer> ranges = List.copyOf(rowsByRange.keySet());
    owners.forEach(
        ranges.size(),
        index -> {
          SetRangeAttributesRequest.Builder part =
              SetRangeAttributesRequest.newBuilder()
                  .setRangeId(ranges.get(index))
                  .setNamespace(namespace);
          List<Integer> rows = Objects.requireNonNull(rowsByRange.get(ranges.get(index)));
          for (int start = 0; start < rows.size(); start += part.getUpdatesCount()) {
            part.clearUpdates();
            for (int end = start, bytes = 0; end < rows.size() && bytes < PART_BYTES; end++) {
              AttributeUpdate update = withoutUnknownFields(request.getUpdates(rows.get(end)));
              bytes += update.getSerializedSize();
              part.addUpdates(update);
            }
            SetRangeAttributesRequest built = part.build();
            add(
                owners.call(built.getRangeId(), stub -> stub.setRangeAttributes(built)),
                rows.subList(start, rows.size()),
                response);
          }
        });
    return finish(request, response);
  }

  /** They would go into the journal, and have no size limit. */
  private static AttributeUpdate withoutUnknownFields(AttributeUpdate update) {
    if (update.getSerializedSize() < PART_BYTES) {
      return update;
    }
    AttributeUpdate.Builder known =
        AttributeUpdate.newBuilder().setKey(update.getKey()).setVersion(update.getVersion());
    update
        .getAttributesMap()
        .forEach((name, value) ->
            known.putAttributes(
                name,
                AttributeValue.newBuilder()
                    .addAllValues(value.getValuesList())
                    .setList(value.getList())
                    .build()));
    return known.build();
  }

  private static void add(
      SetAttributesResponse part, List<Integer> rows, SetAttributesResponse.Builder all) {
    synchronized (all) {
      all.setApplied(all.getApplied() + part.getApplied());
      part.getStaleRowsList().forEach(index -> all.addStaleRows(rows.get(index)));
      part.getFailuresList()
          .forEach(
              failure -> all.addFailures(failure.toBuilder().setRow(rows.get(failure.getRow()))));
    }
  }

  private static SetAttributesResponse finish(
      SetAttributesRequest request, SetAttributesResponse.Builder response) {
    List<Integer> stale = response.getStaleRowsList().stream().sorted().toList();
    List<RowFailure> failures =
        response.getFailuresList().stream()
            .sorted(Comparator.comparingInt(RowFailure::getRow))
            .toList();
    response.clearStaleRows().addAllStaleRows(stale).clearFailures().addAllFailures(failures);
    if (failures.isEmpty() || request.getPartial()) {
      return response.build();
    }
    RowFailure first = failures.getFirst();
    StatusRuntimeException error =
        Errors.of(
            Errors.codeOfRejection(first.getReason()),
            first.getReason(),
            "updates[" + first.getRow() + "]: " + first.getMessage());
    if (!request.getOutcomesByRow()) {
      throw error;
    }
    return response.setError(Errors.toProto(error)).build();
  }

  /** Rejects a part that a correct peer does not send, because applying an entry checks nothing. */
  static void checkPart(SetRangeAttributesRequest part, int rangeCount) {
    NamespaceDefinition namespace = part.getNamespace();
    KeyHash hash = new KeyHash(namespace.getName());
    RangeTable ranges = new RangeTable(rangeCount);
    long bytes = 0;
    for (AttributeUpdate update : part.getUpdatesList()) {
      bytes += update.getSerializedSize();
      if (bytes > MAX_PART_BYTES
          || AttributeRules.violation(update, namespace) != null
          || ranges.rangeOf(hash.hash(update.getKey().toByteArray())) != part.getRangeId()) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_ATTRIBUTE,
            "updates",
            "invalid",
            "at most 768 KiB of valid updates of the range's keys");
      }
    }
  }
}
