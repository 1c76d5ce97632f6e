package org.tallyring.proto.namespace;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Lists namespaces in pages, because all definitions together can exceed a message limit. */
public final class NamespacePages {

  private NamespacePages() {}

  /** Calls ListNamespaces for each page, and returns the definitions sorted by name. */
  public static List<NamespaceDefinition> all(
      Function<ListNamespacesRequest, ListNamespacesResponse> call) {
    List<NamespaceDefinition> all = new ArrayList<>();
    int cursor = 0;
    do {
      var page = call.apply(ListNamespacesRequest.newBuilder().setCursor(cursor).build());
      all.addAll(page.getNamespacesList());
      cursor = page.getNextCursor();
    } while (cursor != 0);
    all.sort(Comparator.comparing(NamespaceDefinition::getName));
    return all;
  }
}
