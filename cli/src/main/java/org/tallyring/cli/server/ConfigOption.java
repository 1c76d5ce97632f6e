package org.tallyring.cli.server;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.ConfigSources;
import picocli.CommandLine.Option;

/** Where the configuration of a role is. */
final class ConfigOption {

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = {
        "Its configuration. The folder conf, beside bin, has a file with every setting and its",
        "default. Without one, what is not given otherwise has its default."
      })
  private @Nullable Path file;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description = {
        "A setting, in place of what the file says. May be given several times.",
        "Beats the environment, where shard.port is TALLY_SHARD_PORT; that beats the file."
      })
  private List<String> settings = new ArrayList<>();

  ConfigSources sources() {
    return new ConfigSources(file, settings, System.getenv());
  }
}
