package org.tallyring.shardserver.grpc.namespace;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Polls the other shards once a second for the usage of namespaces that have limits, so that the
 * limits hold cluster-wide. Sends no requests if no namespace has limits.
 *
 * <p>The last report of an unresponsive shard counts until that shard leaves the cluster.
 */
public final class QuotaPoller {

  private static final Logger log = LoggerFactory.getLogger(QuotaPoller.class);

  private static final long PERIOD_MILLIS = 1_000;

  private final String shardId;
  private final ClusterWatch watch;
  private final Quotas quotas;
  private final PeerChannels peers;

  /** The last reports, by shard id and then by namespace uid. */
  private final Map<String, Map<Long, NamespaceUse>> reports = new ConcurrentHashMap<>();

  public QuotaPoller(String shardId, ClusterWatch watch, Quotas quotas, PeerChannels peers) {
    this.shardId = shardId;
    this.watch = watch;
    this.quotas = quotas;
    this.peers = peers;
  }

  /** Polls until the scheduler shuts down. */
  public void start(ScheduledExecutorService scheduler) {
    var unused =
        scheduler.scheduleWithFixedDelay(
            this::poll, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  void poll() {
    try {
      ClusterView view = watch.view();
      List<Long> limited = new ArrayList<>();
      for (NamespaceDefinition namespace : view.namespaces().values()) {
        if (namespace.hasLimits()) {
          limited.add(namespace.getUid());
        }
      }
      reports.keySet().retainAll(view.members().keySet());
      if (!limited.isEmpty()) {
        var unused =
            NamespaceUsageReader.fromPeers(shardId, watch, peers, limited)
                .thenAccept(responses -> update(limited, responses));
      }
    } catch (RuntimeException e) {
      // An exception would cancel the periodic task.
      log.error("Cannot poll the other shards for namespace quota usage", e);
    }
  }

  private void update(List<Long> limited, Map<String, TellUseResponse> responses) {
    responses.forEach(
        (shard, response) -> {
          Map<Long, NamespaceUse> uses = new ConcurrentHashMap<>();
          for (int i = 0; i < limited.size(); i++) {
            uses.put(limited.get(i), response.getUses(i));
          }
          reports.put(shard, uses);
        });
    for (long uid : limited) {
      List<NamespaceUse> others = new ArrayList<>();
      for (Map<Long, NamespaceUse> uses : reports.values()) {
        others.add(uses.getOrDefault(uid, NamespaceUse.getDefaultInstance()));
      }
      quotas.of(uid).setPeerUsage(others);
    }
  }
}
