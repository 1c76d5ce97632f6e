package org.tallyring.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.cli.snapshot.SnapshotFile;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SnapshotInfo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Backs up all namespaces, each through a temporary named snapshot. */
@Command(
    name = "backup",
    description = {
      "Writes all namespaces, with their counts and definitions, to a directory.",
      "Writes continue meanwhile. The backup is complete once the directory has backup.json.",
      "Restore it with `tally restore`. Needs the admin role for the whole cluster."
    },
    footer = {
      "",
      "Examples:",
      "  tally backup --to /backups/monday",
      "  tally backup --to /backups/monday --output json"
    })
public final class BackupCommand extends AdminCommand {

  private static final String TEMPORARY_NAME = "backup-%016x";
  private static final String TEMPORARY_PATTERN = "backup-[0-9a-f]{16}";

  @Mixin private OutputOption output = new OutputOption();

  @Option(
      names = "--to",
      paramLabel = "DIR",
      required = true,
      description = "Directory to write to; must be new or empty.")
  private Path to = Path.of("");

  public BackupCommand(Console console) {
    super(console);
  }

  @Override
  public void run() {
    Instant started = Instant.now();
    List<String> namespaces = namespaces();
    SnapshotClient snapshots = new SnapshotClient(console, server);
    reportLeftovers(snapshots);
    BackupDirectory backup = new BackupDirectory(to);
    Listing listing = new Listing("namespaces", "namespace", "keys", "bytes", "file");
    try {
      backup.prepare();
      List<SnapshotFile> files = new ArrayList<>();
      for (String namespace : namespaces) {
        console.note(
            "backing up %s (%d of %d)".formatted(namespace, files.size() + 1, namespaces.size()));
        Path file = backup.fileOf(namespace);
        long keys = export(snapshots, namespace, file);
        files.add(SnapshotFile.check(file));
        listing.add(namespace, keys, Files.size(file), file.toString());
      }
      backup.writeManifest(started, files);
    } catch (IOException e) {
      throw CliException.failed(
          "cannot back up to %s: %s. Check its permissions and free space"
              .formatted(to, SnapshotClient.reason(e)),
          e);
    }
    listing.print(output.format(), console.out());
  }

  private List<String> namespaces() {
    List<String> names =
        callAdmin(stub -> stub.listNamespaces(ListNamespacesRequest.getDefaultInstance()))
            .getNamespacesList()
            .stream()
            .map(NamespaceDefinition::getName)
            .toList();
    // Every cluster has the default namespace. The list omits namespaces in which the caller has no
    // role.
    if (!names.contains(Namespaces.DEFAULT)) {
      throw CliException.failed(
          "cannot back up: the caller cannot see all namespaces. Use a token with the role admin:*");
    }
    return names;
  }

  /**
   * Reports leftover temporary snapshots. Does not delete them, because another backup may be using
   * them.
   */
  private void reportLeftovers(SnapshotClient snapshots) {
    for (SnapshotInfo snapshot : snapshots.list()) {
      if (snapshot.getName().matches(TEMPORARY_PATTERN)) {
        console.note(
            "another backup is running or was interrupted. If none is running, free its space with"
                + " `tally snapshot delete %s`".formatted(snapshot.getName()));
      }
    }
  }

  /** Returns the number of keys. */
  private long export(SnapshotClient snapshots, String namespace, Path file) throws IOException {
    String name = TEMPORARY_NAME.formatted(new SecureRandom().nextLong());
    try {
      long keys = snapshots.create(name, namespace).getKeys();
      // If the command is interrupted earlier, the cluster discards the incomplete snapshot.
      Thread onStop = new Thread(() -> discard(snapshots, name), "discard-snapshot");
      Runtime.getRuntime().addShutdownHook(onStop);
      try {
        snapshots.export(name, file);
      } finally {
        if (unregister(onStop)) {
          discard(snapshots, name);
        }
      }
      return keys;
    } catch (CliException e) {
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

  private void discard(SnapshotClient snapshots, String name) {
    try {
      snapshots.delete(name);
    } catch (CliException e) {
      console.note(
          "cannot delete the temporary snapshot; run `tally snapshot delete %s`: %s"
              .formatted(name, e.getMessage()));
    }
  }
}
