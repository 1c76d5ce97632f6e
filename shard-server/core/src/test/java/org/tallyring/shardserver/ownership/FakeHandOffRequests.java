package org.tallyring.shardserver.ownership;

import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.tallyring.shardserver.ownership.term.HandOffRequests;
import org.tallyring.shardserver.ownership.term.HandOffResult;
import org.tallyring.testkit.Waits;

/** Queues hand-off requests for a test to complete. Thread-safe. */
final class FakeHandOffRequests implements HandOffRequests {

  /** A request and its response future. */
  record Asked(
      String owner, int rangeId, long epoch, CompletableFuture<Optional<HandOffResult>> answer) {}

  private final BlockingQueue<Asked> asked = new LinkedBlockingQueue<>();

  @Override
  public void expect(String owner) {}

  @Override
  public CompletableFuture<Optional<HandOffResult>> handOff(String owner, int rangeId, long epoch) {
    CompletableFuture<Optional<HandOffResult>> answer = new CompletableFuture<>();
    asked.add(new Asked(owner, rangeId, epoch, answer));
    return answer;
  }

  /** Waits for the next request. */
  Asked take() throws InterruptedException {
    Asked next = asked.poll(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("nothing was asked");
    }
    return next;
  }

  boolean isEmpty() {
    return asked.isEmpty();
  }
}
