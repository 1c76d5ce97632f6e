package org.tallyring.cli.export;

import java.time.Instant;
import java.util.List;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.ArchiveHold;
import org.tallyring.proto.v1.HoldJournalRequest;
import org.tallyring.proto.v1.ListHoldsRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "archives",
    description = "Lists and releases the journal holds of event archives.",
    subcommands = {ArchivesCommand.ListHolds.class, ArchivesCommand.Release.class},
    footer = {"", "Examples:", "  tally archives list"})
public final class ArchivesCommand {

  private static List<ArchiveHold> holds(AdminCommand command) {
    return command
        .callAdmin(stub -> stub.listHolds(ListHoldsRequest.getDefaultInstance()))
        .getHoldsList();
  }

  @Command(
      name = "list",
      description = "Lists the archives for which the cluster retains its journal.",
      footer = {
        "",
        "Examples:",
        "  tally archives list",
        "TSV columns: archive, namespace, held since, expires, lapsed."
      })
  static final class ListHolds extends ReportCommand {

    @Override
    public void run() {
      Listing listing =
          new Listing("archives", "archive", "namespace", "since", "expires", "lapsed");
      for (ArchiveHold hold : holds(this)) {
        Instant since = Instant.ofEpochMilli(hold.getSinceMillis());
        listing.add(
            hold.getArchive(),
            hold.getNamespace(),
            since.toString(),
            since.plusMillis(hold.getRetentionMillis()).toString(),
            hold.getLapsed());
      }
      print(listing);
    }
  }

  @Command(
      name = "release",
      description = {
        "Stops retaining the journal for an archive, and leaves its files as they are.",
        "Its next export holds the journal again, and may find a gap."
      },
      footer = {"", "Examples:", "  tally archives release 0b7c5e0e-6a53-4c0b-9d3e-2f1f6f1c8a41"})
  static final class Release extends AdminCommand {
    @Mixin private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "ID", description = "The archive, from `tally archives list`.")
    private String archive = "";

    @Override
    public void run() {
      if (holds(this).stream().noneMatch(hold -> hold.getArchive().equals(archive))) {
        throw CliException.failed(
            "archive " + archive + " holds no journal. See `tally archives list`");
      }
      if (!confirmation.allows(
          console, () -> "Releasing the events that archive " + archive + " has not exported.")) {
        return;
      }
      int ranges = connection().topology().getRangeCount();
      for (int range = 0; range < ranges; range++) {
        HoldJournalRequest request =
            HoldJournalRequest.newBuilder().setArchive(archive).setRangeId(range).build();
        callAdmin(stub -> stub.holdJournal(request));
      }
      console.println("released " + archive);
    }
  }
}
