package org.tallyring.shardserver.journal.transport;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.bookkeeper.discover.BookieServiceInfo;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.versioning.Versioned;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the lists of bookies current even if BookKeeper's ZooKeeper watch is lost. Thread-safe.
 *
 * <p>BookKeeper does not always restore its watch after a session expires. In a long fault test, a
 * client had no watch eight minutes after reconnecting, considered two of three bookies gone, and
 * could not open any range. So {@link #refresh} also polls the lists. If two consecutive polls
 * agree and differ from the last notification, the listeners are notified. Polling also resolves
 * the addresses of unknown bookies.
 */
final class ResilientRegistrationClient implements RegistrationClient {

  private static final Logger log = LoggerFactory.getLogger(ResilientRegistrationClient.class);

  private static final long READ_TIMEOUT_SECONDS = 30;

  private final RegistrationClient delegate;
  private final BookieList writable;
  private final BookieList readOnly;

  ResilientRegistrationClient(RegistrationClient delegate) {
    this.delegate = delegate;
    this.writable =
        new BookieList(
            "writable",
            delegate::getWritableBookies,
            delegate::watchWritableBookies,
            delegate::unwatchWritableBookies);
    this.readOnly =
        new BookieList(
            "read-only",
            delegate::getReadOnlyBookies,
            delegate::watchReadOnlyBookies,
            delegate::unwatchReadOnlyBookies);
  }

  /** One list of bookies, with its listeners. */
  private static final class BookieList implements RegistrationListener {

    private final String name;
    private final Supplier<CompletableFuture<Versioned<Set<BookieId>>>> list;
    private final Function<RegistrationListener, CompletableFuture<Void>> addWatch;
    private final Consumer<RegistrationListener> removeWatch;
    private final Set<RegistrationListener> listeners = new CopyOnWriteArraySet<>();
    private final AtomicBoolean pollInFlight = new AtomicBoolean();
    private @Nullable Set<BookieId> lastNotified;
    private @Nullable Set<BookieId> missed;

    BookieList(
        String name,
        Supplier<CompletableFuture<Versioned<Set<BookieId>>>> list,
        Function<RegistrationListener, CompletableFuture<Void>> addWatch,
        Consumer<RegistrationListener> removeWatch) {
      this.name = name;
      this.list = list;
      this.addWatch = addWatch;
      this.removeWatch = removeWatch;
    }

    CompletableFuture<Void> watch(RegistrationListener listener) {
      // Register this first, so that it sees every notification that the listener does.
      var _ = addWatch.apply(this);
      listeners.add(listener);
      return addWatch
          .apply(listener)
          .whenComplete((done, failure) -> {
            if (failure != null) {
              unwatch(listener);
            }
          });
    }

    void unwatch(RegistrationListener listener) {
      listeners.remove(listener);
      removeWatch.accept(listener);
      if (listeners.isEmpty()) {
        removeWatch.accept(this);
      }
    }

    /** Records the last notification from the watch. */
    @Override
    public synchronized void onBookiesChanged(Versioned<Set<BookieId>> bookies) {
      lastNotified = Set.copyOf(bookies.getValue());
      missed = null;
    }

    /**
     * Keeps one poll in flight: during a ZooKeeper outage, polls would pile up and complete all at
     * once.
     */
    void refresh() {
      if (listeners.isEmpty() || !pollInFlight.compareAndSet(false, true)) {
        return;
      }
      CompletableFuture.completedFuture(this)
          .thenCompose(BookieList::poll)
          .whenComplete((found, failure) -> {
            pollInFlight.set(false);
            if (failure == null && isMissed(found.getValue())) {
              log.info(
                  "The watch on the {} bookies missed a change; the current set is {}",
                  name,
                  found.getValue());
              listeners.forEach(listener -> listener.onBookiesChanged(found));
            }
          });
    }

    /** Reads the list with a timeout, because the response can be lost like the watch. */
    private CompletableFuture<Versioned<Set<BookieId>>> poll() {
      try {
        return list.get().copy().orTimeout(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    /**
     * Whether this poll matches the previous one, and the listeners have still not been notified.
     */
    private synchronized boolean isMissed(Set<BookieId> found) {
      if (lastNotified == null || found.equals(lastNotified)) {
        missed = null;
        return false;
      }
      if (!found.equals(missed)) {
        missed = Set.copyOf(found);
        return false;
      }
      lastNotified = missed;
      missed = null;
      return true;
    }
  }

  /** Polls both lists and reports missed changes. Never blocks or throws. */
  void refresh() {
    writable.refresh();
    readOnly.refresh();
  }

  @Override
  public CompletableFuture<Void> watchWritableBookies(RegistrationListener listener) {
    return writable.watch(listener);
  }

  @Override
  public void unwatchWritableBookies(RegistrationListener listener) {
    writable.unwatch(listener);
  }

  @Override
  public CompletableFuture<Void> watchReadOnlyBookies(RegistrationListener listener) {
    return readOnly.watch(listener);
  }

  @Override
  public void unwatchReadOnlyBookies(RegistrationListener listener) {
    readOnly.unwatch(listener);
  }

  @Override
  public CompletableFuture<Versioned<Set<BookieId>>> getWritableBookies() {
    return delegate.getWritableBookies();
  }

  @Override
  public CompletableFuture<Versioned<Set<BookieId>>> getAllBookies() {
    return delegate.getAllBookies();
  }

  @Override
  public CompletableFuture<Versioned<Set<BookieId>>> getReadOnlyBookies() {
    return delegate.getReadOnlyBookies();
  }

  @Override
  public CompletableFuture<Versioned<BookieServiceInfo>> getBookieServiceInfo(BookieId id) {
    return delegate.getBookieServiceInfo(id);
  }

  @Override
  public void close() {
    delegate.close();
  }
}
