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
import org.tallyring.console.failure.CliException;

/**
 * Where a database is and as whom to open it. It never shows a password.
 *
 * @param url for the driver, without user, password and parameters
 * @param properties all these, as far as they are known here
 */
record PostgresAddress(String url, Properties properties) {

  private static final String RULE = "postgresql://USER@HOST:PORT/DATABASE";
  private static final String JDBC = "jdbc:";
  private static final String USER = "user";
  private static final String PASSWORD = "password";

  /**
   * Reads an address as PostgreSQL's own programs take it, or as Java programs do.
   *
   * @param passwordFile has the password in its first line; null if it is elsewhere: in the
   *     address, in {@code environment} or where the driver finds it
   * @param environment the variables of the process, such as PGPASSWORD and PGSSLMODE
   * @throws CliException if it is none
   */
  static PostgresAddress of(
      String text, @Nullable Path passwordFile, Map<String, String> environment) {
    Map<String, String> parameters = new HashMap<>();
    URI uri;
    try {
      uri = new URI(text.startsWith(JDBC) ? text.substring(JDBC.length()) : text);
    } catch (URISyntaxException e) {
      // Not the cause: it has the text, which may have a password.
      throw CliException.usage("--to: malformed URL (expected: " + RULE + ")");
    }
    boolean known = "postgresql".equals(uri.getScheme()) || "postgres".equals(uri.getScheme());
    @Nullable String place = uri.getRawAuthority();
    if (!known || place == null) {
      throw CliException.usage("--to: not a PostgreSQL URL (expected: " + RULE + ")");
    }
    int at = place.lastIndexOf('@');
    if (at >= 0) {
      String[] user = place.substring(0, at).split(":", 2);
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
        "jdbc:postgresql://" + place.substring(at + 1) + uri.getRawPath(),
        LibpqParameters.translate(parameters, environment));
  }

  private static String decoded(String text) {
    // In this part of an address a plus is a plus.
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static String firstLine(Path file) {
    try {
      return Files.readString(file).lines().findFirst().orElse("");
    } catch (IOException e) {
      throw CliException.failed(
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

  /** For messages. */
  @Override
  public String toString() {
    return url.substring(JDBC.length());
  }
}
