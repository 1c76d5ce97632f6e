package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SystemdUnitsTest {

  /** ProtectSystem=strict mounts every disk read-only, whatever the configuration names. */
  @ParameterizedTest
  @ValueSource(strings = {"node", "bookie", "zookeeper", "shard"})
  void aServerMayStoreItsDataOnAnotherDisk(String role) throws IOException {
    Path unit =
        BuildFiles.deploy().resolve("archive/src/debian/systemd/tallyring-" + role + "@.service");

    assertThat(Files.readAllLines(unit))
        .contains("User=tallyring", "ProtectSystem=full")
        .doesNotContain("ProtectSystem=strict");
  }
}
