package org.tallyring.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Drops library warnings and errors that are harmless and need no action.
 *
 * <p>Each is matched by logger and text, so the logger's other messages still appear. Thread-safe.
 */
public final class KnownNoise extends Filter<ILoggingEvent> {

  /**
   * A message to drop.
   *
   * @param logger a prefix of the logger's name
   * @param text a substring of the message, or of the class name or message of any cause
   */
  private record Noise(String logger, String text) {}

  /** Anchors a text at the end of the message. */
  private static final String END = "\n";

  private static final String QUORUM = "org.apache.zookeeper.server.quorum.";
  private static final String ELECTION_LOGGER = QUORUM + "QuorumCnxManager";

  private static final List<Noise> NOISE =
      List.of(
          // An ensemble's members are listed in our own file, so ZooKeeper has none to write to.
          new Noise(QUORUM + "QuorumPeer", "configFilename is null"),
          new Noise(QUORUM + "QuorumPeerConfig", "is relative"),
          // The first proposal of each epoch, and the first that a joining follower receives.
          new Noise(QUORUM + "Learner", "0000001 expected 0x"),
          new Noise(QUORUM + "Learner", " expected 0x1" + END),
          // The leader sends a snapshot instead, as it does to a new voter.
          new Noise("org.apache.zookeeper.server.ZKDatabase", "Unable to find proposals"),
          // Each accompanies a warning with the reason, or a shutdown.
          new Noise(QUORUM + "QuorumPeer", "PeerState set to LOOKING"),
          new Noise(QUORUM + "QuorumPeer", "main thread exited"),
          new Noise(QUORUM + "LearnerHandler", "EOFException"),
          new Noise(QUORUM + "LearnerHandler", "Socket closed"),
          // A follower was forwarding a request when it left its leader.
          new Noise("org.apache.zookeeper.server.ZooKeeperCriticalThread", "SocketException"),
          // ServerSelector skips the pause before a reconnect.
          new Noise("org.apache.zookeeper.ClientCnxn", "sleep interrupted"),
          // Stopping a bookie interrupts its auto-recovery.
          new Noise("org.apache.bookkeeper.replication", "Interrupted"),
          // The bookies of a new cluster race to create its metadata, and have run no audit yet.
          new Noise("org.apache.bookkeeper.discover", "Ledger root path already exists"),
          new Noise("org.apache.bookkeeper.meta", "CtimeZnode is not yet available"),
          // Logged at both ends when an election connection closes, mostly with a stack trace.
          // QuorumPeer and Learner log the consequences, and an unreachable server is still logged.
          new Noise(ELECTION_LOGGER, "Connection broken for id"),
          new Noise(ELECTION_LOGGER, "Exception when using channel"),
          new Noise(ELECTION_LOGGER, "Send worker leaving thread"),
          new Noise(ELECTION_LOGGER, "Interrupting SendWorker"),
          new Noise(ELECTION_LOGGER, "Interrupted while waiting for message"),
          // The file does not exist at a bookie's first start. If it is missing later, the journal
          // replay takes longer, but no data is lost.
          new Noise("org.apache.bookkeeper.bookie.Journal", "okay if it is the first time"),
          // Several shards may delete the same unused ledger.
          new Noise(
              "org.apache.bookkeeper.meta.AbstractZkLedgerManager", "Ledger node does not exist"),
          // A follower closes a ledger whose watch has already fired.
          new Noise("org.apache.bookkeeper.meta.AbstractZkLedgerManager", "NoWatcherException"),
          // When a bookie stops, a second shutdown races the first, after the storage has closed.
          new Noise("org.apache.bookkeeper.bookie", "RejectedExecutionException"));

  /** Prefixes of the loggers that report unreachable servers and closed connections. */
  private static final List<String> CONNECTION_LOGGERS =
      List.of(
          ELECTION_LOGGER,
          QUORUM + "Leader",
          QUORUM + "Learner",
          "org.apache.zookeeper.ClientCnxn",
          "org.apache.zookeeper.server.NIOServerCnxn",
          "org.apache.zookeeper.server.NettyServerCnxn",
          "org.tallyring.client.topology.TopologyFeed",
          "org.tallyring.transport.channel.ConnectTimeout");

  private static volatile boolean votersMayBeAbsent;

  /** Sets whether to drop connection warnings too, while a node starts or stops. */
  public static void expectAbsentVoters(boolean expected) {
    votersMayBeAbsent = expected;
  }

  @Override
  public FilterReply decide(ILoggingEvent event) {
    if (votersMayBeAbsent
        && event.getLevel().equals(Level.WARN)
        && CONNECTION_LOGGERS.stream().anyMatch(event.getLoggerName()::startsWith)) {
      return FilterReply.DENY;
    }
    for (Noise noise : NOISE) {
      if (event.getLoggerName().startsWith(noise.logger) && mentions(event, noise.text)) {
        return FilterReply.DENY;
      }
    }
    return FilterReply.NEUTRAL;
  }

  private static boolean mentions(ILoggingEvent event, String text) {
    return contains(event.getFormattedMessage(), text) || mentions(event.getThrowableProxy(), text);
  }

  private static boolean mentions(@Nullable IThrowableProxy failure, String text) {
    return failure != null
        && (contains(failure.getClassName(), text)
            || contains(failure.getMessage(), text)
            || mentions(failure.getCause(), text));
  }

  private static boolean contains(@Nullable String message, String text) {
    return message != null && (message + END).contains(text);
  }
}
