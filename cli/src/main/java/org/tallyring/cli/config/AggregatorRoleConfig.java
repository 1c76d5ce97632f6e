package org.tallyring.cli.config;

import java.util.List;
import java.util.Set;
import org.tallyring.access.ServerLimits;
import org.tallyring.console.connection.HostPort;

/**
 * An aggregator.
 *
 * @param host where it serves gRPC and REST
 * @param port the port there
 * @param seeds a few shards, through which it finds all of them
 * @param sites whose pages in a browser may use it
 * @param security whom it lets in
 * @param limits how much it takes at a time
 */
public record AggregatorRoleConfig(
    String host,
    int port,
    List<HostPort> seeds,
    Set<String> sites,
    SecurityConfig security,
    ServerLimits limits) {

  private static final Setting<String> HOST = Setting.host("aggregator.host", "127.0.0.1");
  private static final Setting<Integer> PORT = Setting.port("aggregator.port", 7070);
  private static final Setting<List<HostPort>> SEEDS =
      Setting.addresses("aggregator.seeds", "127.0.0.1:7071");
  private static final Setting<Set<String>> SITES = Setting.sites("aggregator.sites");

  static final List<Setting<?>> SETTINGS =
      SecurityConfig.with(List.of(HOST, PORT, SEEDS, SITES, SecurityConfig.AUDIT));

  /**
   * Reads it.
   *
   * @throws org.tallyring.console.failure.CliException if it cannot be read, or something is wrong
   */
  public static AggregatorRoleConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, AggregatorRoleConfig::of);
  }

  private static AggregatorRoleConfig of(Configuration given) {
    return new AggregatorRoleConfig(
        given.get(HOST),
        given.get(PORT),
        given.get(SEEDS),
        given.get(SITES),
        SecurityConfig.of(given, given.get(SecurityConfig.AUDIT)),
        LimitsConfig.of(given));
  }
}
