package org.tallyring.shardserver.grpc.namespace;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Sets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.internal.v1.UseVersion;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Polls the other shards once a second for changes in usage, so that namespace limits hold
 * cluster-wide. Sends no requests if no namespace has limits.
 *
 * <p>The last report of an unresponsive shard counts until that shard leaves the cluster.
 */
public final class QuotaPoller {

  private static final Logger log = LoggerFactory.getLogger(QuotaPoller.class);

  private static final long PERIOD_MILLIS = 1_000;

  /** Sharing visits every peer, so only this many of a round's last reports trigger it. */
  private static final int SHARES_PER_ROUND = 3;

  /** What another shard has reported. */
  private static final class Peer {
    final Map<Long, NamespaceUse> uses = new HashMap<>();
    UseVersion version = UseVersion.getDefaultInstance();
    CompletableFuture<?> request = completedFuture(null);
  }

  private final String shardId;
  private final Supplier<ClusterView> views;
  private final Quotas quotas;
  private final BiFunction<Member, TellUseRequest, CompletableFuture<TellUseResponse>> rpc;
  private final Map<String, Peer> peers = new HashMap<>();
  private final Set<Long> limited = new HashSet<>();

  /** The namespaces with reports that their quotas have not seen yet. */
  private final Set<Long> unshared = new HashSet<>();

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
    this.rpc = rpc;
  }

  /** Polls until the scheduler shuts down. */
  public void start(ScheduledExecutorService scheduler) {
    var unused =
        scheduler.scheduleWithFixedDelay(
            this::poll, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  synchronized void poll() {
    try {
      ClusterView view = views.get();
      view.namespaces().changesSince(catalog).forEach(each -> follow(each.before(), each.after()));
      catalog = view.namespaces();
      Set<String> others = Sets.difference(view.members().keySet(), Set.of(shardId));
      if (!peers.keySet().equals(others)) {
        peers.keySet().retainAll(others);
        others.forEach(id -> peers.putIfAbsent(id, new Peer()));
        limited.forEach(this::share);
      }
      if (!limited.isEmpty()) {
        // A share of a rate also depends on this shard's demand.
        TellUseResponse own = quotas.changesSince(ownVersion);
        ownVersion = own.getVersion();
        unshared.addAll(own.getChangesMap().keySet());
        shareChanges();
        view.members().values().forEach(this::request);
      }
    } catch (RuntimeException e) {
      // An exception would cancel the periodic task.
      log.error("Cannot poll the other shards for namespace quota usage", e);
    }
  }

  private void follow(@Nullable NamespaceDefinition before, @Nullable NamespaceDefinition after) {
    if (before != null) {
      limited.remove(before.getUid());
      if (after == null || after.getUid() != before.getUid()) {
        peers.values().forEach(peer -> peer.uses.remove(before.getUid()));
      }
    }
    if (after != null && after.hasLimits()) {
      limited.add(after.getUid());
      share(after.getUid());
    }
  }

  private void request(Member member) {
    Peer peer = peers.get(member.getId());
    if (peer != null && peer.request.isDone()) {
      peer.request =
          rpc.apply(member, TellUseRequest.newBuilder().setSince(peer.version).build())
              .thenCompose(
                  report -> report.hasVersion() ? completedFuture(report) : requestAll(member))
              .thenAccept(report -> update(peer, report));
    }
  }

  /** A shard before 0.5.0 reports only the namespaces that a request lists. */
  private synchronized CompletableFuture<TellUseResponse> requestAll(Member member) {
    TellUseRequest request = TellUseRequest.newBuilder().addAllNamespaceUids(limited).build();
    return rpc.apply(member, request)
        .thenApply(
            listed -> {
              TellUseResponse.Builder report = TellUseResponse.newBuilder();
              for (int i = 0; i < listed.getUsesCount(); i++) {
                report.putChanges(request.getNamespaceUids(i), listed.getUses(i));
              }
              return report.build();
            });
  }

  private synchronized void update(Peer peer, TellUseResponse report) {
    boolean restarted = report.getVersion().getProcess() != peer.version.getProcess();
    if (restarted) {
      peer.uses.clear();
    }
    peer.version = report.getVersion();
    peer.uses.putAll(report.getChangesMap());
    unshared.addAll(restarted ? limited : report.getChangesMap().keySet());
    if (peers.values().stream().filter(each -> !each.request.isDone()).count()
        <= SHARES_PER_ROUND) {
      shareChanges();
    }
  }

  private void shareChanges() {
    unshared.forEach(this::share);
    unshared.clear();
  }

  private void share(long uid) {
    if (limited.contains(uid)) {
      NamespaceUse none = NamespaceUse.getDefaultInstance();
      quotas
          .of(uid)
          .setPeerUsage(
              peers.values().stream().map(peer -> peer.uses.getOrDefault(uid, none)).toList());
    }
  }
}
