package org.tallyring.cli.server;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.tallyring.cli.console.CliException;

/**
 * Chooses the addresses that the servers of a process listen on.
 *
 * <p>Debian and Ubuntu map a machine's own name to 127.0.1.1, where no other machine reaches a
 * server. A secured server then listens on all addresses. An unsecured one only warns, because
 * nothing but its address protects it. Not thread-safe.
 */
final class ListenAddresses {

  private static final String ALL = "0.0.0.0";

  private final String setting;
  private final List<String> peers;
  private final boolean secured;
  private final Consumer<String> notes;
  private final Function<String, Optional<InetAddress>> resolver;
  private final Set<String> noted = new HashSet<>();

  /**
   * Creates the choice of one process.
   *
   * @param setting the setting for the listen address, for messages
   * @param peers the hosts of the servers that its configuration names
   * @param secured whether all its servers require TLS and authenticate their clients
   */
  ListenAddresses(
      String setting,
      List<String> peers,
      boolean secured,
      Consumer<String> notes,
      Function<String, Optional<InetAddress>> resolver) {
    this.setting = setting;
    this.peers = peers;
    this.secured = secured;
    this.notes = notes;
    this.resolver = resolver;
  }

  /** Looks up the address that a server would bind; empty if the name is unknown. */
  static Optional<InetAddress> resolve(String host) {
    try {
      return Optional.of(InetAddress.getByName(host));
    } catch (UnknownHostException unknown) {
      return Optional.empty();
    }
  }

  /**
   * Returns the address for a server that others know as {@code host}.
   *
   * @param listen the configured listen address, if any
   * @throws CliException if the servers of this machine could not reach it there
   */
  String of(String host, Optional<String> listen) {
    InetAddress alias = loopbackAlias(host).orElse(null);
    if (alias == null) {
      return listen.orElse(host);
    }
    String cause = host + " resolves to " + alias.getHostAddress() + " on this machine";
    if (listen.isPresent()) {
      if (resolver
          .apply(listen.get())
          .filter(address -> !address.isAnyLocalAddress() && !address.equals(alias))
          .isPresent()) {
        throw CliException.usage(
            "%s, so its own servers cannot reach %s = %s. Map %s to that address in /etc/hosts, or listen on %s"
                .formatted(cause, setting, listen.get(), host, ALL));
      }
      return listen.get();
    }
    if (!hasRemotePeer(host)) {
      return host;
    }
    if (noted.add(host)) {
      notes.accept(
          secured
              ? cause + ", so this secured server listens on all addresses"
              : "%s, where other machines cannot reach this server. Map %s to its network address in /etc/hosts, or set %s = %s to open it to every client"
                  .formatted(cause, host, setting, ALL));
    }
    return secured ? ALL : host;
  }

  /** The loopback address of a name that does not ask for one. */
  private Optional<InetAddress> loopbackAlias(String host) {
    return InetAddresses.isInetAddress(host) || host.equalsIgnoreCase("localhost")
        ? Optional.empty()
        : resolver.apply(host).filter(InetAddress::isLoopbackAddress);
  }

  /** If no other name resolves, as before the name server is up, the peers count as remote. */
  private boolean hasRemotePeer(String host) {
    List<String> others = peers.stream().filter(peer -> !peer.equals(host)).toList();
    List<InetAddress> known = others.stream().map(resolver).flatMap(Optional::stream).toList();
    return known.isEmpty()
        ? !others.isEmpty()
        : !known.stream().allMatch(InetAddress::isLoopbackAddress);
  }
}
