package org.tallyring.client;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Context.CancellableContext;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.channel.Reachability;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.credential.Credentials;

/**
 * Subscribes to a stream of results, and resubscribes at the next server when it breaks, or when
 * its server stalls or keeps lacking ranges. State is confined to the client's loop, except for the
 * newest result, which waits for the listener.
 *
 * @param <R> a message of the stream
 * @param <A> a result
 */
final class Watch<R, A> {

  /**
   * A streaming call.
   *
   * @param call starts the call
   * @param reading converts a message; returns empty if the result is unchanged
   */
  record Subscription<R, A>(
      BiConsumer<Channel, StreamObserver<R>> call, Function<R, Optional<A>> reading) {}

  /** Limits the rate of moves while all servers lack ranges. */
  private static final Duration INCOMPLETE_TIMEOUT = Duration.ofSeconds(2);

  /** Covers the reload of a replaced token by the client, and then by the servers. */
  private static final Duration RENEWAL_TIMEOUT = Credentials.READ_EVERY.multipliedBy(3);

  private static final Logger logger = LoggerFactory.getLogger(Watch.class);

  private final Subscription<R, A> subscription;
  private final List<String> servers;
  private final Consumer<A> listener;
  private final Function<String, Channel> channels;
  private final EventLoop loop;
  private final Reachability reachability;
  private final Executor callbacks;
  private final Backoff backoff;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final AtomicReference<@Nullable A> newest = new AtomicReference<>();
  private int attempts;
  private int unimplementedCount;

  /** Until when a rejected token is retried. Each message of the stream renews it. */
  private long renewableUntil;

  private @Nullable CancellableContext call;

  Watch(
      Subscription<R, A> subscription,
      List<String> servers,
      Consumer<A> listener,
      Function<String, Channel> channels,
      EventLoop loop,
      Reachability reachability,
      Executor callbacks,
      Backoff backoff) {
    this.subscription = subscription;
    this.servers = servers;
    this.listener = listener;
    this.channels = channels;
    this.loop = loop;
    this.reachability = reachability;
    this.callbacks = callbacks;
    this.backoff = backoff;
    renewableUntil = loop.nanoTime();
  }

  void start() {
    loop.execute(this::next);
  }

  CompletableFuture<Void> ended() {
    // The dependents of the returned future must not run on the loop.
    return ended.isDone()
        ? ended.copy()
        : ended.whenCompleteAsync((done, failure) -> {}, callbacks);
  }

  void close() {
    ended.complete(null);
    loop.execute(this::cancel);
  }

  void fail(TallyringException cause) {
    if (ended.completeExceptionally(cause)) {
      logger.warn("A watch has ended, and delivers no further results: {}", cause.getMessage());
    }
    close();
  }

  private void cancel() {
    if (call != null) {
      call.cancel(null);
      call = null;
    }
  }

  private void next() {
    if (ended.isDone()) {
      return;
    }
    String address = servers.get(attempts++ % servers.size());
    CancellableContext context = Context.ROOT.withCancellation();
    call = context;
    reachability.monitor(
        address, servers, () -> !ended.isDone() && !context.isCancelled(), this::cancel);
    try {
      context.run(
          () -> subscription.call().accept(channels.apply(address), new ResponseObserver(context)));
    } catch (IllegalArgumentException | IllegalStateException unusable) {
      failed(ReadCall.unavailable(unusable));
    }
  }

  /** Receives the messages of one call, on the transport thread. */
  private final class ResponseObserver implements StreamObserver<R> {
    private final CancellableContext context;
    private volatile boolean incomplete;

    ResponseObserver(CancellableContext context) {
      this.context = context;
    }

    private void leaveIfIncomplete() {
      if (incomplete) {
        context.cancel(null);
      }
    }

    @Override
    public void onNext(R response) {
      loop.execute(() -> {
        backoff.reset();
        unimplementedCount = 0;
        renewableUntil = loop.nanoTime() + RENEWAL_TIMEOUT.toNanos();
      });
      Optional<A> result;
      try {
        result = subscription.reading().apply(response);
      } catch (TallyringException unusable) {
        fail(unusable);
        return;
      } catch (RuntimeException | Error bug) {
        // gRPC would cancel the call, and the watch would subscribe again without end.
        fail(
            TallyringException.definite(
                ErrorReason.ERROR_REASON_INTERNAL, "cannot read the result: " + bug, bug));
        return;
      }
      if (result.isPresent() && servers.size() > 1) {
        incomplete = ServerOrder.lacksRanges(response);
        if (incomplete) {
          loop.schedule(this::leaveIfIncomplete, INCOMPLETE_TIMEOUT);
        }
      }
      // If a result was already pending, its callback delivers this one too.
      if (result.isPresent() && newest.getAndSet(result.get()) == null) {
        callbacks.execute(Watch.this::notifyListener);
      }
    }

    @Override
    public void onError(Throwable failure) {
      loop.execute(() -> failed(failure));
    }

    @Override
    public void onCompleted() {
      loop.execute(Watch.this::resubscribe);
    }
  }

  private void notifyListener() {
    A result = newest.get();
    try {
      if (result != null && !ended.isDone()) {
        listener.accept(result);
      }
    } finally {
      // The result stays pending during the call, so that calls never overlap.
      if (!newest.compareAndSet(result, null)) {
        callbacks.execute(this::notifyListener);
      }
    }
  }

  private void failed(Throwable failure) {
    // A shard does not serve rankings, but another server may be an aggregator.
    Status.Code code = Status.fromThrowable(failure).getCode();
    boolean isShard = code == Status.Code.UNIMPLEMENTED;
    unimplementedCount = isShard ? unimplementedCount + 1 : 0;
    boolean tryNextServer = isShard && unimplementedCount < servers.size();
    boolean renewable = code == Status.Code.UNAUTHENTICATED && loop.nanoTime() - renewableUntil < 0;
    if (!tryNextServer && !renewable && !ReadCall.isTransient(failure)) {
      fail(
          TallyringException.definite(
              Errors.reasonOf(Errors.toProto(failure)), ShardChannels.textOf(failure), failure));
    } else {
      resubscribe();
    }
  }

  private void resubscribe() {
    cancel();
    loop.schedule(this::next, backoff.next());
  }
}
