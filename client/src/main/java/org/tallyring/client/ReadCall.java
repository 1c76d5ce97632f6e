package org.tallyring.client;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * One read, tried at one server after the other until it is answered, refused for good, or too
 * late. Reads change nothing, so every unclear outcome is simply tried again. State is confined to
 * the loop.
 *
 * @param <A> the answer
 */
final class ReadCall<A> {

  /** Issues the call on a channel, with a time limit for this attempt. */
  interface Attempt<A> {
    void start(Channel channel, Duration limit, StreamObserver<A> answer);
  }

  private final ShardChannels channels;
  private final EventLoop loop;
  private final Backoff backoff;
  private final Supplier<List<String>> candidates;
  private final Attempt<A> attempt;
  private final Duration attemptLimit;
  private final long deadlineAt;
  private final CompletableFuture<A> result = new CompletableFuture<>();
  private final Set<String> withoutService = new HashSet<>();
  private int attempts;

  /** The address and error that best explain why the call has no response yet. */
  private @Nullable String lastError;

  /**
   * @param candidates the addresses to try, in order; asked again before each attempt
   * @param attemptLimit how long one of them may take, as a server that is cut off must not use up
   *     the caller's whole deadline
   */
  ReadCall(
      ShardChannels channels,
      EventLoop loop,
      Backoff backoff,
      Supplier<List<String>> candidates,
      Duration deadline,
      Duration attemptLimit,
      Attempt<A> attempt) {
    this.channels = channels;
    this.loop = loop;
    this.backoff = backoff;
    this.candidates = candidates;
    this.attempt = attempt;
    this.attemptLimit = attemptLimit;
    deadlineAt = loop.nanoTime() + deadline.toNanos();
  }

  /**
   * Begins to ask.
   *
   * @return completes on the loop with the answer, or exceptionally with a {@link
   *     TallyringException}
   */
  CompletableFuture<A> start() {
    loop.execute(this::next);
    return result;
  }

  /** As {@link #start}, without beginning. */
  CompletableFuture<A> result() {
    return result;
  }

  /** Fails the call, which may be waiting. */
  void cancel() {
    result.completeExceptionally(
        TallyringException.definite(
            ErrorReason.ERROR_REASON_NOT_READY,
            "the client was closed before the response arrived"));
  }

  private void next() {
    if (result.isDone()) {
      return;
    }
    List<String> addresses = candidates.get();
    String address = addresses.get(attempts++ % addresses.size());
    Duration left = Duration.ofNanos(Math.max(1, deadlineAt - loop.nanoTime()));
    Duration limit = left.compareTo(attemptLimit) < 0 ? left : attemptLimit;
    StreamObserver<A> answer =
        new StreamObserver<>() {
          @Override
          public void onNext(A value) {
            result.complete(value);
          }

          @Override
          public void onError(Throwable failure) {
            loop.execute(() -> failed(address, addresses, failure));
          }

          @Override
          public void onCompleted() {
            // The answer has come before.
          }
        };
    try {
      attempt.start(channels.channel(address), limit, answer);
    } catch (IllegalStateException closed) {
      cancel();
    }
  }

  private void failed(String address, List<String> addresses, Throwable failure) {
    Status.Code code = Status.fromThrowable(failure).getCode();
    ErrorReason reason = Errors.reasonOf(Errors.toProto(failure));
    if (code == Status.Code.UNIMPLEMENTED) {
      withoutService.add(address);
      if (withoutService.containsAll(addresses)) {
        result.completeExceptionally(
            TallyringException.definite(
                ErrorReason.ERROR_REASON_BAD_PARAMETER,
                "servers: " + addresses + " (expected: at least one aggregator)",
                failure));
        return;
      }
    } else if (!isWorthRepeating(failure)) {
      result.completeExceptionally(
          TallyringException.definite(reason, ShardChannels.textOf(failure), failure));
      return;
    }
    // An attempt just before the deadline times out whatever is wrong, and would hide the cause.
    if (lastError == null || code != Status.Code.DEADLINE_EXCEEDED) {
      lastError = address + ": " + ShardChannels.textOf(failure);
    }
    Duration delay = Errors.retryDelayOf(failure).orElseGet(backoff::next);
    if (loop.nanoTime() + delay.toNanos() - deadlineAt >= 0) {
      result.completeExceptionally(
          TallyringException.definite(
              ErrorReason.ERROR_REASON_DEADLINE,
              "no response before the deadline; last error from " + lastError,
              failure));
      return;
    }
    loop.schedule(this::next, delay);
  }

  /** Whether a read that failed like this may succeed later, or at another server. */
  static boolean isWorthRepeating(Throwable failure) {
    return switch (Status.fromThrowable(failure).getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, ABORTED, RESOURCE_EXHAUSTED, CANCELLED -> true;
      default -> false;
    };
  }
}
