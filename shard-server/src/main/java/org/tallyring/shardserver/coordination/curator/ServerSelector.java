package org.tallyring.shardserver.coordination.curator;

import static java.util.Collections.synchronizedMap;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.tallyring.shardserver.coordination.curator.ServerProbe.THREADS;

import com.google.common.base.Suppliers;
import com.google.common.cache.CacheBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.curator.ServerProbe.Status;

/**
 * Keeps a ZooKeeper session on a server of the ensemble that responds. Thread-safe.
 *
 * <p>ZooKeeper's client waits two thirds of the session timeout for a silent server. It then tries
 * the servers in turn, the silent one included, and sleeps before each. A failover would wait for
 * all of that. This class leaves a server that ignores both a heartbeat and a {@link ServerProbe},
 * and selects the first server that reports a quorum. A wrong suspicion costs a reconnect; the
 * session stays. It prefers a follower, through which {@link CuratorEpochs} needs no write, and
 * among those the one in its own process.
 */
public final class ServerSelector implements HostProvider {

  private static final Logger log = LoggerFactory.getLogger(ServerSelector.class);

  /** The interval and the shortest timeout of heartbeats. */
  private static final int HEARTBEAT_MILLIS = 250;

  /** Applied per heartbeat, for a half-life of 9 s. */
  private static final double LATENCY_DECAY = 0.98;

  /** Also the initial value, because a JVM that has just started is slow. */
  private static final int MAX_LATENCY_MILLIS = 1_500;

  private static final int POLL_MILLIS = 20;

  /** Covers a leader election. */
  private static final int SEARCH_MILLIS = 1_500;

  /** The searches that may fail before the first attempt at any server. Later attempts get one. */
  private static final int SEARCHES = 3;

  /**
   * Later attempts use ZooKeeper's own order and backoff, because a server that is up can still
   * reject the session.
   */
  private static final int SELECTIONS = 5;

  /** How long a search waits for a follower after it has found another server. */
  private static final int FOLLOWER_WAIT_MILLIS = 100;

  private static final Map<ZooKeeper, ServerSelector> BY_SESSION =
      synchronizedMap(new WeakHashMap<>());

  /**
   * The responses to the current heartbeats, by server. The sessions of a process check at the same
   * times and share them, because a heartbeat wakes a dozen threads.
   */
  private static final Map<InetSocketAddress, CountDownLatch> HEARTBEATS =
      CacheBuilder.newBuilder()
          .expireAfterWrite(Duration.ofMillis(HEARTBEAT_MILLIS / 2))
          .<InetSocketAddress, CountDownLatch>build()
          .asMap();

  private final HostProvider servers;
  private final AtomicInteger failedSearches = new AtomicInteger();
  private final AtomicInteger selections = new AtomicInteger();
  private volatile @Nullable InetSocketAddress selected;
  private volatile @Nullable InetSocketAddress connected;

  /** Probes the role of the connected server, once. Each connection has its own instance. */
  private volatile Supplier<CompletableFuture<Status>> role = CompletableFuture::new;

  private volatile boolean hasConnected;

  /** Whether the connected server has ignored the last heartbeat and a probe. */
  private volatile boolean silent;

  /** The longest recent latency of a heartbeat. Confined to the monitoring thread. */
  private double latencyMillis = MAX_LATENCY_MILLIS;

  public ServerSelector(HostProvider servers) {
    this.servers = servers;
  }

  /**
   * Lists the servers of a connect string. Each attempt at a name picks one of its addresses at
   * random; by default, ZooKeeper tries only the first.
   */
  public static HostProvider serversOf(String connectString) {
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty(ZKClientConfig.ZOOKEEPER_SHUFFLE_DNS_RESPONSE, "true");
    return new StaticHostProvider(
        new ConnectStringParser(connectString).getServerAddresses(), config);
  }

  /** Starts to open a monitored session. */
  public static ZooKeeper connect(
      String connectString, int sessionTimeoutMillis, Watcher watcher, ZKClientConfig config)
      throws IOException {
    ServerSelector selector = new ServerSelector(serversOf(connectString));
    ZooKeeper session =
        new ZooKeeper(connectString, sessionTimeoutMillis, watcher, false, selector, config);
    selector.monitor(session, () -> session.getState().isAlive());
    BY_SESSION.put(session, selector);
    return session;
  }

  /**
   * Returns a check that the session has been connected to one follower ever since this call. A
   * server closes its connections before it changes its role.
   */
  static BooleanSupplier staysAtFollower(ZooKeeper session) {
    ServerSelector selector = requireNonNull(BY_SESSION.get(session));
    Supplier<CompletableFuture<Status>> known = selector.role;
    boolean follower = known.get().getNow(Status.SILENT) == Status.FOLLOWING;
    return () -> follower && known == selector.role;
  }

  /** Whether the session's server has stopped responding. */
  static boolean isSilent(ZooKeeper session) {
    return requireNonNull(BY_SESSION.get(session)).silent;
  }

  /** Monitors the session that uses this selector, in the background, while it is alive. */
  public void monitor(ZooKeeper session, BooleanSupplier alive) {
    if (size() == 1) {
      return;
    }
    THREADS.execute(() -> {
      while (alive.getAsBoolean()) {
        try {
          leaveIfSilent(session);
        } catch (IOException | InterruptedException | RuntimeException e) {
          log.debug("Cannot check the ZooKeeper connection", e);
        }
        long interval = MILLISECONDS.toNanos(HEARTBEAT_MILLIS);
        LockSupport.parkNanos(interval - Math.floorMod(System.nanoTime(), interval));
      }
    });
  }

  private void leaveIfSilent(ZooKeeper session) throws IOException, InterruptedException {
    InetSocketAddress server = connected;
    if (server == null) {
      return;
    }
    long timeout = Math.max(HEARTBEAT_MILLIS, (long) latencyMillis);
    long start = System.nanoTime();
    CountDownLatch response = HEARTBEATS.computeIfAbsent(server, same -> heartbeat(session));
    // A heartbeat also waits behind the session's writes, so only the probe is evidence.
    silent =
        !response.await(timeout, MILLISECONDS)
            && ServerProbe.check(server)
                    .completeOnTimeout(Status.SILENT, 2 * timeout, MILLISECONDS)
                    .join()
                == Status.SILENT
            && response.getCount() > 0
            && server.equals(connected);
    boolean leave =
        silent
            && search().filter(other -> !other.equals(server)).isPresent()
            && response.getCount() > 0
            && server.equals(connected);
    double elapsedMillis = (System.nanoTime() - start) / 1e6;
    latencyMillis =
        Math.max(latencyMillis * LATENCY_DECAY, Math.min(elapsedMillis, MAX_LATENCY_MILLIS));
    if (!leave) {
      return;
    }
    log.info("The ZooKeeper server {} does not respond; selecting another.", server);
    session.getTestable().closeSocket();
    // The client notices the closed socket only when it sends.
    var _ = heartbeat(session);
  }

  private static CountDownLatch heartbeat(ZooKeeper session) {
    CountDownLatch response = new CountDownLatch(1);
    session.exists(
        "/",
        false,
        (code, path, context, stat) -> {
          // A session that leaves the server must not end the wait of the others.
          if (code != Code.CONNECTIONLOSS.intValue()) {
            response.countDown();
          }
        },
        null);
    return response;
  }

  @Override
  public InetSocketAddress next(long spinDelay) {
    connected = null;
    role = CompletableFuture::new;
    Optional<InetSocketAddress> serving = Optional.empty();
    if (size() > 1 && selections.get() < SELECTIONS) {
      do {
        serving = search();
      } while (serving.isEmpty() && failedSearches.incrementAndGet() < SEARCHES);
      serving.ifPresent(server -> selections.incrementAndGet());
    }
    InetSocketAddress next = serving.orElseGet(() -> servers.next(spinDelay));
    if (hasConnected && serving.isPresent()) {
      // The caller now sleeps for up to 1 s, to spread thousands of clients. Only an interrupt
      // skips that.
      Thread.currentThread().interrupt();
    }
    selected = next;
    return next;
  }

  private Optional<InetSocketAddress> search() {
    CompletableFuture<Optional<InetSocketAddress>> found = new CompletableFuture<>();
    for (int i = 0; i < size(); i++) {
      // Resolving a name can block.
      THREADS.execute(() -> poll(servers.next(0), found));
    }
    return found.completeOnTimeout(Optional.empty(), SEARCH_MILLIS, MILLISECONDS).join();
  }

  private void poll(
      InetSocketAddress server, CompletableFuture<Optional<InetSocketAddress>> found) {
    if (ServerProbe.ofLocal(server).isEmpty()) {
      // A local follower needs no probe, and comes first.
      LockSupport.parkNanos(MILLISECONDS.toNanos(POLL_MILLIS));
    }
    while (!found.isDone()) {
      Status status = ServerProbe.check(server).join();
      if (status == Status.FOLLOWING) {
        found.complete(Optional.of(server));
      } else if (status == Status.SERVING
          // A process that is starting would find its own leader long before any follower.
          && (hasConnected || ServerProbe.ofLocal(server).isEmpty())) {
        found.completeOnTimeout(Optional.of(server), FOLLOWER_WAIT_MILLIS, MILLISECONDS);
      }
      LockSupport.parkNanos(MILLISECONDS.toNanos(POLL_MILLIS));
    }
  }

  @Override
  public void onConnected() {
    hasConnected = true;
    silent = false;
    servers.onConnected();
    failedSearches.set(0);
    selections.set(0);
    InetSocketAddress server = selected;
    connected = server;
    // A shorter list may name a load balancer, and a shared probe may predate the connection.
    if (server != null && size() == 3) {
      role =
          Suppliers.memoize(() ->
              ServerProbe.ofLocal(server)
                  .map(CompletableFuture::completedFuture)
                  .orElseGet(() ->
                      CompletableFuture.supplyAsync(() -> ServerProbe.send(server), THREADS)));
    }
  }

  @Override
  public int size() {
    return servers.size();
  }

  @Override
  public boolean updateServerList(
      Collection<InetSocketAddress> addresses, InetSocketAddress current) {
    return servers.updateServerList(addresses, current);
  }
}
