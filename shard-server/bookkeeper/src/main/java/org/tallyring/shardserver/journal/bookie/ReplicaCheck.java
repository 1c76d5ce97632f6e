package org.tallyring.shardserver.journal.bookie;

import com.google.common.util.concurrent.Uninterruptibles;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.journal.bookie.ReplicaRepair.Gap;

/**
 * Compares a bookie's replicas with its peers', takes its ledgers out of {@link Limbo}, and reports
 * what it finds. It runs on its own thread, which is never interrupted: that would close the
 * storage's file channels.
 *
 * <p>An acknowledged entry is on at least two bookies. So once this one has copied a ledger's tail
 * from all its peers, it holds every such entry again, whatever happened to its own disk.
 *
 * <p>A cluster must also restart while fewer bookies than an ack quorum are missing. After a grace
 * period, a bookie without any sign of damage therefore trusts its own disk; see {@link
 * AssumedEnds}.
 */
final class ReplicaCheck implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ReplicaCheck.class);

  /** With the size of a scrub's slice, this limits reads to 32 MiB/s. */
  private static final long BUSY_PAUSE_MILLIS = 250;

  private static final long IDLE_PAUSE_MILLIS = 2_000;
  private static final long SCRUB_INTERVAL_NANOS = TimeUnit.DAYS.toNanos(1);
  private static final Duration WAIT = Duration.ofSeconds(3);

  private final String id;
  private final long graceNanos;
  private final Limbo limbo;
  private final ListedLedgers listed;
  private final LocalReplicas local;
  private final PeerReplicas peers;
  private final ReplicaFindings findings;
  private final ReplicaRepair repair;
  private final ReplicaScrub scrub;
  private final AssumedEnds assumedEnds;
  private final Thread thread = new Thread(this::run, "replica-check");
  private final CountDownLatch firstAttempt = new CountDownLatch(1);
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The ledgers in limbo. */
  private final NavigableSet<Long> unverified = new TreeSet<>();

  private final AtomicLong damageCount = new AtomicLong();
  private volatile String problem = "";
  private volatile boolean repairing;

  /** The evidence that the disk has lost data; empty if there is none, or all is repaired. */
  private String damage = "";

  /** Why a recovery or a repair cannot proceed. */
  private Optional<String> obstacle = Optional.empty();

  private int lostLedgers;
  private long startedAt;
  private long scrubbedAt;

  ReplicaCheck(
      BookieSettings settings,
      Bookie bookie,
      LedgerManager ledgers,
      PeerReplicas peers,
      ZooKeeper zooKeeper) {
    this.peers = peers;
    id = settings.id();
    graceNanos = 2 * settings.zooKeeperSessionTimeout().toNanos();
    BookieId self = BookieId.parse(id);
    listed = new ListedLedgers(ledgers, self);
    local = new LocalReplicas(bookie);
    findings = new ReplicaFindings(zooKeeper, settings.zooKeeper(), self);
    repair = new ReplicaRepair(self, listed, local, peers, this::onDamage);
    scrub = new ReplicaScrub(listed, repair);
    assumedEnds = new AssumedEnds(findings, listed, local);
    GuardedLedgerStorage storage = (GuardedLedgerStorage) bookie.getLedgerStorage();
    limbo = storage.limbo();
    storage.onDamagedRead(scrub::add);
  }

  /**
   * Puts the open ledgers in limbo. Must succeed before the bookie serves.
   *
   * @param rolledBack whether the generation shows that the directory is an old copy
   */
  void prepare(boolean rolledBack) throws Exception {
    listed.forEach(ledger -> {
      limbo.add(ledger);
      scrub.add(ledger.getLedgerId(), 0);
      if (!ledger.isClosed()) {
        unverified.add(ledger.getLedgerId());
      }
    });
    // Afterwards, so that it covers a ledger that was deleted meanwhile.
    limbo.fenceAllBut(listed.allIds());
    // A request to the previous process was about what that process reported.
    findings.remove(ReplicaFindings.ACCEPTED);
    findings.remove(ReplicaFindings.PROBLEM);
    damage = findings.read(ReplicaFindings.DAMAGE).join();
    if (rolledBack) {
      onDamage("its directory is an old copy");
    }
    report(describe());
  }

  /** Waits briefly for the first comparison, so that a rolling restart stops no peer before it. */
  void start() {
    startedAt = System.nanoTime();
    scrubbedAt = startedAt;
    thread.setDaemon(true);
    thread.start();
    var _ = Uninterruptibles.awaitUninterruptibly(firstAttempt, WAIT);
  }

  /** What is wrong with the replicas, and what to do. */
  Optional<String> problem() {
    return Optional.of(problem).filter(text -> !text.isEmpty());
  }

  /** Whether the disk lacks entries that other bookies can supply. */
  boolean isRepairing() {
    return repairing;
  }

  void register(MeterRegistry registry) {
    Gauge.builder("tallyring.bookie.replica.problem", () -> problem.isEmpty() ? 0 : 1)
        .description("1 while the bookie repairs its replicas, waits for a peer or reports a loss")
        .register(registry);
    FunctionCounter.builder("tallyring.bookie.disk.faults", damageCount, AtomicLong::get)
        .description("Times that the bookie found its disk stale or damaged")
        .register(registry);
  }

  private void run() {
    long pause = 0;
    String lastFailure = "";
    while (!Uninterruptibles.awaitUninterruptibly(closed, Duration.ofMillis(pause))) {
      pause = IDLE_PAUSE_MILLIS;
      try {
        if (runRound()) {
          pause = BUSY_PAUSE_MILLIS;
        }
        lastFailure = "";
      } catch (Exception | Error e) {
        // Health reports an unreachable ZooKeeper already.
        if (closed.getCount() > 0
            && !(e instanceof KeeperException)
            && !lastFailure.equals(e.toString())) {
          lastFailure = e.toString();
          log.warn("Bookie {} cannot check its replicas; retrying: {}", id, lastFailure);
        }
      }
    }
    try {
      peers.close();
    } catch (Exception e) {
      log.debug("The client of the replica check did not close cleanly", e);
    }
  }

  /** Returns whether work remains. */
  private boolean runRound() throws Exception {
    List<String> names = findings.names();
    boolean accepted = names.contains(ReplicaFindings.ACCEPTED);
    if (accepted) {
      findings.remove(ReplicaFindings.ACCEPTED);
      log.warn("Bookie {}: the operator has accepted the loss of data: {}", id, problem);
    }
    // The operator has accepted only what was reported.
    boolean discarding = accepted && obstacle.isPresent();
    if (discarding) {
      scrub.acceptLoss();
    }
    lostLedgers = assumedEnds.verify(names, accepted);
    peers.retryUnreachable();
    // Read first, or a ledger that waited only for the grace period would be reported.
    boolean overdue = isPastGrace();
    Optional<String> waiting = verifyTails(discarding);
    firstAttempt.countDown();
    if (scrub.isDone() && System.nanoTime() - scrubbedAt > SCRUB_INTERVAL_NANOS) {
      listed.forEach(ledger -> scrub.add(ledger.getLedgerId(), 0));
      scrubbedAt = System.nanoTime();
    }
    scrub.runSlice();
    boolean done = unverified.isEmpty() && scrub.isDone();
    if (done && !damage.isEmpty()) {
      findings.remove(ReplicaFindings.DAMAGE);
      damage = "";
      log.info(
          "Bookie {} has finished its repair; it has copied {} entries since its start",
          id,
          repair.repaired());
    }
    obstacle = overdue ? waiting.or(scrub::problem) : Optional.empty();
    report(describe());
    if (done) {
      peers.close();
    }
    return !done;
  }

  private boolean isPastGrace() {
    return System.nanoTime() - startedAt > graceNanos;
  }

  /** Returns why a recovery must wait, if one does. */
  private Optional<String> verifyTails(boolean accepted) throws IOException {
    Optional<String> waiting = Optional.empty();
    for (long ledgerId : List.copyOf(unverified)) {
      Optional<LedgerMetadata> ledger = listed.read(ledgerId).filter(each -> !each.isClosed());
      Optional<String> reason = Optional.empty();
      try {
        if (ledger.isEmpty()) {
          resolve(ledgerId, 0, false);
        } else {
          reason = verifyTail(ledger.get(), accepted);
        }
      } catch (Exception e) {
        reason = Optional.of(ReplicaRepair.reason(e));
      }
      if (waiting.isEmpty()) {
        waiting =
            reason.map(text -> "the end of ledger %d is unknown: %s".formatted(ledgerId, text));
      }
    }
    return waiting;
  }

  private Optional<String> verifyTail(LedgerMetadata ledger, boolean accepted) throws Exception {
    long ledgerId = ledger.getLedgerId();
    // Read first: only the end of a fenced replica is final.
    boolean inRecovery = local.isFenced(ledgerId);
    Gap end = repair.copyTail(ledger);
    boolean suspect = end.damaged() || !damage.isEmpty();
    boolean verified = end.undecided().isEmpty() && (ledger.getEnsembleSize() > 1 || !suspect);
    if (!verified && !AcceptedLoss.isMarked(ledger)) {
      if (!inRecovery && !suspect) {
        return Optional.empty();
      }
      // A ledger has an entry before a range refers to it, so an empty replica is suspect too.
      if (!suspect
          && end.entry() > 0
          && end.undecided().size() < ledger.getAckQuorumSize()
          && isPastGrace()) {
        for (BookieId absent : end.undecided()) {
          assumedEnds.record(ledgerId, end.entry(), absent);
        }
      } else if (accepted) {
        listed.acceptLoss(ledgerId);
      } else {
        return Optional.of(end.reason());
      }
    }
    resolve(ledgerId, end.entry(), end.damaged());
    return Optional.empty();
  }

  private void resolve(long ledgerId, long end, boolean damaged) {
    limbo.resolve(ledgerId, end, damaged);
    unverified.remove(ledgerId);
    scrub.add(ledgerId, 0);
  }

  private void onDamage(String evidence) throws Exception {
    if (damage.isEmpty()) {
      findings.put(ReplicaFindings.DAMAGE, evidence);
      damage = evidence;
      damageCount.incrementAndGet();
      report(describe());
    }
  }

  private String describe() {
    String command = "`tally bookie accept-loss " + id + "`";
    List<String> sentences = new ArrayList<>();
    if (lostLedgers > 0) {
      sentences.add(
          "acknowledged writes are lost: a stale disk was used for recovery while bookie %s was down. Send them again or restore a backup, then run %s"
              .formatted(id, command));
    }
    if (!damage.isEmpty()) {
      sentences.add(
          "the disk of bookie %s is stale or damaged (%s)%s"
              .formatted(
                  id,
                  damage,
                  obstacle.isEmpty() ? ", and is being repaired from the other bookies" : ""));
    }
    obstacle.ifPresent(sentences::add);
    return String.join("; ", sentences);
  }

  private void report(String current) throws Exception {
    if (!current.equals(problem) && closed.getCount() > 0) {
      findings.put(ReplicaFindings.PROBLEM, current);
      problem = current;
      repairing = !damage.isEmpty() && obstacle.isEmpty();
      if (!current.isEmpty()) {
        log.warn("Replica check: {}", current);
      }
    }
  }

  @Override
  public void close() {
    closed.countDown();
    Uninterruptibles.joinUninterruptibly(thread, WAIT);
  }
}
