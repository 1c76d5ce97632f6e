package org.tallyring.shardserver.journal.bookie;

import static java.util.Objects.requireNonNull;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.BookieImpl;
import org.apache.bookkeeper.bookie.BookieResources;
import org.apache.bookkeeper.bookie.CompactableLedgerStorage;
import org.apache.bookkeeper.common.component.LifecycleComponentStack;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.meta.LayoutManager;
import org.apache.bookkeeper.meta.LedgerManagerFactory;
import org.apache.bookkeeper.meta.MetadataBookieDriver;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.zookeeper.KeeperException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bookie: the server that keeps copies of journals on its disk. It is BookKeeper's own, with keys
 * for a small and well-behaved one, in this process. Thread-safe.
 */
public final class JournalBookie implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(JournalBookie.class);

  private static final String LOCK_FILE = "bookie.lock";
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(30);
  private static final Duration METADATA_LIMIT = Duration.ofSeconds(10);
  private static final Duration METADATA_POLL = Duration.ofMillis(20);

  private final BookieSettings settings;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private volatile boolean stopping;

  /** Null while it is not started. */
  private volatile @Nullable Bookie bookie;

  /** Null while it is not started. */
  private volatile @Nullable MetadataGuard guard;

  private JournalBookie(BookieSettings settings) {
    this.settings = settings;
  }

  /**
   * Starts a bookie and returns when it is registered and takes entries. Sets up the metadata of
   * all bookies if this is the first one ever.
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

  /** Its name. */
  public String id() {
    return settings.id();
  }

  /** A way to all bookies on which this one, which must be of this process, is near. */
  public BookieClient inProcessClient(BookieClient ownWay) {
    return new InProcessBookieClient(BookieId.parse(id()), requireNonNull(bookie), ownWay);
  }

  /**
   * Completes when it has stopped: normally after {@link #close}, exceptionally when it died by
   * itself, for instance because its disk failed or ZooKeeper came back with stale metadata. The
   * exception's message says what to do.
   */
  public CompletableFuture<Void> stopped() {
    return stopped.copy();
  }

  /** Returns its current state. Does not block. */
  public BookieStatus status() {
    Bookie running = bookie;
    if (running == null || stopped.isDone() || running.getStateManager().isShuttingDown()) {
      return BookieStatus.stopped();
    }
    File disk = settings.directory().toFile();
    long total = Math.max(1, disk.getTotalSpace());
    return BookieStatus.running(
        running.isReadOnly(),
        requireNonNull(guard).isConnected(),
        (int) (100 * (total - disk.getUsableSpace()) / total));
  }

  private void run() throws Exception {
    boolean used = Files.exists(settings.directory().resolve("ledgers/current/VERSION"));
    Files.createDirectories(settings.directory());
    lock(settings.directory().resolve(LOCK_FILE));
    ServerConfiguration keys = BookieConfigurationKeys.of(settings);
    MetadataBookieDriver metadata = opened(connect(keys));
    RegistrationManager registration = opened(metadata.createRegistrationManager());
    setUpMetadata(metadata.getLayoutManager(), registration);
    BookieDirectory folder = BookieDirectory.check(keys, registration);
    MetadataGuard checks = opened(new MetadataGuard(settings));
    guard = checks;
    retryWhileDisconnected(checks::checkGeneration);
    if (!isProvenDead(folder)) {
      awaitEndOfRegistration(registration);
    } else if (used && settings.replaceStaleRegistration()) {
      removeStaleRegistration(registration);
    }
    folder.rename();
    LedgerManagerFactory ledgers = opened(new GuardedLedgerManagerFactory(checks));
    ledgers.initialize(
        keys, metadata.getLayoutManager(), metadata.getLedgerManagerFactory().getCurrentVersion());
    EmbeddedServer server =
        EmbeddedServer.builder(new BookieConfiguration(keys))
            .metadataDriver(metadata)
            .registrationManager(registration)
            .ledgerManagerFactory(ledgers)
            .build();
    LifecycleComponentStack components = server.getLifecycleComponentStack();
    opened(components::close);
    BookieImpl built = (BookieImpl) server.getBookieService().getServer().getBookie();
    retryWhileDisconnected(() -> checkLedgerIds(checks, built));
    components.setExceptionHandler((thread, failure) -> died(storageFailure(failure)));
    components.start();
    if (!server.getBookieService().getServer().isRunning()) {
      throw new IllegalStateException("its storage failed; see the preceding log lines");
    }
    // After a crash, the newest ledgers are known only now that the journal has been replayed.
    retryWhileDisconnected(() -> checkLedgerIds(checks, built));
    bookie = built;
    opened(GenerationUpdater.start(checks, built.getJournals().get(0), this::died));
    if (settings.autoRecovery()) {
      opened(ReplicaRecovery.start(keys));
    }
  }

  /**
   * Connects to ZooKeeper. Each attempt lasts as long as a session would; there are several, since
   * the servers of a cluster that is started all at once find each other only after a while.
   */
  private static MetadataBookieDriver connect(ServerConfiguration keys) throws BookieException {
    long giveUpAt = System.nanoTime() + CONNECT_LIMIT.toNanos();
    while (true) {
      try {
        return BookieResources.createMetadataDriver(keys, NullStatsLogger.INSTANCE);
      } catch (BookieException e) {
        if (!isOutOfTouch(e) || System.nanoTime() - giveUpAt >= 0) {
          throw e;
        }
        log.info("ZooKeeper is not responding yet; retrying");
      }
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
    long giveUpAt = System.nanoTime() + CONNECT_LIMIT.toNanos();
    while (true) {
      try {
        check.run();
        return;
      } catch (KeeperException.ConnectionLossException
          | KeeperException.SessionExpiredException e) {
        if (System.nanoTime() - giveUpAt >= 0) {
          throw e;
        }
      }
    }
  }

  private static boolean isOutOfTouch(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof KeeperException.ConnectionLossException) {
        return true;
      }
    }
    return false;
  }

  /**
   * Writes what all bookies share, if this is the first one ever. The bookies of a new cluster are
   * started together, and BookKeeper does this in two steps, of which only one bookie gets through
   * the first and writes the layout in the second; the others wait for it. If the layout does not
   * come, because that bookie died in between, the bookie's own start writes it.
   */
  private static void setUpMetadata(LayoutManager layouts, RegistrationManager registration)
      throws Exception {
    long giveUpAt = System.nanoTime() + METADATA_LIMIT.toNanos();
    boolean tried = false;
    while (layouts.readLedgerLayout() == null && System.nanoTime() - giveUpAt < 0) {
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

  private <T extends AutoCloseable> T opened(T resource) {
    resources.push(resource);
    return resource;
  }

  private void lock(Path file) throws IOException {
    FileChannel channel =
        opened(FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE));
    try {
      if (channel.tryLock() == null) {
        throw new IllegalStateException("another process is using the directory");
      }
    } catch (OverlappingFileLockException e) {
      throw new IllegalStateException("another bookie in this process is using the directory", e);
    }
  }

  /**
   * Whether the lock on the directory proves that no other process is this bookie. It does not for
   * one that came from elsewhere, which may be a copy of what another process still uses, unless
   * the bookie serves this process alone.
   */
  private boolean isProvenDead(BookieDirectory folder) throws IOException {
    return settings.listen().isEmpty() || folder.isInPlace();
  }

  private void awaitEndOfRegistration(RegistrationManager registration) throws BookieException {
    BookieId id = BookieId.parse(settings.id());
    // ZooKeeper may notice the end of a session as much later as the session lasts.
    long giveUpAt = System.nanoTime() + 2 * settings.zooKeeperSessionTimeout().toNanos();
    while (registration.isBookieRegistered(id)) {
      if (System.nanoTime() - giveUpAt >= 0) {
        throw new IllegalStateException(
            "it is already running on another directory, and this directory"
                + " appears to be a copy. Stop the other process first");
      }
      LockSupport.parkNanos(METADATA_POLL.toNanos());
    }
  }

  /**
   * After a crash the former registration stays until its session ends. The directory is locked by
   * this process and has been a bookie's before, so the bookie of that registration is gone.
   */
  private void removeStaleRegistration(RegistrationManager registration) throws BookieException {
    BookieId id = BookieId.parse(settings.id());
    if (registration.isBookieRegistered(id)) {
      unregister(registration, id);
    }
  }

  /** Takes away a registration that may go by itself at any moment, as its session ends. */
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

  private void died(RuntimeException failure) {
    Bookie running = bookie;
    if (running != null) {
      // Rejects entries until the process has ended.
      running.getStateManager().forceToReadOnly();
    }
    if (!stopping && stopped.completeExceptionally(failure)) {
      log.error("Bookie {} has stopped", settings.id(), failure);
    }
  }

  /** Stops it. The copies that it keeps are out of reach until it is started again. */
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
