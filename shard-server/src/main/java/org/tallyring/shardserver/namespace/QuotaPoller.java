package org.tallyring.shardserver.namespace;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Sets;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.internal.v1.UseVersion;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Updates this shard's shares of the namespace limits once a second. On one shard of the cluster,
 * it also runs the {@link QuotaCoordinator}. Sends no requests if no namespace has limits.
 */
public final class QuotaPoller {

  private static final long PERIOD_MILLIS = 1_000;

  private final String shardId;
  private final Supplier<ClusterView> views;
  private final Quotas quotas;
  private final QuotaCoordinator coordinator;
  private final Set<Long> limited = new HashSet<>();
  private int shards = 1;
  private NamespaceCatalog catalog = NamespaceCatalog.EMPTY;
  private UseVersion ownVersion = UseVersion.getDefaultInstance();

  public QuotaPoller(String shardId, ClusterWatch watch, Quotas quotas, PeerChannels channels) {
    this(
        shardId,
        watch::view,
        quotas,
        (peer, request) -> NamespaceUsageReader.fromPeer(channels, peer, request));
  }

  QuotaPoller(
      String shardId,
      Supplier<ClusterView> views,
      Quotas quotas,
      BiFunction<Member, TellUseRequest, CompletableFuture<TellUseResponse>> rpc) {
    this.shardId = shardId;
    this.views = views;
    this.quotas = quotas;
    this.coordinator =
        new QuotaCoordinator(
            quotas.process(),
            (member, request) ->
                member.getId().equals(shardId)
                    ? completedFuture(quotas.exchange(request))
                    : rpc.apply(member, request));
  }

  /** Polls until the scheduler shuts down. */
  public void start(ScheduledExecutorService scheduler) {
    var _ =
        scheduler.scheduleWithFixedDelay(
            this::poll, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  synchronized void poll() {
    ClusterView view = views.get();
    view.namespaces().changesSince(catalog).forEach(each -> follow(each.before(), each.after()));
    catalog = view.namespaces();
    int live = Sets.union(view.members().keySet(), Set.of(shardId)).size();
    if (live != shards) {
      shards = live;
      limited.forEach(this::share);
    }
    if (!limited.isEmpty()) {
      // A share of a rate also depends on this shard's demand.
      TellUseResponse own = quotas.changesSince(ownVersion);
      ownVersion = own.getVersion();
      Sets.intersection(own.getChangesMap().keySet(), limited).forEach(this::share);
    }
    if (!limited.isEmpty() && coordinates(view)) {
      coordinator.runRound(view.members());
    } else {
      coordinator.resign();
    }
  }

  /** The controller coordinates. If there is none, the first shard does. */
  private boolean coordinates(ClusterView view) {
    return Stream.concat(
            Stream.ofNullable(view.members().get(view.controller())),
            view.members().values().stream())
        .findFirst()
        .filter(member -> member.getId().equals(shardId))
        .isPresent();
  }

  private void follow(@Nullable NamespaceDefinition before, @Nullable NamespaceDefinition after) {
    if (before != null) {
      limited.remove(before.getUid());
      coordinator.exclude(before.getUid(), after == null || after.getUid() != before.getUid());
    }
    if (after != null && after.hasLimits()) {
      limited.add(after.getUid());
      coordinator.include(after.getUid());
      share(after.getUid());
    }
  }

  private void share(long uid) {
    quotas.of(uid).divideAmong(shards);
  }
}
