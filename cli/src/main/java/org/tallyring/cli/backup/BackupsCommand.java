package org.tallyring.cli.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.EndpointOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.storage.ObjectStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "backups",
    description = "Lists, checks and prunes the backups in a directory or in S3. Needs no cluster.",
    subcommands = {
      BackupsCommand.ListAll.class,
      BackupsCommand.Check.class,
      BackupsCommand.Prune.class
    },
    footer = {
      "",
      "Examples:",
      "  tally backups list s3://backups/tallyring",
      "  tally backups check /backups/tallyring"
    })
public final class BackupsCommand {

  static BackupRepository.Pruned prune(
      BackupRepository repository,
      int keep,
      @Nullable String cluster,
      String location,
      Console console) {
    try {
      BackupRepository.Pruned pruned = repository.prune(keep, cluster);
      console.note(
          "deleted %d backups and freed %d bytes".formatted(pruned.ids().size(), pruned.bytes()));
      if (!pruned.otherClusters().isEmpty()) {
        console.note(
            "retained all backups of the clusters %s. To delete those, run `tally backups prune` with --cluster"
                .formatted(pruned.otherClusters()));
      }
      return pruned;
    } catch (IOException e) {
      throw BackupRepository.failure("prune", location, e);
    }
  }

  abstract static class Subcommand extends ConsoleCommand {

    @Mixin OutputOption output = new OutputOption();
    @Mixin EndpointOption endpoint = new EndpointOption();

    @Parameters(
        paramLabel = "DIR|URL",
        description = "The directory or s3://BUCKET/PREFIX of `tally backup --to`.")
    String location = "";

    abstract int run(ObjectStore store) throws IOException;

    @Override
    public void run() {
      try (ObjectStore store = endpoint.store("DIR", location, console).get()) {
        exitCode = run(store);
      } catch (IOException e) {
        throw BackupRepository.failure("use", location, e);
      }
    }
  }

  @Command(
      name = "list",
      description =
          "Shows the incremental backups, oldest first. Their bytes include blocks that they share.",
      footer = {"", "Examples:", "  tally backups list /backups/tallyring"})
  static final class ListAll extends Subcommand {

    @Override
    int run(ObjectStore store) throws IOException {
      BackupRepository repository = new BackupRepository(store);
      Listing listing = new Listing("backups", "backup", "namespaces", "keys", "bytes", "cluster");
      for (String id : repository.require(null)) {
        try {
          BackupManifest manifest = repository.read(id);
          listing.add(
              id,
              manifest.getNamespacesCount(),
              BackupRepository.keysOf(manifest),
              repository.blocks().storedBytes(BackupRepository.blocksOf(manifest)),
              BackupRepository.clusterOf(manifest));
        } catch (DamagedBackupException e) {
          console.note(String.valueOf(e.getMessage()));
          listing.add(id, Listing.UNKNOWN, Listing.UNKNOWN, Listing.UNKNOWN, Listing.UNKNOWN);
        }
      }
      listing.print(output.format(), console.out());
      return ExitCode.DONE;
    }
  }

  @Command(
      name = "check",
      description = {
        "Reads full or incremental backups, and verifies their checksums. Fails if one is damaged."
      },
      footer = {
        "",
        "Examples:",
        "  tally backups check s3://backups/tallyring --backup 2026-11-24T030000Z"
      })
  static final class Check extends Subcommand {

    @Option(
        names = "--backup",
        paramLabel = "ID",
        description = "Check only this incremental backup. Default: all.")
    private @Nullable String selected;

    /** By block, whether it is intact. Backups share most of their blocks. */
    private final Map<BackupBlock, Boolean> checked = new ConcurrentHashMap<>();

    @Override
    int run(ObjectStore store) throws IOException {
      Listing listing = new Listing("backups", "backup", "intact");
      boolean allIntact = true;
      if (store.isLocal() && selected == null && !BackupRepository.existsIn(Path.of(location))) {
        new BackupDirectory(Path.of(location)).verify(List.of(), /* withoutWebhooks= */ false);
        listing.add(location, true);
      } else {
        BackupRepository repository = new BackupRepository(store);
        for (String id : repository.require(selected)) {
          boolean intact = isIntact(repository, id);
          listing.add(id, intact);
          allIntact &= intact;
        }
      }
      listing.print(output.format(), console.out());
      return allIntact ? ExitCode.DONE : ExitCode.FAILED;
    }

    private boolean isIntact(BackupRepository repository, String id) throws IOException {
      List<BackupBlock> blocks;
      try {
        blocks = BackupRepository.blocksOf(repository.read(id)).toList();
      } catch (DamagedBackupException e) {
        console.note(String.valueOf(e.getMessage()));
        return false;
      }
      try (TaskProgress progress = console.progress(id, "blocks")) {
        Workers.forEach(
            blocks.size(),
            i -> progress.at(i, blocks.size()),
            i -> {
              if (!checked.containsKey(blocks.get(i))) {
                checked.put(blocks.get(i), isIntact(repository.blocks(), blocks.get(i)));
              }
            });
      }
      return blocks.stream().allMatch(block -> checked.getOrDefault(block, false));
    }

    private boolean isIntact(BlockStore blocks, BackupBlock block) throws IOException {
      try {
        blocks.get(block);
        return true;
      } catch (DamagedBackupException e) {
        console.note(String.valueOf(e.getMessage()));
        return false;
      }
    }
  }

  @Command(
      name = "prune",
      description =
          "Deletes all but the newest incremental backups of each cluster, and the blocks that those do not need. Prints the deleted backups.",
      footer = {"", "Examples:", "  tally backups prune /backups/tallyring --keep 14"})
  static final class Prune extends Subcommand {
    @Mixin private Confirmation confirmation = new Confirmation();

    @Option(
        names = "--keep",
        paramLabel = "N",
        required = true,
        description =
            "The number of backups to retain per cluster: 1 or more, or 0 with --cluster.")
    private int keep;

    @Option(
        names = "--cluster",
        paramLabel = "ID",
        description =
            "Prune only the backups of this cluster, from `tally backups list`. Default: each cluster.")
    private @Nullable String cluster;

    @Override
    int run(ObjectStore store) throws IOException {
      if (keep < (cluster == null ? 1 : 0)) {
        throw CliException.usage("--keep", keep, "1 or more, or 0 with --cluster");
      }
      // First, so that a mistyped location gets no lock file.
      new BackupRepository(store).require(null);
      String loss =
          "Deleting all but the newest %d backups of %s in %s."
              .formatted(keep, cluster == null ? "each cluster" : "cluster " + cluster, location);
      if (!confirmation.allows(console, () -> loss)) {
        return ExitCode.DONE;
      }
      store.lock();
      Listing listing = new Listing("deleted", "backup");
      prune(new BackupRepository(store), keep, cluster, location, console)
          .ids()
          .forEach(listing::add);
      listing.print(output.format(), console.out());
      return ExitCode.DONE;
    }
  }
}
