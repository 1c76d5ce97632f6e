package org.tallyring.cli.audit;

import com.google.common.base.Joiner;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.v1.DamagedHistory;
import org.tallyring.proto.v1.RepairHistoryRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tally repair}: reports damaged history files, and discards their contents on request. */
@Command(
    name = "repair",
    description = {
      "Reports history that cannot be read from the bookies, and discards it on request.",
      "Without --discard it changes nothing, and fails if there is damage. Files are also"
          + " unreadable while their bookies are down, so check `tally bookies` first.",
      "With --time, it instead repairs ranges that a wrong clock has left in the future."
    },
    footer = {
      "",
      "Examples:",
      "  tally repair",
      "  tally repair 3 --discard 1742",
      "  tally repair --time --dry-run"
    })
public final class RepairCommand extends ReportCommand {

  @Mixin private Confirmation confirmation = new Confirmation();

  @Parameters(paramLabel = "RANGE", arity = "0..*", description = "The range ids. Default: all.")
  private List<Integer> rangeIds = new ArrayList<>();

  @Option(
      names = "--discard",
      paramLabel = "FILE",
      split = ",",
      description = "Discard the unreadable contents of these history files, comma-separated.")
  private List<Long> discard = new ArrayList<>();

  @Option(
      names = "--time",
      description = "Set the time of all ranges back to the servers' clocks, which must be right.")
  private boolean time;

  private record Found(int rangeId, DamagedHistory damage) {}

  @Override
  public void run() {
    if (time) {
      if (!rangeIds.isEmpty() || !discard.isEmpty()) {
        throw CliException.usage("--time cannot be used with RANGE or --discard");
      }
      new TimeRepair(console, connection()).run(confirmation, output.format());
      return;
    }
    NameArguments.checkRanges(rangeIds);
    boolean discarding = !discard.isEmpty() && !confirmation.isDryRun();
    if (discarding) {
      confirmation.require(
          console, () -> "Discard the unreadable contents of the history files " + discard + "?");
    }
    List<Found> found = repair(discarding);
    print(found, discarding);
    Set<Long> damaged =
        found.stream()
            .map(each -> each.damage.getFile())
            .collect(Collectors.toCollection(TreeSet::new));
    if (!damaged.containsAll(discard)) {
      throw CliException.failed(
          "nothing is unreadable in the history files "
              + discard.stream().filter(file -> !damaged.contains(file)).toList()
              + ". Run `tally repair` to list the damaged ones");
    }
    if (discard.isEmpty() && !found.isEmpty()) {
      throw CliException.failed(
          "some history cannot be read. Restore a backup, or run `tally repair --discard "
              + Joiner.on(',').join(damaged)
              + "`");
    }
  }

  private List<Found> repair(boolean discarding) {
    Set<Found> found = new LinkedHashSet<>();

    try (TaskProgress progress = console.progress("repair", "ranges")) {
      List<Integer> ranges = rangeIds.isEmpty() ? LogCommand.allRanges(connection()) : rangeIds;
      for (int i = 0; i < ranges.size(); i++) {
        RepairHistoryRequest request =
            RepairHistoryRequest.newBuilder()
                .setRangeId(ranges.get(i))
                .addAllDiscardFiles(discarding ? discard : List.of())
                .build();
        follow(
            stub -> stub.repairHistory(request),
            response ->
                response
                    .getDamagedList()
                    .forEach(damage -> found.add(new Found(request.getRangeId(), damage))));
        progress.at(i + 1L, ranges.size());
      }
    }
    return found.stream()
        .filter(each -> discard.isEmpty() || discard.contains(each.damage.getFile()))
        .toList();
  }

  private void print(List<Found> found, boolean discarded) {
    Listing listing =
        new Listing(
            discarded ? "discarded" : "damaged",
            "range",
            "file",
            "namespace",
            "contents",
            "metric",
            "start",
            "end",
            "problem");
    for (Found each : found) {
      DamagedHistory damage = each.damage;
      listing.add(
          each.rangeId,
          damage.getFile(),
          damage.getNamespace(),
          contents(damage),
          damage.getMetric(),
          damage.hasStartMillis() ? Instant.ofEpochMilli(damage.getStartMillis()).toString() : "",
          damage.hasEndMillis() ? Instant.ofEpochMilli(damage.getEndMillis()).toString() : "",
          damage.getProblem());
    }
    if (!found.isEmpty() || output.format() != OutputFormat.TABLE) {
      print(listing);
    }
    console.out().flush();
    console.note((discarded ? "discarded: " : "unreadable: ") + found.size());
  }

  private static String contents(DamagedHistory damage) {
    if (damage.getNamespace().isEmpty()) {
      return "request ids";
    }
    if (damage.getMetric().isEmpty()) {
      return damage.hasEndMillis() ? "event ids" : "all";
    }
    return damage.getByLabel() ? "counts by label" : "counts";
  }
}
