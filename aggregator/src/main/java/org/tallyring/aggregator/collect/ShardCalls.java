package org.tallyring.aggregator.collect;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.call.Departure;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Unary calls to shards. Thread-safe and never blocking; futures fail with a {@link
 * StatusRuntimeException} that carries a reason, and cancelling one cancels its call.
 */
public final class ShardCalls {

  /** After how long to try again when no shard is known to be alive. */
  static final Duration RETRY_DELAY = Duration.ofMillis(250);

  // Above what a shard answers at most: 1000 keys of 512 bytes for each of 64 ranges are 32 MiB.
  private static final int MAX_ANSWER_BYTES = 256 << 20;

  /** How a call ends when its connection does. */
  private static final Set<Status.Code> ENDS =
      Set.of(
          Status.Code.UNAVAILABLE,
          Status.Code.CANCELLED,
          Status.Code.INTERNAL,
          Status.Code.UNKNOWN);

  private final Cluster cluster;
  private final AtomicInteger turn = new AtomicInteger();

  /**
   * The shards to which the last call found no connection. They are being collected from all the
   * time, so this is known seconds before their sessions end and the topology says so.
   */
  private final Set<String> away = ConcurrentHashMap.newKeySet();

  /** Calls to the shards of a cluster. */
  public ShardCalls(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Whether a call may be made again at another shard when the first one cannot take it. */
  public enum Repeat {
    /** The call changes nothing, or counts once however often it is made. */
    SAFE,
    /** A second call might count twice, unless nobody heard the first. */
    UNSAFE
  }

  /** Calls a shard given by its address. */
  public <Q, R> CompletableFuture<R> to(
      String address, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
    CallOptions options =
        CallOptions.DEFAULT
            .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
            .withMaxInboundMessageSize(MAX_ANSWER_BYTES);
    return call(address, method, request, options);
  }

  private <Q, R> CompletableFuture<R> call(
      String address, MethodDescriptor<Q, R> method, Q request, CallOptions options) {
    Departure departure = new Departure();
    ClientCall<Q, R> call;
    try {
      call = cluster.channel(address).newCall(method, departure.with(options));
    } catch (IllegalStateException | IllegalArgumentException unreachable) {
      return CompletableFuture.failedFuture(
          Errors.retryable(
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_NOT_READY,
              "shard at " + address + " is unreachable: " + unreachable.getMessage(),
              RETRY_DELAY));
    }
    Answer<R> answer = new Answer<>(call, departure);
    var unused =
        answer.whenComplete(
            (message, failure) -> {
              if (departure.wasPossible()) {
                away.remove(address);
              } else if (!answer.isCancelled()) {
                away.add(address);
              }
            });
    if (method.getType() == MethodDescriptor.MethodType.UNARY) {
      ClientCalls.asyncUnaryCall(call, request, answer);
    } else {
      ClientCalls.asyncServerStreamingCall(call, request, answer);
    }
    return answer;
  }

  /** As {@link #toAny(MethodDescriptor, Object, Duration, Repeat, String)}, preferring none. */
  public <Q, R> CompletableFuture<R> toAny(
      MethodDescriptor<Q, R> method, Q request, Duration timeout, Repeat repeat) {
    return toAny(method, request, timeout, repeat, null);
  }

  /**
   * Calls a live shard, each time another one. One that is not there is passed over for the next,
   * once around, and where that is safe, one that cannot take the call, too.
   *
   * @param preferred the address of the one to call first, if it is alive; null for any
   */
  public <Q, R> CompletableFuture<R> toAny(
      MethodDescriptor<Q, R> method,
      Q request,
      Duration timeout,
      Repeat repeat,
      @Nullable String preferred) {
    List<String> addresses = addressesInTurn();
    if (preferred != null && addresses.remove(preferred)) {
      addresses.add(0, preferred);
    }
    if (addresses.isEmpty()) {
      return CompletableFuture.failedFuture(noShard());
    }
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    Attempts<R> attempts =
        new Attempts<>(
            address ->
                to(address, method, request, Duration.ofNanos(deadlineNanos - System.nanoTime())),
            repeat,
            addresses);
    attempts.next();
    return attempts.result;
  }

  /**
   * Calls a live shard whose answer is many messages, the last of which counts. It takes as long as
   * it takes. One that is not there is passed over for the next.
   */
  public <Q, R> CompletableFuture<R> toAnyForLast(MethodDescriptor<Q, R> method, Q request) {
    List<String> addresses = addressesInTurn();
    if (addresses.isEmpty()) {
      return CompletableFuture.failedFuture(noShard());
    }
    Attempts<R> attempts =
        new Attempts<>(
            address -> call(address, method, request, CallOptions.DEFAULT),
            Repeat.UNSAFE,
            addresses);
    attempts.next();
    return attempts.result;
  }

  /**
   * The address of a live shard, each time another one; null if none is known. One that is not
   * there is given only if all others are away, too.
   */
  public @Nullable String anyAddress() {
    List<String> addresses = addressesInTurn();
    return addresses.isEmpty() ? null : addresses.get(0);
  }

  /** What to tell a caller while no shard is known to be alive. */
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

  private List<String> addressesInTurn() {
    List<String> addresses = new ArrayList<>(cluster.picture().addresses().values());
    Collections.sort(addresses);
    if (!addresses.isEmpty()) {
      Collections.rotate(addresses, -Math.floorMod(turn.getAndIncrement(), addresses.size()));
    }
    away.retainAll(addresses);
    addresses.sort(Comparator.comparing(away::contains));
    return addresses;
  }

  /**
   * Only a refusal of the whole shard; a range without an owner has none at other shards either.
   */
  private static boolean cannotTake(Throwable failure) {
    if (Status.fromThrowable(failure).getCode() != Status.Code.UNAVAILABLE) {
      return false;
    }
    return switch (Errors.reasonOf(failure)) {
      case ERROR_REASON_UNSPECIFIED, ERROR_REASON_NOT_READY, ERROR_REASON_NO_SESSION -> true;
      default -> false;
    };
  }

  /** A failure as the caller of the aggregator is to see it. */
  static StatusRuntimeException readable(Throwable failure) {
    return Errors.fromProto(Errors.toProto(failure));
  }

  /** Calls to one shard after the other, until one has taken the call. */
  private static final class Attempts<R> {

    private final Function<String, CompletableFuture<R>> call;
    private final Repeat repeat;
    private final Iterator<String> addresses;
    private volatile @Nullable Throwable refusal;
    final CompletableFuture<R> result = new CompletableFuture<>();

    Attempts(Function<String, CompletableFuture<R>> call, Repeat repeat, List<String> addresses) {
      this.call = call;
      this.repeat = repeat;
      this.addresses = addresses.iterator();
    }

    void next() {
      CompletableFuture<R> attempt = call.apply(addresses.next());
      result.whenComplete(
          (answer, failure) -> {
            if (result.isCancelled()) {
              attempt.cancel(false);
            }
          });
      attempt.whenComplete(
          (answer, failure) -> {
            if (failure == null) {
              result.complete(answer);
            } else if (addresses.hasNext()
                && mayBeMadeAgain(attempt, failure)
                && !result.isDone()) {
              if (!isUnheard(attempt)) {
                refusal = failure;
              }
              next();
            } else {
              result.completeExceptionally(toTell(attempt, failure));
            }
          });
    }

    private boolean mayBeMadeAgain(CompletableFuture<R> attempt, Throwable failure) {
      return isUnheard(attempt) || repeat == Repeat.SAFE && cannotTake(failure);
    }

    private static boolean isUnheard(CompletableFuture<?> attempt) {
      return attempt instanceof Answer<?> answer && answer.isUnheard();
    }

    /** What a shard has said tells more than that the last one is not there. */
    private Throwable toTell(CompletableFuture<R> attempt, Throwable last) {
      if (repeat == Repeat.UNSAFE && attempt instanceof Answer<R> answer && answer.isInDoubt()) {
        return Errors.of(
            Status.Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_IN_DOUBT,
            "the connection to the shard was lost before it responded; the request may or may not have been applied");
      }
      if (!isUnheard(attempt) || Status.fromThrowable(last).getCode() != Status.Code.UNAVAILABLE) {
        return last;
      }
      Throwable said = refusal;
      return said == null ? noneReached() : said;
    }
  }

  /** The answer of one call. */
  private static final class Answer<R> extends CompletableFuture<R> implements StreamObserver<R> {

    private final ClientCall<?, R> call;
    private final Departure departure;
    private volatile boolean brokeOff;
    private @Nullable R message;

    Answer(ClientCall<?, R> call, Departure departure) {
      this.call = call;
      this.departure = departure;
    }

    @Override
    public void onNext(R value) {
      message = value;
    }

    /** Whether nobody can have heard the call, now that it has failed. */
    boolean isUnheard() {
      return !departure.wasPossible();
    }

    /** Whether a shard may have heard the call, and ended without a word. */
    boolean isInDoubt() {
      return brokeOff && !isUnheard();
    }

    @Override
    public void onError(Throwable failure) {
      // What a shard says has a reason; without one it is the connection that ended.
      brokeOff =
          Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED
              && ENDS.contains(Status.fromThrowable(failure).getCode());
      completeExceptionally(readable(failure));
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
        call.cancel("the caller cancelled the call", null);
      }
      return cancelled;
    }
  }
}
