package org.tallyring.shardserver.rule;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.ListRangeIncidentsRequest;
import org.tallyring.proto.internal.v1.ListRangeIncidentsResponse;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ListIncidentsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.OpenIncident;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;

/** Collects the open incidents of a namespace from its ranges. Blocks. */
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
  public static ListIncidentsResponse ofCluster(
      NamespaceDefinition namespace, ClusterView view, PeerChannels peers) {
    ListMultimap<Member, Integer> byOwner = ArrayListMultimap.create();
    for (int id = 0; id < view.ranges().size() && namespace.getRulesCount() > 0; id++) {
      int rangeId = id;
      byOwner.put(
          RangeOwners.serving(view, id).orElseThrow(() -> RangeOwners.unavailable(rangeId)), id);
    }
    var request = ListRangeIncidentsRequest.newBuilder().setNamespace(namespace);
    List<CompletableFuture<ListRangeIncidentsResponse>> calls = new ArrayList<>();
    for (Member owner : byOwner.keySet()) {
      request.clearRanges().addAllRanges(byOwner.get(owner));
      calls.add(
          peers.call(
              owner,
              RangeServiceGrpc.getListRangeIncidentsMethod(),
              request.build(),
              TIMEOUT_SECONDS));
    }
    return merged(Lists.transform(Blocking.awaitAll(calls), ListRangeIncidentsResponse::getListed));
  }

  /** Those of some ranges of this shard. */
  public static ListRangeIncidentsResponse ofRanges(
      ListRangeIncidentsRequest request, ShardRanges ranges) {
    Map<Integer, CompletableFuture<@Nullable ListIncidentsResponse>> reads =
        Maps.toMap(
            request.getRangesList(),
            id ->
                ranges
                    .find(id)
                    .orElseThrow(() -> RangeOwners.unavailable(id))
                    .readAlerts(alerts -> of(request.getNamespace(), alerts.rules())));
    List<ListIncidentsResponse> parts = new ArrayList<>();
    reads.forEach((id, read) -> parts.add(RangeOwners.served(id, await(read))));
    return ListRangeIncidentsResponse.newBuilder().setListed(merged(parts)).build();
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

  private static ListIncidentsResponse merged(Collection<ListIncidentsResponse> parts) {
    List<OpenIncident> all =
        parts.stream()
            .flatMap(part -> part.getIncidentsList().stream())
            .sorted(LATEST_FIRST)
            .toList();
    int listed = Math.min(MAX_LISTED, all.size());
    int omitted = parts.stream().mapToInt(ListIncidentsResponse::getOmitted).sum();
    return ListIncidentsResponse.newBuilder()
        .addAllIncidents(all.subList(0, listed))
        .setOmitted(omitted + all.size() - listed)
        .build();
  }
}
