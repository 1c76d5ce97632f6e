package org.tallyring.node;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * The addresses of a standalone's aggregator and shards. ZooKeeper always stays on loopback.
 *
 * @param listen the address that they bind
 * @param advertised the host at which clients find the shards
 */
public record StandaloneAddress(String listen, String advertised) {

  static final String LOOPBACK_HOST = "127.0.0.1";

  public static final StandaloneAddress LOOPBACK =
      new StandaloneAddress(LOOPBACK_HOST, LOOPBACK_HOST);

  /**
   * Chooses the advertised host for a listen address. For all addresses, it is the machine's name:
   * at 127.0.0.1, a remote client could find the shards of its own machine's standalone.
   */
  public static StandaloneAddress listeningOn(String listen) {
    boolean all =
        InetAddresses.isInetAddress(listen) && InetAddresses.forString(listen).isAnyLocalAddress();
    return new StandaloneAddress(listen, all ? machineName() : listen);
  }

  private static String machineName() {
    try {
      String name = InetAddress.getLocalHost().getHostName();
      // A container id of only digits would be taken for an IP address.
      return name.matches("[0-9]+") ? LOOPBACK_HOST : name;
    } catch (UnknownHostException unresolvable) {
      return LOOPBACK_HOST;
    }
  }

  /**
   * Advertises loopback instead of the machine's name. Other machines then write through port P.
   */
  public StandaloneAddress withoutMachineName() {
    return listen.equals(advertised) ? this : new StandaloneAddress(listen, LOOPBACK_HOST);
  }

  /** The address of a port for the clients on this machine. */
  String local(int port) {
    return (listen.equals(advertised) ? listen : LOOPBACK_HOST) + ":" + port;
  }
}
