package org.tallyring.cli.config;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.tallyring.console.failure.CliException;

/**
 * What a role was told by its flags, the environment and its file.
 *
 * <p>A name that is not known is an error and not ignored: a misspelt name would otherwise be a
 * default in disguise. Not thread-safe.
 */
final class Configuration {

  private static final GivenValue NOT_GIVEN = new GivenValue("", "");

  private final Map<String, GivenValue> values = new HashMap<>();
  private final Set<Setting<?>> wrong = new HashSet<>();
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
   * @param known every setting that it has
   * @param role makes it of its settings
   * @throws CliException if something is wrong; its message says all that is
   */
  static <C> C read(
      ConfigSources sources, List<Setting<?>> known, Function<Configuration, C> role) {
    Configuration configuration = new Configuration(sources, known);
    C config = role.apply(configuration);
    configuration.errors.throwIfAny();
    return config;
  }

  private void addKnown(Map<String, GivenValue> given, List<Setting<?>> known) {
    List<String> keys = known.stream().map(Setting::key).toList();
    given.forEach(
        (key, value) -> {
          if (keys.contains(key)) {
            values.put(key, value);
          } else {
            errors.add(key, value, NearestName.expectation(key, keys));
          }
        });
  }

  /** The value of a setting, or its default. So it is after a mistake, which is told later. */
  <T> T get(Setting<T> setting) {
    GivenValue given = values.get(setting.key());
    if (given != null) {
      try {
        return setting.read(given.text());
      } catch (CliException e) {
        wrong.add(setting);
        errors.add(e, given.origin());
      }
    }
    return setting.read(setting.defaultText());
  }

  /** Whether all of these are right by themselves, so that they can be compared. */
  boolean areRight(Setting<?>... settings) {
    return List.of(settings).stream().noneMatch(wrong::contains);
  }

  /** Refuses a value, or a part of one, that does not go with another setting. */
  void reject(Setting<?> setting, Object value, String expected) {
    errors.add(
        CliException.usage(setting.key(), value, expected),
        values.getOrDefault(setting.key(), NOT_GIVEN).origin());
  }
}
