package org.tallyring.cli.config;

import java.net.URI;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;

/** Sites as a browser names them: scheme, host, and the port if it is not the usual one. */
public final class OriginText {

  private static final Map<String, Integer> USUAL_PORTS = Map.of("http", 80, "https", 443);

  private OriginText() {}

  /**
   * Reads sites that are separated by commas; an empty text has none.
   *
   * @param name of the option or setting, for the error
   */
  public static Set<String> parse(String name, String text) {
    Set<String> sites = new LinkedHashSet<>();
    if (!text.isBlank()) {
      for (String part : text.split(",", -1)) {
        String site = part.strip();
        if (!site.equals(asBrowsersDo(site))) {
          throw CliException.usage(
              name, site, "origins such as https://shop.example, without a path");
        }
        sites.add(site);
      }
    }
    return sites;
  }

  private static @Nullable String asBrowsersDo(String text) {
    try {
      URI site = URI.create(text);
      Integer usualPort = USUAL_PORTS.get(String.valueOf(site.getScheme()));
      if (site.getHost() == null || usualPort == null) {
        return null;
      }
      boolean isUsual = site.getPort() < 0 || site.getPort() == usualPort;
      return site.getScheme()
          + "://"
          + site.getHost().toLowerCase(Locale.ROOT)
          + (isUsual ? "" : ":" + site.getPort());
    } catch (IllegalArgumentException notOne) {
      return null;
    }
  }
}
