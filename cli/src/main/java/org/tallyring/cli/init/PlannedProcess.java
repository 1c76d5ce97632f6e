package org.tallyring.cli.init;

import java.util.Map;
import java.util.stream.Collectors;
import org.tallyring.console.connection.HostPort;

/**
 * A process of a new cluster.
 *
 * @param role the command that runs it
 * @param name what it and its file are called
 * @param address where it listens
 * @param settings what it is told, in the order in which to write it
 */
public record PlannedProcess(
    String role, String name, HostPort address, Map<String, Object> settings) {

  /** The name of its configuration file. */
  public String fileName() {
    return name + ".conf";
  }

  /** The text of that file. */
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
