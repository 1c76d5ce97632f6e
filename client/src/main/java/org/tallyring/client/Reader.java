package org.tallyring.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Collection;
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
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.topology.hash.KeyHash;

/**
 * Puts the client's questions to the cluster, and ends those that are open when it is closed.
 * Thread-safe.
 *
 * <p>Answers that nobody waits for are handed out on the thread for callbacks: the one that they
 * arrive on does all the client's work.
 */
final class Reader implements AutoCloseable {

  /** How a question ended. */
  interface EndListener {
    void ended(String question, boolean answered, long nanos);
  }

  /** Where any server will do, one of so many is heard in time though the others keep silent. */
  private static final int HEARD_IN_TIME = 4;

  private static final Duration FIRST_DELAY = Duration.ofMillis(20);
  private static final Duration LONGEST_DELAY = Duration.ofSeconds(1);

  private final String namespace;
  private final List<String> servers;
  private final Duration deadline;
  private final TopologyFeed feed;
  private final ShardChannels channels;
  private final EventLoop loop;
  private final Executor callbacks;
  private final RandomGenerator random;
  private final Set<Runnable> ends = ConcurrentHashMap.newKeySet();
  private final List<EndListener> endListeners = new CopyOnWriteArrayList<>();
  private volatile boolean closed;

  Reader(
      String namespace,
      List<String> servers,
      Duration deadline,
      TopologyFeed feed,
      ShardChannels channels,
      EventLoop loop,
      Executor callbacks,
      RandomGenerator random) {
    this.namespace = namespace;
    this.servers = servers;
    this.deadline = deadline;
    this.feed = feed;
    this.channels = channels;
    this.loop = loop;
    this.callbacks = callbacks;
    this.random = random;
  }

  /** The namespace that questions are about. */
  String namespace() {
    return namespace;
  }

  /**
   * Asks, and waits for the answer.
   *
   * @throws TallyringException if there is none
   * @throws IllegalStateException if the client is closed
   */
  <R, A> A ask(Question<R, A> question) {
    return question.reading().apply(await(start(question)));
  }

  /** Asks without waiting. */
  <R, A> CompletableFuture<A> askAsync(Question<R, A> question) {
    CompletableFuture<A> answer = new CompletableFuture<>();
    var unused =
        start(question)
            .thenApplyAsync(question.reading(), callbacks)
            .whenComplete(
                (value, failure) -> {
                  if (failure == null) {
                    answer.complete(value);
                  } else {
                    // As the futures of recorded increments: the reason itself, without a wrapper.
                    answer.completeExceptionally(
                        failure instanceof CompletionException wrapper && wrapper.getCause() != null
                            ? wrapper.getCause()
                            : failure);
                  }
                });
    return answer;
  }

  /**
   * Asks any server that is known, for what is a question about none of them.
   *
   * @throws TallyringException if none answers within the limit
   * @throws IllegalStateException if the client is closed
   */
  <R, A> A askAny(Question<R, A> question, Duration limit) {
    Set<String> known = new LinkedHashSet<>(servers);
    ClusterTopology picture = feed.current();
    if (picture != null) {
      picture.shards().stream().map(ShardMember::getAddress).forEach(known::add);
    }
    List<String> candidates = List.copyOf(known);
    Duration attemptLimit = limit.dividedBy(Math.min(candidates.size(), HEARD_IN_TIME));
    return question.reading().apply(await(start(question, () -> candidates, limit, attemptLimit)));
  }

  private <R> CompletableFuture<R> start(Question<R, ?> question) {
    ByteString key = question.key();
    return start(
        question, () -> key == null ? servers : shardsFor(key), deadline, question.attemptLimit());
  }

  private <R> CompletableFuture<R> start(
      Question<R, ?> question,
      Supplier<List<String>> candidates,
      Duration limit,
      Duration attemptLimit) {
    ReadCall<R> call =
        new ReadCall<>(
            channels,
            loop,
            new Backoff(FIRST_DELAY, LONGEST_DELAY, random),
            candidates,
            limit,
            attemptLimit,
            question.call());
    open(call::cancel, call.result());
    long begunAt = loop.nanoTime();
    // Beside the answer and not before it: no listener can keep it from the caller.
    var unused =
        call.result()
            .whenComplete(
                (answer, failure) -> {
                  long nanos = loop.nanoTime() - begunAt;
                  endListeners.forEach(
                      listener -> listener.ended(question.name(), failure == null, nanos));
                });
    return call.start();
  }

  /** Tells of each question that ends from now on. The listener must not block. */
  void onEnd(EndListener listener) {
    endListeners.add(listener);
  }

  /** Subscribes to a stream until the watch or the client is closed. */
  <R, A> Watch<R, A> watch(Watch.Subscription<R, A> subscription, Consumer<A> listener) {
    Watch<R, A> watch =
        new Watch<>(
            subscription,
            servers,
            listener,
            channels,
            loop,
            callbacks,
            new Backoff(FIRST_DELAY, LONGEST_DELAY, random));
    open(watch::close, watch.ended());
    watch.start();
    return watch;
  }

  /** Remembers how to end what begins now, until it has ended. */
  private void open(Runnable end, CompletableFuture<?> ended) {
    ends.add(end);
    var unused = ended.whenComplete((answer, failure) -> ends.remove(end));
    // Looked at after it was added, so that either whoever closes ends it, or this sees the
    // closing.
    if (closed) {
      ends.remove(end);
      throw new IllegalStateException("the client is closed");
    }
  }

  private static <A> A await(CompletableFuture<A> answer) {
    try {
      return answer.join();
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof TallyringException told) {
        throw told;
      }
      throw failure;
    }
  }

  /**
   * Any server answers for all keys; the owner of the first saves a detour when it is the only one.
   */
  private List<String> shardsFor(ByteString key) {
    ClusterTopology picture = feed.current();
    if (picture == null) {
      return servers;
    }
    Collection<String> addresses = new LinkedHashSet<>();
    long hash = new KeyHash(namespace).hash(key.toByteArray());
    String owner = picture.addressOf(picture.range(picture.rangeTable().rangeOf(hash)).getOwner());
    if (owner != null) {
      addresses.add(owner);
    }
    picture.shards().stream().map(ShardMember::getAddress).forEach(addresses::add);
    addresses.addAll(servers);
    return List.copyOf(addresses);
  }

  /** Takes no more questions; the open ones still get their answers. */
  void takeNoMore() {
    closed = true;
  }

  /** Fails what is open. */
  @Override
  public void close() {
    takeNoMore();
    ends.forEach(Runnable::run);
  }
}
