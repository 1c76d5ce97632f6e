package org.tallyring.cli.config;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads settings from the command line: {@code --set shard.port=7071}. */
final class ConfigFlags {

  private static final String NAME = "--set";
  private static final String ORIGIN = "from " + NAME;

  private ConfigFlags() {}

  /**
   * Returns the values by setting key. Malformed and duplicate flags are added to {@code errors}.
   */
  static Map<String, RawValue> read(List<String> flags, ConfigErrors errors) {
    Map<String, RawValue> values = new HashMap<>();
    for (String flag : flags) {
      int equals = flag.indexOf('=');
      if (equals < 1) {
        errors.add(NAME, new RawValue(flag, ""), "NAME=VALUE, for example shard.port=7071");
        continue;
      }
      String key = flag.substring(0, equals).strip();
      RawValue value = new RawValue(flag.substring(equals + 1).strip(), ORIGIN);
      if (values.put(key, value) != null) {
        errors.add(key, value, "given once");
      }
    }
    return values;
  }
}
