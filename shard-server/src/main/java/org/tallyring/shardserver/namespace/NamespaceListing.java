package org.tallyring.shardserver.namespace;

import java.util.Objects;
import java.util.function.UnaryOperator;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.NamespaceCatalog;

/**
 * Serves ListNamespaces. A cursor is a partition of the catalog, because a name would reveal a
 * namespace that the caller may not see.
 */
public final class NamespaceListing {

  private static final int PAGE_BYTES = 1 << 20;

  private NamespaceListing() {}

  public static ListNamespacesResponse of(NamespaceCatalog catalog, ListNamespacesRequest request) {
    ListNamespacesResponse.Builder response = ListNamespacesResponse.newBuilder();
    UnaryOperator<NamespaceDefinition> fields =
        each ->
            request.getNamesOnly()
                ? NamespaceDefinition.newBuilder().setName(each.getName()).build()
                : each;
    if (request.getNamesCount() > 0) {
      request.getNamesList().stream()
          .sorted()
          .distinct()
          .map(catalog::get)
          .filter(Objects::nonNull)
          .map(fields)
          .forEach(response::addNamespaces);
    } else if (request.hasCursor()) {
      int bytes = 0;
      for (int next = request.getCursor();
          next >= 0 && next < NamespaceCatalog.PARTITIONS;
          next++) {
        if (bytes >= PAGE_BYTES) {
          return response.setNextCursor(next).build();
        }
        for (NamespaceDefinition namespace : catalog.partition(next)) {
          NamespaceDefinition listed = fields.apply(namespace);
          response.addNamespaces(listed);
          bytes += listed.getSerializedSize();
        }
      }
    } else {
      catalog.values().stream().map(fields).forEach(response::addNamespaces);
    }
    return response.build();
  }
}
