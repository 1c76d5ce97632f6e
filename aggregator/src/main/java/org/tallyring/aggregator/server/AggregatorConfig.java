package org.tallyring.aggregator.server;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.ServerLimits;

/**
 * The configuration of an aggregator.
 *
 * @param host the address to listen on
 * @param port the port to listen on; 0 for any free one
 * @param seeds shard addresses for discovery, {@code host:port}; at least one
 * @param clock determines which windows are open and which are final
 * @param metrics the registry that {@code /metrics} exposes
 * @param origins allowed CORS origins, such as {@code https://shop.example}
 * @param security TLS, authentication and authorization settings
 * @param limits limits on concurrent calls, connections and header size
 */
public record AggregatorConfig(
    String host,
    int port,
    List<String> seeds,
    InstantSource clock,
    PrometheusMeterRegistry metrics,
    Set<String> origins,
    ServerSecurity security,
    ServerLimits limits) {

  /** Rejects an invalid port and an empty seed list. */
  public AggregatorConfig {
    if (port < 0 || port > 65_535) {
      throw new IllegalArgumentException("port: " + port + " (expected: 0..65535)");
    }
    if (seeds.isEmpty()) {
      throw new IllegalArgumentException("seeds: none (expected: at least one host:port)");
    }
    seeds = List.copyOf(seeds);
    origins = Set.copyOf(origins);
  }

  /** Uses default limits, and no TLS, authentication or cross-origin requests. */
  public AggregatorConfig(
      String host,
      int port,
      List<String> seeds,
      InstantSource clock,
      PrometheusMeterRegistry metrics) {
    this(host, port, seeds, clock, metrics, Set.of(), ServerSecurity.NONE, ServerLimits.DEFAULT);
  }
}
