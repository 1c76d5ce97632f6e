package org.tallyring.cli.config;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.HostPort;
import org.tallyring.node.zookeeper.ZooKeeperPeer;

/** Parses the members of a ZooKeeper ensemble, such as {@code 1@zk1:7190:7191}. */
final class PeerText {

  /** The highest server id that ZooKeeper allows. */
  static final int MAX_ID = 255;

  private static final String RULE =
      "NUMBER@HOST:QUORUM-PORT:ELECTION-PORT, separated by commas, for example"
          + " 1@10.0.0.1:7190:7191";

  private static final Pattern PATTERN = Pattern.compile("([1-9]\\d{0,2})@(.+):(\\d{1,5})");

  private PeerText() {}

  /**
   * Parses a comma-separated list, which may be empty.
   *
   * @param name the setting, for the error message
   * @throws CliException if the list is malformed
   */
  static List<ZooKeeperPeer> parseAll(String name, String text) {
    return text.isEmpty()
        ? List.of()
        : Arrays.stream(text.split(",", -1)).map(peer -> parse(name, peer.strip())).toList();
  }

  private static ZooKeeperPeer parse(String name, String text) {
    Matcher matcher = PATTERN.matcher(text);
    if (!matcher.matches()) {
      throw CliException.usage(name, text, RULE);
    }
    int id = Integer.parseInt(matcher.group(1));
    int electionPort = Integer.parseInt(matcher.group(3));
    if (id > MAX_ID || electionPort < 1 || electionPort > 65_535) {
      throw CliException.usage(name, text, RULE);
    }
    try {
      HostPort quorum = HostPort.parse(name, matcher.group(2));
      return new ZooKeeperPeer(id, quorum.host(), quorum.port(), electionPort);
    } catch (ConnectorException e) {
      throw CliException.usage(name, text, RULE);
    }
  }
}
