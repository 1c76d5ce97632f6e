package org.tallyring.export;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;

/**
 * The JDBC URL and connection properties of a database. {@link #toString} never includes a
 * password.
 *
 * @param url the JDBC URL, without user, password and parameters
 * @param properties the user, password and parameters, where given
 */
record PostgresAddress(String url, Properties properties) {

  private static final String URL_SYNTAX = "postgresql://USER@HOST:PORT/DATABASE";
  private static final String JDBC = "jdbc:";
  private static final String USER = "user";
  private static final String PASSWORD = "password";

  /**
   * Parses a libpq or JDBC URL.
   *
   * @param passwordFile holds the password in its first line; if null, the password comes from the
   *     URL, {@code environment} or the driver's own lookup
   * @param environment the environment variables, such as PGPASSWORD and PGSSLMODE
   * @throws ConnectorException if the URL is invalid
   */
  static PostgresAddress of(
      String text, @Nullable Path passwordFile, Map<String, String> environment) {
    Map<String, String> parameters = new HashMap<>();
    URI uri;
    try {
      uri = new URI(text.startsWith(JDBC) ? text.substring(JDBC.length()) : text);
    } catch (URISyntaxException e) {
      // Omit the cause: its message quotes the URL, which may contain a password.
      throw ConnectorException.invalid("--to: malformed URL (expected: " + URL_SYNTAX + ")");
    }
    boolean isPostgres = "postgresql".equals(uri.getScheme()) || "postgres".equals(uri.getScheme());
    @Nullable String authority = uri.getRawAuthority();
    if (!isPostgres || authority == null) {
      throw ConnectorException.invalid("--to: not a PostgreSQL URL (expected: " + URL_SYNTAX + ")");
    }
    int at = authority.lastIndexOf('@');
    if (at >= 0) {
      String[] user = authority.substring(0, at).split(":", 2);
      parameters.put(USER, decoded(user[0]));
      if (user.length == 2) {
        parameters.put(PASSWORD, decoded(user[1]));
      }
    }
    if (uri.getRawQuery() != null) {
      for (String parameter : uri.getRawQuery().split("&", -1)) {
        String[] pair = parameter.split("=", 2);
        if (!parameter.isEmpty()) {
          parameters.put(pair[0], pair.length == 2 ? decoded(pair[1]) : "");
        }
      }
    }
    if (passwordFile != null) {
      parameters.put(PASSWORD, firstLine(passwordFile));
    }
    return new PostgresAddress(
        "jdbc:postgresql://" + authority.substring(at + 1) + uri.getRawPath(),
        LibpqParameters.translate(parameters, environment));
  }

  private static String decoded(String text) {
    // Unlike in form encoding, a plus sign does not mean a space here.
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static String firstLine(Path file) {
    try {
      return Files.readString(file).lines().findFirst().orElse("");
    } catch (IOException e) {
      throw ConnectorException.failed(
          "--password-file: "
              + file
              + ": "
              + e.getClass().getSimpleName()
              + " (expected: a file with the password in its first line)",
          e);
    }
  }

  Connection connect() throws SQLException {
    return DriverManager.getConnection(url, properties);
  }

  @Override
  public String toString() {
    return url.substring(JDBC.length());
  }
}
