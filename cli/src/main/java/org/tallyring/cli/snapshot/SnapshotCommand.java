package org.tallyring.cli.snapshot;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.option.StoredCounts;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.proto.v1.SnapshotInfo;
import org.tallyring.rpc.authorization.SnapshotReference;
import org.tallyring.topology.name.NameRules;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Named snapshots: create, list, export, restore, delete. */
@Command(
    name = "snapshot",
    description = "Creates, lists, exports, restores and deletes named snapshots of namespaces.",
    subcommands = {
      SnapshotCommand.Create.class,
      SnapshotCommand.ListAll.class,
      SnapshotCommand.Export.class,
      SnapshotCommand.Restore.class,
      SnapshotCommand.Delete.class
    },
    footer = {
      "",
      "Examples:",
      "  tally snapshot create before-the-sale --namespace shop",
      "  tally snapshot export before-the-sale --to shop.tally",
      "  tally snapshot restore ./shop.tally --namespace shop-then"
    })
public final class SnapshotCommand {

  /** Validates {@code NAME} or {@code NAMESPACE:NAME}. */
  private static String reference(String text) {
    NameArguments.checked("name", SnapshotReference.parse(text).name());
    return text;
  }

  /** Fails a dry run, which sends the cluster no request that it could reject. */
  private static void requireListed(SnapshotClient snapshots, String text) {
    String name = SnapshotReference.parse(text).name();
    if (snapshots.list().stream().noneMatch(snapshot -> snapshot.getName().equals(name))) {
      throw CliException.failed(
          "snapshot " + text + " does not exist; list snapshots with `tally snapshot list`");
    }
  }

  private static Listing listing(List<SnapshotInfo> snapshots) {
    Listing listing =
        new Listing(
            "snapshots", "name", "namespace", "created", "ranges", "keys", "bytes", "complete");
    for (SnapshotInfo snapshot : snapshots) {
      listing.add(
          snapshot.getName(),
          snapshot.getNamespace(),
          Instant.ofEpochMilli(snapshot.getCreatedAtMillis()),
          snapshot.getRanges(),
          snapshot.getKeys(),
          snapshot.getBytes(),
          snapshot.getComplete());
    }
    return listing;
  }

  @Command(
      name = "create",
      description = {
        "Takes a named snapshot of a namespace, while writes continue.",
        "Each range is captured at one position of its journal."
      },
      footer = {"", "Examples:", "  tally snapshot create monday --namespace shop"})
  static final class Create extends ReportCommand {
    @Mixin private NamespaceOption namespace = new NamespaceOption();

    @Parameters(paramLabel = "NAME", description = "The snapshot name.")
    private String name = "";

    @Override
    public void run() {
      String checked = NameArguments.checked("name", name);
      print(
          listing(
              List.of(
                  new SnapshotClient(console, connection()).create(checked, namespace.name()))));
    }
  }

  @Command(
      name = "list",
      description =
          "Shows all named snapshots. An incomplete one was interrupted or is in progress.",
      footer = {"", "Examples:", "  tally snapshot list --output tsv"})
  static final class ListAll extends ReportCommand {

    @Override
    public void run() {
      print(listing(new SnapshotClient(console, connection()).list()));
    }
  }

  @Command(
      name = "export",
      description = "Writes a snapshot to a file with checksums, which any cluster can restore.",
      footer = {"", "Examples:", "  tally snapshot export monday --to monday.tally"})
  static final class Export extends ReportCommand {

    @Parameters(paramLabel = "NAME", description = "The snapshot name.")
    private String name = "";

    @Option(
        names = "--to",
        paramLabel = "FILE",
        required = true,
        description = "The output file; must not exist.")
    private Path to = Path.of("");

    @Override
    public void run() {
      try {
        new SnapshotClient(console, connection()).export(reference(name), to);
        print(
            new Listing("files", "snapshot", "file", "bytes")
                .add(name, to.toString(), Files.size(to)));
      } catch (FileAlreadyExistsException e) {
        throw CliException.failed(
            "cannot export to " + to + ": it exists. Choose a new file with --to", e);
      } catch (IOException e) {
        throw CliException.failed("cannot export to " + to + ": " + SnapshotClient.reason(e), e);
      }
    }
  }

  @Command(
      name = "restore",
      description = {
        "Restores a namespace from a snapshot, atomically, while other namespaces are served.",
        "A missing namespace is created. An existing one must have the same metrics,"
            + " and needs --replace if it has counts. If the command is"
            + " interrupted, run it again.",
        "Write ./monday for a file whose name is also a valid snapshot name."
      },
      footer = {
        "",
        "Examples:",
        "  tally snapshot restore monday --replace",
        "  tally snapshot restore monday.tally --namespace shop-on-monday"
      })
  static final class Restore extends ReportCommand {
    @Mixin private Confirmation confirmation = new Confirmation();

    @Parameters(
        paramLabel = "NAME|FILE",
        description = "The snapshot name, or a file from `tally snapshot export`.")
    private String source = "";

    @Option(
        names = "--namespace",
        paramLabel = "NAME",
        description = "The namespace to restore into. Default: the snapshot's own.")
    private @Nullable String namespace;

    @Option(
        names = "--replace",
        description = "Restore into a namespace that has counts. Its current counts are lost.")
    private boolean replace;

    @Mixin private WebhookChoice webhooks = new WebhookChoice();

    @Override
    public void run() {
      String into = namespace == null ? "" : NameArguments.checked("--namespace", namespace);
      boolean withoutWebhooks = webhooks.omits();
      SnapshotClient snapshots = new SnapshotClient(console, connection());
      if (NameRules.violation("name", SnapshotReference.parse(source).name()) == null) {
        if (withoutWebhooks) {
          throw CliException.usage("--without-webhooks requires a file, not a snapshot name");
        }
        if (confirmation.isDryRun()) {
          requireListed(snapshots, source);
        }
        if (mayRestoreInto(into.isEmpty() ? originOf(snapshots) : into)) {
          print(snapshots.restore(source, into));
        }
        return;
      }
      SnapshotFile file = SnapshotClient.check(file());
      NamespaceDefinition saved = file.header(withoutWebhooks).getNamespace();
      String target = into.isEmpty() ? saved.getName() : into;
      // An existing namespace keeps its own webhooks, and one with another name gets none.
      boolean addsWebhooks =
          saved.getWebhooksCount() > 0 && target.equals(saved.getName()) && !exists(target);
      if (addsWebhooks) {
        webhooks.require(
            saved,
            file.header().getCut().getClusterId(),
            () -> connection().topology().getClusterId());
      }
      if (!mayRestoreInto(target)) {
        return;
      }
      String name = snapshots.upload(file, withoutWebhooks);
      print(snapshots.restore(name, into));
      if (addsWebhooks) {
        console.note(
            "the snapshot's webhooks are live. In another cluster they get new secrets. Check `tally webhook list`; `tally webhook set` prints a secret");
      }
      snapshots.delete(name);
    }

    /** Returns null for an unknown or ambiguous name, which the cluster rejects. */
    private @Nullable String originOf(SnapshotClient snapshots) {
      SnapshotReference reference = SnapshotReference.parse(source);
      List<String> origins =
          snapshots.list().stream()
              .filter(snapshot -> snapshot.getName().equals(reference.name()))
              .map(SnapshotInfo::getNamespace)
              .toList();
      return origins.size() == 1 ? origins.get(0) : reference.namespace();
    }

    private boolean mayRestoreInto(@Nullable String target) {
      String conflict = replace ? null : lossIn(target);
      if (conflict != null) {
        throw CliException.failed(
            "nothing was restored. "
                + conflict
                + " Add --replace to accept that, or restore under a new name with --namespace");
      }
      return confirmation.allows(console, () -> lossIn(target));
    }

    private @Nullable String lossIn(@Nullable String target) {
      if (target == null || !exists(target)) {
        return null;
      }
      StoredCounts counts = StoredCounts.read(this, target, null);
      return counts.isEmpty() ? null : counts.describe() + " The restore replaces them.";
    }

    private boolean exists(String target) {
      ListNamespacesRequest request = ListNamespacesRequest.newBuilder().addNames(target).build();
      return callAdmin(stub -> stub.listNamespaces(request)).getNamespacesCount() > 0;
    }

    private Path file() {
      try {
        return Path.of(source);
      } catch (InvalidPathException e) {
        throw CliException.failed(source + ": " + SnapshotClient.reason(e), e);
      }
    }

    private void print(RestoreSnapshotResponse restored) {
      print(
          new Listing("restored", "namespace", "source", "keys")
              .add(restored.getNamespace(), source, restored.getKeys()));
    }
  }

  @Command(
      name = "delete",
      description =
          "Deletes a named snapshot. Namespaces that were restored from it are not affected.",
      footer = {"", "Examples:", "  tally snapshot delete monday"})
  static final class Delete extends AdminCommand {
    @Mixin private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "The snapshot name.")
    private String name = "";

    @Override
    public void run() {
      String checked = reference(name);
      SnapshotClient snapshots = new SnapshotClient(console, connection());
      if (confirmation.isDryRun()) {
        requireListed(snapshots, checked);
      }
      if (confirmation.allows(console, () -> "Deleting the snapshot " + checked + ".")) {
        snapshots.delete(checked);
        printDeleted(name);
      }
    }
  }
}
