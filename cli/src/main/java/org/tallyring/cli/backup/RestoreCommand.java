package org.tallyring.cli.backup;

import com.google.common.base.Suppliers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.EndpointOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.cli.snapshot.WebhookChoice;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.NamespacePages;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.storage.ObjectStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores the namespaces of a backup, after checking all files and all conflicts. */
@Command(
    name = "restore",
    description = {
      "Restores namespaces, with their counts and definitions, from a backup.",
      "Verifies the files first. Changes nothing if a namespace exists, unless --replace is given;",
      "the unused namespace `default` of a new cluster does not count. Stop producers first."
    },
    footer = {
      "",
      "Examples:",
      "  tally restore s3://backups/tallyring --backup 2026-11-24T030000Z --with-webhooks",
      "  tally restore /backups/monday --namespace shop --replace",
      "  tally restore /backups/monday --server staging:7070 --without-webhooks"
    })
public final class RestoreCommand extends ReportCommand {

  @Mixin private EndpointOption endpoint = new EndpointOption();

  @Parameters(
      paramLabel = "DIR|URL",
      description = "The directory or s3://BUCKET/PREFIX of `tally backup --to`.")
  private String from = "";

  @Option(
      names = "--backup",
      paramLabel = "ID",
      description =
          "The incremental backup, from `tally backups list`. Required if the location has backups of several clusters. Default: the newest.")
  private @Nullable String backup;

  @Option(
      names = "--namespace",
      paramLabel = "A,B",
      split = ",",
      description = "Restore only these namespaces. Default: all.")
  private List<String> selected = new ArrayList<>();

  @Option(
      names = "--start-at",
      paramLabel = "NAME",
      description = "Skip the namespaces before this one, to resume an interrupted restore.")
  private @Nullable String startAt;

  @Mixin private WebhookChoice webhooks = new WebhookChoice();

  @Option(
      names = "--replace",
      description = "Replace existing namespaces. Their current counts and definitions are lost.")
  private boolean replace;

  @Mixin private Confirmation confirmation = new Confirmation();

  @Override
  public void run() {
    boolean withoutWebhooks = webhooks.omits();
    String source = from + webhooks.arguments();
    try (ObjectStore store = endpoint.store("DIR", from, console).get()) {
      if (store.isLocal() && backup == null && !BackupRepository.existsIn(Path.of(from))) {
        restore(new BackupDirectory(Path.of(from)).verify(selected, withoutWebhooks), source);
        return;
      }
      BackupRepository repository = new BackupRepository(store);
      List<String> ids = repository.require(backup);
      String id = ids.get(ids.size() - 1);
      if (backup == null) {
        requireOneCluster(repository);
      }
      console.note("checking backup " + id);
      StoredBackup stored = new StoredBackup(repository.blocks(), repository.read(id));
      restore(
          (withoutWebhooks ? stored.withoutWebhooks() : stored).verify(selected, console),
          source + endpoint.arguments() + " --backup " + id);
    } catch (IOException e) {
      throw BackupRepository.failure("restore from", from, e);
    }
  }

  /** After a disaster, the newest backup may be that of the empty replacement. */
  private void requireOneCluster(BackupRepository repository) throws IOException {
    Map<String, List<String>> clusters =
        repository.idsByCluster(damage -> {
          throw CliException.failed(
              "nothing was restored: %s, so it may be the only backup of its cluster. Select one with --backup"
                  .formatted(damage));
        });
    if (clusters.size() > 1) {
      List<String> newest = new ArrayList<>();
      for (Map.Entry<String, List<String>> cluster : clusters.entrySet()) {
        String id = Collections.max(cluster.getValue());
        newest.add(
            "%s (cluster %s, %d keys)"
                .formatted(id, cluster.getKey(), BackupRepository.keysOf(repository.read(id))));
      }
      throw CliException.usage(
          "%s has backups of %d clusters, so select one with --backup. The newest of each are %s"
              .formatted(from, clusters.size(), String.join(", ", newest)));
    }
  }

  /**
   * Restores verified namespaces.
   *
   * @param source the arguments that select the backup
   */
  private void restore(List<SavedNamespace> verified, String source) throws IOException {
    List<String> names = verified.stream().map(each -> each.definition().getName()).toList();
    if (startAt != null && !names.contains(startAt)) {
      throw CliException.usage("--start-at", startAt, "one of " + SavedNamespace.abbreviate(names));
    }
    int first = startAt == null ? 0 : names.indexOf(startAt);
    List<SavedNamespace> saved = verified.subList(first, verified.size());
    Map<String, NamespaceDefinition> existing =
        NamespacePages.all(request -> callAdmin(stub -> stub.listNamespaces(request))).stream()
            .collect(Collectors.toMap(NamespaceDefinition::getName, Function.identity()));
    String loss = checkConflicts(saved, existing);
    Supplier<String> clusterId = Suppliers.memoize(() -> connection().topology().getClusterId());
    saved.forEach(each -> webhooks.require(each.definition(), each.clusterId(), clusterId));
    if (!confirmation.allows(console, () -> loss)) {
      saved.forEach(each -> new RestoredSecrets(this, each).preview());
      return;
    }
    long[] keys = new long[saved.size()];
    SnapshotClient snapshots = new SnapshotClient(console, connection());
    forEach(
        saved,
        i -> {
          SavedNamespace each = saved.get(i);
          try {
            keys[i] =
                restore(
                    each,
                    existing.get(each.definition().getName()),
                    each.isLarge() ? snapshots : snapshots.withoutProgress());
          } catch (CliException | ConnectorException e) {
            throw resumable(e, source, names.subList(first + i, names.size()));
          }
        });
    Listing listing = new Listing("restored", "namespace", "keys", "webhooks");
    for (int i = 0; i < saved.size(); i++) {
      NamespaceDefinition restored = saved.get(i).definition();
      listing.add(restored.getName(), keys[i], restored.getWebhooksCount());
    }
    print(listing);
  }

  /** Runs the tasks of consecutive small namespaces in parallel, and that of a large one alone. */
  private void forEach(List<SavedNamespace> saved, Workers.Task task) throws IOException {
    for (int end = 0; end < saved.size(); ) {
      int start = end++;
      while (end < saved.size() && !saved.get(start).isLarge() && !saved.get(end).isLarge()) {
        end++;
      }
      Workers.forEach(
          end - start,
          i ->
              console.note(
                  "restoring %s (%d of %d)"
                      .formatted(
                          saved.get(start + i).definition().getName(),
                          start + i + 1,
                          saved.size())),
          i -> task.run(start + i));
    }
  }

  private CliException resumable(RuntimeException failure, String source, List<String> remaining) {
    // Thousands of names would exceed the size limit of an argument.
    String selection =
        selected.isEmpty() && remaining.size() > SavedNamespace.MAX_LISTED
            ? "--start-at " + remaining.get(0)
            : "--namespace " + String.join(",", remaining);
    return CliException.failed(
        "cannot restore namespace %s: %s. Resume with `tally restore %s --replace %s`"
            .formatted(remaining.get(0), failure.getMessage(), source, selection),
        failure);
  }

  /** Describes what --replace overwrites; null for nothing. */
  private @Nullable String checkConflicts(
      List<SavedNamespace> saved, Map<String, NamespaceDefinition> existing) {
    List<String> conflicts = new ArrayList<>();
    for (SavedNamespace each : saved) {
      NamespaceDefinition present = existing.get(each.definition().getName());
      if (present == null) {
        continue;
      }
      if (present.getName().equals(Namespaces.DEFAULT)) {
        DefaultNamespace namespace = new DefaultNamespace(this, present, each.definition());
        namespace.requireEditable();
        if (!replace && namespace.isUnused()) {
          continue;
        }
      }
      conflicts.add(present.getName());
    }
    if (!replace && !conflicts.isEmpty()) {
      throw CliException.failed(
          "nothing was restored, because these namespaces exist: %s. Add --replace to overwrite"
                  .formatted(SavedNamespace.abbreviate(conflicts))
              + " them, or select others with --namespace");
    }
    return conflicts.isEmpty()
        ? null
        : "The restore replaces these namespaces: " + SavedNamespace.abbreviate(conflicts) + ".";
  }

  /** Returns the number of keys. */
  private long restore(
      SavedNamespace saved, @Nullable NamespaceDefinition present, SnapshotClient snapshots) {
    NamespaceDefinition wanted = saved.definition();
    String name = wanted.getName();
    boolean compatible =
        present == null || withoutIdentity(present).equals(withoutIdentity(wanted));
    Optional<Long> inline =
        compatible
            ? saved.inline().get().flatMap(request -> tryInline(request, snapshots))
            : Optional.empty();
    if (inline.isPresent()) {
      new RestoredSecrets(this, saved).apply();
      return inline.get();
    }
    // Upload first, so that nothing is deleted before the cluster has its replacement.
    String snapshot = saved.upload().apply(snapshots);
    long keys;
    if (present == null || compatible) {
      keys = snapshots.restore(snapshot, name).getKeys();
    } else if (name.equals(Namespaces.DEFAULT)) {
      DefaultNamespace namespace = new DefaultNamespace(this, present, wanted);
      namespace.beforeRestore();
      keys = snapshots.restore(snapshot, name).getKeys();
      namespace.afterRestore();
    } else {
      // A restore in place would keep the current definition.
      callAdmin(
          stub -> stub.deleteNamespace(DeleteNamespaceRequest.newBuilder().setName(name).build()));
      keys = snapshots.restore(snapshot, name).getKeys();
    }
    new RestoredSecrets(this, saved).apply();
    snapshots.delete(snapshot);
    return keys;
  }

  /** Returns the number of keys; empty if the cluster has other ranges. */
  private static Optional<Long> tryInline(
      RestoreSnapshotRequest request, SnapshotClient snapshots) {
    try {
      return Optional.of(snapshots.restore(request).getKeys());
    } catch (ConnectorException e) {
      if (Errors.reasonOf(e) == ErrorReason.ERROR_REASON_SNAPSHOT_MISMATCH) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static NamespaceDefinition withoutIdentity(NamespaceDefinition definition) {
    return definition.toBuilder()
        .clearUid()
        .clearRevision()
        .clearReplacesUid()
        .clearFormerUids()
        .clearRestoredFrom()
        .build();
  }
}
