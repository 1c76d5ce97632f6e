package org.tallyring.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.console.failure.CliException;

final class PostgresAddressTest {

  @Test
  void anAddressIsThatOfPostgresOrOfJava() {
    PostgresAddress address =
        PostgresAddress.of("postgres://ann:s%40fe+1@db:5433/shop?sslmode=require", null, "other");
    assertThat(address.url()).isEqualTo("jdbc:postgresql://db:5433/shop");
    assertThat(address.properties())
        .isEqualTo(Map.of("user", "ann", "password", "s@fe+1", "sslmode", "require"));
    assertThat(address).hasToString("postgresql://db:5433/shop");

    assertThat(PostgresAddress.of("jdbc:postgresql://db/shop?user=ann&password=p", null, null))
        .isEqualTo(PostgresAddress.of("postgresql://ann:p@db/shop", null, null));
  }

  @Test
  void aPasswordComesFromAFileBeforeTheAddressAndFromThereBeforeTheEnvironment(@TempDir Path folder)
      throws IOException {
    Path file = Files.writeString(folder.resolve("password"), "filed\nmore");

    assertThat(PostgresAddress.of("postgresql://ann:p@db/shop", file, "e").properties())
        .containsEntry("password", "filed");
    assertThat(PostgresAddress.of("postgresql://ann:p@db/shop", null, "e").properties())
        .containsEntry("password", "p");
    assertThat(PostgresAddress.of("postgresql://ann@db/shop", null, "e").properties())
        .containsEntry("password", "e");
    assertThat(PostgresAddress.of("postgresql://ann@db/shop", null, null).properties())
        .doesNotContainKey("password");
  }

  @Test
  void whatIsNoAddressIsRefusedWithoutTellingIt() {
    for (String text :
        new String[] {"folder", "mysql://ann:secret@db/x", "postgresql://a b:secret@c"}) {
      assertThatThrownBy(() -> PostgresAddress.of(text, null, null))
          .isInstanceOf(CliException.class)
          .hasMessageContaining("(expected: postgresql://USER@HOST:PORT/DATABASE)")
          .hasMessageNotContaining("secret");
    }
  }
}
