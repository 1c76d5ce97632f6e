package org.tallyring.aggregator.web.ingest;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.rpc.call.Call;

/**
 * Remembers, across requests, the Debezium snapshot that began while the metrics were empty. Until
 * they have counts, each request starts afresh, so a failed one leaves no trace. Thread-safe.
 */
final class FirstSnapshots {

  private static final int MAX_TARGETS = 500;
  private static final int MAX_ENTRIES_PER_TARGET = 200;

  /**
   * The counts that a mapping adds to.
   *
   * @param metrics empty if the events name them
   * @param deletions distinguishes a metric from a deleted one with its name
   */
  private record Target(long namespaceUid, Set<String> metrics, int deletions) {}

  private record State(Map<String, String> entries, boolean hasCounts) {
    Optional<Map<String, String>> shared() {
      return hasCounts && entries.isEmpty() ? Optional.empty() : Optional.of(entries);
    }
  }

  private final ForwardedAdminService admin;
  private final Cache<Target, State> states =
      Caffeine.newBuilder().maximumSize(MAX_TARGETS).build();

  FirstSnapshots(ForwardedAdminService admin) {
    this.admin = admin;
  }

  /**
   * Returns the reader's state that requests share, or nothing if a request must stand alone. The
   * state has no entries only if the metrics are empty.
   */
  CompletableFuture<Optional<Map<String, String>>> stateOf(
      Call call, NamespaceDefinition namespace, Parameters parameters) {
    if (parameters.text("changes") == null || parameters.text("first_snapshot") != null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    Set<String> metrics =
        Stream.of("metric", "amount")
            .flatMap(name -> parameters.all().getOrDefault(name, List.of()).stream())
            .map(amount -> amount.split("=", 2)[0].strip())
            .collect(Collectors.toSet());
    int deletions =
        metrics.stream().mapToInt(name -> namespace.getDeletedMetricsOrDefault(name, 0)).sum();
    Target target = new Target(namespace.getUid(), metrics, deletions);
    State known = states.getIfPresent(target);
    if (known != null && known.hasCounts()) {
      return CompletableFuture.completedFuture(known.shared());
    }
    return call.runBlocking(() -> {
      GetMetricStatsResponse stats =
          admin.call(
              AdminServiceGrpc.getGetMetricStatsMethod(),
              GetMetricStatsRequest.newBuilder().setNamespace(namespace.getName()).build());
      return stats.getRangesIncluded() < stats.getRangesTotal()
          ? Optional.empty()
          : update(target, hasCounts(stats, metrics)).shared();
    });
  }

  private State update(Target target, boolean hasCounts) {
    State earlier = hasCounts ? states.getIfPresent(target) : null;
    State state =
        new State(
            earlier != null
                ? earlier.entries()
                : Caffeine.newBuilder()
                    .maximumSize(MAX_ENTRIES_PER_TARGET)
                    .<String, String>build()
                    .asMap(),
            hasCounts);
    states.put(target, state);
    return state;
  }

  private static boolean hasCounts(GetMetricStatsResponse stats, Set<String> metrics) {
    return stats.getMetricsList().stream()
        .filter(each -> metrics.isEmpty() || metrics.contains(each.getMetric().getName()))
        .anyMatch(each -> each.getHits() > 0 || each.getKeys() > 0);
  }
}
