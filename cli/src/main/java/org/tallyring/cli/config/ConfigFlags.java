package org.tallyring.cli.config;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads settings of the command line: {@code --set shard.port=7071}. */
final class ConfigFlags {

  private static final String NAME = "--set";
  private static final String ORIGIN = "from " + NAME;

  private ConfigFlags() {}

  /** What the flags say, by key. Those that say nothing, or something again, are mistakes. */
  static Map<String, GivenValue> read(List<String> flags, ConfigErrors errors) {
    Map<String, GivenValue> values = new HashMap<>();
    for (String flag : flags) {
      int equals = flag.indexOf('=');
      if (equals < 1) {
        errors.add(NAME, new GivenValue(flag, ""), "NAME=VALUE, for example shard.port=7071");
        continue;
      }
      String key = flag.substring(0, equals).strip();
      GivenValue value = new GivenValue(flag.substring(equals + 1).strip(), ORIGIN);
      if (values.put(key, value) != null) {
        errors.add(key, value, "given once");
      }
    }
    return values;
  }
}
