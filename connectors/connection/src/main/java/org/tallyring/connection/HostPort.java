package org.tallyring.connection;

import com.google.common.net.HostAndPort;

/**
 * A server address.
 *
 * @param host a host name or IP address; an IPv6 address has no brackets
 * @param port 1-65535
 */
public record HostPort(String host, int port) {

  /** The syntax, for error messages. */
  public static final String RULE = "HOST:PORT, for example 127.0.0.1:7070";

  private static final String HTTP = "http://";
  private static final String HTTPS = "https://";

  /** Returns whether an address starts with {@code https://}. */
  public static boolean isEncrypted(String text) {
    return text.startsWith(HTTPS);
  }

  /**
   * Parses {@code host:port} or {@code [ipv6]:port}. Also accepts {@code http://host:port}, because
   * users copy it from a server's startup message.
   *
   * @param name the option name for error messages
   * @throws ConnectorException if the address is malformed
   */
  public static HostPort parse(String name, String text) {
    String address =
        text.startsWith(HTTP) || isEncrypted(text) ? text.substring(text.indexOf("//") + 2) : text;
    if (address.endsWith("/")) {
      address = address.substring(0, address.length() - 1);
    }
    HostAndPort parsed;
    try {
      parsed = HostAndPort.fromString(address);
    } catch (IllegalArgumentException malformed) {
      throw ConnectorException.invalid(name, text, RULE);
    }
    if (parsed.getPortOrDefault(0) == 0 || !parsed.getHost().matches("[^\\x00- /\\[\\]]+")) {
      throw ConnectorException.invalid(name, text, RULE);
    }
    return new HostPort(parsed.getHost(), parsed.getPort());
  }

  /** Formats the address for {@link #parse}. */
  @Override
  public String toString() {
    return host.contains(":") ? "[" + host + "]:" + port : host + ":" + port;
  }
}
