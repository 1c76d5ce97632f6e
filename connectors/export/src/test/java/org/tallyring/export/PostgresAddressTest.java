package org.tallyring.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.connection.ConnectorException;

final class PostgresAddressTest {

  @Test
  void parsesLibpqAndJdbcUrls() {
    PostgresAddress address =
        PostgresAddress.of(
            "postgres://ann:s%40fe+1@db:5433/shop?sslmode=require",
            null, Map.of("PGPASSWORD", "other"));
    assertThat(address.url()).isEqualTo("jdbc:postgresql://db:5433/shop");
    assertThat(address.properties())
        .isEqualTo(Map.of("user", "ann", "password", "s@fe+1", "sslmode", "require"));
    assertThat(address).hasToString("postgresql://db:5433/shop");

    assertThat(PostgresAddress.of("jdbc:postgresql://db/shop?user=ann&password=p", null, Map.of()))
        .isEqualTo(PostgresAddress.of("postgresql://ann:p@db/shop", null, Map.of()));
  }

  @Test
  void libpqSecuritySettingsReachTheDriver() {
    assertThat(
            properties(
                "channel_binding=require&require_auth=scram-sha-256&gssencmode=disable",
                Map.of("PGSSLMODE", "verify-full", "PGSSLROOTCERT", "ca.pem")))
        .isEqualTo(
            Map.of(
                "sslmode",
                "verify-full",
                "sslrootcert",
                "ca.pem",
                "channelBinding",
                "require",
                "requireAuth",
                "scram-sha-256",
                "gssEncMode",
                "disable"));
    assertThat(properties("sslmode=require&sslrootcert=ca.pem", Map.of()))
        .containsEntry("sslmode", "verify-ca");
    assertThat(properties("sslrootcert=system", Map.of()))
        .containsEntry("sslmode", "verify-full")
        .containsKey("sslfactory");
  }

  @Test
  void theUrlTakesPrecedenceOverTheEnvironment() {
    Map<String, String> weak = Map.of("PGSSLMODE", "disable", "PGCHANNELBINDING", "disable");

    assertThat(properties("sslmode=require&channelBinding=require", weak))
        .isEqualTo(Map.of("sslmode", "require", "channelBinding", "require"));
    assertThat(properties("ssl=true", weak)).containsEntry("sslmode", "verify-full");
  }

  @Test
  void aSettingThatTheDriverWouldIgnoreIsRejected() {
    assertThatThrownBy(() -> properties("sslMode=verify-full", Map.of()))
        .hasMessageContaining("sslMode is not supported");
    assertThatThrownBy(() -> properties("", Map.of("PGSSLCRL", "revoked.pem")))
        .hasMessageContaining("PGSSLCRL is not supported");
    assertThat(properties("currentSchema=shop&keepalives=1", Map.of()))
        .containsOnlyKeys("currentSchema");
  }

  private static Properties properties(String query, Map<String, String> environment) {
    return PostgresAddress.of("postgresql://db/shop?" + query, null, environment).properties();
  }

  @Test
  void passwordPrecedenceIsFileThenUrlThenEnvironment(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("password"), "filed\nmore");

    assertThat(
            PostgresAddress.of("postgresql://ann:p@db/shop", file, Map.of("PGPASSWORD", "e"))
                .properties())
        .containsEntry("password", "filed");
    assertThat(
            PostgresAddress.of("postgresql://ann:p@db/shop", null, Map.of("PGPASSWORD", "e"))
                .properties())
        .containsEntry("password", "p");
    assertThat(
            PostgresAddress.of("postgresql://ann@db/shop", null, Map.of("PGPASSWORD", "e"))
                .properties())
        .containsEntry("password", "e");
    assertThat(PostgresAddress.of("postgresql://ann@db/shop", null, Map.of()).properties())
        .doesNotContainKey("password");
  }

  @Test
  void rejectsAnInvalidUrlWithoutLeakingThePassword() {
    for (String text :
        new String[] {"folder", "mysql://ann:secret@db/x", "postgresql://a b:secret@c"}) {
      assertThatThrownBy(() -> PostgresAddress.of(text, null, Map.of()))
          .isInstanceOf(ConnectorException.class)
          .hasMessageContaining("(expected: postgresql://USER@HOST:PORT/DATABASE)")
          .hasMessageNotContaining("secret");
    }
  }
}
