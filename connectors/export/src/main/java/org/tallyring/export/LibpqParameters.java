package org.tallyring.export;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.connection.ConnectorException;

/**
 * Translates the connection parameters and environment variables of libpq into properties of the
 * JDBC driver. The driver ignores names that it does not know, so a security requirement would be
 * dropped silently; here it is either translated or rejected.
 */
final class LibpqParameters {

  /** The libpq parameter of each environment variable. */
  private static final Map<String, String> VARIABLES =
      Map.ofEntries(
          Map.entry("PGUSER", "user"),
          Map.entry("PGPASSWORD", "password"),
          Map.entry("PGOPTIONS", "options"),
          Map.entry("PGAPPNAME", "application_name"),
          Map.entry("PGCONNECT_TIMEOUT", "connect_timeout"),
          Map.entry("PGTARGETSESSIONATTRS", "target_session_attrs"),
          Map.entry("PGCHANNELBINDING", "channel_binding"),
          Map.entry("PGREQUIREAUTH", "require_auth"),
          Map.entry("PGGSSENCMODE", "gssencmode"),
          Map.entry("PGREQUIRESSL", "requiressl"),
          Map.entry("PGSSLMODE", "sslmode"),
          Map.entry("PGSSLNEGOTIATION", "sslnegotiation"),
          Map.entry("PGSSLROOTCERT", "sslrootcert"),
          Map.entry("PGSSLCERT", "sslcert"),
          Map.entry("PGSSLKEY", "sslkey"),
          Map.entry("PGSSLCERTMODE", "sslcertmode"),
          Map.entry("PGSSLCRL", "sslcrl"),
          Map.entry("PGSSLCRLDIR", "sslcrldir"),
          Map.entry("PGSSLMINPROTOCOLVERSION", "ssl_min_protocol_version"),
          Map.entry("PGSERVICE", "service"));

  /** The parameters that the driver has under another name. */
  private static final Map<String, String> RENAMED =
      Map.of(
          "application_name", "ApplicationName",
          "connect_timeout", "connectTimeout",
          "target_session_attrs", "targetServerType",
          "channel_binding", "channelBinding",
          "require_auth", "requireAuth",
          "gssencmode", "gssEncMode",
          "sslnegotiation", "sslNegotiation");

  /** Tuning that affects neither security nor the rows that are written. */
  private static final Set<String> IGNORED =
      Set.of(
          "client_encoding",
          "fallback_application_name",
          "keepalives",
          "keepalives_count",
          "keepalives_idle",
          "keepalives_interval",
          "sslcompression",
          "sslsni",
          "tcp_user_timeout");

  /** Requirements that the driver always meets. */
  private static final Set<String> ALWAYS_MET =
      Set.of(
          "requiressl=0",
          "sslcertmode=allow",
          "ssl_min_protocol_version=TLSv1",
          "ssl_min_protocol_version=TLSv1.1",
          "ssl_min_protocol_version=TLSv1.2");

  private static final String SSL_MODE = "sslmode";
  private static final String ROOT_CERTIFICATE = "sslrootcert";
  private static final String VERIFY_FULL = "verify-full";

  private static final Set<String> DRIVER_PROPERTIES = driverProperties();

  private LibpqParameters() {}

  private static Set<String> driverProperties() {
    // Only parsed: the driver does not connect.
    String url = "jdbc:postgresql://localhost/postgres";
    try {
      return Arrays.stream(DriverManager.getDriver(url).getPropertyInfo(url, new Properties()))
          .map(property -> property.name)
          // The driver reads a service from its URL only, and never from the properties.
          .filter(name -> !name.equals("service"))
          .collect(Collectors.toUnmodifiableSet());
    } catch (SQLException e) {
      throw new IllegalStateException("the PostgreSQL JDBC driver is not on the class path", e);
    }
  }

  /**
   * Returns the driver's properties. The URL takes precedence over the environment.
   *
   * @throws ConnectorException if a parameter is unknown or cannot be honored
   */
  static Properties translate(Map<String, String> url, Map<String, String> environment) {
    Map<String, String> inherited = new HashMap<>();
    VARIABLES.forEach((variable, name) -> {
      String value = environment.getOrDefault(variable, "");
      if (!value.isEmpty() && !url.containsKey(name)) {
        put(inherited, variable, name, value);
      }
    });
    Map<String, String> explicit = new HashMap<>();
    url.forEach((name, value) -> put(explicit, "--to: the parameter " + name, name, value));
    String ssl = explicit.get("ssl");
    if (ssl != null && (ssl.isEmpty() || Boolean.parseBoolean(ssl))) {
      // The driver's meaning of ssl=true, which PGSSLMODE must not weaken.
      explicit.putIfAbsent(SSL_MODE, VERIFY_FULL);
    }
    Properties properties = new Properties();
    properties.putAll(inherited);
    properties.putAll(explicit);
    applyRootCertificate(properties);
    return properties;
  }

  private static void put(Map<String, String> into, String source, String name, String value) {
    if (IGNORED.contains(name) || ALWAYS_MET.contains(name + "=" + value)) {
      return;
    }
    String property = RENAMED.getOrDefault(name, name);
    if (name.equals("requiressl") && value.equals("1")) {
      into.putIfAbsent(SSL_MODE, "require");
    } else if (!DRIVER_PROPERTIES.contains(property)) {
      // The message omits the value, which may be a password.
      throw ConnectorException.invalid(
          source + " is not supported for PostgreSQL exports; correct or remove it");
    } else if (name.equals("target_session_attrs") && value.equals("read-write")) {
      into.put(property, "primary");
    } else {
      into.put(property, value);
    }
  }

  /** In libpq, naming a root certificate turns on verification. The driver would not use it. */
  private static void applyRootCertificate(Properties properties) {
    String root = properties.getProperty(ROOT_CERTIFICATE);
    if ("system".equals(root)) {
      String mode = properties.getProperty(SSL_MODE, VERIFY_FULL);
      if (!mode.equals(VERIFY_FULL)) {
        throw ConnectorException.invalid(
            SSL_MODE, mode, "verify-full, because sslrootcert is system");
      }
      properties.remove(ROOT_CERTIFICATE);
      properties.setProperty(SSL_MODE, VERIFY_FULL);
      properties.setProperty("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
    } else if (root != null && "require".equals(properties.getProperty(SSL_MODE))) {
      properties.setProperty(SSL_MODE, "verify-ca");
    }
  }
}
