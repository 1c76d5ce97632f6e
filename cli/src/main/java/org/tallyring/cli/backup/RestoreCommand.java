package org.tallyring.cli.backup;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.cli.snapshot.SnapshotFile;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WebhookFormat;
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
      "the unused namespace `default` of a new cluster does not count. Stop producers first.",
      "In a new cluster, webhooks get new signing secrets."
    },
    footer = {
      "",
      "Examples:",
      "  tally restore /backups/monday",
      "  tally restore /backups/monday --namespace shop --replace"
    })
public final class RestoreCommand extends AdminCommand {

  @Mixin private OutputOption output = new OutputOption();

  @Parameters(paramLabel = "DIR", description = "Directory that `tally backup` wrote.")
  private Path from = Path.of("");

  @Option(
      names = "--namespace",
      paramLabel = "A,B",
      split = ",",
      description = "Restore only these namespaces. Default: all.")
  private List<String> selected = new ArrayList<>();

  @Option(
      names = "--replace",
      description = "Replace existing namespaces. Their current counts and definitions are lost.")
  private boolean replace;

  public RestoreCommand(Console console) {
    super(console);
  }

  @Override
  public void run() {
    List<SnapshotFile> files = new BackupDirectory(from).verify(selected);
    Map<String, NamespaceDefinition> existing =
        callAdmin(stub -> stub.listNamespaces(ListNamespacesRequest.getDefaultInstance()))
            .getNamespacesList()
            .stream()
            .collect(Collectors.toMap(NamespaceDefinition::getName, Function.identity()));
    checkConflicts(files, existing);
    Listing listing = new Listing("restored", "namespace", "keys", "webhooks");
    for (int i = 0; i < files.size(); i++) {
      NamespaceDefinition wanted = definition(files.get(i));
      console.note("restoring %s (%d of %d)".formatted(wanted.getName(), i + 1, files.size()));
      try {
        long keys = restore(files.get(i), existing.get(wanted.getName()));
        listing.add(wanted.getName(), keys, wanted.getWebhooksCount());
      } catch (CliException e) {
        String remaining =
            files.stream()
                .skip(i)
                .map(file -> definition(file).getName())
                .collect(Collectors.joining(","));
        throw CliException.failed(
            "cannot restore namespace %s: %s. Resume with `tally restore %s --replace --namespace %s`"
                .formatted(wanted.getName(), e.getMessage(), from, remaining),
            e);
      }
      wanted.getWebhooksList().forEach(webhook -> reportSecret(wanted.getName(), webhook));
    }
    listing.print(output.format(), console.out());
  }

  private void checkConflicts(List<SnapshotFile> files, Map<String, NamespaceDefinition> existing) {
    List<String> conflicts = new ArrayList<>();
    for (SnapshotFile file : files) {
      NamespaceDefinition present = existing.get(definition(file).getName());
      if (present == null) {
        continue;
      }
      if (present.getName().equals(Namespaces.DEFAULT)) {
        DefaultNamespace namespace = new DefaultNamespace(this, present, definition(file));
        namespace.requireEditable(file.file());
        if (!replace && namespace.isUnused()) {
          continue;
        }
      }
      conflicts.add(present.getName());
    }
    if (!replace && !conflicts.isEmpty()) {
      throw CliException.failed(
          "nothing was restored, because these namespaces exist: %s. Add --replace to overwrite"
                  .formatted(String.join(", ", conflicts))
              + " them, or select others with --namespace");
    }
  }

  /** Returns the number of keys. */
  private long restore(SnapshotFile file, @Nullable NamespaceDefinition present) {
    SnapshotClient snapshots = new SnapshotClient(console, server);
    NamespaceDefinition wanted = definition(file);
    String name = wanted.getName();
    // Upload first, so that nothing is deleted before the cluster has its replacement.
    String snapshot = snapshots.upload(file);
    long keys;
    if (present == null || withoutIdentity(present).equals(withoutIdentity(wanted))) {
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
    snapshots.delete(snapshot);
    return keys;
  }

  /** Reports that a webhook has a new signing secret. Omits the URL, which often holds a secret. */
  private void reportSecret(String namespace, Webhook webhook) {
    String rules =
        webhook.getRulesCount() == 0 ? "" : " --rules " + String.join(",", webhook.getRulesList());
    String format =
        webhook.getFormat() == WebhookFormat.WEBHOOK_FORMAT_SLACK ? " --format slack" : "";
    console.note(
        "in a new cluster, webhook %s has a new signing secret. Print it with"
                .formatted(webhook.getName())
            + " `tally webhook set %s --namespace %s%s --url URL`, and update the receiver"
                .formatted(webhook.getName(), namespace, rules + format));
  }

  private static NamespaceDefinition definition(SnapshotFile file) {
    return file.header().getNamespace();
  }

  private static NamespaceDefinition withoutIdentity(NamespaceDefinition definition) {
    return definition.toBuilder().clearUid().clearRevision().clearReplacesUid().build();
  }
}
