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

/** Reads settings of the environment: {@code shard.port} is {@code TALLY_SHARD_PORT} there. */
final class ConfigEnvironment {

  private static final String PREFIX = "TALLY_";

  private ConfigEnvironment() {}

  /** What a setting is called in the environment. */
  static String variable(String key) {
    return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
  }

  /**
   * What the environment says, by key. A variable that looks like one of this role and is none is a
   * mistake; one of another role is not, because processes of all roles may be given the same.
   *
   * @param known the settings of the role
   */
  static Map<String, GivenValue> read(
      Map<String, String> environment, List<Setting<?>> known, ConfigErrors errors) {
    Map<String, String> keys =
        known.stream().collect(Collectors.toMap(s -> variable(s.key()), Setting::key));
    Set<String> others = ofAllRoles();
    Map<String, GivenValue> values = new HashMap<>();
    // Sorted, so that the same mistakes are always told in the same order.
    new TreeMap<>(environment)
        .forEach(
            (name, text) -> {
              String key = keys.get(name);
              GivenValue value = new GivenValue(text.strip(), "from the environment");
              if (key != null) {
                values.put(key, new GivenValue(value.text(), "from " + name));
              } else if (!others.contains(name) && isMeantFor(name, keys.keySet())) {
                errors.add(name, value, NearestName.expectation(name, keys.keySet()));
              }
            });
    return values;
  }

  private static Set<String> ofAllRoles() {
    return Stream.of(
            ZooKeeperConfig.SETTINGS,
            BookieConfig.SETTINGS,
            ShardConfig.SETTINGS,
            AggregatorRoleConfig.SETTINGS)
        .flatMap(Collection::stream)
        .map(setting -> variable(setting.key()))
        .collect(Collectors.toSet());
  }

  /** Whether it begins as one of them does, up to the second underscore, or is nearly one. */
  private static boolean isMeantFor(String name, Collection<String> variables) {
    return name.startsWith(PREFIX)
        && (variables.stream().anyMatch(variable -> name.startsWith(group(variable)))
            || NearestName.isMisspelt(name, variables));
  }

  private static String group(String variable) {
    return variable.substring(0, variable.indexOf('_', PREFIX.length()) + 1);
  }
}
