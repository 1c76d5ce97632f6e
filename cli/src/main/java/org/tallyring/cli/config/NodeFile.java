package org.tallyring.cli.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.HostPort;

/**
 * The settings in a node's configuration file, for commands that run on another machine. It opens
 * none of the files that they name.
 */
public record NodeFile(String id, HostPort address, Map<String, String> settings) {

  /**
   * Reads a file.
   *
   * @throws CliException unless it identifies a node
   */
  public static NodeFile read(Path file) {
    Map<String, String> settings = new TreeMap<>();
    if (Files.isReadable(file)) {
      ConfigErrors errors = new ConfigErrors();
      ConfigFile.read(file, errors).forEach((key, value) -> settings.put(key, value.text()));
      errors.throwIfAny();
    }
    String id = settings.get("node.id");
    String host = settings.get("node.host");
    String port = settings.getOrDefault("node.port", "7070");
    if (id == null || host == null || !port.matches("[0-9]{1,5}")) {
      throw CliException.usage(
          "FILE",
          file,
          "a node's configuration file, with node.id, node.host and a valid node.port");
    }
    return new NodeFile(id, new HostPort(host, Integer.parseInt(port)), settings);
  }

  public String shardId() {
    return settings.getOrDefault("shard.id", id);
  }

  public String bookieId() {
    return settings.getOrDefault("bookie.id", id);
  }

  /** Whether the node runs a ZooKeeper server. */
  public boolean isVoter() {
    return !settings.getOrDefault("zookeeper.id", "").isEmpty();
  }
}
