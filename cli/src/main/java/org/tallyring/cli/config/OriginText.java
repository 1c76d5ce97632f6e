package org.tallyring.cli.config;

import java.net.URI;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;

/**
 * Parses CORS origins, which must be written as browsers send them: scheme, lower-case host, and
 * the port unless it is the default.
 */
public final class OriginText {

  private static final Map<String, Integer> DEFAULT_PORTS = Map.of("http", 80, "https", 443);

  private OriginText() {}

  /**
   * Parses a comma-separated list, which may be blank.
   *
   * @param name the option or setting, for the error message
   */
  public static Set<String> parse(String name, String text) {
    Set<String> origins = new LinkedHashSet<>();
    if (!text.isBlank()) {
      for (String part : text.split(",", -1)) {
        String origin = part.strip();
        if (!origin.equals(canonicalOrigin(origin))) {
          throw CliException.usage(
              name, origin, "origins such as https://shop.example, without a path");
        }
        origins.add(origin);
      }
    }
    return origins;
  }

  private static @Nullable String canonicalOrigin(String text) {
    try {
      URI origin = URI.create(text);
      Integer defaultPort = DEFAULT_PORTS.get(String.valueOf(origin.getScheme()));
      if (origin.getHost() == null || defaultPort == null) {
        return null;
      }
      boolean isDefaultPort = origin.getPort() < 0 || origin.getPort() == defaultPort;
      return origin.getScheme()
          + "://"
          + origin.getHost().toLowerCase(Locale.ROOT)
          + (isDefaultPort ? "" : ":" + origin.getPort());
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }
}
