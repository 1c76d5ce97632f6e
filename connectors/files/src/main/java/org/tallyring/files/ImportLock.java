package org.tallyring.files;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.StatusRuntimeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.Function;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;

/**
 * The lock of a namespace's imports. A command holds it from before it queries the earlier imports
 * until the cluster has a row of each of its own segments, so that every later command sees them.
 */
final class ImportLock implements AutoCloseable {

  static final Duration RENEWAL = Duration.ofSeconds(2);
  private static final Duration POLL = Duration.ofMillis(100);

  private final GetSourcePositionsRequest request;
  private final Function<GetSourcePositionsRequest, GetSourcePositionsResponse> retrying;
  private final Consumer<GetSourcePositionsRequest> attempt;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread renewals;

  /**
   * Waits for the lock, as long as its holder renews it. A large import can take hours.
   *
   * @param retrying sends a request until the cluster responds
   * @param attempt sends it once
   */
  ImportLock(
      String namespace,
      Function<GetSourcePositionsRequest, GetSourcePositionsResponse> retrying,
      Consumer<GetSourcePositionsRequest> attempt,
      Consumer<String> notes) {
    this.retrying = retrying;
    this.attempt = attempt;
    request =
        GetSourcePositionsRequest.newBuilder()
            .setNamespace(namespace)
            .setSource(ImportHistory.DEFAULT_SOURCE)
            .setLockHolder(new SecureRandom().nextLong() | 1)
            // A server of 0.10.0 has no locks, and would return all positions.
            .setPartPrefix("no part")
            .build();
    for (Duration waited = POLL;
        retrying.apply(request).getIsLocked();
        waited = waited.plus(POLL)) {
      if (waited.equals(RENEWAL)) {
        notes.accept("another import into " + namespace + " is checking its files; waiting for it");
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
        attempt.accept(request.toBuilder().setUnlock(unlock).build());
      } catch (StatusRuntimeException unreachable) {
        // The next renewal tries again, and a lock that is not released expires.
      }
    }
  }

  /**
   * Fails if another command has the lock, or has had it and stored a segment. A pause or a
   * failover permits that, because the lock is a lease and is not journaled.
   *
   * @param number that of the first segment of this command, which the other one would choose too
   */
  void requireUndisturbed(long number) {
    GetSourcePositionsRequest stored =
        request.toBuilder()
            .clearLockHolder()
            .setAllSources(true)
            .setPartPrefix(Segment.prefix(number))
            .build();
    if (retrying.apply(request).getIsLocked() || retrying.apply(stored).getPositionsCount() > 0) {
      throw ConnectorException.failed(
          "another import began while this one checked its files. Nothing was counted. Run the command again");
    }
  }

  /** Lets other commands check their files. Idempotent. */
  void release() {
    closed.countDown();
    Uninterruptibles.joinUninterruptibly(renewals);
  }

  @Override
  public void close() {
    release();
  }
}
