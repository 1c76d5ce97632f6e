package org.tallyring.cli.config;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.ConnectorException;

/**
 * The merged settings of a role, from flags, the environment and a file.
 *
 * <p>An unknown key is an error, because a misspelt key would otherwise silently leave the default
 * in effect. Not thread-safe.
 */
final class Configuration {

  private static final RawValue NOT_GIVEN = new RawValue("", "");

  private final Map<String, RawValue> values = new HashMap<>();
  private final Set<Setting<?>> invalid = new HashSet<>();
  private final ConfigErrors errors = new ConfigErrors();

  private Configuration(ConfigSources sources, List<Setting<?>> known) {
    if (sources.file() != null) {
      addKnown(ConfigFile.read(sources.file(), errors), known);
    }
    values.putAll(ConfigEnvironment.read(sources.environment(), known, errors));
    addKnown(ConfigFlags.read(sources.flags(), errors), known);
  }

  /**
   * Reads the configuration of a role.
   *
   * @param known all settings of the role
   * @param role builds the role's configuration from the merged settings
   * @throws CliException with all errors, if there are any
   */
  static <C> C read(
      ConfigSources sources, List<Setting<?>> known, Function<Configuration, C> role) {
    Configuration configuration = new Configuration(sources, known);
    C config = role.apply(configuration);
    configuration.errors.throwIfAny();
    return config;
  }

  private void addKnown(Map<String, RawValue> given, List<Setting<?>> known) {
    List<String> keys = known.stream().map(Setting::key).distinct().toList();
    given.forEach((key, value) -> {
      if (keys.contains(key)) {
        values.put(key, value);
      } else {
        errors.add(key, value, NearestName.expectation(key, keys));
      }
    });
  }

  /**
   * Returns a setting's value or default. An invalid value records an error and yields the default.
   */
  <T> T get(Setting<T> setting) {
    RawValue given = values.get(setting.key());
    if (given != null) {
      try {
        return setting.read(given.text());
      } catch (CliException | ConnectorException e) {
        invalid.add(setting);
        errors.add(e, given.origin());
      }
    }
    return setting.read(setting.defaultText());
  }

  boolean isSet(Setting<?> setting) {
    return values.containsKey(setting.key());
  }

  /** Sets a value unless a source has one. */
  void setDefault(String key, Object value) {
    values.putIfAbsent(key, new RawValue(value.toString(), ""));
  }

  /**
   * Whether {@link #get} found none of these invalid, so that they can be checked against each
   * other.
   */
  boolean areValid(Setting<?>... settings) {
    return List.of(settings).stream().noneMatch(invalid::contains);
  }

  /** Records an error for a value, or a part of one, such as a conflict with another setting. */
  void reject(Setting<?> setting, Object value, String expected) {
    errors.add(
        CliException.usage(setting.key(), value, expected),
        values.getOrDefault(setting.key(), NOT_GIVEN).origin());
  }
}
