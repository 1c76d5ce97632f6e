package org.tallyring.cli.server;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.ConfigSources;
import picocli.CommandLine.Option;

/** The {@code --config} and {@code --set} options of a server role. */
final class ConfigOption {

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "The configuration file. The directory conf, next to bin, has a sample for"
              + " each role; see also docs/reference/configuration.md. Default: none.")
  private @Nullable Path file;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description =
          "Override a setting. Repeatable. --set takes precedence over the environment"
              + " (TALLY_SHARD_PORT for shard.port), and the environment over the file.")
  private List<String> settings = new ArrayList<>();

  ConfigSources sources() {
    return new ConfigSources(file, settings, System.getenv());
  }
}
