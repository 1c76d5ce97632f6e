package org.tallyring.cli.cluster;

import java.util.HashMap;
import java.util.Map;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.Topology;
import picocli.CommandLine.Command;

@Command(
    name = "ranges",
    description = {
      "Shows all ranges, with their owner, size and throughput.",
      "A range whose owner does not respond has the state UNAVAILABLE."
    },
    footer = {"", "Examples:", "  tally ranges"})
public final class RangesCommand extends ReportCommand {

  private static final String UNAVAILABLE = "UNAVAILABLE";

  @Override
  public void run() {
    Topology topology = connection().topology();
    ListRangesResponse response =
        callAdmin(stub -> stub.listRanges(ListRangesRequest.getDefaultInstance()));
    print(topology, response);
  }

  private void print(Topology topology, ListRangesResponse response) {
    Map<Integer, RangeStatus> reported = new HashMap<>();
    response.getRangesList().forEach(range -> reported.put(range.getRangeId(), range));
    Listing listing =
        new Listing(
            "ranges",
            "range",
            "owner",
            "epoch",
            "state",
            "keys",
            "increments",
            "journal_bytes",
            "copies",
            "degraded",
            "increments_per_second",
            "bytes",
            "stored_replicas");
    for (RangeOwnership ownership : topology.getRangesList()) {
      RangeStatus range =
          reported.getOrDefault(
              ownership.getRangeId(),
              RangeStatus.newBuilder()
                  .setRangeId(ownership.getRangeId())
                  .setOwner(ownership.getOwner())
                  .setEpoch(ownership.getEpoch())
                  .setState(UNAVAILABLE)
                  .build());
      listing.add(
          range.getRangeId(),
          range.getOwner(),
          range.getEpoch(),
          range.getState(),
          range.getKeys(),
          range.getIncrements(),
          range.getJournalBytes(),
          range.getCopies(),
          range.getDegraded(),
          range.getIncrementsPerSecond(),
          range.getBytes(),
          ownership.hasStoredReplicas() ? ownership.getStoredReplicas() : Listing.UNKNOWN);
    }
    print(listing);
  }
}
