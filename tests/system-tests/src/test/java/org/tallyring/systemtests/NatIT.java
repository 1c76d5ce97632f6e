package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.common.net.InetAddresses;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.systemtests.proxy.Link;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Runs two voters that listen on 127.0.0.1, and advertise an address that forwards their ports. */
@Tag(Tier.CLUSTERS)
final class NatIT {

  private static final String OUTER = "127.0.0.2";

  @RegisterExtension static final Processes processes = new Processes();

  private final int base = Ports.base(2, 3, 4, 5, 6, 7, 8, 9, 22, 24, 202, 204);
  private final List<Link> links = new ArrayList<>();

  @AfterEach
  void closeLinks() {
    links.forEach(Link::close);
  }

  private void forward(int... offsets) {
    IntStream.of(offsets)
        .forEach(offset -> links.add(Link.to(InetAddresses.forString(OUTER), base + offset)));
  }

  private String outer(int offset) {
    return OUTER + ":" + (base + offset);
  }

  private TallyProcess start(int node) {
    String id = "node-" + node;
    Stream<String> settings =
        Stream.of(
            "node.id=" + id,
            "node.data-dir=" + id,
            "node.host=" + OUTER,
            "node.listen=127.0.0.1",
            "node.port=" + (base + 2 * node),
            "cluster.ranges=4",
            "controller.expected-members=2",
            "zookeeper.id=" + node,
            "zookeeper.servers=1@%s:%d,2@%s:%d".formatted(outer(6), base + 7, outer(8), base + 9),
            "zookeeper.connect=" + outer(22) + "," + outer(24));
    return processes.start(
        id,
        List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
        Stream.concat(Stream.of("node"), settings.map(each -> "--set=" + each)).toList());
  }

  @Test
  void nodesFormAClusterOnceAllTheirPortsAreForwarded() {
    Prerequisites.loopbackNetwork();
    forward(2, 3, 4, 5, 6, 7, 8, 9, 22, 24, 202);
    List<TallyProcess> nodes = List.of(start(1), start(2));

    try (ClusterApi api = new ClusterApi(outer(2))) {
      await()
          .atMost(TIMEOUT.multipliedBy(3))
          .ignoreExceptions()
          .untilAsserted(() ->
              assertThat(api.get("/healthz").body().toString())
                  .contains("cannot reach bookie node-2 at " + outer(204)));
    }
    forward(204);

    nodes.forEach(node -> node.awaitOutput(" is ready", TIMEOUT.multipliedBy(3)));
    Tally tally = new Tally(processes, outer(2));
    tally.succeed("record lamp");
    assertThat(tally.succeed("count lamp --output tsv").lastLine()).isEqualTo("lamp\t1");
    assertThat(tally.succeed("shards").stdout()).contains(outer(3), outer(5));
    assertThat(tally.succeed("bookies").stdout()).contains(outer(202), outer(204));
  }
}
