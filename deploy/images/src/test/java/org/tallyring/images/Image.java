package org.tallyring.images;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.testkit.Prerequisites;

/**
 * The unpacked image.
 *
 * @param root the container's root file system
 * @param config the image's run configuration
 */
record Image(Path root, JsonNode config) {

  /** Extracts the layers in order. */
  static Image unpack(Path file, Path directory) throws IOException, InterruptedException {
    Path parts = Files.createDirectories(directory.resolve("parts"));
    Path root = Files.createDirectories(directory.resolve("root"));
    tar(file, parts);
    JsonMapper json = new JsonMapper();
    JsonNode manifest = json.readTree(parts.resolve("manifest.json").toFile()).path(0);
    for (String layer : ComposeFile.texts(manifest.path("Layers"))) {
      tar(parts.resolve(layer), root);
    }
    Path config = parts.resolve(manifest.path("Config").asText());
    return new Image(root, json.readTree(config.toFile()).path("config"));
  }

  private static void tar(Path file, Path directory) throws IOException, InterruptedException {
    Prerequisites.programs("tar");
    Process process =
        new ProcessBuilder(
                "tar",
                "--extract",
                "--warning=no-unknown-keyword",
                "--file=" + file,
                "--directory=" + directory)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(file + ": " + output);
    }
  }

  List<String> entryPoint() {
    return ComposeFile.texts(config.path("Entrypoint"));
  }

  Map<String, String> environment() {
    Map<String, String> environment = new TreeMap<>();
    for (String variable : ComposeFile.texts(config.path("Env"))) {
      int equals = variable.indexOf('=');
      environment.put(variable.substring(0, equals), variable.substring(equals + 1));
    }
    return environment;
  }
}
