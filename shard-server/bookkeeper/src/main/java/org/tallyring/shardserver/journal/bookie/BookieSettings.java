package org.tallyring.shardserver.journal.bookie;

import static com.google.common.base.Preconditions.checkArgument;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.placement.BookieZone;

/**
 * The settings of a bookie.
 *
 * @param id its name in the cluster; permanently tied to the data directory and independent of the
 *     address, so that the address can change
 * @param directory the data directory, which only one bookie can use at a time
 * @param zooKeeper the connect string
 * @param zooKeeperSessionTimeout how long without contact until the bookie counts as dead; also how
 *     long a restart after a crash waits for the old registration to expire
 * @param listen the bind address, with port 0 for any; empty for in-process access only
 * @param host the advertised address
 * @param autoRecovery whether it helps to re-replicate ledgers; recommended with more than one
 *     bookie
 * @param replaceStaleRegistration whether to remove the registration of a previous process on the
 *     same directory instead of waiting for it to expire. The directory lock proves that process
 *     dead, provided that all users of the directory are on one machine
 * @param zone its failure zone, such as a rack; replicas are spread over zones. May be empty
 * @param reserveBytes the free space that increments cannot use, or {@link
 *     DiskSpace#AUTOMATIC_RESERVE}
 * @param shardId the shard of its node; empty unless it is part of one
 */
public record BookieSettings(
    String id,
    Path directory,
    String zooKeeper,
    Duration zooKeeperSessionTimeout,
    Optional<InetSocketAddress> listen,
    String host,
    boolean autoRecovery,
    boolean replaceStaleRegistration,
    String zone,
    long reserveBytes,
    String shardId) {

  /** The key of {@link #shardId} in the bookie's configuration and registration. */
  public static final String SHARD_PROPERTY = "tallyring.shard";

  /** The id of a standalone's bookie. */
  public static final String EMBEDDED_ID = "local";

  public BookieSettings {
    checkArgument(
        id.matches("[a-zA-Z0-9_.-]+"),
        "id: '" + id + "' (expected: letters, digits, '.', '_' and '-')");
    checkArgument(!zooKeeper.isEmpty(), "zooKeeper: '' (expected: host:port[,host:port...])");
    checkArgument(
        zooKeeperSessionTimeout.toMillis() > 0,
        "zooKeeperSessionTimeout: " + zooKeeperSessionTimeout + " (expected: positive)");
  }

  /**
   * Settings for a single machine's only bookie: no port, a short session, and stale registrations
   * replaced.
   */
  public static BookieSettings embedded(Path directory, String zooKeeper, long reserveBytes) {
    return new BookieSettings(
        EMBEDDED_ID,
        directory,
        zooKeeper,
        Duration.ofSeconds(4),
        Optional.empty(),
        "127.0.0.1",
        false,
        true,
        BookieZone.NONE,
        reserveBytes,
        "");
  }
}
