package org.tallyring.client.topology;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;

/**
 * Subscribes to the cluster's topology on any available server.
 *
 * <p>Each message is a complete snapshot, so the latest one is current, and a broken subscription
 * is replaced with one to another server. The candidates are the seeds and then the shards of the
 * last snapshot, in round-robin order. After a restart of the whole cluster only the seeds may
 * still be valid, while in a long-running cluster the seeds may be gone.
 *
 * <p>A partitioned server keeps its subscriptions open but sends no updates. The stream cannot
 * reveal that, so callers that find the topology stale call {@link #resubscribe()}.
 *
 * <p>Thread-safe. All events are handled on the loop; listeners are called there and must not
 * block.
 */
public final class TopologyFeed implements AutoCloseable {

  private static final Logger logger = LoggerFactory.getLogger(TopologyFeed.class);

  private static final Duration FIRST_DELAY = Duration.ofMillis(50);
  private static final Duration MAX_DELAY = Duration.ofSeconds(1);

  /** The timeout for the first snapshot of a subscription. */
  private static final Duration FIRST_SNAPSHOT_TIMEOUT = Duration.ofSeconds(5);

  /**
   * How long all servers may be unreachable before a warning is logged. They may still be starting.
   */
  private static final Duration WARN_AFTER = Duration.ofSeconds(10);

  /** {@link #resubscribe} does not replace a subscription that is younger than this. */
  private static final Duration MIN_SUBSCRIPTION_AGE = Duration.ofSeconds(3);

  private final List<String> seeds;
  private final ShardChannels channels;
  private final EventLoop loop;
  private final Backoff backoff;
  private final CompletableFuture<ClusterTopology> first = new CompletableFuture<>();
  private final List<Consumer<ClusterTopology>> listeners = new CopyOnWriteArrayList<>();

  private volatile @Nullable ClusterTopology current;

  /** The address and error of the last failed subscription; null if none has failed. */
  private volatile @Nullable String trouble;

  // The rest is confined to the loop.
  private int nextCandidate;
  private @Nullable Subscription subscription;

  /** Numbers the waits, so that a stale timer is ignored. */
  private int waits;

  private boolean waiting;
  private boolean reachable = true;

  /** When the last stream that delivered a snapshot ended, or the feed was created. */
  private long disconnectedSince;

  private boolean closed;

  /**
   * Creates a feed, which is inactive until {@link #start()}.
   *
   * @param seeds addresses of shards or aggregators, {@code host:port}; at least one
   * @param random picks the first seed and adds jitter to retries
   */
  public TopologyFeed(
      List<String> seeds, ShardChannels channels, EventLoop loop, RandomGenerator random) {
    if (seeds.isEmpty()) {
      throw new IllegalArgumentException("seeds: none (expected: at least one host:port)");
    }
    this.seeds = List.copyOf(seeds);
    this.channels = channels;
    this.loop = loop;
    backoff = new Backoff(FIRST_DELAY, MAX_DELAY, random);
    nextCandidate = random.nextInt(seeds.size());
    disconnectedSince = loop.nanoTime();
  }

  /** Starts the subscription. Call it once. */
  public void start() {
    loop.execute(this::subscribe);
  }

  /** The latest snapshot; null before the first. */
  public @Nullable ClusterTopology current() {
    return current;
  }

  /** The address and error of the last failed subscription; null if none has failed. */
  public @Nullable String trouble() {
    return trouble;
  }

  /**
   * Completes with the first snapshot. Completing the returned future has no effect on the feed.
   */
  public CompletableFuture<ClusterTopology> first() {
    return first.copy();
  }

  /** Adds a listener, which receives the current snapshot, if any, and every later one. */
  public void addListener(Consumer<ClusterTopology> listener) {
    loop.execute(
        () -> {
          listeners.add(listener);
          ClusterTopology known = current;
          if (known != null) {
            listener.accept(known);
          }
        });
  }

  /**
   * Removes a listener asynchronously, so it may still receive a snapshot that is already queued.
   */
  public void removeListener(Consumer<ClusterTopology> listener) {
    loop.execute(() -> listeners.remove(listener));
  }

  /** Subscribes to another server, because the current snapshot appears to be stale. */
  public void resubscribe() {
    loop.execute(
        () -> {
          Subscription active = subscription;
          if (active != null
              && loop.nanoTime() - active.startedAt >= MIN_SUBSCRIPTION_AGE.toNanos()) {
            active.abandon("the topology appears to be stale");
          }
        });
  }

  /**
   * Skips the current backoff, for callers that know that a server has just started. Discovery
   * could otherwise take up to 1 s longer.
   */
  public void tryNow() {
    loop.execute(
        () -> {
          if (waiting) {
            subscribe();
          }
        });
  }

  /** Ends the subscription. The channels and the loop stay open. */
  @Override
  public void close() {
    loop.execute(
        () -> {
          closed = true;
          Subscription active = subscription;
          if (active != null) {
            active.abandon("the client is closing");
          }
        });
  }

  private void subscribe() {
    waiting = false;
    if (closed) {
      return;
    }
    List<String> candidates = candidates();
    String address = candidates.get(Math.floorMod(nextCandidate++, candidates.size()));
    Subscription next = new Subscription(address, loop.nanoTime());
    subscription = next;
    try {
      TopologyServiceGrpc.newStub(channels.channel(address))
          .watchTopology(WatchTopologyRequest.getDefaultInstance(), next);
    } catch (IllegalArgumentException | IllegalStateException failure) {
      next.end(failure);
      return;
    }
    loop.schedule(next::abandonIfNoSnapshot, FIRST_SNAPSHOT_TIMEOUT);
  }

  private List<String> candidates() {
    Set<String> addresses = new LinkedHashSet<>(seeds);
    ClusterTopology known = current;
    if (known != null) {
      known.shards().stream().map(ShardMember::getAddress).forEach(addresses::add);
    }
    return new ArrayList<>(addresses);
  }

  private void accept(ClusterTopology topology) {
    ClusterTopology known = current;
    if (known != null && !known.isSameRing(topology)) {
      throw new IllegalArgumentException(
          "cluster: "
              + topology.cluster()
              + " of "
              + topology.rangeTable().rangeCount()
              + " ranges (expected: "
              + known.cluster()
              + " of "
              + known.rangeTable().rangeCount()
              + ")");
    }
    current = topology;
    Set<String> addresses = new LinkedHashSet<>(seeds);
    topology.shards().stream().map(ShardMember::getAddress).forEach(addresses::add);
    channels.retainOnly(addresses);
    first.complete(topology);
    listeners.forEach(listener -> listener.accept(topology));
  }

  /**
   * One stream from one server. Its callbacks may arrive on any thread and are passed to the loop.
   */
  private final class Subscription
      implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {

    private final String address;
    private final long startedAt;
    private volatile @Nullable ClientCallStreamObserver<WatchTopologyRequest> call;
    private boolean receivedSnapshot;
    private boolean ended;

    Subscription(String address, long startedAt) {
      this.address = address;
      this.startedAt = startedAt;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> call) {
      this.call = call;
    }

    @Override
    public void onNext(WatchTopologyResponse message) {
      loop.execute(() -> onSnapshot(message));
    }

    @Override
    public void onError(Throwable failure) {
      loop.execute(() -> end(failure));
    }

    @Override
    public void onCompleted() {
      loop.execute(() -> end(null));
    }

    private void onSnapshot(WatchTopologyResponse message) {
      if (ended) {
        return;
      }
      try {
        accept(ClusterTopology.of(message.getTopology()));
      } catch (IllegalArgumentException unusable) {
        logger.error(
            "The topology from {} is incompatible: {}. Upgrade this client"
                + " or correct its list of servers.",
            address,
            unusable.getMessage());
        abandon("the topology is incompatible");
        return;
      }
      if (!reachable) {
        logger.info("Topology updates have resumed, from {}.", address);
      }
      receivedSnapshot = true;
      reachable = true;
      backoff.reset();
    }

    private void abandonIfNoSnapshot() {
      if (!ended && !receivedSnapshot) {
        abandon("no topology within " + FIRST_SNAPSHOT_TIMEOUT.toSeconds() + " s");
      }
    }

    private void abandon(String reason) {
      ClientCallStreamObserver<WatchTopologyRequest> open = call;
      if (open != null) {
        open.cancel(reason, null);
      }
      end(null);
    }

    private void end(@Nullable Throwable failure) {
      if (ended) {
        return;
      }
      ended = true;
      if (closed) {
        return;
      }
      if (!receivedSnapshot) {
        trouble =
            address + ": " + (failure == null ? "no response" : ShardChannels.textOf(failure));
      }
      if (receivedSnapshot) {
        disconnectedSince = loop.nanoTime();
      } else if (reachable
          && failure != null
          && loop.nanoTime() - disconnectedSince >= WARN_AFTER.toNanos()) {
        reachable = false;
        logger.warn(
            "No topology from {}: {}. Trying other servers until one responds; check that the"
                + " cluster is up and that the list of servers is correct.",
            address,
            ShardChannels.textOf(failure));
      }
      waiting = true;
      int wait = ++waits;
      loop.schedule(
          () -> {
            if (waiting && wait == waits) {
              subscribe();
            }
          },
          backoff.next());
    }
  }
}
