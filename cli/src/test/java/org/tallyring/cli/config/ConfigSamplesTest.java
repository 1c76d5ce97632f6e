package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The files in deploy/conf have every key with its default, and nothing else. */
final class ConfigSamplesTest {

  private static final Path SAMPLES = Path.of("..", "deploy", "conf");

  static Stream<Arguments> samples() {
    return Stream.of(
        sample("node.conf", NodeConfig.OWN_SETTINGS, NodeConfig::read),
        sample("zookeeper.conf", ZooKeeperConfig.SETTINGS, ZooKeeperConfig::read),
        sample("bookie.conf", BookieConfig.SETTINGS, BookieConfig::read),
        sample("shard-server.conf", ShardConfig.SETTINGS, ShardConfig::read),
        sample("aggregator.conf", AggregatorRoleConfig.SETTINGS, AggregatorRoleConfig::read));
  }

  @ParameterizedTest
  @MethodSource("samples")
  void aSampleHasEveryKeyWithItsDefault(String name, List<Setting<?>> settings) throws IOException {
    Properties sample = new Properties();
    try (Reader reader = Files.newBufferedReader(SAMPLES.resolve(name))) {
      sample.load(reader);
    }
    Map<String, String> defaults =
        settings.stream().collect(Collectors.toMap(Setting::key, Setting::defaultText));

    assertThat(sample.stringPropertyNames()).containsExactlyInAnyOrderElementsOf(defaults.keySet());
    defaults.forEach((key, value) -> assertThat(sample.getProperty(key)).as(key).isEqualTo(value));
  }

  @ParameterizedTest
  @MethodSource("samples")
  void aSampleYieldsTheDefaultConfiguration(
      String name, List<Setting<?>> settings, Function<ConfigSources, Object> role) {
    ConfigSources sample = new ConfigSources(SAMPLES.resolve(name), List.of(), Map.of());

    assertThat(role.apply(sample))
        .isEqualTo(role.apply(new ConfigSources(null, List.of(), Map.of())));
  }

  private static Arguments sample(
      String name, List<Setting<?>> settings, Function<ConfigSources, Object> role) {
    return Arguments.of(name, settings, role);
  }
}
