package org.tallyring.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.cli.snapshot.SnapshotFile;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.SnapshotInfo;

/** Writes a {@link BackupDirectory}, each namespace through a temporary named snapshot. */
final class FullBackup {

  private static final String TEMPORARY_NAME = "backup-%016x";
  private static final String TEMPORARY_PATTERN = "backup-[0-9a-f]{16}";

  private record Exported(String namespace, long keys, SnapshotFile file) {}

  private final SnapshotClient snapshots;
  private final ServerOption server;
  private final Console console;
  private final Path to;

  FullBackup(AdminCommand command, Path to) {
    this.snapshots = new SnapshotClient(command.console, command.connection());
    this.server = command.server;
    this.console = command.console;
    this.to = to;
  }

  /** Backs up the namespaces, and lists their files. */
  Listing run(List<String> namespaces, Map<String, List<WebhookSecrets>> secrets)
      throws IOException {
    Instant started = Instant.now();
    reportLeftovers();
    BackupDirectory backup = new BackupDirectory(to);
    backup.prepare();
    // The cluster already captures the ranges of a namespace in parallel, so a few namespaces,
    // which may be large, take turns.
    boolean few = namespaces.size() <= Workers.THREADS;
    SnapshotClient client = few ? snapshots : snapshots.withoutProgress();
    Map<Integer, Exported> exported = new ConcurrentSkipListMap<>();
    Workers.forEach(
        namespaces.size(),
        few ? 1 : Workers.THREADS,
        i ->
            console.note(
                "backing up %s (%d of %d)".formatted(namespaces.get(i), i + 1, namespaces.size())),
        i ->
            exportUnlessDeleted(client, namespaces.get(i), backup)
                .ifPresent(done -> exported.put(i, done)));
    Listing listing = new Listing("namespaces", "namespace", "keys", "bytes", "file");
    List<SnapshotFile> files = new ArrayList<>();
    for (Exported each : exported.values()) {
      Path file = each.file().file();
      listing.add(each.namespace(), each.keys(), Files.size(file), file.toString());
      files.add(each.file());
    }
    backup.writeManifest(started, files, secrets);
    return listing;
  }

  /**
   * Reports leftover temporary snapshots. Does not delete them, because another backup may be using
   * them.
   */
  private void reportLeftovers() {
    for (SnapshotInfo snapshot : snapshots.list()) {
      if (snapshot.getName().matches(TEMPORARY_PATTERN)) {
        console.note(
            "another backup is running or was interrupted. If none is running, free its space with"
                + " `tally snapshot delete %s`".formatted(snapshot.getName()));
      }
    }
  }

  private Optional<Exported> exportUnlessDeleted(
      SnapshotClient client, String namespace, BackupDirectory backup) throws IOException {
    Path file = backup.fileOf(namespace);
    try {
      long keys = export(client, namespace, file);
      return Optional.of(new Exported(namespace, keys, SnapshotFile.check(file)));
    } catch (CliException | ConnectorException e) {
      if (Errors.reasonOf(e) != ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND) {
        throw e;
      }
      console.note("skipping " + namespace + ", which was deleted");
      return Optional.empty();
    }
  }

  /** Returns the number of keys. */
  private long export(SnapshotClient client, String namespace, Path file) throws IOException {
    String name = TEMPORARY_NAME.formatted(new SecureRandom().nextLong());
    try {
      long keys = client.create(name, namespace).getKeys();
      // If the command is interrupted earlier, the cluster discards the incomplete snapshot.
      // The command may close its connection while the hook runs, so the hook opens its own.
      Thread onStop =
          new Thread(
              () -> discard(new SnapshotClient(console, server.connection()), name),
              "discard-snapshot");
      Runtime.getRuntime().addShutdownHook(onStop);
      try {
        client.export(name, file);
      } finally {
        if (unregister(onStop)) {
          discard(snapshots, name);
        }
      }
      return keys;
    } catch (CliException | ConnectorException e) {
      throw CliException.failed(
          "the backup in %s is incomplete; delete it and retry. Namespace %s failed: %s"
              .formatted(to, namespace, e.getMessage()),
          e);
    }
  }

  /** Returns false if the hook is already running. */
  private static boolean unregister(Thread hook) {
    try {
      return Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      return false;
    }
  }

  private void discard(SnapshotClient client, String name) {
    try {
      client.delete(name);
    } catch (CliException | ConnectorException e) {
      console.note(
          "cannot delete the temporary snapshot; run `tally snapshot delete %s`: %s"
              .formatted(name, e.getMessage()));
    }
  }
}
