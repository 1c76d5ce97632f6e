package org.tallyring.shardserver.coordination.inmemory;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * An in-memory map of versioned values, with fault injection for the ambiguous outcomes of a real
 * coordination service. Thread-safe.
 */
public final class InMemoryValues<K, V> {

  private final V absent;
  private final Runnable onChange;
  private final Map<K, Versioned<V>> values = new LinkedHashMap<>();
  private @Nullable InjectedFault nextFault;
  private @Nullable Runnable beforeNext;
  private @Nullable Runnable afterConflict;
  private @Nullable List<Runnable> heldReads;

  /** The callback runs after each change, outside this object's lock. */
  InMemoryValues(V absent, Runnable onChange) {
    this.absent = absent;
    this.onChange = onChange;
  }

  /** Injects a fault into the next compare-and-set whose version matches. */
  public synchronized void failNext(InjectedFault injected) {
    nextFault = injected;
  }

  /** Runs an action just before the next compare-and-set. */
  public synchronized void happensBeforeNext(Runnable action) {
    beforeNext = action;
  }

  /** Runs an action after the next compare-and-set that fails on a version mismatch. */
  public synchronized void happensAfterNextConflict(Runnable action) {
    afterConflict = action;
  }

  /** Delays the responses to reads until {@link #answerReads}. */
  public synchronized void holdReads() {
    heldReads = new ArrayList<>();
  }

  /** Completes the delayed reads, with the values from when they were issued. */
  public void answerReads() {
    List<Runnable> reads;
    synchronized (this) {
      reads = heldReads == null ? List.of() : heldReads;
      heldReads = null;
    }
    reads.forEach(Runnable::run);
  }

  /** The stored value; version {@link Versioned#ABSENT} if there is none. */
  public synchronized Versioned<V> stored(K key) {
    return values.getOrDefault(key, new Versioned<>(Versioned.ABSENT, absent));
  }

  synchronized Map<K, V> all() {
    Map<K, V> all = new LinkedHashMap<>();
    values.forEach((key, versioned) -> all.put(key, versioned.value()));
    return all;
  }

  /** Modifies a value without a version check. */
  public void tamper(K key, UnaryOperator<V> change) {
    synchronized (this) {
      Versioned<V> before = stored(key);
      values.put(key, new Versioned<>(before.version() + 1, change.apply(before.value())));
    }
    onChange.run();
  }

  synchronized CompletableFuture<Versioned<V>> read(K key) {
    Versioned<V> found = stored(key);
    if (heldReads == null) {
      return CompletableFuture.completedFuture(found);
    }
    CompletableFuture<Versioned<V>> later = new CompletableFuture<>();
    heldReads.add(() -> later.complete(found));
    return later;
  }

  CompletableFuture<Versioned<V>> compareAndSet(K key, int expectedVersion, V value) {
    return compareAndSet(key, expectedVersion, stored -> true, value);
  }

  /**
   * Compare-and-set for a value that may have been recreated; {@code expected} checks its identity.
   */
  CompletableFuture<Versioned<V>> compareAndSet(
      K key, int expectedVersion, Predicate<V> expected, V value) {
    run(takeBeforeNext());
    Versioned<V> next = new Versioned<>(expectedVersion + 1, value);
    InjectedFault taken = null;
    boolean matches;
    synchronized (this) {
      Versioned<V> stored = stored(key);
      matches =
          stored.version() == expectedVersion
              && (expectedVersion == Versioned.ABSENT || expected.test(stored.value()));
      if (matches) {
        taken = nextFault;
        nextFault = null;
        if (taken == InjectedFault.REQUEST_LOST) {
          return CompletableFuture.failedFuture(new CoordinationException("connection lost"));
        }
        values.put(key, next);
      }
    }
    if (!matches) {
      run(takeAfterConflict());
      return CompletableFuture.failedFuture(new ConflictException(key.toString()));
    }
    onChange.run();
    if (taken == InjectedFault.APPLIED_BUT_REPORTED_AS_CONFLICT) {
      return CompletableFuture.failedFuture(new ConflictException(key.toString()));
    }
    return taken == InjectedFault.RESPONSE_LOST
        ? CompletableFuture.failedFuture(new CoordinationException("connection lost"))
        : CompletableFuture.completedFuture(next);
  }

  CompletableFuture<Void> delete(K key, int expectedVersion, Predicate<V> expected) {
    synchronized (this) {
      if (!values.containsKey(key)
          || stored(key).version() != expectedVersion
          || !expected.test(stored(key).value())) {
        return CompletableFuture.failedFuture(new ConflictException(key.toString()));
      }
      values.remove(key);
    }
    onChange.run();
    return CompletableFuture.allOf();
  }

  private synchronized @Nullable Runnable takeAfterConflict() {
    Runnable taken = afterConflict;
    afterConflict = null;
    return taken;
  }

  private synchronized @Nullable Runnable takeBeforeNext() {
    Runnable taken = beforeNext;
    beforeNext = null;
    return taken;
  }

  private static void run(@Nullable Runnable action) {
    if (action != null) {
      action.run();
    }
  }
}
