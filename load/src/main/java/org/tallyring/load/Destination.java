package org.tallyring.load;

import java.util.List;
import org.tallyring.client.TallyringClient;

/**
 * The target of a load in a cluster, and how it is called.
 *
 * @param server an aggregator, {@code host:port}
 * @param visitor as whom they come
 * @param namespace the namespace, which exists
 * @param metrics its metrics, which exist; increments take turns among them
 * @param connections how many clients, or how many channels of unary calls
 * @param style how increments are sent
 * @param depth how many unary calls a channel has in flight
 * @param labelled whether each increment carries the labels {@link #LABELS}, which the metrics have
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

  /** A country of 20 and a device of 5. */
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

  /** The same cluster by one client of the library. */
  Destination overOneStream() {
    return new Destination(
        server, visitor, namespace, metrics, 1, CallStyle.PIPELINED, 1, labelled);
  }

  /** A client of the library, yet to be built. */
  TallyringClient.Builder client() {
    return visitor.clients().apply(TallyringClient.builder()).servers(server).namespace(namespace);
  }
}
