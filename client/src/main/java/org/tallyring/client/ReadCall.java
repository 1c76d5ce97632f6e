package org.tallyring.client;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.Reachability;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.v1.ErrorReason;

/**
 * One read, retried on one server after another until it succeeds, fails permanently or reaches its
 * deadline. Reads are idempotent, so an unknown outcome is retried too. An attempt at a stalled
 * server stays open while the next one runs, so a false alarm costs no progress. State is confined
 * to the loop.
 *
 * <p>When a read has waited 0.25 s, its server is probed, and counts as stalled if the probe gets
 * no response within 1 s. Later reads skip it until it has responded for 5 s.
 *
 * @param <A> the response type
 */
final class ReadCall<A> {

  /** Sends the call on a channel, with a timeout for this attempt. */
  interface Attempt<A> {
    void start(Channel channel, Duration timeout, StreamObserver<A> observer);
  }

  /**
   * The transient failures of a proxy that gRPC maps to UNKNOWN or INTERNAL, and reports only in a
   * description: any server error, such as a CDN's 522, a response that is not gRPC, such as a
   * maintenance page, and a stream that the proxy has cut.
   */
  private static final Pattern TRANSIENT_PROXY_FAILURE =
      Pattern.compile("HTTP status code ([25]\\d\\d|408)\\b|^RST_STREAM|^Received unexpected EOS");

  private final Function<String, Channel> channels;
  private final EventLoop loop;
  private final Reachability reachability;
  private final Consumer<String> demote;
  private final Backoff backoff;
  private final RetryBudget budget;
  private final Supplier<List<String>> candidates;
  private final Attempt<A> attempt;
  private final Duration attemptTimeout;
  private final long deadlineAt;
  private final CompletableFuture<A> result = new CompletableFuture<>();
  private final Set<String> withoutService = new HashSet<>();
  private final Set<String> inFlight = new HashSet<>();
  private int attempts;

  /** The address and error that best explain why the call has no response yet. */
  private volatile @Nullable String lastError;

  /**
   * @param demote takes each server that fails or lacks ranges
   * @param candidates the addresses to try, in order; evaluated before each attempt
   * @param attemptTimeout the timeout per attempt, so that an unreachable server cannot use up the
   *     whole deadline
   */
  ReadCall(
      Function<String, Channel> channels,
      EventLoop loop,
      Reachability reachability,
      Consumer<String> demote,
      Backoff backoff,
      RetryBudget budget,
      Supplier<List<String>> candidates,
      Duration deadline,
      Duration attemptTimeout,
      Attempt<A> attempt) {
    this.channels = channels;
    this.loop = loop;
    this.reachability = reachability;
    this.demote = demote;
    this.backoff = backoff;
    this.budget = budget;
    this.candidates = candidates;
    this.attempt = attempt;
    this.attemptTimeout = attemptTimeout;
    deadlineAt = loop.nanoTime() + deadline.toNanos();
  }

  /**
   * Starts the first attempt.
   *
   * @return completes on the loop with the response, or exceptionally with a {@link
   *     TallyringException}
   */
  CompletableFuture<A> start() {
    loop.execute(this::next);
    return result;
  }

  /** The future that {@link #start} returns, without starting the call. */
  CompletableFuture<A> result() {
    return result;
  }

  /** Fails the call, even while it waits to retry. */
  void cancel() {
    result.completeExceptionally(
        TallyringException.definite(
            ErrorReason.ERROR_REASON_NOT_READY,
            "the client was closed before the response arrived"));
  }

  /** Fails the call if the loop has not, because it is blocked. From any thread. */
  void expire(List<String> servers) {
    String error = lastError;
    result.completeExceptionally(
        TallyringException.definite(
            ErrorReason.ERROR_REASON_DEADLINE,
            "no response before the deadline, and the client's thread is late"
                + (error == null
                    ? "; the servers are " + String.join(", ", servers)
                    : "; last error from " + error)));
  }

  private void next() {
    if (result.isDone()) {
      return;
    }
    List<String> addresses = candidates.get();
    if (inFlight.containsAll(addresses)) {
      return;
    }
    String address = addresses.get(attempts++ % addresses.size());
    // Only the first round skips avoided servers, because the others may be unable to serve.
    if ((attempts <= addresses.size() && reachability.hasBetter(address, addresses))
        || !inFlight.add(address)) {
      next();
      return;
    }
    int number = attempts;
    reachability.monitor(
        address, addresses, () -> !result.isDone() && attempts == number, this::next);
    Duration remaining = Duration.ofNanos(Math.max(1, deadlineAt - loop.nanoTime()));
    Duration timeout = remaining.compareTo(attemptTimeout) < 0 ? remaining : attemptTimeout;
    StreamObserver<A> observer =
        new StreamObserver<>() {
          @Override
          public void onNext(A value) {
            if (ServerOrder.lacksRanges(value)) {
              demote.accept(address);
            }
            budget.succeeded();
            result.complete(value);
          }

          @Override
          public void onError(Throwable failure) {
            loop.execute(() -> failed(address, addresses, failure));
          }

          @Override
          public void onCompleted() {
            // onNext has already delivered the response.
          }
        };
    try {
      attempt.start(channels.apply(address), timeout, observer);
    } catch (IllegalArgumentException | IllegalStateException unusable) {
      observer.onError(unavailable(unusable));
    }
  }

  private void failed(String address, List<String> addresses, Throwable failure) {
    inFlight.remove(address);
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
    } else if (!isTransient(failure) || (LoadShedding.isCauseOf(failure) && !budget.tryRetry())) {
      result.completeExceptionally(
          TallyringException.definite(reason, ShardChannels.textOf(failure), failure));
      return;
    }
    demote.accept(address);
    if (addresses.size() > 1) {
      // Later calls skip the server if the probe fails too.
      reachability.probe(address);
    }
    // An attempt just before the deadline times out whatever is wrong, and would hide the cause.
    if (lastError == null || code != Status.Code.DEADLINE_EXCEEDED) {
      lastError = address + ": " + ShardChannels.textOf(failure);
    }
    Duration delay = Errors.retryDelayOf(failure).orElseGet(backoff::next);
    if (loop.nanoTime() + delay.toNanos() - deadlineAt < 0) {
      loop.schedule(this::next, delay);
    } else if (inFlight.isEmpty()) {
      result.completeExceptionally(
          TallyringException.definite(
              ErrorReason.ERROR_REASON_DEADLINE,
              "no response before the deadline; last error from " + lastError,
              failure));
    }
  }

  /** The failure of an attempt that could not start, for example at a malformed address. */
  static Throwable unavailable(RuntimeException cause) {
    return Status.UNAVAILABLE.withDescription(cause.toString()).withCause(cause).asException();
  }

  /** Whether a failed read may succeed later or on another server. */
  static boolean isTransient(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, ABORTED, RESOURCE_EXHAUSTED, CANCELLED -> true;
      case UNKNOWN, INTERNAL ->
          TRANSIENT_PROXY_FAILURE.matcher(String.valueOf(status.getDescription())).find();
      default -> false;
    };
  }
}
