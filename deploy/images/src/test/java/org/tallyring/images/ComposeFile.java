package org.tallyring.images;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The compose file, optionally merged with an override file. */
final class ComposeFile {

  private final JsonNode document;

  private ComposeFile(JsonNode document) {
    this.document = document;
  }

  static ComposeFile read() {
    return read("compose.yaml");
  }

  /** Reads a file with its overrides. The names are separated by colons, as in COMPOSE_FILE. */
  static ComposeFile read(String names) {
    ObjectNode merged = JsonNodeFactory.instance.objectNode();
    for (String name : names.split(":", -1)) {
      merge(merged, document(name));
    }
    return new ComposeFile(merged);
  }

  private static JsonNode document(String name) {
    try {
      return YamlText.documents(Files.readString(folder().resolve(name))).get(0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Merges as Docker does: volumes are matched by mount path, and other lists are replaced. */
  private static void merge(ObjectNode into, JsonNode changes) {
    for (Map.Entry<String, JsonNode> change : changes.properties()) {
      JsonNode before = into.path(change.getKey());
      if (before.isObject() && change.getValue().isObject()) {
        merge((ObjectNode) before, change.getValue());
      } else if (change.getKey().equals("volumes") && before.isArray()) {
        Map<String, String> mounts = new TreeMap<>();
        texts(before).forEach(mount -> mounts.put(mount.split(":", -1)[1], mount));
        texts(change.getValue()).forEach(mount -> mounts.put(mount.split(":", -1)[1], mount));
        ArrayNode merged = into.putArray("volumes");
        mounts.values().forEach(merged::add);
      } else {
        into.set(change.getKey(), change.getValue());
      }
    }
  }

  /** The base directory of relative paths in the file. */
  static Path folder() {
    return BuildFiles.deploy().resolve("compose");
  }

  Map<String, JsonNode> services() {
    return fields(document.path("services"));
  }

  /** The services listed in {@code depends_on}. */
  List<String> dependencies(String service) {
    JsonNode needed = document.path("services").path(service).path("depends_on");
    return needed.isArray() ? texts(needed) : List.copyOf(fields(needed).keySet());
  }

  Map<String, JsonNode> volumes() {
    return fields(document.path("volumes"));
  }

  /** The sources of a service's mounts, by mount path. */
  Map<String, String> mounts(String service) {
    return mounts(document.path("services").path(service));
  }

  private static Map<String, String> mounts(JsonNode service) {
    Map<String, String> mounts = new TreeMap<>();
    for (String mount : texts(service.path("volumes"))) {
      String[] parts = mount.split(":", -1);
      mounts.put(parts[1], parts[0]);
    }
    return mounts;
  }

  /** The services that run the Tallyring image. */
  List<Container> containers() {
    return services().entrySet().stream()
        .filter(service -> service.getValue().path("image").asText().startsWith("tallyring:"))
        .map(service -> container(service.getKey(), service.getValue()))
        .toList();
  }

  Container container(String service) {
    return containers().stream()
        .filter(container -> container.name().equals(service))
        .findFirst()
        .orElseThrow();
  }

  private static Container container(String name, JsonNode service) {
    Map<String, String> environment = new TreeMap<>();
    fields(service.path("environment"))
        .forEach((variable, value) -> environment.put(variable, value.asText()));
    JsonNode check = service.path("healthcheck").path("test");
    return new Container(
        name,
        texts(service.path("entrypoint")).stream().map(word -> word.replace("$$", "$")).toList(),
        texts(service.path("command")),
        environment,
        bytes(service.path("mem_limit").asText()),
        mounts(service),
        check.isEmpty() ? null : URI.create(check.path(check.size() - 1).asText()));
  }

  /** Parses a Docker size such as {@code 512m}. */
  private static long bytes(String size) {
    long number = Long.parseLong(size.substring(0, size.length() - 1));
    return switch (size.substring(size.length() - 1).toLowerCase(Locale.ROOT)) {
      case "m" -> number << 20;
      case "g" -> number << 30;
      default -> throw new IllegalArgumentException("size: " + size + " (expected: 512m or 1g)");
    };
  }

  static List<String> texts(JsonNode list) {
    List<String> texts = new ArrayList<>();
    list.forEach(each -> texts.add(each.asText()));
    return texts;
  }

  private static Map<String, JsonNode> fields(JsonNode object) {
    Map<String, JsonNode> fields = new TreeMap<>();
    object.properties().forEach(field -> fields.put(field.getKey(), field.getValue()));
    return fields;
  }
}
