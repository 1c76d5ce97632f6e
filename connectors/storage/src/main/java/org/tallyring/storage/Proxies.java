package org.tallyring.storage;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;

/**
 * Opens connections through {@code HTTPS_PROXY} or {@code HTTP_PROXY}, by the URL's scheme, except
 * to the hosts in {@code NO_PROXY}. Thread-safe.
 */
final class Proxies extends Authenticator {

  private static final Pattern PROXY =
      Pattern.compile(
          "(?:https?://)?(?:(?<user>[^:]*):(?<password>.*)@)?(?<host>[\\w.-]+|\\[.+])(?::(?<port>[0-9]{1,5}))?/?");

  static {
    // By default, the JDK sends no password to the proxy of a TLS connection.
    System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
  }

  private final Map<String, String> environment;

  Proxies(Map<String, String> environment) {
    this.environment = environment;
  }

  HttpURLConnection open(URI uri) throws IOException {
    String name = uri.getScheme().toUpperCase(Locale.ROOT) + "_PROXY";
    if (variable(name).isEmpty() || isExempt(uri)) {
      return (HttpURLConnection) uri.toURL().openConnection();
    }
    Matcher proxy = PROXY.matcher(variable(name));
    int port =
        proxy.matches()
            ? Integer.parseInt(Objects.requireNonNullElse(proxy.group("port"), "80"))
            : 0;
    if (port < 1 || port > 65_535) {
      // The value may contain a password.
      throw ConnectorException.invalid(name, "not a proxy URL", "http://[USER:PASSWORD@]HOST:PORT");
    }
    HttpURLConnection connection =
        (HttpURLConnection)
            uri.toURL()
                .openConnection(
                    new Proxy(
                        Proxy.Type.HTTP,
                        InetSocketAddress.createUnresolved(proxy.group("host"), port)));
    if (connection instanceof HttpsURLConnection) {
      // A header would pass through the tunnel to the server.
      connection.setAuthenticator(this);
    } else if (proxy.group("user") != null) {
      String login = decode(proxy.group("user") + ":" + proxy.group("password"));
      connection.setRequestProperty(
          "Proxy-Authorization",
          "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)));
    }
    return connection;
  }

  @Override
  protected @Nullable PasswordAuthentication getPasswordAuthentication() {
    Matcher proxy = PROXY.matcher(variable("HTTPS_PROXY"));
    return getRequestorType() == RequestorType.PROXY
            && proxy.matches()
            && proxy.group("user") != null
        ? new PasswordAuthentication(
            decode(proxy.group("user")), decode(proxy.group("password")).toCharArray())
        : null;
  }

  /** An entry also covers its subdomains, and may have a port and wildcards. */
  private boolean isExempt(URI uri) {
    return Splitter.onPattern("[,|\\s]")
        .omitEmptyStrings()
        .splitToStream(variable("NO_PROXY"))
        .map(entry -> Pattern.quote(entry.replaceFirst("^\\.", "")).replace("*", "\\E.*\\Q"))
        .anyMatch(entry -> uri.getAuthority().matches("(?i)(.*\\.)?" + entry + "(:[0-9]+)?"));
  }

  private String variable(String name) {
    return environment
        .getOrDefault(name.toLowerCase(Locale.ROOT), environment.getOrDefault(name, ""))
        .strip();
  }

  /** Decodes percent escapes, and leaves a plus or a lone percent sign as it is. */
  private static String decode(String text) {
    return URLDecoder.decode(
        text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
  }
}
