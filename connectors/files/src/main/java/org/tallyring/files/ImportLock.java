package org.tallyring.files;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.StatusRuntimeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.v1.GetSourcePositionsRequest;

/**
 * The lock of a namespace's imports. A command holds it from before it queries the earlier imports
 * until the cluster has a row of each of its own segments, so that every later command sees them.
 */
final class ImportLock implements AutoCloseable {

  static final Duration RENEWAL = Duration.ofSeconds(2);
  private static final Duration POLL = Duration.ofMillis(100);

  private final GetSourcePositionsRequest request;
  private final Predicate<GetSourcePositionsRequest> attempt;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread renewals;
  private volatile boolean lost;

  /**
   * Waits for the lock.
   *
   * @param retrying sends a request until the cluster responds, and returns whether it was granted
   * @param attempt does so once
   * @throws ConnectorException if another command holds it until the deadline
   */
  ImportLock(
      ReplayTarget target,
      Predicate<GetSourcePositionsRequest> retrying,
      Predicate<GetSourcePositionsRequest> attempt) {
    this.attempt = attempt;
    request =
        GetSourcePositionsRequest.newBuilder()
            .setNamespace(target.namespace())
            .setSource(ImportHistory.DEFAULT_SOURCE)
            .setLockHolder(new SecureRandom().nextLong() | 1)
            // A server of 0.10.0 has no locks, and would return all positions.
            .setPartPrefix("no part")
            .build();
    String waiting = "another import into " + target.namespace() + " is checking its files";
    for (Duration waited = POLL; !retrying.test(request); waited = waited.plus(POLL)) {
      if (waited.compareTo(target.deadline()) > 0) {
        throw ConnectorException.failed(waiting + ". Nothing was counted. Run the command again");
      }
      if (waited.equals(RENEWAL)) {
        target.notes().accept(waiting + "; waiting for it");
      }
      Uninterruptibles.sleepUninterruptibly(POLL);
    }
    renewals = Thread.ofPlatform().name("import-lock").daemon().start(this::renew);
  }

  private void renew() {
    boolean unlock = false;
    while (!unlock) {
      unlock = Uninterruptibles.awaitUninterruptibly(closed, RENEWAL);
      try {
        lost |= !attempt.test(request.toBuilder().setUnlock(unlock).build());
      } catch (StatusRuntimeException unreachable) {
        // The next renewal tries again, and a lock that is not released expires.
      }
    }
  }

  /** Fails if another command has taken the lock, as it can after a pause or a failover. */
  void requireHeld() {
    if (lost) {
      throw ConnectorException.failed(
          "another import began while this one checked its files. Nothing was counted. Run the command again");
    }
  }

  @Override
  public void close() {
    closed.countDown();
    Uninterruptibles.joinUninterruptibly(renewals);
  }
}
