package org.tallyring.cli.config;

import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.tallyring.cli.console.CliException;

/** Reads configuration files: lines of {@code prefix.key = value}, comments after {@code #}. */
final class ConfigFile {

  private ConfigFile() {}

  /**
   * Returns the values by setting key. Duplicate keys are added to {@code errors}.
   *
   * @throws CliException if the file cannot be read
   */
  static Map<String, RawValue> read(Path file, ConfigErrors errors) {
    String origin = "in " + file;
    UniqueKeyProperties properties = new UniqueKeyProperties(origin, errors);
    try (Reader reader = new StringReader(Files.readString(file, StandardCharsets.UTF_8))) {
      properties.load(reader);
    } catch (CharacterCodingException e) {
      throw CliException.usage("--config", file, "a file in UTF-8");
    } catch (IOException e) {
      throw CliException.usage(
          "--config",
          file,
          "a readable file; the directory conf, next to bin, has a sample for each role");
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--config", file, "lines of key = value; " + e.getMessage());
    }
    Map<String, RawValue> values = new HashMap<>();
    for (String key : properties.stringPropertyNames()) {
      values.put(key, new RawValue(properties.getProperty(key).strip(), origin));
    }
    return values;
  }

  /** Reports duplicate keys, of which {@link Properties} would silently keep the last. */
  private static final class UniqueKeyProperties extends Properties {
    private static final long serialVersionUID = 1L;

    private final String origin;
    private final transient ConfigErrors errors;

    UniqueKeyProperties(String origin, ConfigErrors errors) {
      this.origin = origin;
      this.errors = errors;
    }

    @Override
    public synchronized Object put(Object key, Object value) {
      if (containsKey(key)) {
        errors.add(key.toString(), new RawValue(value.toString(), origin), "given once");
      }
      return super.put(key, value);
    }
  }
}
