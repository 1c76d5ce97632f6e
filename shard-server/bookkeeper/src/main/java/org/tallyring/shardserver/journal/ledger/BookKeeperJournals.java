package org.tallyring.shardserver.journal.ledger;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.BKException;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.proto.BookieClient;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.placement.ZonePlacement;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.shardserver.journal.transport.FailFastBookieClient;
import org.tallyring.shardserver.loop.LoggingScheduler;
import org.tallyring.shardserver.memory.ConcurrencyLimiter;

/**
 * The journals of all ranges on BookKeeper.
 *
 * <p>Connects to the bookies, opens journals and fails those whose appends stall. {@link
 * BookKeeperFollower} describes the takeover protocol. Non-blocking once connected.
 */
public final class BookKeeperJournals implements RangeJournals {

  private static final Logger log = LoggerFactory.getLogger(BookKeeperJournals.class);

  /**
   * The number of append timeouts after which a journal counts as stalled. One may elapse before a
   * bookie is replaced, and the replacement can fail too.
   */
  private static final int STALL_TIMEOUTS = 4;

  private final JournalSettings settings;
  private final RangeStore store;
  private final ShardClock clock;
  private final ReroutedBookKeeper client;
  private final Ledgers ledgers;
  private final AvailableBookies bookies;
  private final DiskMonitor disks;
  private final SharedLedgers sharedLedgers;
  private final LedgerHistory history;
  private final SharedLedgerReader sharedLedgerReader;
  private final ConcurrencyLimiter replays = new ConcurrencyLimiter(MAX_CONCURRENT_REPLAYS);
  private final Set<BookKeeperJournal> journals = ConcurrentHashMap.newKeySet();
  private final List<Runnable> bookieListeners = new CopyOnWriteArrayList<>();
  private final LongAdder appendedBytes = new LongAdder();

  private final ScheduledExecutorService watch = LoggingScheduler.daemon("journal-watch");

  /** Null in a standalone, which has only its own bookie. */
  private volatile @Nullable FailFastBookieClient failFast;

  // Confined to the watch thread.
  private long seenBookieChanges;
  private long spreadBookieChanges;

  private BookKeeperJournals(
      JournalSettings settings, RangeStore store, ShardClock clock, ReroutedBookKeeper client) {
    this.settings = settings;
    this.store = store;
    this.clock = clock;
    this.client = client;
    this.ledgers = new Ledgers(client, settings.cluster());
    this.bookies =
        new AvailableBookies(
            client.getMetadataClientDriver().getRegistrationClient(),
            settings.singleMachine(),
            this::bookiesChanged);
    this.disks = new DiskMonitor(client, bookies, this::closeLedgers);
    this.history =
        new LedgerHistory(settings, (ZonePlacement) client.placement(), disks::largestReserve);
    this.sharedLedgers = new SharedLedgers(ledgers, bookies, store, settings.rollBytes());
    this.sharedLedgerReader = new SharedLedgerReader(ledgers);
  }

  private BookKeeperJournals start() {
    bookies.start().join();
    disks.start();
    long interval = JournalSettings.APPEND_TIMEOUT.toMillis();
    watch.scheduleWithFixedDelay(this::checkForStalls, interval, interval, TimeUnit.MILLISECONDS);
    return this;
  }

  private void checkForStalls() {
    try {
      bookies.pollForRemoved();
      // A roll can fail, and a range can open during a change.
      replaceOutdatedLedgers();
      spreadOverNewZones();
      sharedLedgers.failIfStalled(STALL_TIMEOUTS);
      sharedLedgers.expire(clock.millis());

      journals.forEach(journal -> journal.loseIfStalled(STALL_TIMEOUTS));
    } catch (RuntimeException e) {
      // An uncaught exception would cancel the periodic task.
      log.error("The check for stalled journals failed", e);
    }
  }

  /**
   * Closes the segments that could span more zones, so that the controller can copy them. Runs once
   * per change, and later than {@link #bookiesChanged}, when the placement policy has seen it too.
   */
  private void spreadOverNewZones() {
    long changes = bookies.changes();
    if (changes == seenBookieChanges
        && changes != spreadBookieChanges
        && client.placement() instanceof ZonePlacement placement) {
      spreadBookieChanges = changes;
      journals.forEach(journal -> journal.rollIf(ensemble -> !placement.isSpread(ensemble)));
    }
    seenBookieChanges = changes;
  }

  /**
   * Closes the open ledgers while the reserve is still free. A recovery after a crash would write
   * their last entries again, and the shared ledger would hold its space for minutes.
   */
  private void closeLedgers() {
    journals.forEach(journal -> journal.rollIf(anyEnsemble -> true));
    sharedLedgers.retireCurrent();
  }

  private void replaceOutdatedLedgers() {
    journals.forEach(BookKeeperJournal::bookiesChanged);
    sharedLedgers.bookiesChanged();
  }

  private void bookiesChanged() {
    replaceOutdatedLedgers();
    if (bookies.quorum().isPresent()) {
      bookieListeners.forEach(Runnable::run);
    }
  }

  @Override
  public void onBookiesAvailable(Runnable listener) {
    bookieListeners.add(listener);
  }

  @Override
  public boolean isCutOffFromBookies() {
    FailFastBookieClient transport = failFast;
    return transport != null && transport.isCutOff(bookies.required());
  }

  @Override
  public boolean reachesBookies() {
    FailFastBookieClient transport = failFast;
    return transport == null || transport.reachesBookies(bookies.required());
  }

  @Override
  public Optional<DiskShortage> diskShortage() {
    return disks.shortage();
  }

  private void evacuate(Predicate<WriteHandle> affected) {
    sharedLedgers.evacuate(affected);
    journals.forEach(journal -> journal.evacuate(affected));
  }

  @Override
  public void allowFormat(int format) {
    history.allowFormat(format);
  }

  @Override
  public void setReplicas(int replicas) {
    bookies.setReplicas(replicas);
  }

  @Override
  public HistoryStore history() {
    return history;
  }

  /**
   * Connects to BookKeeper. Blocks until the list of bookies, possibly empty, is loaded.
   *
   * @param store the store of range records
   * @throws IllegalStateException if the bookies' metadata cannot be reached, for instance because
   *     no bookie has ever been started
   */
  public static BookKeeperJournals connect(JournalSettings settings, RangeStore store) {
    return connect(settings, store, ShardClock.system());
  }

  /**
   * As {@link #connect(JournalSettings, RangeStore)}, for a process that has the cluster's bookie.
   *
   * @param bookie must be closed after the journals
   */
  public static BookKeeperJournals connect(
      JournalSettings settings, RangeStore store, ShardClock clock, JournalBookie bookie) {
    return connect(settings, store, clock, bookie::inProcessClient);
  }

  static BookKeeperJournals connect(
      JournalSettings settings,
      RangeStore store,
      ShardClock clock,
      UnaryOperator<BookieClient> transport) {
    ReroutedBookKeeper client = BookKeeperClient.connect(settings, transport);
    return new BookKeeperJournals(settings, store, clock, client).start();
  }

  /** As {@link #connect(JournalSettings, RangeStore)}, with the clock used for retention. */
  public static BookKeeperJournals connect(
      JournalSettings settings, RangeStore store, ShardClock clock) {
    return connect(settings, store, clock, BookKeeperClient.connect(settings));
  }

  /** Takes ownership of a connected client. */
  static BookKeeperJournals connect(
      JournalSettings settings, RangeStore store, ShardClock clock, ReroutedBookKeeper client) {
    BookKeeperJournals journals = new BookKeeperJournals(settings, store, clock, client);
    journals.failFast = FailFastBookieClient.install(client, journals.watch, journals::evacuate);

    return journals.start();
  }

  @Override
  public CompletableFuture<RangeJournal> open(
      int rangeId, String owner, JournalReplay replay, Executor executor) {
    return follow(rangeId, owner, replay, executor).take();
  }

  @Override
  public JournalFollower follow(
      int rangeId, String owner, JournalReplay replay, Executor executor) {
    return new BookKeeperFollower(
        rangeId,
        owner,
        executor,
        new JournalRecovery(ledgers, rangeId, replay, executor, replays),
        store,
        ledgers,
        bookies,
        sharedLedgers,
        sharedLedgerReader,
        clock,
        (claim, first, replayedBytes) -> begin(rangeId, claim, first, replayedBytes));
  }

  /** Begins the journal of a range that a follower has taken. */
  private RangeJournal begin(
      int rangeId, BookKeeperFollower.Claim claim, Segment first, long replayedBytes) {
    BookKeeperJournal journal =
        new BookKeeperJournal(
            settings,
            ledgers,
            bookies,
            claim.segments(),
            claim.garbage(),
            claim.record(),
            rangeId,
            first,
            replayedBytes,
            sharedLedgers,
            history,
            clock,
            appendedBytes,
            journals::remove);
    journals.add(journal);
    claim.garbage().collect();
    return journal;
  }

  @Override
  public CompletableFuture<StoredJournal> stored(int rangeId) {
    return store
        .read(rangeId)
        .thenApply(stored -> new StoredLedgers(ledgers, rangeId, stored.value()));
  }

  @Override
  public RegisteredBookies bookies() {
    return new BookKeeperBookies(settings, client, bookies);
  }

  /** Connects in the background, so that a takeover waits for no ZooKeeper session or handshake. */
  public void openConnections() {
    watch.execute(() -> BookKeeperClient.openConnections(client));
    history.connectInBackground();
  }

  /** Where named snapshots are stored, on the same bookies. */
  public SnapshotArchive archive() {
    return new BookKeeperArchive(ledgers, bookies, disks);
  }

  /** Registers the metrics of appends, bookies and history files. */
  public void register(MeterRegistry registry) {
    history.register(registry);
    bookies.register(registry);
    FunctionCounter.builder("tallyring.journal.appended.bytes", appendedBytes, LongAdder::sum)
        .description("Bytes appended to journals, before replication")
        .register(registry);
  }

  /** Disconnects. Journals that are still open are lost. */
  @Override
  public void close() {
    watch.shutdownNow();
    disks.close();
    history.close();
    sharedLedgers.close();
    bookies.close();
    try {
      client.close();
    } catch (BKException e) {
      log.info("The BookKeeper client did not close cleanly: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
