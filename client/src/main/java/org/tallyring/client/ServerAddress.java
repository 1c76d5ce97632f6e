package org.tallyring.client;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.proto.v1.ErrorReason;

/**
 * A bootstrap server, in the forms that the Python and Node.js libraries also accept.
 *
 * @param target the address for gRPC, which ends with a port
 * @param scheme {@code http}, {@code https}, or empty if the address is no URL
 */
record ServerAddress(String target, String scheme) {

  /** The path is a proxy's prefix for REST. gRPC has fixed paths, so it is not used. */
  private static final Pattern URL =
      Pattern.compile("(https?)://(\\[[^]\\s]+]|[^\\s:/@?#]+)(?::(\\d{1,5}))?(?:/[^\\s?#]*)?");

  /** gRPC's own targets are valid too: {@code dns:///shards:7070}. */
  private static final Pattern TARGET = Pattern.compile("(?!(?!dns:)\\w+://[^/])\\S+:(\\d{1,5})");

  /** Parses addresses, each of which may be a comma-separated list. */
  static List<ServerAddress> parseAll(List<String> lists) {
    return lists.stream()
        .flatMap(list -> Arrays.stream(list.split(",", -1)))
        .map(address -> parse(address.strip()))
        .toList();
  }

  private static ServerAddress parse(String address) {
    Matcher url = URL.matcher(address);
    if (url.matches()) {
      String scheme = url.group(1);
      String port = url.group(3) != null ? url.group(3) : scheme.equals("https") ? "443" : "80";
      if (isPort(port)) {
        return new ServerAddress(url.group(2) + ":" + port, scheme);
      }
    }
    Matcher target = TARGET.matcher(address);
    if (target.matches() && isPort(target.group(1))) {
      return new ServerAddress(address, "");
    }
    throw TallyringException.definite(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        "servers: " + address + " (expected: host:port, or an http or https URL)");
  }

  private static boolean isPort(String digits) {
    int port = Integer.parseInt(digits);
    return port > 0 && port <= 65_535;
  }
}
