package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.ClusterHealth;
import org.tallyring.client.Increment;
import org.tallyring.client.Quota;
import org.tallyring.client.RecordResult;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.proxy.Link;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.WindowLevel;

/**
 * The Java client works through a forwarder of the aggregator's port, without the shards' ports.
 */
@Tag(Tier.EXTENDED)
final class OnePortIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void writesDecidesAndCountsThroughTheAggregator() {
    ProxySelector previous = ProxySelector.getDefault();
    try (Standalone cluster = Standalone.shared(processes);
        Link forwarder = Link.to(cluster.port());
        Link blackHole = Link.ofHttpProxy()) {
      Tenant shop = new Tenant(cluster).create("'metrics':['clicks']");
      cluster.awaitNamespace(shop.name());
      blackHole.cut();
      ProxySelector.setDefault(new ShardProxy(cluster, blackHole));
      try (TallyringClient client =
          TallyringClient.builder()
              .servers("127.0.0.1:" + forwarder.port())
              .namespace(shop.name())
              .deadline(TIMEOUT)
              .build()) {
        assertThat(client.recordAsync(Increment.of("clicks", "lamp")).join())
            .isEqualTo(RecordResult.APPLIED);
        Quota once = Quota.per(1, WindowLevel.ALL).timeout(TIMEOUT);
        assertThat(client.decide("clicks", "ada", once).allowed()).isTrue();
        assertThat(client.decide("clicks", "ada", once).allowed()).isFalse();
        try (SourceRecorder log = client.source("log")) {
          IntStream.range(0, 100)
              .forEach(line -> log.record("part", line, Increment.of("clicks", "key-" + line)));
        }

        assertThat(client.count("clicks", "lamp")).isOne();
        assertThat(client.count("clicks", "key-99")).isOne();
        await().until(() -> client.health(TIMEOUT).state() == ClusterHealth.State.UP);
      }
    } finally {
      ProxySelector.setDefault(previous);
    }
  }

  /**
   * Sends this JVM's connections to the shards through a proxy, because loopback has no firewall.
   */
  private static final class ShardProxy extends ProxySelector {
    private final List<String> shards;
    private final Proxy proxy;

    ShardProxy(Standalone cluster, Link link) {
      shards = IntStream.of(1, 2, 3).mapToObj(cluster::shardAddress).toList();
      proxy =
          new Proxy(
              Proxy.Type.HTTP,
              new InetSocketAddress(InetAddress.getLoopbackAddress(), link.port()));
    }

    @Override
    public List<Proxy> select(URI uri) {
      return List.of(shards.contains(uri.getAuthority()) ? proxy : Proxy.NO_PROXY);
    }

    @Override
    public void connectFailed(URI uri, SocketAddress address, IOException failure) {
      // The caller also gets the exception.
    }
  }
}
