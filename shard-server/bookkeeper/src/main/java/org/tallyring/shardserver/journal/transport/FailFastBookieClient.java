package org.tallyring.shardserver.journal.transport;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Sets;
import io.netty.util.ReferenceCounted;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteCallback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.journal.placement.ZonePlacement;

/**
 * Times out writes to a slow bookie early, when {@link SlowBookieDetector} allows it. BookKeeper
 * then changes the ensemble as after its own timeout: it records the spare in ZooKeeper and resends
 * the unacknowledged entries. Thread-safe.
 *
 * <p>Without a spare, BookKeeper fails a ledger at the first failed write, even if the other
 * replicas form the ack quorum. So this class withholds such a failure while they do.
 *
 * <p>Checks and heartbeats run only while writes are in flight, and reviews only while a bookie is
 * suspect.
 */
public final class FailFastBookieClient extends ForwardingBookieClient {

  private static final Logger log = LoggerFactory.getLogger(FailFastBookieClient.class);

  /** The interval at which suspects are probed and their ledgers evacuated. */
  private static final long REVIEW_MILLIS = 1_000;

  /** How long a write without a spare waits for the ack quorum after one replica has failed. */
  private static final long ACK_QUORUM_SECONDS = 5;

  private static final long HEARTBEAT_MILLIS = 250;

  /** Bounds the cost of heartbeats in a large cluster. */
  private static final int BOOKIES_PER_HEARTBEAT = 5;

  /** BookKeeper's client can lose a response from ZooKeeper when its session expires. */
  private static final long ZOOKEEPER_PROBE_TIMEOUT_SECONDS = 10;

  private final ZonePlacement placement;
  private final RegistrationClient registration;
  private final ScheduledExecutorService timer;
  private final Consumer<Predicate<WriteHandle>> evacuate;
  private final SlowBookieDetector detector = new SlowBookieDetector(System::nanoTime);

  /** Whichever thread removes a write completes it, so BookKeeper gets exactly one result. */
  private final Set<Write> inFlight = ConcurrentHashMap.newKeySet();

  private final Set<BookieId> probesInFlight = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean zooKeeperProbeInFlight = new AtomicBoolean();
  private final AtomicBoolean checkScheduled = new AtomicBoolean();
  private final AtomicBoolean heartbeatScheduled = new AtomicBoolean();
  private final AtomicBoolean reviewScheduled = new AtomicBoolean();

  /** The suspects as last logged. Confined to the timer's thread. */
  private Set<BookieId> reported = Set.of();

  private FailFastBookieClient(
      BookieClient delegate,
      ReroutedBookKeeper client,
      ScheduledExecutorService timer,
      Consumer<Predicate<WriteHandle>> evacuate) {
    super(delegate);
    this.placement = (ZonePlacement) client.placement();
    this.registration = client.getMetadataClientDriver().getRegistrationClient();
    this.timer = timer;
    this.evacuate = evacuate;
    placement.avoid(detector::shouldAvoid);
  }

  /**
   * Decorates a client's transport.
   *
   * @param timer a single thread; shutting it down stops the checks
   * @param evacuate moves the open ledgers that match a predicate to other bookies. It is called
   *     periodically while a bookie is suspect and ZooKeeper responds, and must not block
   */
  public static FailFastBookieClient install(
      ReroutedBookKeeper client,
      ScheduledExecutorService timer,
      Consumer<Predicate<WriteHandle>> evacuate) {
    return client.reroute(delegate -> new FailFastBookieClient(delegate, client, timer, evacuate));
  }

  /** Whether enough bookies are writable, but too few of them respond. */
  public boolean isCutOff(int required) {
    return !detector.suspects().isEmpty() && detector.isCutOff(placement.writable(), required);
  }

  /** Whether enough bookies have just responded. Schedules probes for the next call. */
  public boolean reachesBookies(int required) {
    schedule(heartbeatScheduled, this::heartbeat, 0);
    return detector.hasReached(placement.writable(), required);
  }

  /** A write of one replica. */
  private final class Write {

    private final BookieId bookie;
    private final List<BookieId> ensemble;
    private final boolean recovery;
    private final int acks;
    private final WriteCallback append;
    private final Executor executor;
    private final IntConsumer callback;

    Write(
        BookieId bookie,
        WriteCallback append,
        boolean recovery,
        Executor executor,
        IntConsumer callback) {
      this.bookie = bookie;
      this.append = append;
      this.ensemble = ReroutedBookKeeper.ensembleOf(append);
      this.recovery = recovery;
      this.acks = ReroutedBookKeeper.ackQuorumOf(append);
      this.executor = executor;
      this.callback = callback;
    }

    void onResult(int code) {
      if (isUnreachable(code)) {
        detector.unreachable(bookie);
        scheduleReview();
      } else {
        detector.responded(bookie);
      }
      if (!wouldFailLedgerNeedlessly(code)) {
        complete(code);
      } else if (inFlight.remove(this)) {
        withhold(code);
      }
    }

    private boolean wouldFailLedgerNeedlessly(int code) {
      return code != BKException.Code.OK
          && code != BKException.Code.ClientClosedException
          && code != BKException.Code.LedgerFencedException
          && ensemble.size() > acks
          && !detector.hasSpareFor(bookie, ensemble, placement.writable());
    }

    boolean shouldSkip() {
      return ensemble.size() > acks
          && detector.shouldSkip(bookie, ensemble, acks, placement.writable());
    }

    /** Reports a failure only if the entry still waits, since even a late one fails the ledger. */
    void withhold(int code) {
      CompletableFuture.delayedExecutor(ACK_QUORUM_SECONDS, TimeUnit.SECONDS, executor)
          .execute(() -> {
            if (!ReroutedBookKeeper.hasEnded(append)) {
              callback.accept(code);
            }
          });
    }

    boolean shouldAbandon() {
      return recovery
          ? detector.shouldReplaceInRecovery(bookie, ensemble, placement.writable())
          : detector.shouldReplace(bookie, ensemble, placement.writable());
    }

    /** Queues behind the responses that have arrived, in case only the ledger's thread is slow. */
    void abandon() {
      executor.execute(() -> {
        if (detector.shouldAvoid(bookie)) {
          complete(BKException.Code.TimeoutException);
        }
      });
    }

    private void complete(int code) {
      if (inFlight.remove(this)) {
        callback.accept(code);
      }
    }
  }

  @Override
  public void addEntry(
      BookieId address,
      long ledgerId,
      byte[] masterKey,
      long entryId,
      ReferenceCounted toSend,
      WriteCallback callback,
      Object context,
      int options,
      boolean allowFastFail,
      EnumSet<WriteFlag> flags,
      Executor executor) {
    Write write =
        new Write(
            address,
            callback,
            (options & BookieProtocol.FLAG_RECOVERY_ADD) != 0,
            executor,
            code -> callback.writeComplete(code, ledgerId, entryId, address, context));
    if (write.shouldSkip()) {
      write.withhold(BKException.Code.BookieHandleNotAvailableException);
      return;
    }
    inFlight.add(write);
    scheduleCheck();
    delegate.addEntry(
        address,
        ledgerId,
        masterKey,
        entryId,
        toSend,
        (code, ledger, entry, from, same) -> write.onResult(code),
        context,
        options,
        allowFastFail,
        flags,
        executor);
  }

  /** A TLS handshake that times out is reported as a security error. */
  private static boolean isUnreachable(int code) {
    return code == BKException.Code.TimeoutException
        || code == BKException.Code.BookieHandleNotAvailableException
        || code == BKException.Code.SecurityException;
  }

  private void scheduleCheck() {
    schedule(checkScheduled, this::check, SlowBookieDetector.CHECK_MILLIS);
  }

  private void scheduleReview() {
    schedule(reviewScheduled, this::review, REVIEW_MILLIS);
  }

  private void schedule(AtomicBoolean scheduled, Runnable task, long delayMillis) {
    if (scheduled.compareAndSet(false, true)) {
      try {
        var _ =
            timer.schedule(
                () -> {
                  scheduled.set(false);
                  task.run();
                },
                delayMillis,
                TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException closed) {
        log.debug("The checks for slow bookies have stopped", closed);
      }
    }
  }

  /**
   * Probes bookies whether or not this shard writes to them. When a machine fails, the takeover of
   * its ranges then avoids its bookie from the start.
   */
  private void heartbeat() {
    List<BookieId> bookies = new ArrayList<>(placement.writable());
    bookies.removeIf(detector::isSuspect);
    Collections.shuffle(bookies);
    bookies.stream().limit(BOOKIES_PER_HEARTBEAT).forEach(this::probe);
  }

  private void check() {
    schedule(heartbeatScheduled, this::heartbeat, HEARTBEAT_MILLIS);
    Set<BookieId> awaited = inFlight.stream().map(write -> write.bookie).collect(toSet());
    if (awaited.isEmpty()) {
      return;
    }
    scheduleCheck();
    detector.check(awaited);
    if (awaited.stream().noneMatch(detector::shouldAvoid)) {
      return;
    }
    scheduleReview();
    report();
    inFlight.stream().filter(Write::shouldAbandon).forEach(Write::abandon);
    // The next check uses the responses.
    probeZooKeeper(() -> {});
    placement.writable().stream()
        .filter(bookie -> !detector.isSuspect(bookie))
        .forEach(this::probe);
  }

  private void review() {
    if (!detector.suspects().isEmpty()) {
      scheduleReview();
      probeZooKeeper(() -> evacuate.accept(this::shouldEvacuate));
      detector.retain(placement.writable());
      detector.suspects().forEach(this::probe);
    }
    report();
  }

  private boolean shouldEvacuate(WriteHandle ledger) {
    return detector.shouldEvacuate(
        ledger.getLedgerMetadata().getAllEnsembles().lastEntry().getValue(), placement.writable());
  }

  private void report() {
    Set<BookieId> suspects = detector.lastingSuspects();
    for (BookieId bookie : Sets.difference(suspects, reported)) {
      log.warn("Bookie {} is not responding; ledgers avoid it if a spare is available", bookie);
    }
    for (BookieId bookie : Sets.difference(reported, suspects)) {
      if (placement.writable().contains(bookie)) {
        log.info("Bookie {} is responding again", bookie);
      }
    }
    reported = suspects;
  }

  private void probe(BookieId bookie) {
    if (probesInFlight.add(bookie)) {
      detector.probing(bookie);
      delegate.getBookieInfo(
          bookie,
          /* requested= */ 0,
          (code, info, context) -> {
            probesInFlight.remove(bookie);
            if (isUnreachable(code)) {
              detector.unreachable(bookie);
              scheduleReview();
            } else {
              detector.probed(bookie);
            }
          },
          bookie);
    }
  }

  private void probeZooKeeper(Runnable onResponse) {
    if (zooKeeperProbeInFlight.compareAndSet(false, true)) {
      var _ =
          registration
              .getWritableBookies()
              .orTimeout(ZOOKEEPER_PROBE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .whenComplete((bookies, failure) -> zooKeeperProbeInFlight.set(false))
              .thenRun(detector::zooKeeperProbed)
              .thenRun(onResponse);
    }
  }
}
