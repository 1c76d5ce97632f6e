package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how flags, the environment and a file are merged. */
final class ConfigSourcesTest {

  @TempDir Path directory;

  @Test
  void flagsOverrideTheEnvironmentWhichOverridesTheFile() throws IOException {
    Path file = directory.resolve("shard.conf");
    Files.writeString(file, "shard.id = file\nshard.zone = file\nshard.weight = 2");

    ShardConfig config =
        ShardConfig.read(
            new ConfigSources(
                file,
                List.of("shard.id=flag"),
                Map.of("TALLY_SHARD_ID", "environment", "TALLY_SHARD_ZONE", "environment")));

    assertThat(config.id()).isEqualTo("flag");
    assertThat(config.zone()).isEqualTo("environment");
    assertThat(config.weight()).isEqualTo(2);
    assertThat(config.port()).isEqualTo(7071);
  }

  @Test
  void readsSettingsFromEnvironmentVariables() {
    ShardConfig config =
        ShardConfig.read(
            new ConfigSources(
                null,
                List.of(),
                Map.of("TALLY_JOURNAL_ROLL_BYTES", "1048576", "TALLY_METRICS_PORT", " 9090 ")));

    assertThat(config.journalRollBytes()).isEqualTo(1 << 20);
    assertThat(config.metricsPort()).isEqualTo(9_090);
  }

  @Test
  void reportsAllErrorsTogetherWithTheirOrigins() throws IOException {
    Path file = directory.resolve("shard.conf");
    Files.writeString(file, "shard.weight = heavy\nshard.port = 0\n");
    ConfigSources sources =
        new ConfigSources(
            file,
            List.of("shard.prot=7071", "engine.loops=-1", "weight"),
            Map.of("TALLY_SHARD_PORT", "x", "TALLY_SHARD_WIGHT", "2"));

    assertThatThrownBy(() -> ShardConfig.read(sources))
        .hasMessage(
            "TALLY_SHARD_WIGHT: 2 (expected: a known name, such as TALLY_SHARD_WEIGHT)"
                + " from the environment"
                + "; --set: weight (expected: NAME=VALUE, for example shard.port=7071)"
                + "; shard.prot: 7071 (expected: a known name, such as shard.port) from --set"
                + "; shard.port: x (expected: 1-65535) from TALLY_SHARD_PORT"
                + "; shard.weight: heavy (expected: 1-100) in "
                + file
                + "; engine.loops: -1 (expected: 0-1024) from --set");
  }

  @Test
  void rejectsADuplicateFlag() {
    ConfigSources sources =
        new ConfigSources(null, List.of("shard.port=1", "shard.port=2"), Map.of());

    assertThatThrownBy(() -> ShardConfig.read(sources))
        .hasMessage("shard.port: 2 (expected: given once) from --set");
  }

  @Test
  void rejectsAVariableWithAMisspeltPrefix() {
    ConfigSources sources = new ConfigSources(null, List.of(), Map.of("TALLY_SHRAD_PORT", "1"));

    assertThatThrownBy(() -> ShardConfig.read(sources))
        .hasMessageContaining("such as TALLY_SHARD_PORT");
  }

  @Test
  void ignoresUnrelatedVariablesAndThoseOfOtherRoles() {
    Map<String, String> environment =
        Map.of(
            "TALLY_ZOOKEEPER_DATA_DIR", "/data",
            "TALLY_SHARD_PORT", "none",
            "TALLY_SERVER", "127.0.0.1:7070",
            "TALLY_JAVA_OPTS", "-Xmx1g",
            "SHARD_PORT", "1");

    BookieConfig config = BookieConfig.read(new ConfigSources(null, List.of(), environment));

    assertThat(config).isEqualTo(BookieConfig.read(new ConfigSources(null, List.of(), Map.of())));
  }
}
