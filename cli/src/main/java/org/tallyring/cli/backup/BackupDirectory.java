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
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.cli.snapshot.SnapshotFile;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.topology.name.NameRules;
import org.tallyring.transport.file.DurableFiles;

/**
 * Reads and writes a full backup: one snapshot file per namespace, and a manifest that lists them.
 * The manifest is written last and atomically, so a directory without it is an interrupted backup.
 */
final class BackupDirectory {

  private static final String MANIFEST = "backup.json";
  private static final int FORMAT = 1;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path directory;

  BackupDirectory(Path directory) {
    this.directory = directory;
  }

  /**
   * Creates a missing directory for its owner alone, because a backup has the webhooks' secrets.
   */
  private static void create(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      DurableFiles.createDirectories(directory);
      if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
      }
    }
  }

  /** Creates the directory, or checks that it is empty. */
  void prepare() throws IOException {
    create(directory);
    try (Stream<Path> content = Files.list(directory)) {
      // The root of a dedicated volume has lost+found.
      if (content.anyMatch(
          entry -> !entry.endsWith("lost+found") && !DirectoryStore.isWorkingFile(entry))) {
        throw CliException.failed(
            "cannot back up to "
                + directory
                + ": it is not empty. Choose a new directory. With --incremental, it can hold many backups");
      }
    }
  }

  Path fileOf(String namespace) {
    return directory.resolve(namespace + ".tally");
  }

  /** Marks the backup as complete. */
  void writeManifest(
      Instant started, List<SnapshotFile> files, Map<String, List<WebhookSecrets>> secrets)
      throws IOException {
    ObjectNode manifest =
        JSON.createObjectNode().put("format", FORMAT).put("started", started.toString());
    ArrayNode namespaces = manifest.putArray("namespaces");
    for (SnapshotFile file : files) {
      String name = file.header().getNamespace().getName();
      ArrayNode webhooks =
          namespaces
              .addObject()
              .put("name", name)
              .put("crc32c", checksum(file))
              .putArray("webhooks");
      for (WebhookSecrets each : secrets.getOrDefault(name, List.of())) {
        webhooks
            .addObject()
            .put("name", each.getWebhook())
            .put("secret", each.getSecret())
            .put("previous_secret", each.getPreviousSecret());
      }
    }
    DurableFiles.write(directory.resolve(MANIFEST), manifest.toPrettyString() + "\n");
  }

  /**
   * Verifies the files of some namespaces, and returns them.
   *
   * @param selected empty for all namespaces
   * @param withoutWebhooks whether to omit their webhooks
   * @throws CliException if the backup is incomplete or damaged, or lacks a selected namespace
   */
  List<SavedNamespace> verify(List<String> selected, boolean withoutWebhooks) {
    Map<String, JsonNode> entries = readManifest();
    List<SavedNamespace> namespaces = new ArrayList<>();
    for (String name : SavedNamespace.select(entries.keySet(), selected)) {
      JsonNode entry = Objects.requireNonNull(entries.get(name));
      SnapshotFile file = verify(name, entry.path("crc32c").asText());
      List<WebhookSecrets> secrets = new ArrayList<>();
      for (JsonNode webhook : entry.path("webhooks")) {
        secrets.add(
            WebhookSecrets.newBuilder()
                .setWebhook(webhook.path("name").asText())
                .setSecret(webhook.path("secret").asText())
                .setPreviousSecret(webhook.path("previous_secret").asText())
                .build());
      }
      namespaces.add(
          new SavedNamespace(
              file.header(withoutWebhooks).getNamespace(),
              file.header().getCut().getClusterId(),
              secrets,
              file.file().toFile().length(),
              Optional::empty,
              snapshots -> snapshots.upload(file, withoutWebhooks)));
    }
    return namespaces;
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

  private Map<String, JsonNode> readManifest() {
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
    Map<String, JsonNode> entries = new LinkedHashMap<>();
    for (JsonNode namespace : manifest.path("namespaces")) {
      String name = namespace.path("name").asText();
      if (NameRules.violation("name", name) != null) {
        throw damaged(file);
      }
      entries.put(name, namespace);
    }
    if (entries.isEmpty()) {
      throw damaged(file);
    }
    return entries;
  }

  private static CliException damaged(Path manifest) {
    return CliException.failed(manifest + " is damaged. Copy the backup again, or use another one");
  }

  private static String checksum(SnapshotFile file) {
    return "%08x".formatted(file.crc32c());
  }
}
