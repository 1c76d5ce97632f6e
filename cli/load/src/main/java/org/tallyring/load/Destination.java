package org.tallyring.load;

import java.util.List;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.topology.window.WindowLevel;

/**
 * The cluster and namespace that receive a load, and how they are called.
 *
 * @param server an aggregator, {@code host:port}
 * @param visitor the credentials of all connections
 * @param namespace an existing namespace
 * @param metrics existing metrics, used round-robin
 * @param connections the number of clients, or of channels for unary calls
 * @param style how increments are sent
 * @param depth the maximum number of unary calls in flight per channel
 * @param labelled whether each increment carries the {@link #LABELS}, which the metrics must
 *     declare
 */
public record Destination(
    String server,
    LoadCredentials visitor,
    String namespace,
    List<String> metrics,
    int connections,
    CallStyle style,
    int depth,
    boolean labelled) {

  /** The label names. The load uses 20 countries and 5 devices. */
  public static final List<String> LABELS = List.of("country", "device");

  private static final int MAX_CONNECTIONS = 1_000;
  private static final int MAX_DEPTH = 10_000;

  /** Checks the bounds. */
  public Destination {
    metrics = List.copyOf(metrics);
    if (connections < 1 || connections > MAX_CONNECTIONS) {
      throw new IllegalArgumentException(
          "connections: " + connections + " (expected: 1 to " + MAX_CONNECTIONS + ")");
    }
    if (depth < 1 || depth > MAX_DEPTH) {
      throw new IllegalArgumentException("depth: " + depth + " (expected: 1 to " + MAX_DEPTH + ")");
    }
    if (labelled && style == CallStyle.UNARY) {
      throw new IllegalArgumentException("labels cannot be used with --unary");
    }
  }

  /** The same destination, with a single pipelined client. */
  Destination withOnePipelinedClient() {
    return new Destination(
        server, visitor, namespace, metrics, 1, CallStyle.PIPELINED, 1, labelled);
  }

  /** A client builder for this destination. */
  TallyringClient.Builder client() {
    return visitor.clients().apply(TallyringClient.builder()).servers(server).namespace(namespace);
  }

  /** The request for the top keys of the first metric in the current hour. */
  GetTopKRequest currentRanking(int k) {
    return GetTopKRequest.newBuilder()
        .setNamespace(namespace)
        .setMetric(metrics.get(0))
        .setWindow(WindowSelection.current(WindowLevel.HOUR).toSelector())
        .setK(k)
        .build();
  }
}
