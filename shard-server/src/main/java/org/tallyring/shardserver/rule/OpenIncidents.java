package org.tallyring.shardserver.rule;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.ListRangeIncidentsRequest;
import org.tallyring.proto.internal.v1.ListRangeIncidentsResponse;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ListIncidentsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.OpenIncident;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;

/** Collects the open incidents of a namespace from its ranges. */
public final class OpenIncidents {

  private static final int MAX_LISTED = 1_000;
  private static final long TIMEOUT_SECONDS = 5;

  private static final Comparator<OpenIncident> LATEST_FIRST =
      Comparator.comparingLong(OpenIncident::getStartMillis)
          .reversed()
          .thenComparing(OpenIncident::getRule)
          .thenComparing(OpenIncident::getKey, ByteString.unsignedLexicographicalComparator());

  private OpenIncidents() {}

  /** Those of all ranges. Fails unless every range responds, so that an empty list is reliable. */
  public static CompletableFuture<ListIncidentsResponse> ofCluster(
      NamespaceDefinition namespace, ClusterView view, PeerChannels peers) {
    ListMultimap<String, Integer> byOwner = ArrayListMultimap.create();
    for (int id = 0; id < view.ranges().size() && namespace.getRulesCount() > 0; id++) {
      int rangeId = id;
      byOwner.put(
          RangeOwners.serving(view, id)
              .orElseThrow(() -> RangeOwners.unavailable(rangeId))
              .getAddress(),
          id);
    }
    return merged(
        byOwner.keySet().stream()
            .map(
                address ->
                    Calls.toFuture(
                            peers
                                .ranges(address)
                                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                .listRangeIncidents(
                                    ListRangeIncidentsRequest.newBuilder()
                                        .setNamespace(namespace)
                                        .addAllRanges(byOwner.get(address))
                                        .build()))
                        .thenApply(ListRangeIncidentsResponse::getListed))
            .toList());
  }

  /** Those of some ranges of this shard. */
  public static CompletableFuture<ListRangeIncidentsResponse> ofRanges(
      ListRangeIncidentsRequest request, ShardRanges ranges) {
    List<CompletableFuture<ListIncidentsResponse>> parts = new ArrayList<>();
    for (int id : request.getRangesList()) {
      parts.add(
          ranges
              .find(id)
              .orElseThrow(() -> RangeOwners.unavailable(id))
              .readAlerts(reads -> of(request.getNamespace(), reads.rules()))
              .thenApply(
                  listed -> {
                    if (listed == null) {
                      throw RangeOwners.unavailable(id);
                    }
                    return listed;
                  }));
    }
    return merged(parts)
        .thenApply(all -> ListRangeIncidentsResponse.newBuilder().setListed(all).build());
  }

  static ListIncidentsResponse of(NamespaceDefinition namespace, RuleStates states) {
    ListIncidentsResponse.Builder listed = ListIncidentsResponse.newBuilder();
    for (ThresholdRule rule : namespace.getRulesList()) {
      // A limit stores each window of an incident.
      Map<ByteString, Incident> first = new HashMap<>();
      states.of(namespace.getName(), rule).getIncidentsList().stream()
          .filter(incident -> incident.getStatus() == Incident.Status.STATUS_OPEN)
          .sorted(Comparator.comparingLong(Incident::getStartMillis))
          .forEach(incident -> first.putIfAbsent(incident.getKey(), incident));
      for (Incident incident : first.values()) {
        OpenIncident.Builder open =
            listed
                .addIncidentsBuilder()
                .setRule(rule.getName())
                .setMetric(rule.getMetric())
                .setKey(incident.getKey())
                .setStartMillis(incident.getStartMillis())
                .setDrop(Rules.isDrop(rule))
                .setScale(Namespaces.scale(namespace, rule.getMetric()));
        if (incident.hasCount()) {
          open.setCount(incident.getCount());
        }
        if (incident.hasUsualCount()) {
          open.setUsualCount(incident.getUsualCount());
        }
      }
    }
    return listed.build();
  }

  private static CompletableFuture<ListIncidentsResponse> merged(
      List<CompletableFuture<ListIncidentsResponse>> parts) {
    return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
        .thenApply(
            done -> {
              List<OpenIncident> all =
                  parts.stream()
                      .flatMap(part -> part.join().getIncidentsList().stream())
                      .sorted(LATEST_FIRST)
                      .toList();
              int listed = Math.min(MAX_LISTED, all.size());
              return ListIncidentsResponse.newBuilder()
                  .addAllIncidents(all.subList(0, listed))
                  .setOmitted(
                      all.size()
                          - listed
                          + parts.stream().mapToInt(part -> part.join().getOmitted()).sum())
                  .build();
            });
  }
}
