package org.tallyring.cli.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import picocli.CommandLine.Command;

@Command(
    name = "shards",
    description = {
      "Shows the shard servers, their state (JOINING, ACTIVE or DRAINING) and their version.",
      "A stopped shard is DEAD while ranges are still assigned to it, and LEFT after a drain."
    },
    footer = {"", "Examples:", "  tally shards"})
public final class ShardsCommand extends ReportCommand {

  @Override
  public void run() {
    Topology topology = connection().topology();
    print(topology);
    warn(topology);
    if (topology.getOutOfTouch()) {
      console.note(
          "this list may be stale: the responding shard is disconnected from"
              + " ZooKeeper. If all shards are, no range can move");
    }
  }

  /** Prints each distinct warning once, with the shards that report it. */
  private void warn(Topology topology) {
    Map<String, List<String>> shardsByWarning = new TreeMap<>();
    for (ShardMember shard : topology.getShardsList()) {
      if (!shard.getWarning().isEmpty()) {
        shardsByWarning
            .computeIfAbsent(shard.getWarning(), none -> new ArrayList<>())
            .add(shard.getId());
      }
      if (shard.getCertificateEndMillis() > 0) {
        long days =
            Duration.between(Instant.now(), Instant.ofEpochMilli(shard.getCertificateEndMillis()))
                .toDays();
        shardsByWarning
            .computeIfAbsent(
                "the certificate expires in " + days + " days", none -> new ArrayList<>())
            .add(shard.getId());
      }
    }
    shardsByWarning.forEach(
        (warning, shards) -> console.note(String.join(", ", shards) + ": " + warning));
  }

  private void print(Topology topology) {
    Map<String, Integer> serving = new HashMap<>();
    for (RangeOwnership range : topology.getRangesList()) {
      if (range.getServing()) {
        serving.merge(range.getOwner(), 1, Integer::sum);
      }
    }
    Listing listing =
        new Listing(
            "shards",
            "shard",
            "address",
            "weight",
            "zone",
            "ranges",
            "controller",
            "state",
            "version");
    List<ShardMember> shards = new ArrayList<>(topology.getShardsList());
    shards.addAll(topology.getGoneShardsList());
    for (ShardMember shard : shards) {
      listing.add(
          shard.getId(),
          shard.getAddress(),
          shard.getWeight(),
          shard.getZone(),
          serving.getOrDefault(shard.getId(), 0),
          shard.getId().equals(topology.getController()),
          shard.getState().name().replace("MEMBER_STATE_", ""),
          shard.getVersion());
    }
    print(listing);
  }
}
