package org.tallyring.shardserver.grpc.event;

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
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.ownership.quota.Quota;
import org.tallyring.shardserver.ownership.quota.Quotas;

/** The watchers of all ranges that came to this shard. Thread-safe. */
public final class EventWatches {

  /** When to try again while too many watch a namespace. */
  private static final Duration FULL_DELAY = Duration.ofSeconds(5);

  /** The uid of no namespace. */
  private static final long OF_ALL = 0;

  private final String cluster;
  private final ClusterWatch watch;
  private final NamespaceDirectory namespaces;
  private final Function<String, RangeServiceStub> peers;
  private final ScheduledExecutorService executor;
  private final Quotas quotas;

  /** With what each is counted in. */
  private final Map<EventWatch, Quota> watches = new ConcurrentHashMap<>();

  /**
   * No watchers yet.
   *
   * @param peers calls to a shard, by address; this shard among them
   * @param executor does one thing at a time
   * @param quotas how many may watch a namespace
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
   * Takes a watcher. To be called while its call is being accepted.
   *
   * @throws io.grpc.StatusRuntimeException if the request makes no sense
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
    EventWatch begun =
        new EventWatch(cluster, rangeCount, filter, positions, call, peers, executor, this::ended);
    if (filter.namespace().isEmpty()) {
      follow(begun, quotas.of(OF_ALL));
      return;
    }
    namespaces
        .find(filter.namespace(), List.of())
        .whenComplete(
            (found, failure) -> {
              if (failure != null) {
                begun.fail(Calls.toStatus(failure));
                return;
              }
              Quota quota = quotas.of(found);
              if (quota.takeWatcher(found.getLimits())) {
                follow(begun, quota);
              } else {
                begun.fail(LimitErrors.busy(found, NamespaceLimit.MAX_WATCHERS, FULL_DELAY));
              }
            });
  }

  private void follow(EventWatch begun, Quota quota) {
    watches.put(begun, quota);
    begun.follow(watch.view());
  }

  private void ended(EventWatch watcher) {
    Quota quota = watches.remove(watcher);
    if (quota != null) {
      quota.giveBackWatcher();
    }
  }

  /** Ends all watches, so that watchers turn to another shard while this one stops. */
  public void close() {
    watches.keySet().forEach(each -> each.fail(EventWatch.stopping()));
  }
}
