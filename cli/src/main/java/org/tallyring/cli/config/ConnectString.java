package org.tallyring.cli.config;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.HostPort;

/**
 * The value of {@code zookeeper.connect}: {@code HOST:PORT,HOST:PORT/CHROOT}.
 *
 * @param chroot the path below which all nodes are stored; empty for the root
 */
public record ConnectString(List<HostPort> servers, String chroot) {

  private static final Pattern WITH_CHROOT = Pattern.compile("(.*?:[0-9]+)(/[^,]+)");
  private static final Pattern CHROOT = Pattern.compile("(/\\w[\\w.-]*)+");

  static final Setting<ConnectString> SETTING =
      new Setting<>("zookeeper.connect", "127.0.0.1:7090", ConnectString::parse);

  private static ConnectString parse(String name, String text) {
    Matcher parts = WITH_CHROOT.matcher(text);
    if (!parts.matches()) {
      return new ConnectString(Setting.parseAddresses(name, text), "");
    }
    if (!CHROOT.matcher(parts.group(2)).matches()) {
      throw CliException.usage(name, text, "a chroot such as /apps/tallyring after the last port");
    }
    return new ConnectString(Setting.parseAddresses(name, parts.group(1)), parts.group(2));
  }

  /** The servers without the chroot, in ZooKeeper's syntax. */
  public String addresses() {
    return servers.stream().map(HostPort::toString).collect(Collectors.joining(","));
  }

  /** The whole value, in ZooKeeper's syntax. */
  @Override
  public String toString() {
    return addresses() + chroot;
  }
}
