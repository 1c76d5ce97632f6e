package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.access.CallerFile;
import org.tallyring.access.Grant;
import org.tallyring.console.failure.ExitCode;

final class InitSecurityTest {

  @TempDir Path directory;

  private final Shell shell = new Shell();

  private Map<String, String> madeFor(String hosts) throws IOException {
    Shell.Outcome outcome = shell.run("init", "security", directory.toString(), "--hosts", hosts);
    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    Map<String, String> files = new HashMap<>();
    try (Stream<Path> all = Files.list(directory)) {
      for (Path file : all.toList()) {
        files.put(file.getFileName().toString(), Files.readString(file));
      }
    }
    return files;
  }

  @Test
  void whatIsThereStaysButForACertificateThatLacksAHost() throws IOException {
    Map<String, String> first = madeFor("shard-1,*.shard.svc,::1");
    assertThat(first)
        .containsOnlyKeys(
            "ca.pem",
            "ca.key",
            "server.pem",
            "server.key",
            "callers",
            "admin.token",
            "metrics.token",
            "zookeeper.login");

    assertThat(madeFor("*.shard.svc,::1")).isEqualTo(first);

    Map<String, String> more = madeFor("shard-1,shard-2");
    assertThat(more.get("server.pem")).isNotEqualTo(first.get("server.pem"));
    List.of("server.pem", "server.key").forEach(more::remove);
    assertThat(first).containsAllEntriesOf(more);
  }

  @Test
  void theTokenForMetricsMayReadAndNoMore() throws IOException {
    madeFor("shard-1");

    assertThat(new CallerFile(directory.resolve("callers")).read())
        .filteredOn(caller -> caller.name().equals("metrics"))
        .singleElement()
        .satisfies(caller -> assertThat(Grant.text(caller.grants())).isEqualTo("read:*"));
  }
}
