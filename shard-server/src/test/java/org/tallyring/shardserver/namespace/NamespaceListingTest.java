package org.tallyring.shardserver.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.namespace.NamespacePages;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.shardserver.coordination.NamespaceCatalog;

final class NamespaceListingTest {

  private final Map<String, NamespaceDefinition> all = tenants();
  private final NamespaceCatalog catalog = NamespaceCatalog.copyOf(all);

  private static Map<String, NamespaceDefinition> tenants() {
    var zone = TimeZone.newBuilder().setName("America/New_York");
    var template = TimeZones.complete(NamespaceDefinition.newBuilder().setTimeZone(zone).build());
    Map<String, NamespaceDefinition> tenants = new TreeMap<>();
    for (int i = 0; i < 12_000; i++) {
      tenants.put("t" + i, template.toBuilder().setName("t" + i).build());
    }
    return tenants;
  }

  @Test
  void pagesFitInAMessageAndCoverEveryNamespace() {
    var whole = NamespaceListing.of(catalog, ListNamespacesRequest.getDefaultInstance());
    List<NamespaceDefinition> paged =
        NamespacePages.all(request -> {
          var page = NamespaceListing.of(catalog, request);
          assertThat(page.getSerializedSize()).isLessThan(2 << 20);
          return page;
        });

    assertThat(whole.getSerializedSize()).isGreaterThan(32_000_000);
    assertThat(paged).isEqualTo(List.copyOf(all.values())).isEqualTo(whole.getNamespacesList());
  }

  @Test
  void returnsTheNamedNamespacesThatExist() {
    var request = ListNamespacesRequest.newBuilder().addAllNames(List.of("t7", "no", "t3", "t7"));

    assertThat(NamespaceListing.of(catalog, request.build()).getNamespacesList())
        .containsExactly(all.get("t3"), all.get("t7"));
  }
}
