package org.tallyring.shardserver.shard;

import java.util.List;
import java.util.Locale;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.transport.credential.CertificateFiles;

/** The findings of a status, in the order of their display: causes precede their effects. */
public enum Problem {
  NO_QUORUM(
      Severity.CRITICAL,
      "Start the stopped nodes or ZooKeeper servers, and check the network between them. Stop no others"),
  CERTIFICATE_EXPIRED(Severity.CRITICAL, CertificateFiles.RENEWAL_ADVICE),
  TOO_FEW_BOOKIES(
      Severity.CRITICAL, "Start the stopped nodes or bookies, or free space on their disks"),
  OUT_OF_DISK(
      Severity.CRITICAL,
      "Delete data, shorten a retention, or free space; see `tally usage`. Writes resume automatically"),
  RANGES_UNAVAILABLE(
      Severity.CRITICAL,
      "Fix the other problems first. Without any, wait for the failover, or read the logs of these shards"),
  NODE_DOWN(
      Severity.WARNING,
      "Start it. If its disk is lost, run `tally bookie replace` with its id first. If it is gone for good, run `tally bookie remove`"),
  LINK_BROKEN(
      Severity.WARNING,
      "Check the network between them: firewalls, packet loss and the MTU. Ranges return automatically"),
  NODE_UNREACHABLE(
      Severity.WARNING,
      "Check its machine, the network and the MTU, and restart it if it has ended or hangs"),
  NODE_FLAPPING(
      Severity.WARNING, "Wait. If it fails again, check its log, its machine and the network"),
  ZOOKEEPER_DOWN(
      Severity.WARNING,
      "Start the node or ZooKeeper server at that address, or check its network and log"),
  NO_SESSION(Severity.WARNING, "Check the network between it and the servers in zookeeper.connect"),
  DISK_FULL(
      Severity.WARNING,
      "Free space, enlarge the disk, or delete data; see `tally usage`. It resumes without a restart"),
  DISK_LOW(
      Severity.WARNING, "Free space, enlarge the disk, or shorten a retention; see `tally usage`"),
  NO_ROOM_FOR_REPAIR(
      Severity.WARNING, "Add a node, enlarge the other disks, or delete data; see `tally usage`"),
  DISK_SLOW(
      Severity.WARNING, "Check the disk and its other users, or replace the node. Stop no other"),
  DISK_DAMAGED(
      Severity.WARNING,
      "Stop no other node, and see \"Stale or damaged disks\" in docs/guides/bookies.md"),
  HEAP_SHORT(
      Severity.WARNING,
      "Raise TALLY_HEAP, add a node, or delete keys or namespaces; `tally usage` shows the largest"),
  OVERLOADED(
      Severity.WARNING,
      "Slow down the clients of that namespace, limit it with `tally namespace set`, or add nodes"),
  RANGE_CANNOT_OPEN(
      Severity.WARNING,
      "Start the missing bookies. For damaged history, run `tally repair`. If the data is gone, restore a backup"),
  UNDER_REPLICATED(
      Severity.WARNING,
      "Start or replace the missing nodes, then wait with `tally status --wait 1h`"),
  STORAGE_UNKNOWN(Severity.WARNING, "Check ZooKeeper, and read the log of this shard"),
  CLOCK_SKEW(Severity.WARNING, "Synchronize its clock with NTP"),
  CLOCK_STEPPED_BACK(
      Severity.WARNING, "Correct the clock. If it is right now, run `tally repair --time`"),
  JOURNAL_AHEAD(Severity.WARNING, "Check the clocks. If they are right, run `tally repair --time`"),
  CERTIFICATE_EXPIRING(Severity.WARNING, CertificateFiles.RENEWAL_ADVICE),
  NODE_DRAINED(
      Severity.WARNING,
      "Restart it or run tally drain SHARD --cancel to give it ranges again, or stop and remove it"),
  RELEASE_TOO_OLD(Severity.WARNING, "Stop it now, and upgrade it"),
  LABEL_LIMIT(
      Severity.WARNING,
      "Send fewer different values for that label, or make them part of the key; see docs/reference/labels.md"),
  ARCHIVE_LAGS(
      Severity.WARNING,
      "Run `tally export --events` again, with --skip-gap after a gap. Add --retain 0s to end the archive"),
  BACKUP_OLD(Severity.WARNING, "Run `tally backup`, and check its schedule"),
  REBALANCING(Severity.NOTICE, "Wait: the ranges move automatically"),
  ADDING_REPLICAS(Severity.NOTICE, "Wait: the data is copied automatically"),
  CLOCK_JUMPED(
      Severity.NOTICE,
      "If it is wrong, correct it within an hour of the jump, before data expires by it"),
  INCREMENTS_MISDATED(
      Severity.NOTICE, "No action is needed; see \"Wrong clocks\" in docs/reference/time.md"),
  SHARD_FAILED(Severity.NOTICE, "Start it again, unless it is removed"),
  MIXED_VERSIONS(Severity.NOTICE, "Finish the upgrade; see docs/guides/upgrades.md"),
  POINT_OF_NO_RETURN(
      Severity.NOTICE, "To keep a rollback possible, first run `tally upgrade hold`"),
  FORMAT_HELD(
      Severity.NOTICE,
      "Once all nodes are upgraded and no rollback is needed, run `tally upgrade finalize`"),
  INSECURE(Severity.NOTICE, "Enable TLS and tokens"),
  NO_BACKUP(Severity.NOTICE, "Schedule `tally backup --to DIR`");

  /** Declared from the most to the least severe. */
  public enum Severity {
    CRITICAL("unavailable"),
    WARNING("degraded"),
    NOTICE("healthy");

    public final String verdict;

    Severity(String verdict) {
      this.verdict = verdict;
    }
  }

  public final Severity severity;
  private final String remedy;

  Problem(Severity severity, String remedy) {
    this.severity = severity;
    this.remedy = remedy;
  }

  /** Formats a length of time for a message. */
  public static String duration(long millis) {
    double seconds = millis / 1e3;
    if (seconds < 120) {
      return String.format(Locale.ROOT, "%.1f s", seconds);
    }
    if (seconds < 2 * 3_600) {
      return Math.round(seconds / 60) + " minutes";
    }
    return seconds < 2 * 86_400
        ? Math.round(seconds / 3_600) + " hours"
        : Math.round(seconds / 86_400) + " days";
  }

  /** Describes an occurrence on some processes, or without any on the whole cluster. */
  public StatusProblem of(String message, String... nodes) {
    return StatusProblem.newBuilder()
        .setSeverity(severity.name().toLowerCase(Locale.ROOT))
        .setCode(name())
        .addAllNodes(List.of(nodes))
        .setMessage(message)
        .setRemedy(remedy)
        .build();
  }
}
