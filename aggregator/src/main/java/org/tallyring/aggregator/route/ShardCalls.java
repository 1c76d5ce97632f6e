package org.tallyring.aggregator.route;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterables;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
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
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.call.SendTracker;
import org.tallyring.transport.round.RoundChannels;
import org.tallyring.transport.round.Scheduler;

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

  public boolean isInProcess(String address) {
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
  public @Nullable String currentOwnAddress() {
    String own = ownAddress();
    return own != null && requireNonNull(inProcessShards.get(own)).hasSession() ? own : null;
  }

  /** The address of a live shard in another process, chosen round-robin; null if there is none. */
  public @Nullable String remoteAddress() {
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
    SendTracker sending = new SendTracker();
    ClientCall<Q, R> call;
    // Callers share scans, rounds and definitions, so the context of one must not cancel the call.
    Context detached = Context.current().fork();
    Context previous = detached.attach();
    try {
      call =
          rounds
              .combining(address, cluster.channel(address))
              .newCall(method, sending.with(options));
    } catch (IllegalArgumentException malformed) {
      return CompletableFuture.failedFuture(
          Errors.retryable(
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_NOT_READY,
              "shard at " + address + " is unreachable: " + malformed.getMessage(),
              RETRY_DELAY));
    } finally {
      detached.detach(previous);
    }
    CallFuture<R> future =
        new CallFuture<>(
            () -> call.cancel("the caller cancelled the call", null), sending::mayHaveSent);
    var _ =
        future.whenComplete((message, failure) -> {
          if (sending.mayHaveSent()) {
            unreachableAddresses.remove(address);
          } else if (!future.isCancelled()) {
            unreachableAddresses.add(address);
          }
          if (failure == null) {
            silentAddresses.remove(address);
          } else if (!future.isCancelled()
              && (!sending.mayHaveSent()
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
    return Failover.inOrder(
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
    return Failover.inOrder(
        null,
        this::rotatedAddresses,
        Retry.UNSAFE,
        (address, resent) -> call(address, method, request, CallOptions.DEFAULT));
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
}
