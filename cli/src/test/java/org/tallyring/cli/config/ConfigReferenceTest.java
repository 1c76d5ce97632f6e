package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The configuration reference lists exactly the settings of each role, with their defaults. */
final class ConfigReferenceTest {

  private static final Path PAGE = Path.of("..", "docs", "reference", "configuration.md");

  /** Captures the first and the third cell of a row: the setting and its default. */
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `([^`]+)` \\|[^|]+\\| (?:`([^`]+)`|empty) \\|");

  /** A role's section links to the sections that it shares with other roles. */
  private static final Pattern SHARED_SECTION = Pattern.compile("]\\(#([a-z-]+-settings)\\)");

  static Stream<Arguments> roles() {
    return Stream.of(
        Arguments.of("node", NodeConfig.OWN_SETTINGS),
        Arguments.of("shard-server", ShardConfig.SETTINGS),
        Arguments.of("aggregator", AggregatorRoleConfig.SETTINGS),
        Arguments.of("bookie", BookieConfig.SETTINGS),
        Arguments.of("zookeeper", ZooKeeperConfig.SETTINGS));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("roles")
  void listsEverySettingOnceWithItsDefault(String role, List<Setting<?>> settings)
      throws IOException {
    String page = Files.readString(PAGE);
    String own = section(page, role);
    Stream<String> shared =
        SHARED_SECTION.matcher(own).results().map(link -> section(page, link.group(1)));

    List<String> documented =
        Stream.concat(Stream.of(own), shared)
            .flatMap(section -> ROW.matcher(section).results())
            .map(row -> row.group(1) + "=" + (row.group(2) == null ? "" : row.group(2)))
            .toList();

    assertThat(documented)
        .containsExactlyInAnyOrderElementsOf(
            settings.stream().map(setting -> setting.key() + "=" + setting.defaultText()).toList());
  }

  private static String section(String page, String anchor) {
    return Pattern.compile("(?m)^## ")
        .splitAsStream(page)
        .filter(text -> text.toLowerCase(Locale.ROOT).replace(' ', '-').startsWith(anchor + "\n"))
        .findFirst()
        .orElseThrow(() -> new AssertionError(PAGE + " has no section #" + anchor));
  }
}
