package org.tallyring.test;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.ExtensionContext.Store.CloseableResource;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.TallyringClient;

/**
 * A test's own namespace and a client for it.
 *
 * @param server the cluster's address and the namespace's name
 * @param client a client for the namespace
 */
@SuppressWarnings("deprecation") // JUnit before 5.13 closes only a CloseableResource.
record TestNamespace(TallyringServer server, TallyringClient client)
    implements CloseableResource, AutoCloseable {

  private static final AtomicInteger count = new AtomicInteger();

  static TestNamespace create(TestCluster cluster, Tallyring settings) {
    TallyringServer server =
        new TallyringServer(cluster.address(), "test-" + count.incrementAndGet());
    TallyringClient client =
        TallyringClient.builder().servers(server.address()).namespace(server.namespace()).build();
    try {
      client.namespaces().create(server.namespace(), List.of(settings.metrics()));
      if (settings.attributes().length > 0) {
        client
            .namespaces()
            .update(NamespaceUpdate.of(server.namespace()).attributes(settings.attributes()));
      }
    } catch (RuntimeException failure) {
      client.close();
      throw failure;
    }
    return new TestNamespace(server, client);
  }

  @Override
  public void close() {
    client.close();
  }
}
