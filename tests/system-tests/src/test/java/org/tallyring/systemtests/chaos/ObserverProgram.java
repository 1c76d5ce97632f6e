package org.tallyring.systemtests.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Maps;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.systemtests.cluster.ClusterSecurity;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Runs a {@link Workload} and a {@link NodeProbe} per node, on a machine of {@link GrayCluster}
 * that the test's JVM cannot enter. It responds to each input line with one line of JSON.
 */
final class ObserverProgram {

  /**
   * The longest gaps since the previous request for them.
   *
   * @param client the write gap of the Java clients, in milliseconds
   * @param nodes the gaps of REST callers, by host
   */
  record Gaps(long client, Map<String, NodeProbe.Gaps> nodes) {}

  static final String RESPONSE = "response: ";

  private static final String NAMESPACE = "shop";
  private static final int PER_SECOND = 300;

  private final Map<String, ClusterApi> nodes;
  private final Map<String, NodeProbe> probes;
  private final ClusterApi first;
  private final SentJournal journal;
  private final Workload load;

  private ObserverProgram(ClusterSecurity security, Path journalFile, long seed) {
    List<String> hosts = GrayCluster.NODES;
    nodes = Maps.toMap(hosts, host -> new ClusterApi(host + ":7070", security.credentials()));
    first = node(hosts.get(0));
    probes = Maps.toMap(hosts, host -> new NodeProbe(node(host), host));
    Target target =
        new Target(
            hosts.stream().map(host -> host + ":7070").toList(),
            hosts.stream().map(host -> host + ":7071").toList(),
            first.topology().getRangeCount(),
            security::client,
            security.credentials().forChannel());
    Traffic traffic = new GeneratedTraffic(seed);
    Workload.createNamespace(first, NAMESPACE, traffic);
    journal = new SentJournal(journalFile);
    load = new Workload(target, NAMESPACE, journal, traffic, seed, PER_SECOND);
    load.start();
  }

  /**
   * Starts the load immediately, and ends with its input.
   *
   * @param arguments {@link ClusterSecurity#argument}, the journal file and the seed
   */
  public static void main(String[] arguments) throws IOException {
    ObserverProgram observer =
        new ObserverProgram(
            ClusterSecurity.parse(arguments[0]),
            Path.of(arguments[1]),
            Long.parseLong(arguments[2]));
    ObjectMapper json = new ObjectMapper();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    String line;
    while ((line = input.readLine()) != null) {
      System.out.println(RESPONSE + json.writeValueAsString(observer.respond(line.split(" ", 2))));
    }
    System.exit(0);
  }

  private Object respond(String[] request) {
    return switch (request[0]) {
      case "gaps" ->
          new Gaps(
              load.gaps().takeWorst().millis(),
              new TreeMap<>(Maps.transformValues(probes, NodeProbe::takeGaps)));
      case "status" -> status(node(request[1]));
      case "differences" -> differences();
      default ->
          throw new IllegalArgumentException("request: " + request[0] + " (expected: a known one)");
    };
  }

  private ClusterApi node(String host) {
    return requireNonNull(nodes.get(host));
  }

  private static JsonNode status(ClusterApi node) {
    try {
      return node.get("/v1/status").body();
    } catch (UncheckedIOException unreachable) {
      return new ObjectMapper().createObjectNode();
    }
  }

  /** Pauses the load for the comparison. */
  private List<String> differences() {
    load.settle();
    List<String> found = new ArrayList<>(load.wrongReads());
    found.addAll(
        Oracle.compare(journal, new ClusterCounts(load.client(), first, NAMESPACE)).differences());
    load.takeUnexpectedRejections()
        .forEach((reason, count) -> found.add(count + " rejections with " + reason));
    probes.values().forEach(probe -> found.addAll(probe.differences()));
    load.start();
    return found;
  }
}
