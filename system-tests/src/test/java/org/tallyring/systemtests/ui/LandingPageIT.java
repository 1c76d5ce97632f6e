package org.tallyring.systemtests.ui;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Has its own cluster, because the page at the root depends on every namespace. */
@Tag(Tier.INTEGRATIONS)
final class LandingPageIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void aPageWithoutANamespaceOpensOnOneWithCounts() throws IOException {
    try (Standalone cluster = Standalone.start(processes)) {
      cluster
          .api()
          .post("/v1/namespaces", "{\"name\":\"shop\",\"metrics\":[{\"name\":\"views\"}]}");
      cluster
          .api()
          .post(
              "/v1/namespaces/shop/events", "{\"metric\":\"views\",\"key\":\"lamp\",\"delta\":3}");

      tab.open("http://" + cluster.address() + "/");

      tab.assertRows("#ranking-rows tr", "bdi, .count", List.of("lamp|3"));
      tab.page().navigate("about:blank");
    }
  }
}
