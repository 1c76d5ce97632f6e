package org.tallyring.cli.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.cli.snapshot.SnapshotFile;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.file.DurableFiles;
import org.tallyring.topology.name.NameRules;

/**
 * Reads and writes a backup: one snapshot file per namespace, and a manifest that lists them. The
 * manifest is written last and atomically, so a directory without it is an interrupted backup.
 */
final class BackupDirectory {

  private static final String MANIFEST = "backup.json";
  private static final int FORMAT = 1;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path directory;

  BackupDirectory(Path directory) {
    this.directory = directory;
  }

  /** Creates the directory, or checks that it is empty. */
  void prepare() throws IOException {
    if (!Files.exists(directory)) {
      Files.createDirectories(directory);
      // Definitions include webhook URLs, which often hold secrets.
      if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
      }
      return;
    }
    try (Stream<Path> content = Files.list(directory)) {
      // The root of a dedicated volume has this entry.
      if (content.anyMatch(entry -> !entry.endsWith("lost+found"))) {
        throw CliException.failed(
            "cannot back up to " + directory + ": it is not empty. Choose a new directory");
      }
    }
  }

  Path fileOf(String namespace) {
    return directory.resolve(namespace + ".tally");
  }

  /** Marks the backup as complete. */
  void writeManifest(Instant started, List<SnapshotFile> files) throws IOException {
    ObjectNode manifest =
        JSON.createObjectNode().put("format", FORMAT).put("started", started.toString());
    ArrayNode namespaces = manifest.putArray("namespaces");
    for (SnapshotFile file : files) {
      namespaces
          .addObject()
          .put("name", file.header().getNamespace().getName())
          .put("crc32c", checksum(file));
    }
    Path partial = directory.resolve(MANIFEST + ".partial");
    Files.writeString(partial, manifest.toPrettyString() + "\n");
    DurableFiles.replace(partial, directory.resolve(MANIFEST));
  }

  /**
   * Verifies the files of some namespaces, and returns them.
   *
   * @param selected empty for all namespaces
   * @throws CliException if the backup is incomplete or damaged, or lacks a selected namespace
   */
  List<SnapshotFile> verify(List<String> selected) {
    Map<String, String> checksums = readManifest();
    for (String namespace : selected) {
      if (!checksums.containsKey(namespace)) {
        throw CliException.usage("--namespace", namespace, "one of " + checksums.keySet());
      }
    }
    List<SnapshotFile> files = new ArrayList<>();
    checksums.forEach(
        (namespace, checksum) -> {
          if (selected.isEmpty() || selected.contains(namespace)) {
            files.add(verify(namespace, checksum));
          }
        });
    return files;
  }

  private SnapshotFile verify(String namespace, String checksum) {
    SnapshotFile file = SnapshotClient.check(fileOf(namespace));
    if (!checksum(file).equals(checksum)) {
      throw CliException.failed(
          "%s is not the file that %s lists. Copy the backup again, or use another one"
              .formatted(file.file(), MANIFEST));
    }
    return file;
  }

  private Map<String, String> readManifest() {
    Path file = directory.resolve(MANIFEST);
    if (!Files.isDirectory(directory)) {
      throw CliException.failed(
          directory + " is not a directory. Pass the directory that `tally backup --to` wrote");
    }
    JsonNode manifest;
    try {
      manifest = JSON.readTree(Files.readAllBytes(file));
    } catch (NoSuchFileException e) {
      throw CliException.failed(
          "%s is not a complete backup: it has no %s. If the backup was interrupted, use another one"
              .formatted(directory, MANIFEST),
          e);
    } catch (JsonProcessingException e) {
      throw damaged(file);
    } catch (IOException e) {
      throw CliException.failed(file + ": " + SnapshotClient.reason(e), e);
    }
    if (manifest.path("format").asInt() > FORMAT) {
      throw CliException.failed(file + " is from a later release. Restore it with that release");
    }
    Map<String, String> checksums = new LinkedHashMap<>();
    for (JsonNode namespace : manifest.path("namespaces")) {
      String name = namespace.path("name").asText();
      if (NameRules.violation("name", name) != null) {
        throw damaged(file);
      }
      checksums.put(name, namespace.path("crc32c").asText());
    }
    if (checksums.isEmpty()) {
      throw damaged(file);
    }
    return checksums;
  }

  private static CliException damaged(Path manifest) {
    return CliException.failed(manifest + " is damaged. Copy the backup again, or use another one");
  }

  private static String checksum(SnapshotFile file) {
    return "%08x".formatted(file.crc32c());
  }
}
