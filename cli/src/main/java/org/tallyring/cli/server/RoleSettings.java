package org.tallyring.cli.server;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.Optional;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.cli.config.AggregatorRoleConfig;
import org.tallyring.cli.config.BookieConfig;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.config.ZooKeeperConfig;
import org.tallyring.connection.HostPort;
import org.tallyring.node.ShardSettings;
import org.tallyring.node.zookeeper.ZooKeeperPort;
import org.tallyring.node.zookeeper.ZooKeeperSettings;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.bookie.BookieSettings;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.server.ShardServerSettings;
import org.tallyring.shardserver.server.ShardServerSettings.NodeRoles;

/** Converts the configuration of each role to the settings of its server. */
final class RoleSettings {

  private RoleSettings() {}

  static ZooKeeperSettings of(
      ZooKeeperConfig config, ListenAddresses addresses, ZooKeeperPort clientTls) {
    Optional<String> quorumListen =
        config.servers().stream()
            .filter(server -> server.id() == config.id())
            .findFirst()
            .map(server -> addresses.of(server.host(), config.listen()));
    return new ZooKeeperSettings(
        config.dataDir(),
        config.seedDir(),
        addresses.of(config.host(), config.listen()),
        quorumListen,
        config.port(),
        Math.toIntExact(config.tick().toMillis()),
        config.id(),
        config.servers(),
        clientTls,
        config.quorumTls());
  }

  static BookieSettings of(BookieConfig config, String listen, String shardId) {
    return new BookieSettings(
        config.id(),
        config.dataDir(),
        config.zookeeper().toString(),
        config.sessionTimeout(),
        Optional.of(new InetSocketAddress(listen, config.port())),
        config.host(),
        true,
        true,
        config.zone(),
        config.reserveBytes(),
        shardId);
  }

  static ShardSettings of(
      ShardConfig config, String listen, ServerSecurity security, NodeRoles node) {
    return new ShardSettings(
        new CoordinationSettings(
            config.zookeeper().toString(),
            config.clusterName(),
            Math.toIntExact(config.sessionTimeout().toMillis()),
            config.ranges(),
            config.zookeeperLogin()),
        JournalSettings.defaults(config.clusterName(), config.zookeeper().toString())
            .withZooKeeperSessionTimeout(config.sessionTimeout())
            .withRollBytes(config.journalRollBytes())
            .withRetention(config.journalRetention())
            .withHistoryCache(config.historyCache()),
        new ShardServerSettings(
            config.clusterName(),
            config.id(),
            config.host(),
            listen,
            config.port(),
            config.weight(),
            config.zone(),
            config.engineLoops(),
            new RangeSettings(
                config.journalSnapshotBytes(),
                RangeSettings.DEFAULT.snapshotEntries(),
                config.inFlightBytes(),
                config.historyHeadBytes(),
                config.standbys()),
            config.expectedMembers(),
            config.rejoinGrace(),
            config.movesAtOnce(),
            config.copyBytesPerSecond(),
            config.failureTimeout(),
            security,
            config.limits(),
            config.maxExportedMetrics(),
            config.maxFormat(),
            config.replicas(),
            node));
  }

  static AggregatorConfig of(
      AggregatorRoleConfig config,
      String listen,
      ServerSecurity security,
      InstantSource clock,
      PrometheusMeterRegistry metrics) {
    return new AggregatorConfig(
        listen,
        config.port(),
        config.seeds().stream().map(HostPort::toString).toList(),
        clock,
        metrics,
        config.sites(),
        security,
        config.limits());
  }
}
