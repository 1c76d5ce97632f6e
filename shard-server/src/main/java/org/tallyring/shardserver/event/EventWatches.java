package org.tallyring.shardserver.event;

import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceStub;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.quota.NamespaceQuota;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.transport.call.Tasks;

/** Tracks the cluster-wide watches that this shard serves. Thread-safe. */
public final class EventWatches {

  /** The retry delay when a namespace has reached its watcher limit. */
  private static final Duration LIMIT_RETRY_DELAY = Duration.ofSeconds(5);

  /** The quota key for watches of all namespaces. No namespace has this uid. */
  private static final long ALL_NAMESPACES = 0;

  private final String cluster;
  private final ClusterWatch watch;
  private final NamespaceDirectory namespaces;
  private final Function<String, RangeServiceStub> peers;
  private final ScheduledExecutorService executor;
  private final Quotas quotas;

  /** Each watch, with the quota that it is charged to. */
  private final Map<EventWatch, NamespaceQuota> watches = new ConcurrentHashMap<>();

  /**
   * Starts following the cluster.
   *
   * @param peers returns a stub for a shard's address, including this shard's
   * @param executor must run tasks serially
   * @param quotas limits the watchers per namespace
   */
  public EventWatches(
      String cluster,
      ClusterWatch watch,
      NamespaceDirectory namespaces,
      Function<String, RangeServiceStub> peers,
      ScheduledExecutorService executor,
      Quotas quotas) {
    this.cluster = cluster;
    this.watch = watch;
    this.namespaces = namespaces;
    this.peers = peers;
    this.executor = executor;
    this.quotas = quotas;
    watch.listen(view -> watches.keySet().forEach(each -> each.follow(view)));
  }

  /**
   * Starts a watch. Must be called from the gRPC method, before it returns.
   *
   * @throws io.grpc.StatusRuntimeException if the request is invalid
   */
  public void begin(
      WatchEventsRequest request, ServerCallStreamObserver<WatchEventsResponse> call) {
    EventFilter filter =
        EventFilter.of(
            request.getNamespace(),
            request.getKindsList(),
            request.getHitSampleRate(),
            request.getKept());
    int rangeCount = watch.view().config().getRangeCount();
    Map<Integer, Long> positions =
        request.getResumeToken().isEmpty()
            ? new HashMap<>()
            : ResumeToken.positions(cluster, rangeCount, request.getResumeToken());
    EventWatch eventWatch =
        new EventWatch(
            cluster, rangeCount, filter, positions, call, peers, executor, this::onEnded);
    if (filter.namespace().isEmpty()) {
      follow(eventWatch, quotas.of(ALL_NAMESPACES));
      return;
    }
    namespaces
        .find(filter.namespace(), List.of())
        .whenComplete(
            Tasks.guarded(
                (found, failure) -> {
                  if (failure != null) {
                    eventWatch.fail(Calls.toStatus(failure));
                    return;
                  }
                  NamespaceQuota quota = quotas.of(found);
                  if (quota.takeWatcher(found.getLimits())) {
                    follow(eventWatch, quota);
                  } else {
                    eventWatch.fail(
                        LimitErrors.busy(found, NamespaceLimit.MAX_WATCHERS, LIMIT_RETRY_DELAY));
                  }
                },
                failure -> eventWatch.fail(Calls.toStatus(failure))));
  }

  private void follow(EventWatch eventWatch, NamespaceQuota quota) {
    watches.put(eventWatch, quota);
    eventWatch.follow(watch.view());
  }

  private void onEnded(EventWatch watcher) {
    NamespaceQuota quota = watches.remove(watcher);
    if (quota != null) {
      quota.giveBackWatcher();
    }
  }

  /** Ends all watches, so that watchers reconnect to another shard while this one stops. */
  public void close() {
    watches.keySet().forEach(each -> each.fail(EventWatch.stopping()));
  }
}
