package org.tallyring.cli.backup;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.EndpointOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.BackedUpNamespace;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.proto.namespace.NamespacePages;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListWebhooksRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Task;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.S3Location;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Backs up all namespaces, to a new directory or incrementally. */
@Command(
    name = "backup",
    description = {
      "Writes all namespaces, with their counts and definitions, to a directory or to S3.",
      "A full backup is complete once its directory has backup.json. Needs the admin role for the whole cluster."
    },
    footer = {
      "",
      "Examples:",
      "  tally backup --to /backups/tallyring --incremental --keep 14",
      "  tally backup --to s3://backups/tallyring --endpoint https://s3.example:9000"
    })
public final class BackupCommand extends ReportCommand {

  private static final int MAX_ATTEMPTS = 3;

  @Mixin private EndpointOption endpoint = new EndpointOption();

  @Option(
      names = "--to",
      paramLabel = "DIR|URL",
      required = true,
      description =
          "A directory, or s3://BUCKET/PREFIX. A full backup needs a new or empty directory.")
  private String to = "";

  @Option(
      names = "--incremental",
      description =
          "Add a backup to those in the location. Default: on for S3, and for a directory that has incremental backups.")
  private boolean incremental;

  @Option(
      names = "--keep",
      paramLabel = "N",
      description =
          "After an incremental backup, delete all but the newest N of this cluster. Default: delete none.")
  private @Nullable Integer keep;

  @Override
  public void run() {
    backUpTo(endpoint.store("--to", to, console));
  }

  void backUpTo(Supplier<ObjectStore> store) {
    boolean isIncremental =
        incremental || S3Location.isUrl(to) || BackupRepository.existsIn(Path.of(to));
    if (keep != null && (keep < 1 || !isIncremental)) {
      throw CliException.usage("--keep", keep, "1 or more, for an incremental backup");
    }
    List<NamespaceDefinition> namespaces = namespaces();
    try {
      if (isIncremental) {
        addToRepository(store, namespaces);
      } else {
        Map<String, List<WebhookSecrets>> secrets = new LinkedHashMap<>();
        namespaces.forEach(namespace -> secrets.put(namespace.getName(), secrets(namespace)));
        complete(new FullBackup(this, Path.of(to)).run(List.copyOf(secrets.keySet()), secrets));
      }
    } catch (IOException e) {
      throw BackupRepository.failure("back up to", to, e);
    }
  }

  private void addToRepository(Supplier<ObjectStore> location, List<NamespaceDefinition> namespaces)
      throws IOException {
    if (!S3Location.isUrl(to) && !BackupRepository.existsIn(Path.of(to))) {
      new BackupDirectory(Path.of(to)).prepare();
    }
    try (ObjectStore store = location.get()) {
      store.lock();
      BackupRepository repository = new BackupRepository(store);
      IncrementalBackup backup =
          new IncrementalBackup(connection(), repository, Instant.now(), console);
      int started = 0;
      for (List<NamespaceDefinition> batch :
          Lists.partition(namespaces, IncrementalBackup.BATCH_SIZE)) {
        for (NamespaceDefinition namespace : batch) {
          console.note(
              "backing up %s (%d of %d)"
                  .formatted(namespace.getName(), ++started, namespaces.size()));
        }
        addAll(backup, batch);
      }
      BackupManifest manifest = backup.manifest();
      String id = repository.add(manifest);
      for (String file : repository.blocks().damagedFiles()) {
        console.note(
            file
                + " is damaged, so this backup did not reuse it. `tally backups check` shows"
                + " whether the earlier backups are intact again");
      }
      Listing listing = new Listing("namespaces", "namespace", "keys", "bytes", "backup");
      for (BackedUpNamespace namespace : manifest.getNamespacesList()) {
        String name = namespace.getDefinition().getName();
        listing.add(name, BackupRepository.keysOf(namespace), backup.addedBytes(name), id);
      }
      complete(listing);
      if (keep != null) {
        BackupsCommand.prune(repository, keep, BackupRepository.clusterOf(manifest), to, console);
      }
    }
  }

  private void addAll(IncrementalBackup backup, List<NamespaceDefinition> batch)
      throws IOException {
    try {
      backup.add(batch, this::secrets);
    } catch (ConnectorException e) {
      ErrorReason reason = Errors.reasonOf(e);
      if (reason != ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND
          && reason != ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT) {
        throw e;
      }
      for (NamespaceDefinition listed : batch) {
        add(backup, listed);
      }
    }
  }

  /** Adds a namespace that may have changed since it was listed, unless it was deleted. */
  private void add(IncrementalBackup backup, NamespaceDefinition listed) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        NamespaceDefinition namespace =
            attempt == 1 ? listed : connection().namespace(listed.getName());
        backup.add(List.of(namespace), this::secrets);
        return;
      } catch (ConnectorException e) {
        ErrorReason reason = Errors.reasonOf(e);
        if (reason == ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND) {
          console.note("skipping " + listed.getName() + ", which was deleted");
          return;
        }
        if (reason != ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private void complete(Listing listing) {
    print(listing);
    recordSuccess(Task.TASK_BACKUP);
  }

  private List<NamespaceDefinition> namespaces() {
    List<NamespaceDefinition> namespaces =
        NamespacePages.all(request ->
            callAdmin(
                stub -> stub.listNamespaces(request.toBuilder().setRequireLatest(true).build())));
    // Every cluster has the default namespace. The list omits those in which the caller has no
    // role.
    if (namespaces.stream()
        .noneMatch(namespace -> namespace.getName().equals(Namespaces.DEFAULT))) {
      throw CliException.failed(
          "cannot back up: the caller cannot see all namespaces. Use a token with the role admin:*");
    }
    return namespaces;
  }

  private List<WebhookSecrets> secrets(NamespaceDefinition namespace) {
    if (namespace.getWebhooksCount() == 0) {
      return List.of();
    }
    ListWebhooksRequest request =
        ListWebhooksRequest.newBuilder()
            .setNamespace(namespace.getName())
            .setWithSecrets(true)
            .setWithoutStatus(true)
            .build();
    return callAdmin(stub -> stub.listWebhooks(request)).getWebhooksList().stream()
        .filter(state -> !state.getSecret().isEmpty())
        .map(state ->
            WebhookSecrets.newBuilder()
                .setWebhook(state.getWebhook().getName())
                .setSecret(state.getSecret())
                .setPreviousSecret(state.getPreviousSecret())
                .build())
        .toList();
  }
}
