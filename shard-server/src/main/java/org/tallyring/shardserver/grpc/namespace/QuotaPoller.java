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
import org.tallyring.shardserver.ownership.quota.Quotas;

/**
 * Asks the other shards once a second what namespaces with limits ask of them, so that all shards
 * together keep to each limit. Without such namespaces nobody is asked anything.
 *
 * <p>The word of a shard that does not answer counts until it is a member no more.
 */
public final class QuotaPoller {

  private static final Logger log = LoggerFactory.getLogger(QuotaPoller.class);

  private static final long PERIOD_MILLIS = 1_000;

  private final String shardId;
  private final ClusterWatch watch;
  private final Quotas quotas;
  private final PeerChannels peers;

  /** By shard, then by the uid of the namespace. */
  private final Map<String, Map<Long, NamespaceUse>> told = new ConcurrentHashMap<>();

  /** Nobody was asked yet. */
  public QuotaPoller(String shardId, ClusterWatch watch, Quotas quotas, PeerChannels peers) {
    this.shardId = shardId;
    this.watch = watch;
    this.quotas = quotas;
    this.peers = peers;
  }

  /** Asks from now on, until the scheduler ends. */
  public void start(ScheduledExecutorService scheduler) {
    var unused =
        scheduler.scheduleWithFixedDelay(
            this::round, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Asks once. */
  void round() {
    try {
      ClusterView view = watch.view();
      List<Long> limited = new ArrayList<>();
      for (NamespaceDefinition namespace : view.namespaces().values()) {
        if (namespace.hasLimits()) {
          limited.add(namespace.getUid());
        }
      }
      told.keySet().retainAll(view.members().keySet());
      if (!limited.isEmpty()) {
        var unused =
            NamespaceUsageReader.elsewhere(shardId, watch, peers, limited)
                .thenAccept(answers -> hear(limited, answers));
      }
    } catch (RuntimeException defect) {
      // The scheduler would not call again.
      log.error("Cannot poll the other shards for namespace quota usage", defect);
    }
  }

  private void hear(List<Long> limited, Map<String, TellUseResponse> answers) {
    answers.forEach(
        (shard, answer) -> {
          Map<Long, NamespaceUse> uses = new ConcurrentHashMap<>();
          for (int i = 0; i < limited.size(); i++) {
            uses.put(limited.get(i), answer.getUses(i));
          }
          told.put(shard, uses);
        });
    for (long uid : limited) {
      List<NamespaceUse> others = new ArrayList<>();
      for (Map<Long, NamespaceUse> uses : told.values()) {
        others.add(uses.getOrDefault(uid, NamespaceUse.getDefaultInstance()));
      }
      quotas.of(uid).hear(others);
    }
  }
}
