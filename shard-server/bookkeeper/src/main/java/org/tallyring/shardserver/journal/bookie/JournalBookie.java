package org.tallyring.shardserver.journal.bookie;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.BookieImpl;
import org.apache.bookkeeper.bookie.CompactableLedgerStorage;
import org.apache.bookkeeper.client.BKException.ZKException;
import org.apache.bookkeeper.common.component.LifecycleComponentStack;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.meta.LayoutManager;
import org.apache.bookkeeper.meta.LedgerManagerFactory;
import org.apache.bookkeeper.meta.MetadataBookieDriver;
import org.apache.bookkeeper.meta.exceptions.MetadataException;
import org.apache.bookkeeper.meta.zk.ZKMetadataDriverBase;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.zookeeper.KeeperException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.transport.file.DurableFiles;

/**
 * Runs a BookKeeper bookie, which stores journal replicas, in this process with a small-footprint
 * configuration. Thread-safe.
 */
public final class JournalBookie implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(JournalBookie.class);

  private static final String LOCK_FILE = "bookie.lock";
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration METADATA_POLL = Duration.ofMillis(20);

  private final BookieSettings settings;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private volatile boolean stopping;

  /** Null until started. */
  private volatile @Nullable Bookie bookie;

  /** Null until started. */
  private volatile @Nullable MetadataGuard guard;

  /** Null until started, and in a standalone, which has no other replicas. */
  private volatile @Nullable ReplicaCheck replicas;

  /** Null until started. */
  private volatile @Nullable DiskProbe probe;

  /** Null until started. */
  private volatile @Nullable DiskGuard disk;

  private JournalBookie(BookieSettings settings) {
    this.settings = settings;
  }

  /**
   * Starts a bookie, and blocks until it is registered and accepts entries. The cluster's first
   * bookie also initializes the shared metadata.
   *
   * @throws IllegalStateException if it cannot start, for instance because another process uses the
   *     directory, the directory belongs to a bookie with another id, or ZooKeeper's metadata is
   *     older than the directory
   */
  public static JournalBookie start(BookieSettings settings) {
    JournalBookie bookie = new JournalBookie(settings);
    try {
      bookie.run();
      return bookie;
    } catch (Exception e) {
      bookie.close();
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw new IllegalStateException(
          "Bookie %s in %s did not start: %s"
              .formatted(settings.id(), settings.directory(), e.getMessage()),
          e);
    }
  }

  public String id() {
    return settings.id();
  }

  /** Wraps a client so that small writes to this bookie bypass the transport. */
  public BookieClient inProcessClient(BookieClient delegate) {
    return new InProcessBookieClient(BookieId.parse(id()), requireNonNull(bookie), delegate);
  }

  /**
   * Completes when the bookie has stopped: normally after {@link #close}, exceptionally after a
   * failure such as a disk error or stale ZooKeeper metadata. The exception's message says what to
   * do.
   */
  public CompletableFuture<Void> stopped() {
    return stopped.copy();
  }

  /** Whether it is copying entries that its disk has lost. No other bookie may stop meanwhile. */
  public boolean isRepairing() {
    return Optional.ofNullable(replicas).filter(ReplicaCheck::isRepairing).isPresent();
  }

  /** Returns its current state. Does not block. */
  public BookieStatus status() {
    Bookie running = bookie;
    if (running == null || stopped.isDone() || running.getStateManager().isShuttingDown()) {
      return BookieStatus.stopped();
    }
    BookieStatus status = requireNonNull(disk).status(requireNonNull(guard).isConnected());
    BookieStatus withDisk = slowDisk().map(status::with).orElse(status);
    return Optional.ofNullable(replicas)
        .flatMap(ReplicaCheck::problem)
        .map(withDisk::with)
        .orElse(withDisk);
  }

  /** Describes a disk that is slow or hangs. Does not block. */
  public Optional<String> slowDisk() {
    return Optional.ofNullable(probe).flatMap(DiskProbe::problem);
  }

  /** Registers the metrics of the disk and of the replica check. */
  public void register(MeterRegistry registry) {
    Gauge.builder("tallyring.bookie.fsync", requireNonNull(probe)::latencySeconds)
        .baseUnit("seconds")
        .description("Duration of the last probing fsync, or the age of one that has not returned")
        .register(registry);
    Optional.ofNullable(replicas).ifPresent(check -> check.register(registry));
  }

  private void run() throws Exception {
    boolean used = Files.exists(settings.directory().resolve("ledgers/current/VERSION"));
    DurableFiles.createDirectories(settings.directory());
    FileChannel lockFile = lock(settings.directory().resolve(LOCK_FILE));
    ServerConfiguration conf = BookieConfigurationKeys.of(settings);
    MetadataBookieDriver metadata = closeOnStop(connect(conf));
    BookieRegistration registration =
        closeOnStop(
            new BookieRegistration(
                conf, ((ZKMetadataDriverBase) metadata).getZk(), settings.host()));
    DiskMeter meter = new DiskMeter(settings, registration);
    DiskSpace space = meter.refresh();
    log.atLevel(space.isLow() ? Level.WARN : Level.INFO)
        .log("The disk of bookie {}: {}", id(), space.describe(space.isFull(false)));
    setUpMetadata(metadata.getLayoutManager(), registration);
    BookieDirectory directory = BookieDirectory.check(conf, registration);
    MetadataGuard checks = closeOnStop(new MetadataGuard(settings));
    guard = checks;
    retryWhileDisconnected(checks::checkGeneration);
    if (!isProvenDead(directory)) {
      awaitEndOfRegistration(registration);
    } else if (used && settings.replaceStaleRegistration()) {
      removeStaleRegistration(registration);
    }
    directory.writeCookies();
    LedgerManagerFactory ledgers = closeOnStop(new GuardedLedgerManagerFactory(checks));
    ledgers.initialize(
        conf, metadata.getLayoutManager(), metadata.getLedgerManagerFactory().getCurrentVersion());
    EmbeddedServer server =
        EmbeddedServer.builder(new BookieConfiguration(conf))
            .metadataDriver(metadata)
            .registrationManager(registration)
            .ledgerManagerFactory(ledgers)
            .build();
    LifecycleComponentStack components = server.getLifecycleComponentStack();
    closeOnStop(components::close);
    BookieImpl built = (BookieImpl) server.getBookieService().getServer().getBookie();
    retryWhileDisconnected(() -> checkLedgerIds(checks, built));
    ReplicaCheck check = null;
    if (settings.listen().isPresent()) {
      ReplicaCheck prepared =
          new ReplicaCheck(
              settings,
              built,
              closeOnStop(metadata.getLedgerManagerFactory().newLedgerManager()),
              new PeerReplicas(conf, registration),
              ((ZKMetadataDriverBase) metadata).getZk());
      retryWhileDisconnected(() -> prepared.prepare(used && checks.isDiskRolledBack()));
      check = prepared;
    } else {
      retryWhileDisconnected(() -> warnIfRolledBack(checks));
    }
    components.setExceptionHandler((thread, failure) -> onFailure(storageFailure(failure)));
    components.start();
    if (!server.getBookieService().getServer().isRunning()) {
      throw new IllegalStateException(
          "its storage failed; see the preceding log lines. If its files are damaged, replace the disk"
              + " (docs/guides/bookies.md)");
    }
    // After a crash, the newest ledgers are known only now that the journal has been replayed.
    retryWhileDisconnected(() -> checkLedgerIds(checks, built));
    retryWhileDisconnected(checks::checkCookie);
    Optional<PeerReplicas> peers =
        settings.listen().map(any -> new PeerReplicas(conf, registration));
    disk = closeOnStop(DiskGuard.start(meter, built, peers));
    bookie = built;
    probe = closeOnStop(DiskProbe.start(lockFile));
    closeOnStop(GenerationUpdater.start(checks, built.getJournals().get(0), this::onFailure));
    if (check != null) {
      replicas = closeOnStop(check);
      check.start();
    }
    if (settings.autoRecovery()) {
      closeOnStop(ReplicaRecovery.start(conf));
    }
  }

  /**
   * Connects to ZooKeeper. Each attempt lasts up to the session timeout. It retries because an
   * ensemble whose servers start together needs time to form a quorum.
   */
  private static MetadataBookieDriver connect(ServerConfiguration conf) throws MetadataException {
    long deadline = System.nanoTime() + CONNECT_TIMEOUT.toNanos();
    while (true) {
      try {
        return new BookieMetadataDriver(conf);
      } catch (MetadataException e) {
        if (!isConnectionLoss(e) || System.nanoTime() - deadline >= 0) {
          throw e;
        }
        log.info("ZooKeeper is not responding yet; retrying");
      }
    }
  }

  private void warnIfRolledBack(MetadataGuard checks) throws Exception {
    if (checks.isDiskRolledBack()) {
      log.warn(
          "{} is older than ZooKeeper's data, and lacks the increments recorded since it was copied",
          settings.directory());
    }
  }

  private static void checkLedgerIds(MetadataGuard guard, Bookie bookie) throws Exception {
    long highest = -1;
    for (long id :
        ((CompactableLedgerStorage) bookie.getLedgerStorage())
            .getActiveLedgersInRange(0, Long.MAX_VALUE)) {
      highest = Math.max(highest, id);
    }
    guard.checkLedgerId(highest);
  }

  private interface MetadataCheck {
    void run() throws Exception;
  }

  private static void retryWhileDisconnected(MetadataCheck check) throws Exception {
    long deadline = System.nanoTime() + CONNECT_TIMEOUT.toNanos();
    while (true) {
      try {
        check.run();
        return;
      } catch (Exception e) {
        if (!isConnectionLoss(e) || System.nanoTime() - deadline >= 0) {
          throw e;
        }
      }
    }
  }

  private static boolean isConnectionLoss(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof KeeperException.ConnectionLossException
          || cause instanceof KeeperException.SessionExpiredException
          || cause instanceof TimeoutException
          || cause instanceof ZKException) {
        return true;
      }
    }
    return false;
  }

  /**
   * Initializes the shared metadata if this is the cluster's first bookie. The bookies of a new
   * cluster start concurrently, and BookKeeper initializes in two steps: one bookie wins the first
   * and writes the layout in the second, while the others wait. If the winner dies in between, this
   * bookie's own startup writes the layout.
   */
  private static void setUpMetadata(LayoutManager layouts, RegistrationManager registration)
      throws Exception {
    long deadline = System.nanoTime() + METADATA_TIMEOUT.toNanos();
    boolean tried = false;
    while (layouts.readLedgerLayout() == null && System.nanoTime() - deadline < 0) {
      if (!tried) {
        tried = true;
        try {
          registration.initNewCluster();
        } catch (KeeperException.NodeExistsException raced) {
          log.info("Waiting for another bookie to initialize the cluster metadata");
        }
      } else {
        LockSupport.parkNanos(METADATA_POLL.toNanos());
      }
    }
  }

  private <T extends AutoCloseable> T closeOnStop(T resource) {
    resources.push(resource);
    return resource;
  }

  private FileChannel lock(Path file) throws IOException {
    FileChannel channel =
        closeOnStop(FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE));
    try {
      if (channel.tryLock() == null) {
        throw new IllegalStateException("another process is using the directory");
      }
    } catch (OverlappingFileLockException e) {
      throw new IllegalStateException("another bookie in this process is using the directory", e);
    }
    return channel;
  }

  /**
   * Whether the directory lock proves that no other process runs this bookie. A directory that has
   * moved may be a copy of one still in use, so its lock proves nothing unless the bookie is
   * in-process only.
   */
  private boolean isProvenDead(BookieDirectory directory) throws IOException {
    return settings.listen().isEmpty() || directory.isInPlace();
  }

  private void awaitEndOfRegistration(RegistrationManager registration) throws BookieException {
    BookieId id = BookieId.parse(settings.id());
    // ZooKeeper can take up to twice the timeout to expire a session.
    long deadline = System.nanoTime() + 2 * settings.zooKeeperSessionTimeout().toNanos();
    while (registration.isBookieRegistered(id)) {
      if (System.nanoTime() - deadline >= 0) {
        throw new IllegalStateException(
            "it is already running on another directory, and this directory"
                + " appears to be a copy. Stop the other process first");
      }
      LockSupport.parkNanos(METADATA_POLL.toNanos());
    }
  }

  /**
   * After a crash, the old registration remains until its session expires. This process has locked
   * the previously used directory, so the registration's owner is dead.
   */
  private void removeStaleRegistration(RegistrationManager registration) throws BookieException {
    BookieId id = BookieId.parse(settings.id());
    if (registration.isBookieRegistered(id)) {
      unregister(registration, id);
    }
  }

  /** Removes a registration, tolerating that its session may expire concurrently. */
  static void unregister(RegistrationManager registration, BookieId id) throws BookieException {
    try {
      registration.unregisterBookie(id, false);
    } catch (BookieException.MetadataStoreException notWritable) {
      log.debug("Bookie {} was registered read-only", id, notWritable);
      try {
        registration.unregisterBookie(id, true);
      } catch (BookieException.MetadataStoreException failure) {
        if (registration.isBookieRegistered(id)) {
          throw failure;
        }
      }
    }
  }

  private IllegalStateException storageFailure(Throwable cause) {
    return new IllegalStateException(
        "Bookie %s has stopped after a failure (%s). Check the log and the free space of %s, then"
                .formatted(settings.id(), cause.getMessage(), settings.directory())
            + " start it again",
        cause);
  }

  private void onFailure(RuntimeException failure) {
    Bookie running = bookie;
    if (running != null) {
      // Rejects entries until the process has ended.
      running.getStateManager().forceToReadOnly();
    }
    if (!stopping && stopped.completeExceptionally(failure)) {
      log.error("Bookie {} has stopped", settings.id(), failure);
    }
  }

  /** Stops the bookie. Its replicas are unavailable until it is restarted. */
  @Override
  public synchronized void close() {
    stopping = true;
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        log.info("Bookie {} did not stop cleanly: {}", settings.id(), e.toString());
      }
    }
    stopped.complete(null);
  }
}
