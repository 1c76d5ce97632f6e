package org.tallyring.cli.init;

import java.util.Map;
import java.util.stream.Collectors;
import org.tallyring.connection.HostPort;

/**
 * A process of a new cluster.
 *
 * @param role the subcommand that runs it
 * @param name the name of the process and of its configuration file
 * @param address its listen address
 * @param settings its configuration, in file order
 */
public record PlannedProcess(
    String role, String name, HostPort address, Map<String, Object> settings) {

  public String fileName() {
    return name + ".conf";
  }

  /** Returns the content of the configuration file. */
  public String fileText() {
    return "# "
        + name
        + ": tally "
        + role
        + " --config "
        + fileName()
        + "\n# Omitted settings have their defaults; see"
        + " docs/reference/configuration.md, or conf/"
        + role
        + ".conf next to bin.\n\n"
        + settings.entrySet().stream()
            .map(setting -> setting.getKey() + " = " + escaped(setting.getValue()) + "\n")
            .collect(Collectors.joining());
  }

  private static String escaped(Object value) {
    return value.toString().replace("\\", "\\\\");
  }
}
