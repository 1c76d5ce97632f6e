package org.tallyring.cli.config;

import java.util.List;
import java.util.Set;
import org.tallyring.connection.HostPort;
import org.tallyring.rpc.overload.ServerLimits;

/**
 * The configuration of an aggregator.
 *
 * @param host the listen address for gRPC and REST
 * @param seeds the shards from which it discovers the others
 * @param sites the allowed CORS origins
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
   * Reads and validates the configuration.
   *
   * @throws org.tallyring.cli.console.CliException if it is unreadable or invalid
   */
  public static AggregatorRoleConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, AggregatorRoleConfig::of);
  }

  static AggregatorRoleConfig of(Configuration settings) {
    return new AggregatorRoleConfig(
        settings.get(HOST),
        settings.get(PORT),
        settings.get(SEEDS),
        settings.get(SITES),
        SecurityConfig.of(settings, settings.get(SecurityConfig.AUDIT)),
        LimitsConfig.of(settings));
  }
}
