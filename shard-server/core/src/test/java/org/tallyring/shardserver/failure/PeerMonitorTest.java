package org.tallyring.shardserver.failure;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.coordination.CoordinationFixture.member;
import static org.tallyring.shardserver.coordination.CoordinationFixture.members;
import static org.tallyring.shardserver.coordination.CoordinationFixture.until;

import com.google.common.io.Closer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.LinkFault;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.term.HandOffRequests;

/** Monitors voters 2 and 3 from voter 1, in virtual time. */
final class PeerMonitorTest {

  private static final Duration TIMEOUT = Duration.ofMillis(600);
  private static final long CHECK_NANOS = TIMEOUT.toNanos() / FailureDetector.CHECKS_PER_TIMEOUT;
  private static final int CHECKS_PER_MINUTE = 400;

  private final ManualEnvironment environment = new ManualEnvironment();
  private final LatePeers peers = new LatePeers();

  @Test
  void aVoterAvoidsASilentPeerButNotOneWhoseHeartbeatsAreLate() throws IOException {
    try (Closer closer = Closer.create()) {
      InMemoryCluster cluster = new InMemoryCluster();
      List<Coordination> shards = new ArrayList<>();
      for (int id = 1; id <= 3; id++) {
        Coordination shard = cluster.connect(8);
        closer.register(shard::close);
        shard.membership().join(member("shard-" + id, id).toBuilder().setVoterId(id).build());
        shards.add(shard);
      }
      Coordination self = shards.get(0);
      until(() -> members(self).size() == 3);
      PeerMonitor monitor =
          new PeerMonitor(
              "shard-1",
              self,
              peers,
              new InMemoryJournals(self.ranges()),
              () -> false,
              TIMEOUT,
              environment);
      closer.register(monitor::close);
      List<Map<Integer, Boolean>> reports = new ArrayList<>();
      monitor.listenToVoterLinks(reports::add);
      monitor.start(() -> {});

      for (int check = 0; check < CHECKS_PER_MINUTE; check++) {
        environment.check();
        if (check % 3 == 0) {
          peers.deliver();
        }
      }
      assertThat(monitor.announce(Member.newBuilder()).getLinkFaultsList())
          .extracting(LinkFault::getKind)
          .containsExactly(LinkFault.Kind.KIND_UNRELIABLE);
      assertThat(reports).containsExactly(Map.of(), Map.of(2, true, 3, true));

      for (int check = 0; check < CHECKS_PER_MINUTE; check++) {
        environment.check();
      }
      assertThat(reports).last().isEqualTo(Map.of(2, true, 3, false));
    }
  }

  /** Holds back every second heartbeat of voter 3, and responds to all others at once. */
  private static final class LatePeers implements Peers {
    private CompletableFuture<TellTimeResponse> held = new CompletableFuture<>();
    private int sent;

    void deliver() {
      held.complete(TellTimeResponse.getDefaultInstance());
    }

    @Override
    public CompletableFuture<TellTimeResponse> heartbeat(Member peer) {
      if (peer.getVoterId() == 3 && ++sent % 2 == 0) {
        held = new CompletableFuture<>();
        return held;
      }
      return completedFuture(TellTimeResponse.getDefaultInstance());
    }

    @Override
    public Set<String> checkCalls(Set<String> addresses) {
      return Set.of();
    }

    @Override
    public void probe(Member peer) {}

    @Override
    public HandOffRequests handOffs() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<List<RangeStatus>> listRanges(Member peer) {
      throw new UnsupportedOperationException();
    }
  }

  /** Runs the periodic tasks on the test's thread. */
  private static final class ManualEnvironment implements Environment {
    private final List<Runnable> periodic = new ArrayList<>();
    private final ShardClock clock =
        new ShardClock(InstantSource.fixed(Instant.EPOCH), this::nanos);
    private long nanos;

    void check() {
      nanos += CHECK_NANOS;
      periodic.forEach(Runnable::run);
    }

    @Override
    public ScheduledExecutorService newScheduler(String name) {
      return new ScheduledThreadPoolExecutor(1) {
        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(
            Runnable task, long first, long delay, TimeUnit unit) {
          periodic.add(task);
          return schedule(() -> {}, 0, unit);
        }
      };
    }

    @Override
    public ShardClock clock() {
      return clock;
    }

    @Override
    public long nanos() {
      return nanos;
    }

    @Override
    public RandomGenerator random() {
      throw new UnsupportedOperationException();
    }

    @Override
    public StateMemory memory() {
      throw new UnsupportedOperationException();
    }

    @Override
    public ScheduledExecutorService timer() {
      throw new UnsupportedOperationException();
    }

    @Override
    public ExecutorService newLoop(String name) {
      throw new UnsupportedOperationException();
    }

    @Override
    public ExecutorService newPool(String name, int threads) {
      throw new UnsupportedOperationException();
    }
  }
}
