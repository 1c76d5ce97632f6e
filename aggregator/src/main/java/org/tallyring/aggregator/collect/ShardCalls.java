package org.tallyring.aggregator.collect;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterables;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.call.Departure;
import org.tallyring.proto.call.Tasks;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.round.RoundChannels;
import org.tallyring.proto.round.Scheduler;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Unary calls to shards, over gRPC or within this process. Thread-safe and never blocking; futures
 * fail with a {@link StatusRuntimeException} that carries a reason, and cancelling one cancels its
 * call.
 */
public final class ShardCalls {

  /** The suggested retry delay when no shard is available. */
  static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /**
   * Above a shard's largest responses. A scan returns up to 100,000 keys of 2,048 bytes, which are
   * 195 MiB, and a shard truncates its published rankings to 192 MiB.
   */
  private static final int MAX_RESPONSE_BYTES = 256 << 20;

  /** The status codes with which a call can end when its connection is lost. */
  private static final Set<Status.Code> CONNECTION_LOSS_CODES =
      Set.of(
          Status.Code.UNAVAILABLE,
          Status.Code.CANCELLED,
          Status.Code.INTERNAL,
          Status.Code.UNKNOWN);

  private final Cluster cluster;
  private final RoundChannels rounds;
  private final AtomicInteger nextIndex = new AtomicInteger();
  private final Map<String, InProcessShard> inProcessShards = new ConcurrentHashMap<>();

  /**
   * The shards that the last call could not connect to. Because the collector polls constantly,
   * this is known seconds before their ZooKeeper sessions expire and the topology changes.
   */
  private final Set<String> unreachableAddresses = ConcurrentHashMap.newKeySet();

  /** The shards that have had no successful call since one got no response. */
  private final Set<String> silentAddresses = ConcurrentHashMap.newKeySet();

  /**
   * Creates the calls of an aggregator.
   *
   * @param scheduler starts the rounds in which concurrent small reads travel to a shard
   */
  public ShardCalls(Cluster cluster, Scheduler scheduler) {
    rounds = new RoundChannels(scheduler);
    this.cluster = cluster;
  }

  /** Bypasses gRPC for the shard at this address from now on. */
  public void addInProcessShard(String address, InProcessShard shard) {
    inProcessShards.put(address, shard);
    unreachableAddresses.remove(address);
    AtomicBoolean wasLive = new AtomicBoolean(true);
    cluster.watch(topology -> {
      boolean live = topology.addresses().containsValue(address);
      shard.setLive(live);
      if (wasLive.getAndSet(live) && !live) {
        // The cause may be a cut link to a shard that stays live. Calls would wait on that
        // link.
        cluster.abortCallsToSilentShards();
      }
    });
  }

  boolean isInProcess(String address) {
    return inProcessShards.containsKey(address);
  }

  /**
   * The address of a live shard in this process; null if there is none. In a standalone it is
   * always the same one, so that concurrent writes form one burst.
   */
  public @Nullable String ownAddress() {
    return Iterables.find(
        inProcessShards.keySet(), cluster.topology().addresses()::containsValue, null);
  }

  /** As {@link #ownAddress}, but null while that shard has lost ZooKeeper. */
  @Nullable String currentOwnAddress() {
    String own = ownAddress();
    return own != null && requireNonNull(inProcessShards.get(own)).hasSession() ? own : null;
  }

  /** The address of a live shard in another process, chosen round-robin; null if there is none. */
  @Nullable String remoteAddress() {
    return Iterables.find(rotatedAddresses(), address -> !isInProcess(address), null);
  }

  /** Whether a call may be retried on another shard. */
  public enum Retry {
    /** The call is read-only or idempotent. */
    SAFE,
    /** A retry could count twice, so only a call that was never sent is retried. */
    UNSAFE
  }

  public <Q, R> CompletableFuture<R> to(
      String address, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
    InProcessShard shard = inProcessShards.get(address);
    CompletableFuture<R> direct = shard == null ? null : shard.call(method, request, timeout);
    if (direct != null) {
      return direct;
    }
    CallOptions options =
        CallOptions.DEFAULT
            .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
            .withMaxInboundMessageSize(MAX_RESPONSE_BYTES);
    return call(address, method, request, options);
  }

  private <Q, R> CompletableFuture<R> call(
      String address, MethodDescriptor<Q, R> method, Q request, CallOptions options) {
    Departure departure = new Departure();
    ClientCall<Q, R> call;
    try {
      call =
          rounds
              .combining(address, cluster.channel(address))
              .newCall(method, departure.with(options));
    } catch (IllegalArgumentException malformed) {
      return CompletableFuture.failedFuture(
          Errors.retryable(
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_NOT_READY,
              "shard at " + address + " is unreachable: " + malformed.getMessage(),
              RETRY_DELAY));
    }
    CallFuture<R> future =
        new CallFuture<>(
            () -> call.cancel("the caller cancelled the call", null), departure::wasPossible);
    var _ =
        future.whenComplete((message, failure) -> {
          if (departure.wasPossible()) {
            unreachableAddresses.remove(address);
          } else if (!future.isCancelled()) {
            unreachableAddresses.add(address);
          }
          if (failure == null) {
            silentAddresses.remove(address);
          } else if (!future.isCancelled()
              && (!departure.wasPossible()
                  || future.isInDoubt()
                  || Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED)) {
            silentAddresses.add(address);
          }
        });
    if (method.getType() == MethodDescriptor.MethodType.UNARY) {
      ClientCalls.asyncUnaryCall(call, request, future);
    } else {
      ClientCalls.asyncServerStreamingCall(call, request, future);
    }
    return future;
  }

  /**
   * Like {@link #toAny(MethodDescriptor, Object, Duration, Retry, String)}, and prefers the shard
   * of this process unless it has lost ZooKeeper.
   */
  public <Q, R> CompletableFuture<R> toAny(
      MethodDescriptor<Q, R> method, Q request, Duration timeout, Retry retry) {
    return toAny(method, request, timeout, retry, currentOwnAddress());
  }

  /**
   * Calls a live shard, chosen round-robin. Fails over if the shard is unreachable or, for a {@code
   * SAFE} call, unavailable. Each shard is tried at most once.
   *
   * @param preferred a live shard to try first, unless it is silent; null for any
   */
  public <Q, R> CompletableFuture<R> toAny(
      MethodDescriptor<Q, R> method,
      Q request,
      Duration timeout,
      Retry retry,
      @Nullable String preferred) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    return inOrder(
        preferred == null || isSilent(preferred) ? null : preferred,
        this::rotatedAddresses,
        retry,
        (address, resent) ->
            to(address, method, request, Duration.ofNanos(deadlineNanos - System.nanoTime())));
  }

  /**
   * Makes a server-streaming call without a deadline, and returns its last message. Fails over only
   * if the shard is unreachable.
   */
  public <Q, R> CompletableFuture<R> toAnyForLast(MethodDescriptor<Q, R> method, Q request) {
    return inOrder(
        null,
        this::rotatedAddresses,
        Retry.UNSAFE,
        (address, resent) -> call(address, method, request, CallOptions.DEFAULT));
  }

  /** Calls one shard. A request is {@code resent} if another shard may have received it. */
  interface Attempt<R> {
    CompletableFuture<R> start(String address, boolean resent);
  }

  /**
   * Calls one shard, and fails over to others as {@link #toAny} does.
   *
   * @param first null for the first of {@code all}
   * @param all lists the live shards in order. Most calls never need it
   */
  static <R> CompletableFuture<R> inOrder(
      @Nullable String first, Supplier<List<String>> all, Retry retry, Attempt<R> call) {
    Attempts<R> attempts = new Attempts<>(call, retry, all);
    String address = first != null ? first : attempts.nextAddress();
    if (address == null) {
      return CompletableFuture.failedFuture(noShard());
    }
    attempts.start(address);
    return attempts.result;
  }

  boolean hasSilentShard() {
    return !silentAddresses.isEmpty() && Iterables.any(silentAddresses, this::isSilent);
  }

  boolean isSilent(String address) {
    return silentAddresses.contains(address) && !isInProcess(address);
  }

  /**
   * Returns the address of a live shard, round-robin, or null if none is known. A silent shard is
   * returned only if all are silent.
   */
  public @Nullable String anyAddress() {
    List<String> addresses = rotatedAddresses();
    addresses.sort(Comparator.comparing(this::isSilent));
    return addresses.isEmpty() ? null : addresses.get(0);
  }

  /** Returns the error for a request that arrives while no live shard is known. */
  public static StatusRuntimeException noShard() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        "no live shard is known; check that the shards are running and that the seeds name one of them",
        RETRY_DELAY);
  }

  private static StatusRuntimeException noneReached() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        "no shard can be reached; check that the shards are running",
        RETRY_DELAY);
  }

  List<String> rotatedAddresses() {
    List<String> addresses = new ArrayList<>(cluster.topology().addresses().values());
    Collections.sort(addresses);
    if (!addresses.isEmpty()) {
      Collections.rotate(addresses, -Math.floorMod(nextIndex.getAndIncrement(), addresses.size()));
    }
    unreachableAddresses.retainAll(addresses);
    silentAddresses.retainAll(addresses);
    addresses.sort(Comparator.comparing(unreachableAddresses::contains));
    return addresses;
  }

  /** Whether the whole shard is unavailable. Another shard cannot help with an unowned range. */
  private static boolean isShardUnavailable(Throwable failure) {
    if (Status.fromThrowable(failure).getCode() != Status.Code.UNAVAILABLE) {
      return false;
    }
    return switch (Errors.reasonOf(failure)) {
      case ERROR_REASON_UNSPECIFIED, ERROR_REASON_NOT_READY, ERROR_REASON_NO_SESSION -> true;
      default -> false;
    };
  }

  /** Tries the shards in order until a call succeeds or must not be retried. */
  private static final class Attempts<R> {

    private final Attempt<R> call;
    private final Retry retry;
    private final Supplier<List<String>> all;
    private final List<String> tried = new ArrayList<>(1);

    /** It names the original caller, whom a later shard must learn too. */
    private final Context context = Context.current();

    private volatile @Nullable Throwable lastRejection;
    final CompletableFuture<R> result = new CompletableFuture<>();

    Attempts(Attempt<R> call, Retry retry, Supplier<List<String>> all) {
      this.call = call;
      this.retry = retry;
      this.all = all;
    }

    @Nullable String nextAddress() {
      return Iterables.find(all.get(), address -> !tried.contains(address), null);
    }

    void start(String address) {
      tried.add(address);
      CompletableFuture<R> attempt = call.start(address, lastRejection != null);
      result.whenComplete((response, failure) -> {
        if (result.isCancelled()) {
          attempt.cancel(false);
        }
      });
      attempt.whenComplete(
          Tasks.guarded(
              (response, failure) -> {
                if (failure == null) {
                  result.complete(response);
                } else {
                  failOver(attempt, failure);
                }
              },
              result::completeExceptionally));
    }

    private void failOver(CompletableFuture<R> attempt, Throwable failure) {
      String next = isRetryable(attempt, failure) && !result.isDone() ? nextAddress() : null;
      if (next == null) {
        result.completeExceptionally(errorToReport(attempt, Errors.unwrap(failure)));
        return;
      }
      if (!wasNeverSent(attempt)) {
        lastRejection = failure;
      }
      context.run(() -> start(next));
    }

    private boolean isRetryable(CompletableFuture<R> attempt, Throwable failure) {
      // During an upgrade, another shard may have a method that this one lacks.
      return wasNeverSent(attempt)
          || Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
          || (retry == Retry.SAFE && isShardUnavailable(failure));
    }

    private static boolean wasNeverSent(CompletableFuture<?> attempt) {
      return attempt instanceof CallFuture<?> future && future.wasNeverSent();
    }

    /**
     * Chooses the error to report. An earlier rejection is more useful than a connection failure.
     */
    private Throwable errorToReport(CompletableFuture<R> attempt, Throwable last) {
      if (retry == Retry.UNSAFE && attempt instanceof CallFuture<R> future && future.isInDoubt()) {
        return Errors.of(
            Status.Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_IN_DOUBT,
            "the connection to the shard was lost before it responded; the request may or may not have been applied");
      }
      if (!wasNeverSent(attempt)
          || Status.fromThrowable(last).getCode() != Status.Code.UNAVAILABLE) {
        return last;
      }
      Throwable rejection = lastRejection;
      return rejection == null ? noneReached() : rejection;
    }
  }

  /** The result of one call. */
  static final class CallFuture<R> extends CompletableFuture<R> implements StreamObserver<R> {

    private final Runnable cancellation;
    private final BooleanSupplier maybeSent;
    private volatile boolean connectionLost;
    private @Nullable R message;

    CallFuture(Runnable cancellation, BooleanSupplier maybeSent) {
      this.cancellation = cancellation;
      this.maybeSent = maybeSent;
    }

    void end(R response, @Nullable Throwable failure) {
      if (failure == null) {
        complete(response);
      } else {
        onError(failure);
      }
    }

    @Override
    public void onNext(R value) {
      message = value;
    }

    /** Whether the failed call certainly did not reach the shard. */
    boolean wasNeverSent() {
      return !maybeSent.getAsBoolean();
    }

    /** Whether the connection was lost after the shard may have received the call. */
    boolean isInDoubt() {
      return connectionLost && !wasNeverSent();
    }

    @Override
    public void onError(Throwable failure) {
      // A shard's errors have a reason, so an error without one comes from the transport.
      connectionLost =
          Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED
              && CONNECTION_LOSS_CODES.contains(Status.fromThrowable(failure).getCode());
      completeExceptionally(Errors.fromProto(Errors.toProto(failure)));
    }

    @Override
    public void onCompleted() {
      if (message == null) {
        onError(
            Status.INTERNAL
                .withDescription("the shard ended the call without a response")
                .asException());
      } else {
        complete(message);
      }
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
      boolean cancelled = super.cancel(mayInterruptIfRunning);
      if (cancelled) {
        cancellation.run();
      }
      return cancelled;
    }
  }
}
