package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.MoveReason;
import org.tallyring.proto.v1.RangeMove;
import org.tallyring.proto.v1.RebalanceResponse;
import org.tallyring.proto.v1.ShardMember;

/** Tests the commands that show and change the placement of ranges and ledgers. */
final class PlacementCommandsTest {

  private static final RangeMove MOVE =
      RangeMove.newBuilder()
          .setRangeId(1)
          .setFrom("shard-2")
          .setTo("shard-1")
          .setReason(MoveReason.MOVE_REASON_OWNER_DRAINING)
          .build();

  @AutoClose private final FakeCluster cluster = FakeCluster.start();

  private Shell.Outcome run(String... arguments) {
    return new Shell().runOn(cluster, arguments);
  }

  @Test
  void drainWaitsUntilTheShardHasNoRanges() {
    cluster.moveFrom("shard-2", 3);
    Shell.Outcome drain = run("drain", "shard-2");
    assertThat(drain.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(drain.out()).isEqualTo("shard-2 is empty and may be stopped\n");
    assertThat(drain.err()).isEmpty();
    assertThat(cluster.placementCalls()).containsExactly("drain shard-2");

    assertThat(run("drain", "shard-2", "--output", "tsv").out()).isEqualTo("shard-2\t2\t0\n");
    assertThat(run("drain", "shard-2", "--no-wait").out())
        .isEqualTo("shard-2 is handing off 2 ranges\n");
    assertThat(run("drain", "shard-2", "--no-wait", "--output", "json").out())
        .isEqualTo("{\"drains\":[{\"shard\":\"shard-2\",\"handed_on\":0,\"left\":2}]}\n");
  }

  @Test
  void aWaitingDrainFailsOnceItIsCancelled() {
    cluster.moveFrom("shard-2", 3);
    cluster.reportStates(
        MemberState.MEMBER_STATE_ACTIVE,
        MemberState.MEMBER_STATE_DRAINING,
        MemberState.MEMBER_STATE_JOINING);
    Shell.Outcome drain = run("drain", "shard-2");
    assertThat(drain.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(drain.err()).contains("drain shard-2: cancelled");
  }

  @Test
  void drainTimeoutReportsTheRemainingRanges() {
    cluster.moveFrom("shard-2", 1_000);
    Shell.Outcome drain = run("drain", "shard-2", "--timeout", "300ms");
    assertThat(drain.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(drain.out()).isEmpty();
    assertThat(drain.err()).contains("drain shard-2: 2 ranges left");
  }

  @Test
  void rejectedDrainFailsWithTheReason() {
    Shell.Outcome drain = run("drain", "shard-9");
    assertThat(drain.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(drain.err()).contains("shard: shard-9 (expected: a live one, of [shard-1])");
    assertThat(run("drain").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(run("drain", "shard-2", "--timeout", "soon").exitCode())
        .isEqualTo(ExitCode.WRONG_USAGE);
  }

  @Test
  void bookieListIncludesGoneBookies() {
    assertThat(run("bookies").outLines())
        .containsExactly(
            "BOOKIE    ADDRESS        ZONE   STATE",
            "bookie-1  10.0.0.1:7080  north  WRITABLE",
            "bookie-2  -              -      GONE");
  }

  @Test
  void bookieRemovalWaitsForReReplication() {
    cluster.ledgersToCopy = 1;
    Shell.Outcome removal = run("bookie", "remove", "bookie-2");
    assertThat(removal.exitCode()).as(removal.err()).isEqualTo(ExitCode.DONE);
    assertThat(removal.out()).isEqualTo("bookie-2 is removed\n");
    assertThat(removal.err()).contains("bookie-2: waiting for 1 ledgers to be re-replicated");
    assertThat(cluster.placementCalls()).containsExactly("remove bookie-2", "remove bookie-2");
  }

  @Test
  void aDiskIsReplacedOnlyOnceOtherBookiesHaveItsEntries() {
    cluster.ledgersToCopy = 1_000;
    Shell.Outcome early = run("bookie", "replace", "bookie-2", "--timeout", "1ms");
    assertThat(early.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(early.err()).contains("cannot replace bookie-2", "Start the bookies");

    cluster.ledgersToCopy = 0;
    assertThat(run("bookie", "replace", "bookie-2").out())
        .contains("start bookie-2 on an empty disk");
    assertThat(run("bookie", "replace", "bookie-9").err())
        .contains("replaced or removed it already");
    assertThat(cluster.placementCalls()).containsOnly("replace bookie-2");
  }

  @Test
  void bookieRemovalWithNoWaitReportsTheRemainingLedgers() {
    cluster.ledgersToCopy = 2;
    assertThat(run("bookie", "remove", "bookie-2", "--no-wait").out())
        .isEqualTo("bookie-2 is not removed yet: 2 ledgers need re-replication\n");
    assertThat(run("bookie", "remove", "bookie-2", "--no-wait", "--output", "tsv").out())
        .isEqualTo("bookie-2\t0\t1\n");
  }

  @Test
  void rebalanceDryRunOnlyShowsThePlannedMoves() {
    cluster.enqueueRebalance(
        RebalanceResponse.newBuilder().addMoves(MOVE).setRangesMoving(3).build());
    Shell.Outcome dry = run("rebalance", "--dry-run");
    assertThat(dry.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(dry.outLines())
        .containsExactly(
            "RANGE  FROM     TO       REASON", "    1  shard-2  shard-1  OWNER_DRAINING");
    assertThat(dry.err())
        .contains("1 ranges would move, 3 are moving now; loads are not known yet");
    assertThat(cluster.placementCalls()).containsExactly("rebalance dry");
  }

  @Test
  void rebalanceRepeatsUntilNoRangeMoves() {
    cluster.enqueueRebalance(RebalanceResponse.newBuilder().addMoves(MOVE).build());
    cluster.enqueueRebalance(RebalanceResponse.newBuilder().setRangesMoving(1).build());
    cluster.moveFrom("shard-2", 2);
    Shell.Outcome done = run("rebalance", "--output", "tsv");
    assertThat(done.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(done.out()).isEqualTo("1\tshard-2\tshard-1\tOWNER_DRAINING\n");
    assertThat(done.err()).contains("1 ranges moved; no further move improves the balance");
    assertThat(cluster.placementCalls()).containsExactly("rebalance", "rebalance", "rebalance");
  }

  @Test
  void rebalanceHistoryOnlyShowsDecisions() {
    cluster.enqueueRebalance(
        RebalanceResponse.newBuilder()
            .addDecisions(
                Decision.newBuilder()
                    .setDecisionTime(Timestamp.newBuilder().setSeconds(1_000_000_000))
                    .setDecidedBy("shard-1")
                    .setMoves(4)
                    .setReason("4 of 64 ranges move: 4 (to even out the load)"))
            .build());
    assertThat(run("rebalance", "--history", "--output", "tsv").out())
        .isEqualTo(
            "2001-09-09T01:46:40Z\tshard-1\t4\t4 of 64 ranges move: 4 (to even out the load)\n");
    assertThat(cluster.placementCalls()).containsExactly("rebalance dry");
    assertThat(run("rebalance", "--history", "--dry-run").exitCode())
        .isEqualTo(ExitCode.WRONG_USAGE);
  }

  @Test
  void shardListIncludesGoneShardsWithTheirStateAndVersion() {
    cluster.addGoneShard(
        ShardMember.newBuilder()
            .setId("shard-2")
            .setState(MemberState.MEMBER_STATE_LEFT)
            .setVersion("0.9.0")
            .build());
    assertThat(run("shards", "--output", "tsv").outLines())
        .last()
        .isEqualTo("shard-2\t\t0\t\t0\tfalse\tLEFT\t0.9.0");
  }
}
