package org.tallyring.client.topology;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.channel.Reachability;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.v1.Topology;
import org.tallyring.transport.call.LocalShard;

/**
 * Subscribes to the cluster's topology, and fails the calls to shards that drop out of it.
 *
 * <p><b>Subscriptions.</b> The main subscription goes to any available server. Its candidates are
 * the seeds and then the shards of the last snapshot, in round-robin order. After a restart of the
 * whole cluster only the seeds may still be valid, while in a long-running cluster the seeds may be
 * gone. A paused or partitioned server keeps its streams open but sends nothing, so {@link
 * #watchShards()} adds backup subscriptions until two shards are watched.
 *
 * <p><b>Ordering.</b> Each message is a complete snapshot, but has no version. Range epochs only
 * grow, so a snapshot with a lower epoch is ignored. Between equal epochs, the feed follows one
 * subscription, the source, so that a lagging server cannot undo a change. Another subscription
 * becomes the source if it is the first to report a higher epoch or a shard's departure, or if the
 * source ends or loses its connection to ZooKeeper. It cannot while it lists a shard that has just
 * departed, unless it has a higher epoch.
 *
 * <p><b>Identity.</b> The feed stays with the cluster of its first snapshot, because any cluster
 * can take over the address of a former shard. Only a seed leads it to a new cluster of the same
 * name, once no subscription reports the current one.
 *
 * <p>Thread-safe. All events are handled on the loop; listeners are called there and must not
 * block.
 */
public final class TopologyFeed implements AutoCloseable {

  private static final Logger logger = LoggerFactory.getLogger(TopologyFeed.class);

  static final String OTHER_CLUSTER = "the server belongs to another cluster";

  private static final Duration FIRST_DELAY = Duration.ofMillis(50);
  private static final Duration MAX_DELAY = Duration.ofSeconds(1);

  /** Long, because a client may be able to reach only the aggregators. */
  private static final Duration MAX_BACKUP_DELAY = Duration.ofSeconds(30);

  /**
   * Without a first snapshot by then, the next seed is tried too, because this one may be paused.
   */
  private static final Duration NEXT_SEED_AFTER = Duration.ofMillis(1_500);

  private static final int WATCHED_SHARDS = 2;

  /** If all servers report lower epochs for this long, the cluster has been recreated. */
  private static final Duration RECREATED_AFTER = Duration.ofSeconds(2);

  /** A server that still lists a shard this long after its departure has seen it return. */
  private static final Duration MAX_LAG = Duration.ofSeconds(10);

  /**
   * How long all servers may be unreachable before a warning is logged. They may still be starting.
   */
  private static final Duration WARN_AFTER = Duration.ofSeconds(10);

  /** {@link #resubscribe} does not replace a subscription that is younger than this. */
  private static final Duration MIN_SUBSCRIPTION_AGE = Duration.ofSeconds(3);

  private final List<String> seeds;
  private final ShardChannels channels;
  private final EventLoop loop;
  private final Reachability reachability;
  private final Backoff backoff;
  private final Backoff backupBackoff;
  private final Subscription.Listener events = new Events();
  private final CompletableFuture<ClusterTopology> first = new CompletableFuture<>();
  private final List<Consumer<ClusterTopology>> listeners = new CopyOnWriteArrayList<>();

  private volatile @Nullable ClusterTopology current;

  /** The address and error of the last failed subscription; null if none has failed. */
  private volatile @Nullable String trouble;

  /** The seeds that were shards, and have dropped out of the topology. */
  private final Set<String> departedSeeds = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean watchingShards = new AtomicBoolean();
  private final Map<String, ClusterCheck> checks = new ConcurrentHashMap<>();

  // The rest is confined to the loop.
  private final List<Subscription> subscriptions = new ArrayList<>();

  /** The addresses that were logged as belonging to another cluster. */
  private final Set<String> foreign = new HashSet<>();

  /** The address of each shard that has departed within {@link #MAX_LAG}, once per departure. */
  private final List<String> justDeparted = new ArrayList<>();

  private final Map<String, LocalShard> inProcess = new HashMap<>();
  private int nextCandidate;
  private int nextBackup;
  private @Nullable Subscription main;

  /** The open subscription that delivered the current snapshot. */
  private @Nullable Subscription source;

  private boolean backupDelayed;

  /** Numbers the waits, so that a stale timer is ignored. */
  private int waits;

  private boolean waiting;
  private boolean reachable = true;

  /** When the last source ended, or the feed was created. */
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
    reachability = new Reachability(channels, loop);
    backoff = new Backoff(FIRST_DELAY, MAX_DELAY, random);
    backupBackoff = new Backoff(FIRST_DELAY, MAX_BACKUP_DELAY, random);
    nextCandidate = random.nextInt(seeds.size());
    nextBackup = random.nextInt();
    disconnectedSince = loop.nanoTime();
  }

  /** Starts the subscription. Call it once. */
  public void start() {
    loop.execute(this::subscribe);
  }

  /**
   * Watches two shards from now on. Callers that send requests to shards call this, so that a
   * client that uses only aggregators does not connect to any shard.
   */
  public void watchShards() {
    if (!watchingShards.get() && watchingShards.compareAndSet(false, true)) {
      loop.execute(this::addBackups);
    }
  }

  /**
   * Subscribes to a shard of this process, without a socket. Another shard stays watched too, and
   * reports it if this one is cut off.
   */
  public void watchInProcess(String address, LocalShard shard) {
    loop.execute(() -> {
      List<Subscription> remote =
          subscriptions.stream().filter(open -> open.address.equals(address)).toList();
      inProcess.put(address, shard);
      if (!closed) {
        open(address);
      }
      remote.forEach(open -> open.abandon("the shard is in this process"));
    });
  }

  /** The seeds, with those that have dropped out of the topology last. */
  public List<String> seeds() {
    if (departedSeeds.isEmpty()) {
      return seeds;
    }
    Set<String> departed = Set.copyOf(departedSeeds);
    return seeds.stream().sorted(Comparator.comparing(departed::contains)).toList();
  }

  /** The addresses of the {@link #seeds()}, and then of the live shards. */
  public List<String> servers() {
    return List.copyOf(withShards(seeds()));
  }

  /**
   * Wraps the channel to an address, so that its calls fail with UNAVAILABLE instead of reaching a
   * server of another cluster, or of one that is too old.
   */
  public Channel withinCluster(String address, Channel channel) {
    return ClientInterceptors.intercept(
        channel,
        checks.computeIfAbsent(
            address, absent -> new ClusterCheck(seeds.contains(address), this::current)));
  }

  /** Tracks which of the {@link #servers()} can be reached. Use it only on the loop. */
  public Reachability reachability() {
    return reachability;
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
    loop.execute(() -> {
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
    loop.execute(() -> {
      Subscription active = main;
      if (active != null && loop.nanoTime() - active.startedAt >= MIN_SUBSCRIPTION_AGE.toNanos()) {
        active.abandon("the topology appears to be stale");
      }
    });
  }

  /**
   * Skips the current backoff, for callers that know that a server has just started. Discovery
   * could otherwise take up to 1 s longer.
   */
  public void tryNow() {
    loop.execute(() -> {
      if (waiting) {
        subscribe();
      }
    });
  }

  /** Ends the subscriptions. The channels and the loop stay open. */
  @Override
  public void close() {
    loop.execute(() -> {
      closed = true;
      List.copyOf(subscriptions).forEach(open -> open.abandon("the client is closing"));
    });
  }

  private void subscribe() {
    waiting = false;
    if (closed) {
      return;
    }
    // Behind a single port, every shard would cost a timeout before the seed's next turn.
    List<String> candidates =
        withShards(seeds).stream()
            .filter(address -> seeds.contains(address) || !reachability.isAvoided(address))
            .toList();
    main = open(candidates.get(Math.floorMod(nextCandidate++, candidates.size())));
    loop.schedule(
        () -> {
          if (current == null && !waiting && subscriptions.size() < seeds.size()) {
            subscribe();
          }
        },
        NEXT_SEED_AFTER);
  }

  private Subscription open(String address) {
    Subscription subscription = new Subscription(address, loop, events);
    subscriptions.add(subscription);
    LocalShard local = inProcess.get(address);
    if (local == null) {
      subscription.start(channels);
    } else {
      subscription.start(local);
    }
    return subscription;
  }

  private Set<String> withShards(List<String> others) {
    Set<String> addresses = new LinkedHashSet<>(others);
    ClusterTopology known = current;
    if (known != null) {
      addresses.addAll(known.addresses());
    }
    return addresses;
  }

  /** Only the addresses in the topology count, because a seed may be an alias of any shard. */
  private void addBackups() {
    ClusterTopology known = current;
    if (closed
        || backupDelayed
        || !watchingShards.get()
        || known == null
        || known.message().getOneProcess()) {
      return;
    }
    List<String> unwatched = new ArrayList<>(known.addresses());
    subscriptions.forEach(subscription -> unwatched.remove(subscription.address));
    while (!unwatched.isEmpty() && known.addresses().size() - unwatched.size() < WATCHED_SHARDS) {
      open(unwatched.remove(Math.floorMod(nextBackup++, unwatched.size())));
    }
  }

  /**
   * Accepts a subscription's latest snapshot if it supersedes the current one.
   *
   * @param reportsDeparture whether it has just dropped a shard that the current one lists
   */
  private void offer(Subscription from, boolean reportsDeparture) {
    ClusterTopology offered = from.latest;
    ClusterTopology known = current;
    if (offered == null) {
      return;
    }
    if (known != null && offered.isOtherCluster(known.message())) {
      acceptIfRecreated(from);
    } else if (known != null && offered.isBehind(known)) {
      loop.schedule(() -> acceptIfRecreated(from), RECREATED_AFTER);
    } else if (known == null || source == from || known.isBehind(offered)) {
      accept(from, offered);
    } else if (Collections.disjoint(justDeparted, offered.missingFrom(known))
        && (source == null
            || (!offered.isOutOfTouch() && (reportsDeparture || known.isOutOfTouch())))) {
      accept(from, offered);
    }
  }

  private void forgetDeparture(String address) {
    justDeparted.remove(address);
    offerOthers();
  }

  private void offerOthers() {
    for (Subscription subscription : subscriptions) {
      if (subscription != source || subscription.latest != current) {
        offer(subscription, false);
      }
    }
  }

  /** Accepts lower epochs or another cluster if no server has the current topology any more. */
  private void acceptIfRecreated(Subscription from) {
    ClusterTopology offered = from.latest;
    ClusterTopology known = current;
    if (offered != null
        && known != null
        && !offered.isOutOfTouch()
        && subscriptions.contains(from)
        && !isForeign(from, offered.message())
        && subscriptions.stream()
            .allMatch(any -> any.latest == null || any.latest.isBehind(known))) {
      accept(from, offered);
    }
  }

  /** Whether a remembered address reports another cluster. */
  private boolean isForeign(Subscription from, Topology message) {
    ClusterTopology known = current;
    return known != null && !seeds.contains(from.address) && known.isOtherCluster(message);
  }

  private void accept(Subscription from, ClusterTopology topology) {
    ClusterTopology previous = current;
    if (previous != null && previous.isOtherCluster(topology.message())) {
      logger.warn(
          "The configured server {} belongs to a new cluster with the id {}, which replaces {}."
              + " Writes and reads now go there; if it was not rebuilt, correct the list of servers.",
          from.address,
          topology.message().getClusterId(),
          previous.message().getClusterId());
    }
    if (source == null
        || previous == null
        || !previous.addresses().containsAll(topology.addresses())) {
      // A shard that was unreachable may be back.
      backupDelayed = false;
    }
    current = topology;
    source = from;
    departedSeeds.removeAll(topology.addresses());
    first.complete(topology);
    // Before the calls fail, so that their retries use the new topology.
    listeners.forEach(listener -> listener.accept(topology));
    if (previous != null) {
      for (String address : previous.missingFrom(topology)) {
        justDeparted.add(address);
        loop.schedule(() -> forgetDeparture(address), MAX_LAG);
      }
      for (String address : topology.failedSince(previous)) {
        // A shard that reports its own departure is responsive, but the calls that it relays may
        // wait on a broken link. It is kept only as the last known server.
        if (!address.equals(from.address) || !topology.addresses().isEmpty()) {
          if (seeds.contains(address)) {
            departedSeeds.add(address);
          }
          channels.abort(address);
        }
      }
    }
    Set<String> servers = withShards(seeds);
    channels.retainOnly(servers);
    reachability.retainOnly(servers);
    checks.keySet().retainAll(servers);
    foreign.retainAll(servers);
  }

  private void replaceMain(Subscription ended, @Nullable Throwable failure) {
    if (ended.latest == null) {
      trouble =
          ended.address + ": " + (failure == null ? "no response" : ShardChannels.textOf(failure));
      if (reachable
          && source == null
          && loop.nanoTime() - disconnectedSince >= WARN_AFTER.toNanos()) {
        reachable = false;
        logger.warn(
            "No topology from {}. Trying other servers until one responds; check that the"
                + " cluster is up and that the list of servers is correct.",
            trouble);
      }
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

  private void replaceBackup() {
    if (!backupDelayed) {
      backupDelayed = true;
      loop.schedule(
          () -> {
            backupDelayed = false;
            addBackups();
          },
          backupBackoff.next());
    }
  }

  private final class Events implements Subscription.Listener {

    @Override
    public void received(Subscription from, Topology message) {
      ClusterTopology known = current;
      ClusterTopology topology;
      try {
        topology = ClusterTopology.of(message);
        if (isForeign(from, message)) {
          leaveForeign(from);
          return;
        }
        if (known != null && !topology.cluster().equals(known.cluster())) {
          throw new IllegalArgumentException(
              "cluster: "
                  + topology.cluster()
                  + " (expected: "
                  + known.cluster()
                  + "). Correct the list of servers");
        }
      } catch (IllegalArgumentException unusable) {
        logger.error(
            "The topology from {} is incompatible: {}", from.address, unusable.getMessage());
        from.abandon("the topology is incompatible: " + unusable.getMessage());
        return;
      }
      if (!reachable) {
        logger.info("Topology updates have resumed, from {}.", from.address);
      }
      reachable = true;
      ClusterTopology previous = from.latest;
      from.latest = topology;
      (from == main ? backoff : backupBackoff).reset();
      offer(
          from,
          known != null
              && previous != null
              && !Collections.disjoint(topology.failedSince(previous), known.addresses()));
      offerOthers();
      addBackups();
    }

    private void leaveForeign(Subscription from) {
      if (foreign.add(from.address)) {
        logger.warn(
            "The former shard address {} belongs to another cluster, and is not used.",
            from.address);
      }
      from.abandon(OTHER_CLUSTER);
    }

    @Override
    public void ended(Subscription subscription, @Nullable Throwable failure) {
      subscriptions.remove(subscription);
      if (closed) {
        return;
      }
      if (subscription == source) {
        source = null;
        disconnectedSince = loop.nanoTime();
      }
      // A seed's new cluster may have waited for the end of this subscription.
      offerOthers();
      if (subscription == main) {
        replaceMain(subscription, failure);
      }
      replaceBackup();
    }
  }
}
