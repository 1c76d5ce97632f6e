package org.tallyring.systemtests;

import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.systemtests.chaos.GrayFault;
import org.tallyring.systemtests.chaos.GrayRun;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Every gray fault, at the node of ZooKeeper's leader and at that of a follower. */
@Tag(Tier.SOAK)
final class LongGrayFailuresIT {

  private static final Duration FAULT = Duration.ofSeconds(Integer.getInteger("gray.seconds", 20));
  private static final Duration MAX_GAP = Duration.ofSeconds(8);

  /** A voter has longer timeouts for this long after its start. */
  private static final Duration NEW_VOTER = Duration.ofMinutes(1);

  /** The same after an election, and for a shard after its return. */
  private static final Duration NEW_LEADER = Duration.ofSeconds(10);

  @RegisterExtension static final Processes processes = new Processes();

  @AutoClose private static GrayRun run;

  @BeforeAll
  static void start() throws IOException {
    run = new GrayRun(processes, Seed.get(), MAX_GAP);
    run.awaitCalm(NEW_VOTER.minus(NEW_LEADER));
  }

  static Stream<GrayFault> faults() {
    String names = System.getProperty("gray.faults", "");
    return names.isEmpty()
        ? Stream.of(GrayFault.values())
        : Stream.of(names.split(",")).map(GrayFault::valueOf);
  }

  @ParameterizedTest
  @MethodSource("faults")
  void requestsSucceedDuringAFaultOfTheLeader(GrayFault fault) throws IOException {
    run.awaitCalm(NEW_LEADER);
    run.survive(fault, /* atLeader= */ true, FAULT);
  }

  @ParameterizedTest
  @MethodSource("faults")
  void requestsSucceedDuringAFaultOfAFollower(GrayFault fault) throws IOException {
    run.awaitCalm(NEW_LEADER);
    run.survive(fault, /* atLeader= */ false, FAULT);
  }
}
