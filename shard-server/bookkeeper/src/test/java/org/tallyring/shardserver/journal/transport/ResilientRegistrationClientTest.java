package org.tallyring.shardserver.journal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.versioning.LongVersion;
import org.apache.bookkeeper.versioning.Versioned;
import org.junit.jupiter.api.Test;

class ResilientRegistrationClientTest {

  private static final BookieId ONE = BookieId.parse("bookie-1");
  private static final BookieId TWO = BookieId.parse("bookie-2");

  private final FakeRegistration registration = new FakeRegistration();
  private final ResilientRegistrationClient client = new ResilientRegistrationClient(registration);
  private final List<Set<BookieId>> notifications = new ArrayList<>();
  private final RegistrationClient.RegistrationListener listener =
      bookies -> notifications.add(bookies.getValue());

  @Test
  void reportsAMissedChangeOnTheSecondPoll() {
    registration.bookies = Set.of(ONE);
    client.watchWritableBookies(listener);
    registration.fireWatch();

    registration.bookies = Set.of(ONE, TWO);
    client.refresh();
    assertThat(notifications).containsExactly(Set.of(ONE));
    client.refresh();
    assertThat(notifications).containsExactly(Set.of(ONE), Set.of(ONE, TWO));

    client.refresh();
    client.refresh();
    assertThat(notifications).hasSize(2);
  }

  @Test
  void doesNotDuplicateALateNotification() {
    registration.bookies = Set.of(ONE);
    client.watchWritableBookies(listener);
    registration.fireWatch();

    registration.bookies = Set.of(TWO);
    client.refresh();
    registration.fireWatch();
    client.refresh();
    client.refresh();

    assertThat(notifications).containsExactly(Set.of(ONE), Set.of(TWO));
  }

  @Test
  void ignoresABookieThatFlapsBetweenPolls() {
    registration.bookies = Set.of(ONE);
    client.watchWritableBookies(listener);
    registration.fireWatch();

    registration.bookies = Set.of(ONE, TWO);
    client.refresh();
    registration.bookies = Set.of(ONE);
    client.refresh();
    registration.bookies = Set.of(ONE, TWO);
    client.refresh();

    assertThat(notifications).containsExactly(Set.of(ONE));
  }

  @Test
  void keepsPollingAfterAFailedRead() {
    registration.bookies = Set.of(ONE);
    client.watchWritableBookies(listener);
    registration.fireWatch();

    registration.bookies = Set.of(TWO);
    registration.reachable = false;
    client.refresh();
    registration.reachable = true;
    client.refresh();
    client.refresh();

    assertThat(notifications).containsExactly(Set.of(ONE), Set.of(TWO));
  }

  @Test
  void refreshDoesNotThrowWhenTheReadThrows() {
    registration.bookies = Set.of(ONE);
    client.watchWritableBookies(listener);
    registration.broken = true;

    assertThatCode(client::refresh).doesNotThrowAnyException();
  }

  @Test
  void pollsDuringAnOutageCountOnce() {
    registration.bookies = Set.of(ONE);
    client.watchWritableBookies(listener);
    registration.fireWatch();

    registration.bookies = Set.of(TWO);
    registration.outage = new CompletableFuture<>();
    client.refresh();
    client.refresh();
    registration.outage.complete(null);

    assertThat(notifications).containsExactly(Set.of(ONE));
  }

  @Test
  void unwatchStopsNotificationsAndRemovesTheWatch() {
    registration.bookies = Set.of(ONE);
    client.watchWritableBookies(listener);
    registration.fireWatch();
    client.unwatchWritableBookies(listener);

    registration.bookies = Set.of(TWO);
    client.refresh();
    client.refresh();

    assertThat(notifications).containsExactly(Set.of(ONE));
    assertThat(registration.listeners).isEmpty();
  }

  @Test
  void aFailedWatchLeavesNoListener() {
    registration.reachable = false;

    assertThat(client.watchWritableBookies(listener)).isCompletedExceptionally();
    assertThat(registration.listeners).isEmpty();
  }

  /** A fake registration client whose watch fires only on demand. */
  private static final class FakeRegistration implements RegistrationClient {

    private final Set<RegistrationListener> listeners = new HashSet<>();
    private Set<BookieId> bookies = Set.of();
    private boolean reachable = true;
    private boolean broken;
    private CompletableFuture<Void> outage = CompletableFuture.allOf();
    private long version;

    void fireWatch() {
      Versioned<Set<BookieId>> now = new Versioned<>(bookies, new LongVersion(++version));
      listeners.forEach(listener -> listener.onBookiesChanged(now));
    }

    private <T> CompletableFuture<T> ifReachable(CompletableFuture<T> response) {
      return reachable
          ? response
          : CompletableFuture.failedFuture(new IllegalStateException("no session"));
    }

    private <T> CompletableFuture<T> response(T response) {
      return ifReachable(CompletableFuture.completedFuture(response));
    }

    @Override
    public CompletableFuture<Versioned<Set<BookieId>>> getWritableBookies() {
      if (broken) {
        throw new IllegalStateException("closed");
      }
      return outage.thenCompose(
          over -> response(new Versioned<>(bookies, new LongVersion(version))));
    }

    @Override
    public CompletableFuture<Versioned<Set<BookieId>>> getAllBookies() {
      return getWritableBookies();
    }

    @Override
    public CompletableFuture<Versioned<Set<BookieId>>> getReadOnlyBookies() {
      return response(new Versioned<>(Set.of(), new LongVersion(0)));
    }

    @Override
    public CompletableFuture<Void> watchWritableBookies(RegistrationListener listener) {
      listeners.add(listener);
      return ifReachable(CompletableFuture.allOf());
    }

    @Override
    public void unwatchWritableBookies(RegistrationListener listener) {
      listeners.remove(listener);
    }

    @Override
    public CompletableFuture<Void> watchReadOnlyBookies(RegistrationListener listener) {
      return ifReachable(CompletableFuture.allOf());
    }

    @Override
    public void unwatchReadOnlyBookies(RegistrationListener listener) {}

    @Override
    public void close() {}
  }
}
