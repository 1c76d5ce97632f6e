package org.tallyring.cli.config;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads settings from the environment, where {@code shard.port} is {@code TALLY_SHARD_PORT}. */
final class ConfigEnvironment {

  private static final String PREFIX = "TALLY_";

  private ConfigEnvironment() {}

  /** Returns the name of a setting's environment variable. */
  static String variable(String key) {
    return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
  }

  /**
   * Returns the values by setting key. An unknown variable that resembles a setting of this role is
   * an error. Variables of other roles are ignored, because all roles may share an environment.
   *
   * @param known the settings of this role
   */
  static Map<String, RawValue> read(
      Map<String, String> environment, List<Setting<?>> known, ConfigErrors errors) {
    Map<String, String> keys =
        known.stream()
            .collect(Collectors.toMap(s -> variable(s.key()), Setting::key, (key, same) -> key));
    Set<String> others = variablesOfAllRoles();
    Map<String, RawValue> values = new HashMap<>();
    // Sorted, so that errors are reported in a stable order.
    new TreeMap<>(environment)
        .forEach((name, text) -> {
          String key = keys.get(name);
          RawValue value = new RawValue(text.strip(), "from the environment");
          if (key != null) {
            values.put(key, new RawValue(value.text(), "from " + name));
          } else if (!others.contains(name) && resemblesAny(name, keys.keySet())) {
            errors.add(name, value, NearestName.expectation(name, keys.keySet()));
          }
        });
    return values;
  }

  private static Set<String> variablesOfAllRoles() {
    return Stream.of(
            NodeConfig.OWN_SETTINGS,
            ZooKeeperConfig.SETTINGS,
            BookieConfig.SETTINGS,
            ShardConfig.SETTINGS,
            AggregatorRoleConfig.SETTINGS)
        .flatMap(Collection::stream)
        .map(setting -> variable(setting.key()))
        .collect(Collectors.toSet());
  }

  /** Whether the name shares a prefix such as TALLY_SHARD_ with a variable, or misspells one. */
  private static boolean resemblesAny(String name, Collection<String> variables) {
    return name.startsWith(PREFIX)
        && (variables.stream().anyMatch(variable -> name.startsWith(group(variable)))
            || NearestName.isMisspelt(name, variables));
  }

  private static String group(String variable) {
    return variable.substring(0, variable.indexOf('_', PREFIX.length()) + 1);
  }
}
