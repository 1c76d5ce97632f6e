package org.tallyring.client;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.transport.round.RoundChannels;
import org.tallyring.transport.thread.TimerThread;

/**
 * Sends the client's requests to the cluster, and fails the open ones when it is closed.
 * Thread-safe.
 *
 * <p>Asynchronous results are delivered on the callback thread, because the thread that receives
 * them does all of the client's I/O.
 */
final class Reader implements AutoCloseable {

  /** Observes the outcome and latency of each request. */
  interface EndListener {
    void ended(String request, boolean succeeded, long nanos);
  }

  /** An open request or watch, with the ways to end it. */
  private record Operation(Runnable close, Consumer<TallyringException> fail) {}

  /** {@link #sendToAny} splits its timeout among at most this many servers, in case some hang. */
  private static final int MAX_TIMEOUT_SHARES = 4;

  /** Rows wait for a lookup of the namespace, so it is short. */
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

  /**
   * How long a blocked loop may delay the end of a read. It is a second timer, so that after a
   * pause of this process the loop still comes first.
   */
  private static final Duration GRACE = Duration.ofMillis(250);

  private static final Duration FIRST_DELAY = Duration.ofMillis(20);
  private static final Duration MAX_DELAY = Duration.ofSeconds(1);

  private final String namespace;
  private final Duration deadline;
  private final TopologyFeed feed;
  private final ShardChannels channels;
  private final RoundChannels rounds;
  private final EventLoop loop;
  private final TimerThread timer;
  private final SharedResults shared;
  private final ServerOrder order = new ServerOrder();
  private final RetryBudget retries = new RetryBudget();
  private final Executor callbacks;
  private final RandomGenerator random;
  private final Set<Operation> operations = ConcurrentHashMap.newKeySet();
  private final List<EndListener> endListeners = new CopyOnWriteArrayList<>();
  private volatile boolean closed;
  private volatile @Nullable TallyringException stopped;

  Reader(
      String namespace,
      Duration deadline,
      TopologyFeed feed,
      ShardChannels channels,
      EventLoop loop,
      TimerThread timer,
      Executor callbacks,
      RandomGenerator random) {
    this.namespace = namespace;
    this.deadline = deadline;
    this.feed = feed;
    this.channels = channels;
    this.loop = loop;
    rounds = new RoundChannels(loop);
    this.timer = timer;
    shared = new SharedResults(loop::nanoTime, loop::schedule);
    this.callbacks = callbacks;
    this.random = random;
  }

  String namespace() {
    return namespace;
  }

  Duration deadline() {
    return deadline;
  }

  /**
   * Sends a request and blocks for its result.
   *
   * @throws TallyringException if the request fails
   * @throws IllegalStateException if the client is closed
   */
  <R, A> A send(ReadRequest<R, A> request) {
    return send(request, deadline);
  }

  /** As {@link #send(ReadRequest)}, with a timeout instead of the deadline. */
  <R, A> A send(ReadRequest<R, A> request, Duration timeout) {
    return await(read(request, timeout)).get();
  }

  /** As {@link #send(ReadRequest)}, for a request that may change the results of queries. */
  <R, A> A change(ReadRequest<R, A> request) {
    try {
      return send(request);
    } finally {
      shared.clear();
    }
  }

  /** Starts a request, unless it can share the result of an equal one. */
  private <R, A> CompletableFuture<Supplier<A>> read(ReadRequest<R, A> request, Duration timeout) {
    Object query = request.query();
    if (query == null
        || closed
        || stopped != null
        || timeout.compareTo(SharedResults.MIN_TIMEOUT) < 0) {
      return start(request, timeout)
          .thenApply(response -> () -> request.converter().apply(response));
    }
    return shared.get(
        query,
        () -> {
          MaxAgeHeader maxAge = new MaxAgeHeader();
          return startOrFail(request.through(maxAge), timeout)
              .thenApply(response ->
                  new SharedResults.Response<>(
                      () -> request.converter().apply(response), maxAge.value()));
        });
  }

  /** As {@link #sendAsync}, for the client's own use: the result completes on the loop. */
  <R, A> CompletableFuture<A> sendInternal(ReadRequest<R, A> request, Duration timeout) {
    return startOrFail(request, timeout).thenApply(request.converter());
  }

  private <R> CompletableFuture<R> startOrFail(ReadRequest<R, ?> request, Duration timeout) {
    try {
      return start(request, timeout);
    } catch (IllegalStateException isClosed) {
      return CompletableFuture.failedFuture(
          TallyringException.definite(
              ErrorReason.ERROR_REASON_NOT_READY, "not sent, because the client is closed"));
    } catch (TallyringException hasStopped) {
      return CompletableFuture.failedFuture(hasStopped);
    }
  }

  /** Sends a request without blocking. */
  <R, A> CompletableFuture<A> sendAsync(ReadRequest<R, A> request, Duration timeout) {
    CompletableFuture<A> result = new CompletableFuture<>();
    // Unlike thenApplyAsync, this uses the executor for a failure too.
    var _ =
        read(request, timeout)
            .whenCompleteAsync(
                (response, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(Errors.unwrap(failure));
                    return;
                  }
                  try {
                    result.complete(response.get());
                  } catch (RuntimeException | Error unusable) {
                    result.completeExceptionally(unusable);
                  }
                },
                callbacks);
    return result;
  }

  /**
   * Sends a request that any server can serve, trying the bootstrap servers and then the known
   * shards.
   *
   * @throws TallyringException if no server responds within the timeout
   * @throws IllegalStateException if the client is closed
   */
  <R, A> A sendToAny(ReadRequest<R, A> request, Duration timeout) {
    return request
        .converter()
        .apply(await(start(request, toAnyServer(request.call(), timeout), timeout)));
  }

  /**
   * Reads the namespace's definition for the recorders, which still need it while the client
   * closes.
   */
  CompletableFuture<NamespaceDefinition> lookUpNamespace() {
    ReadCall.Attempt<GetNamespaceResponse> attempt =
        ReadRequest.calling(
            AdminServiceGrpc::newStub,
            AdminServiceStub::getNamespace,
            GetNamespaceRequest.newBuilder().setName(namespace).build());
    return toAnyServer(attempt, LOOKUP_TIMEOUT)
        .start()
        .thenApply(GetNamespaceResponse::getNamespace);
  }

  private <R> ReadCall<R> toAnyServer(ReadCall.Attempt<R> attempt, Duration timeout) {
    List<String> candidates = feed.servers();
    Duration attemptTimeout = timeout.dividedBy(Math.min(candidates.size(), MAX_TIMEOUT_SHARES));
    return call(() -> candidates, timeout, attemptTimeout, attempt);
  }

  private <R> ReadCall<R> call(
      Supplier<List<String>> candidates,
      Duration timeout,
      Duration attemptTimeout,
      ReadCall.Attempt<R> attempt) {
    return new ReadCall<>(
        this::channel,
        loop,
        feed.reachability(),
        this::demote,
        new Backoff(FIRST_DELAY, MAX_DELAY, random),
        retries,
        candidates,
        timeout,
        attemptTimeout,
        attempt);
  }

  private Channel channel(String address) {
    return rounds.combining(address, feed.withinCluster(address, channels.channel(address)));
  }

  private void demote(String address) {
    if (feed.seeds().contains(address)) {
      order.demote(address);
    }
  }

  private <R> CompletableFuture<R> start(ReadRequest<R, ?> request, Duration timeout) {
    Arguments.requirePositive("timeout", timeout);
    ByteString key = request.key();
    Comparator<String> preference = order.snapshot();
    return start(
        request,
        call(
            () -> key == null ? feed.seeds().stream().sorted(preference).toList() : shardsFor(key),
            timeout,
            request.attemptLimit(),
            request.call()),
        timeout);
  }

  private <R> CompletableFuture<R> start(
      ReadRequest<R, ?> request, ReadCall<R> call, Duration timeout) {
    CompletableFuture<R> result = call.result();
    register(new Operation(call::cancel, result::completeExceptionally), result);
    Runnable expire = () -> call.expire(feed.seeds());
    timer.onTimeout(result, timeout, () -> timer.onTimeout(result, GRACE, expire));
    long startedAt = loop.nanoTime();
    loop.supervise(
        result
            .handle((response, failure) -> failure == null)
            .thenAccept(ok -> notifyEnd(request.name(), ok, loop.nanoTime() - startedAt)));
    return call.start();
  }

  private void notifyEnd(String request, boolean succeeded, long nanos) {
    try {
      endListeners.forEach(listener -> listener.ended(request, succeeded, nanos));
    } catch (Throwable failure) {
      LoggerFactory.getLogger(Reader.class)
          .error("A metrics listener failed; reads are not affected.", failure);
    }
  }

  /** Adds a listener for requests that end from now on. It must not block. */
  void onEnd(EndListener listener) {
    endListeners.add(listener);
  }

  /** Subscribes to a stream until the watch or the client is closed. */
  <R, A> Watch<R, A> watch(Watch.Subscription<R, A> subscription, Consumer<A> listener) {
    Watch<R, A> watch =
        new Watch<>(
            subscription,
            feed.seeds(),
            listener,
            this::channel,
            loop,
            feed.reachability(),
            callbacks,
            new Backoff(FIRST_DELAY, MAX_DELAY, random));
    register(new Operation(watch::close, watch::fail), watch.ended());
    watch.start();
    return watch;
  }

  /** Tracks an operation until it ends. */
  private void register(Operation operation, CompletableFuture<?> ended) {
    operations.add(operation);
    var _ = ended.whenComplete((result, failure) -> operations.remove(operation));
    // Checked after the registration: either close() or stop() ends the operation, or these checks
    // see their flags.
    if (closed) {
      operations.remove(operation);
      throw new IllegalStateException("the client is closed");
    }
    TallyringException cause = stopped;
    if (cause != null) {
      operation.fail.accept(cause);
    }
  }

  private static <A> A await(CompletableFuture<A> result) {
    try {
      return result.join();
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof TallyringException cause) {
        throw cause;
      }
      throw failure;
    }
  }

  /**
   * Any server can serve any key. The first key's owner comes first, which saves a hop for a single
   * key. The shards of one process count as one, so that their reads share a round.
   */
  private List<String> shardsFor(ByteString key) {
    ClusterTopology topology = feed.current();
    if (topology == null) {
      return feed.seeds();
    }
    feed.watchShards();
    Collection<String> addresses = new LinkedHashSet<>();
    long hash = new KeyHash(namespace).hash(key.toByteArray());
    String owner =
        topology.entryAddressOf(topology.range(topology.rangeTable().rangeOf(hash)).getOwner());
    if (owner != null) {
      addresses.add(owner);
    }
    topology.shards().forEach(shard -> addresses.add(shard.getAddress()));
    addresses.addAll(feed.seeds());
    return List.copyOf(addresses);
  }

  /** Rejects new requests. Open requests still complete. */
  void stopAccepting() {
    closed = true;
  }

  /** Fails the open requests and watches, and all further ones, after the loop has stopped. */
  void stop(TallyringException cause) {
    stopped = cause;
    operations.forEach(operation -> operation.fail.accept(cause));
  }

  /** Fails the open requests and closes the watches. */
  @Override
  public void close() {
    stopAccepting();
    operations.forEach(operation -> operation.close.run());
  }
}
