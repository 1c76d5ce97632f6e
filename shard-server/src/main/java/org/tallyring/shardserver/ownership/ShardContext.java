package org.tallyring.shardserver.ownership;

import org.tallyring.shardserver.environment.Environment;
import org.tallyring.topology.range.RangeTable;

/**
 * The identity, settings and services of a shard, which all its ranges share.
 *
 * @param notifier signals changes in any of the ranges
 */
public record ShardContext(
    String id,
    RangeTable table,
    RangeSettings settings,
    Environment environment,
    ShardMeters meters,
    ReadLeases leases,
    ChangeNotifier notifier) {

  /** Creates a context with its own notifier. */
  public ShardContext(
      String id,
      RangeTable table,
      RangeSettings settings,
      Environment environment,
      ShardMeters meters,
      ReadLeases leases) {
    this(
        id,
        table,
        settings,
        environment,
        meters,
        leases,
        new ChangeNotifier(environment::nanos, environment.timer()));
  }
}
