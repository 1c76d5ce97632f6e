package org.tallyring.load.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the process and its directory are cleaned up in every case. */
final class ServerProcessTest {

  @TempDir Path parent;

  @SuppressWarnings("NullAway.Init")
  private Path directory;

  @BeforeEach
  void makeDirectory() throws IOException {
    directory = ServerProcess.directory(parent);
  }

  private ServerProcess start(String... command) throws IOException, InterruptedException {
    return ServerProcess.start(List.of(command), directory, "is ready", TIMEOUT);
  }

  @Test
  void aServerRunsInItsDirectoryUntilItIsClosed() throws Exception {
    ServerProcess server = start("/bin/sh", "-c", "echo kept >file; echo it is ready; read line");

    assertThat(directory.resolve("file")).exists();
    assertThat(server.cpuNanos()).isNotNegative();
    server.close();
    assertThat(parent).isEmptyDirectory();
    assertThatThrownBy(server::cpuNanos).hasMessageContaining("ended");
  }

  @Test
  void reportsTheOutputOfAServerThatExitsEarly() {
    assertThatThrownBy(() -> start("/bin/sh", "-c", "echo the port is taken >&2; exit 1"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("exited during startup")
        .hasMessageContaining("the port is taken");
    assertThat(parent).isEmptyDirectory();
  }

  @Test
  void stopsAServerThatIsNotReadyInTime() {
    assertThatThrownBy(() ->
            ServerProcess.start(
                List.of("/bin/sh", "-c", "read line"),
                directory,
                "is ready",
                Duration.ofMillis(100)))
        .hasMessageContaining("not ready within");
    assertThat(parent).isEmptyDirectory();
  }

  @Test
  void failsIfTheProgramDoesNotExist() {
    assertThatThrownBy(() -> start("/no/such/program")).isInstanceOf(IOException.class);
    assertThat(Files.exists(directory)).isFalse();
  }
}
