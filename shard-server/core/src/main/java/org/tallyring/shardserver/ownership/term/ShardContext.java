package org.tallyring.shardserver.ownership.term;

import java.util.Optional;
import java.util.function.Supplier;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.ownership.intake.ReadLeases;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.topology.range.RangeTable;

/**
 * The identity, settings and services of a shard, which all its ranges share.
 *
 * @param notifier signals changes in any of the ranges
 * @param disks see {@link RangeJournals#diskShortage}
 */
public record ShardContext(
    String id,
    RangeTable table,
    RangeSettings settings,
    Environment environment,
    ShardMeters meters,
    ReadLeases leases,
    ChangeNotifier notifier,
    Supplier<Optional<DiskShortage>> disks) {

  /** Creates a context with its own notifier, whose disks never fill. */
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
        new ChangeNotifier(environment::nanos, environment.timer()),
        Optional::empty);
  }

  /** The same context on other disks. */
  public ShardContext withDisks(Supplier<Optional<DiskShortage>> others) {
    return new ShardContext(id, table, settings, environment, meters, leases, notifier, others);
  }
}
