package org.tallyring.connection;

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
    int colon = address.lastIndexOf(':');
    if (colon <= 0) {
      throw ConnectorException.invalid(name, text, RULE);
    }
    String host = address.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    if (bracketed) {
      host = host.substring(1, host.length() - 1);
    }
    int port = port(address.substring(colon + 1));
    boolean plain = host.chars().noneMatch(c -> c <= ' ' || c == '/' || c == '[' || c == ']');
    if (port < 1 || host.isEmpty() || !plain || bracketed != host.contains(":")) {
      throw ConnectorException.invalid(name, text, RULE);
    }
    return new HostPort(host, port);
  }

  /** Returns the port, or 0 if the string is not a valid port. */
  private static int port(String text) {
    boolean digits = text.chars().allMatch(c -> c >= '0' && c <= '9');
    if (text.isEmpty() || text.length() > 5 || !digits) {
      return 0;
    }
    int port = Integer.parseInt(text);
    return port <= 65_535 ? port : 0;
  }

  /** Formats the address for {@link #parse}. */
  @Override
  public String toString() {
    return host.contains(":") ? "[" + host + "]:" + port : host + ":" + port;
  }
}
