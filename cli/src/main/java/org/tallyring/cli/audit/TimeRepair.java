package org.tallyring.cli.audit;

import com.google.common.collect.Maps;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.RepairTimeRequest;
import org.tallyring.proto.v1.RepairTimeResponse;

/** {@code tally repair --time}: sets the time of the ranges that are ahead back. */
record TimeRepair(Console console, ServerConnection connection) {

  void run(Confirmation confirmation, OutputFormat format) {
    confirmation.require(
        console,
        () ->
            "The servers' clocks show "
                + timeOf(call(true))
                + ". If that is too early, quotas refill.");
    RepairTimeResponse response = call(confirmation.isDryRun());
    Map<Integer, Long> ahead =
        new TreeMap<>(Maps.filterValues(response.getAheadMillisMap(), millis -> millis > 0));
    Listing listing = new Listing("ranges", "range", "ahead_seconds");
    ahead.forEach((range, millis) -> listing.add(range, millis / 1_000));
    if (!ahead.isEmpty() || format != OutputFormat.TABLE) {
      listing.print(format, console.out());
    }
    console.out().flush();
    if (ahead.isEmpty()) {
      console.note("no range is ahead of " + timeOf(response));
      return;
    }
    console.note(
        "%s of %s ranges %s to %s"
            .formatted(
                ahead.size(),
                response.getAheadMillisCount(),
                confirmation.isDryRun() ? "would return" : "returned",
                timeOf(response)));
    console.note("expired windows stay expired, which can include the current hour and day");
  }

  private RepairTimeResponse call(boolean dryRun) {
    return connection.admin(
        stub -> stub.repairTime(RepairTimeRequest.newBuilder().setDryRun(dryRun).build()));
  }

  private static Instant timeOf(RepairTimeResponse response) {
    return Instant.ofEpochSecond(response.getNowMillis() / 1_000);
  }
}
