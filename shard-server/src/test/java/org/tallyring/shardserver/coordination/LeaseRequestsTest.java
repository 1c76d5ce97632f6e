package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.coordination.CoordinationFixture.until;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.coordination.curator.CuratorCoordination;
import org.tallyring.shardserver.ownership.intake.ReadLease;
import org.tallyring.shardserver.ownership.intake.ReadLeases;
import org.tallyring.testkit.Tier;

/** Counts what read leases cost an ensemble of three servers. The leases run in virtual time. */
@Tag(Tier.EXTENDED)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("try")
final class LeaseRequestsTest {

  private static final int SESSION_MILLIS = 60_000;
  private static final int RANGES = 64;
  private static final int PERIODS = 8;
  private static final Duration RENEWAL_PERIOD = Duration.ofMillis(250);

  @SuppressWarnings("NullAway.Init")
  private static LocalEnsemble ensemble;

  private final AtomicLong nanos = new AtomicLong();

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    ensemble = new LocalEnsemble(directory, SESSION_MILLIS);
    try (Coordination owner = connect(ensemble.leader())) {
      for (int rangeId = 0; rangeId < RANGES; rangeId++) {
        RangeRecord record = RangeRecord.newBuilder().setEpoch(1).build();
        get(owner.ranges().compareAndSet(rangeId, Versioned.ABSENT, record));
      }
    }
  }

  @AfterAll
  static void stop() throws Exception {
    ensemble.close();
  }

  private static Coordination connect(String servers) {
    return CuratorCoordination.connect(
        new CoordinationSettings(servers, "leases", SESSION_MILLIS, RANGES));
  }

  /** Proofs are transactions until the session has learned that its server is a follower. */
  private static void awaitProofWithoutWrite(Coordination shard) {
    until(() -> {
      long before = ensemble.transactions();
      get(shard.currentEpochs());
      return ensemble.transactions() == before;
    });
  }

  @ParameterizedTest
  @CsvSource({"true, 1, 1", "true, 64, 1", "true, 64, 100", "false, 1, 1", "false, 64, 100"})
  void aShardSendsOneProofPerPeriod(boolean listsAllServers, int ranges, int readsPerPeriod) {
    try (Coordination shard =
        connect(listsAllServers ? ensemble.connectString() : ensemble.leader())) {
      if (listsAllServers) {
        awaitProofWithoutWrite(shard);
      }
      List<CompletableFuture<?>> proofs = new ArrayList<>();
      ReadLeases leases =
          new ReadLeases(
              nanos::get,
              InstantSource.fixed(Instant.EPOCH),
              (task, delay) -> {},
              () -> {
                var proof = shard.currentEpochs();
                proofs.add(proof);
                return proof;
              },
              rangeId -> 0);
      List<ReadLease> owned = new ArrayList<>();
      for (int rangeId = 0; rangeId < ranges; rangeId++) {
        owned.add(new ReadLease(leases, rangeId, 1, CompletableFuture::new));
      }
      readForAPeriod(owned, 1);
      long reads = LocalEnsemble.reads();
      long transactions = ensemble.transactions();

      for (int period = 0; period < PERIODS; period++) {
        readForAPeriod(owned, readsPerPeriod);
        proofs.forEach(CoordinationFixture::get);
      }

      assertThat(LocalEnsemble.reads() - reads).isEqualTo(PERIODS);
      assertThat(ensemble.transactions() - transactions).isEqualTo(listsAllServers ? 0 : PERIODS);
    }
  }

  /** The ranges take turns, so that their leases become due at different times. */
  private void readForAPeriod(List<ReadLease> owned, int readsPerRange) {
    int reads = owned.size() * readsPerRange;
    long start = nanos.get();
    for (int read = 0; read < reads; read++) {
      assertThat(get(owned.get(read % owned.size()).confirm())).isTrue();
      nanos.set(start + RENEWAL_PERIOD.toNanos() * (read + 1) / reads);
    }
  }

  @Test
  void aProofThroughAFollowerReflectsEveryEarlierClaim() {
    try (Coordination shard = connect(ensemble.connectString());
        Coordination rival = connect(ensemble.leader())) {
      awaitProofWithoutWrite(shard);
      Versioned<RangeRecord> stored = get(rival.ranges().read(0));
      // It ends at the epoch that the other tests expect.
      for (long epoch = 100; epoch >= 1; epoch--) {
        RangeRecord claimed = RangeRecord.newBuilder().setEpoch(epoch).build();
        stored = get(rival.ranges().compareAndSet(0, stored.version(), claimed));

        assertThat(get(get(shard.currentEpochs()).of(0))).isEqualTo(epoch);
      }
    }
  }

  /** It runs last, because the ensemble holds an election afterwards. */
  @Test
  @Order(Integer.MAX_VALUE)
  void noProofSucceedsWithoutAQuorumAlthoughTheLeaderRespondsToSync() throws Exception {
    String leader = ensemble.leader();
    try (Coordination atFollower = connect(ensemble.connectString());
        Coordination atLeader = connect(String.join(",", leader, leader, leader));
        ZooKeeper plain = new ZooKeeper(leader, SESSION_MILLIS, event -> {})) {
      awaitProofWithoutWrite(atFollower);
      for (int i = 0; i < 20; i++) {
        get(atLeader.currentEpochs());
      }
      plain.exists("/", false);

      ensemble.cutOffFollowers();
      List<CompletableFuture<?>> proofs =
          List.of(atFollower.currentEpochs(), atLeader.currentEpochs());
      try {
        for (int i = 0; i < 200; i++) {
          CompletableFuture<Integer> synced = new CompletableFuture<>();
          plain.sync("/", (code, path, context) -> synced.complete(code), null);
          assertThat(get(synced)).isZero();
        }
        assertThat(proofs).noneMatch(CompletableFuture::isDone);
      } finally {
        ensemble.healAll();
      }
    }
  }
}
