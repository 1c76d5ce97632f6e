package org.tallyring.client;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Context.CancellableContext;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;

/**
 * Subscribes to a stream of results, and resubscribes at the next server when it breaks. State is
 * confined to the client's loop, except for the newest result, which waits for the listener.
 *
 * @param <R> a message of the stream
 * @param <A> a result
 */
final class Watch<R, A> {

  /**
   * A streaming call.
   *
   * @param call starts it
   * @param reading converts a message; empty if it says that nothing has changed
   */
  record Subscription<R, A>(
      BiConsumer<Channel, StreamObserver<R>> call, Function<R, Optional<A>> reading) {}

  private final Subscription<R, A> subscription;
  private final List<String> servers;
  private final Consumer<A> listener;
  private final ShardChannels channels;
  private final EventLoop loop;
  private final Executor callbacks;
  private final Backoff backoff;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final AtomicReference<@Nullable A> newest = new AtomicReference<>();
  private int attempts;
  private int withoutService;
  private @Nullable CancellableContext call;

  Watch(
      Subscription<R, A> subscription,
      List<String> servers,
      Consumer<A> listener,
      ShardChannels channels,
      EventLoop loop,
      Executor callbacks,
      Backoff backoff) {
    this.subscription = subscription;
    this.servers = servers;
    this.listener = listener;
    this.channels = channels;
    this.loop = loop;
    this.callbacks = callbacks;
    this.backoff = backoff;
  }

  void start() {
    loop.execute(this::next);
  }

  CompletableFuture<Void> ended() {
    return ended.copy();
  }

  void close() {
    ended.complete(null);
    loop.execute(this::cancel);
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
    try {
      context.run(() -> subscription.call().accept(channels.channel(address), new Answers()));
    } catch (IllegalStateException closed) {
      close();
    }
  }

  /** What a call brings, on the thread that reads it. */
  private final class Answers implements StreamObserver<R> {
    @Override
    public void onNext(R response) {
      loop.execute(
          () -> {
            backoff.reset();
            withoutService = 0;
          });
      Optional<A> result;
      try {
        result = subscription.reading().apply(response);
      } catch (TallyringException unusable) {
        ended.completeExceptionally(unusable);
        close();
        return;
      }
      // If one is there already its callback is, too, and takes this one.
      if (result.isPresent() && newest.getAndSet(result.get()) == null) {
        callbacks.execute(Watch.this::tell);
      }
    }

    @Override
    public void onError(Throwable failure) {
      loop.execute(() -> failed(failure));
    }

    @Override
    public void onCompleted() {
      loop.execute(Watch.this::again);
    }
  }

  private void tell() {
    A result = newest.getAndSet(null);
    if (result != null && !ended.isDone()) {
      listener.accept(result);
    }
  }

  private void failed(Throwable failure) {
    // A shard has no rankings; another server may be an aggregator.
    boolean asksOthers =
        Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
            && ++withoutService < servers.size();
    if (!asksOthers && !ReadCall.isWorthRepeating(failure)) {
      ended.completeExceptionally(
          TallyringException.definite(
              Errors.reasonOf(Errors.toProto(failure)), ShardChannels.textOf(failure), failure));
    } else {
      again();
    }
  }

  private void again() {
    cancel();
    loop.schedule(this::next, backoff.next());
  }
}
