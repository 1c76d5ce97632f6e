package org.tallyring.cli.cluster;

import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.UpgradeRequest;
import org.tallyring.proto.v1.UpgradeResponse;
import org.tallyring.shardserver.history.StorageFormat;
import picocli.CommandLine.Command;

@Command(
    name = "upgrade",
    description = "Holds the storage format for a rollback, or finalizes an upgrade.",
    subcommands = {UpgradeCommand.Hold.class, UpgradeCommand.Finalize.class},
    footer = {"", "Examples:", "  tally upgrade hold", "  tally upgrade finalize"})
public final class UpgradeCommand {

  private static final String COLUMNS = "TSV columns: storage format, newest format.";

  abstract static class Step extends ReportCommand {

    void print(UpgradeResponse response, String outcome) {
      output.print(
          console,
          "storage format " + response.getStorageFormat() + " " + outcome,
          new Listing("formats", "storage_format", "newest_format")
              .add(response.getStorageFormat(), response.getNewestFormat()));
    }
  }

  @Command(
      name = "hold",
      description = {
        "Keeps the current storage format, so that an upgrade can be rolled back.",
        "Run it before the last old node stops. The hold lasts until `tally upgrade finalize`."
      },
      footer = {"", "Examples:", "  tally upgrade hold", COLUMNS})
  static final class Hold extends Step {
    @Override
    public void run() {
      UpgradeResponse held =
          callAdmin(stub -> stub.holdUpgrade(UpgradeRequest.getDefaultInstance()));
      // A shard that is not upgraded yet does not know the next format.
      print(
          held,
          held.getStorageFormat() < Math.max(held.getNewestFormat(), StorageFormat.LATEST)
              ? "is held, so you can roll back to the previous release"
              : "is held for the next upgrade; earlier releases cannot read it");
    }
  }

  @Command(
      name = "finalize",
      description = {
        "Ends the hold, and switches to the newest storage format without a restart.",
        "Every running node must be upgraded. No rollback is possible afterwards."
      },
      footer = {"", "Examples:", "  tally upgrade finalize", COLUMNS})
  static final class Finalize extends Step {
    @Override
    public void run() {
      print(
          callAdmin(stub -> stub.finalizeUpgrade(UpgradeRequest.getDefaultInstance())),
          "is in use, and the upgrade is final");
    }
  }
}
