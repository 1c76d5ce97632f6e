package org.tallyring.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AuditLogTest {

  @Test
  void continuesInANewFileAfterARotation(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("logs/audit.log");
    Consumer<String> log = SecuritySetup.auditLog(file);
    assertThat(file).isEmptyFile();
    log.accept("first");
    log.accept("zweite Änderung");

    Path rotated = Files.move(file, directory.resolve("audit.log.1"));
    log.accept("third");

    assertThat(Files.readAllLines(rotated)).containsExactly("first", "zweite Änderung");
    assertThat(Files.readAllLines(file)).containsExactly("third");
  }
}
