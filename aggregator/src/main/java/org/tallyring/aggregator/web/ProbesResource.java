package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.Coverage;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.call.MethodPolicy;
import org.tallyring.rpc.call.MethodPolicy.Lifetime;

/** The routes for supervisors, load balancers and Prometheus. */
record ProbesResource(
    Cluster cluster,
    CollectedRankings rankings,
    ProcessHealth process,
    PrometheusMeterRegistry registry) {

  void addTo(Routes routes) {
    MethodPolicy probe = MethodPolicy.of(RequiredPermission.ANONYMOUS).lasting(Lifetime.PROBE);
    routes.add("GET /livez", probe, Routes.immediate(this::life));
    routes.add("GET /readyz", probe, Routes.immediate(this::readiness));
    routes.add("GET /healthz", probe, Routes.immediate(this::health));
    // Metrics reveal the namespaces' names and traffic.
    routes.add(
        "GET /metrics",
        MethodPolicy.of(RequiredPermission.ofCluster(Role.METRICS)).lasting(Lifetime.PROBE),
        Routes.immediate(this::metrics));
  }

  private RestResponse metrics(RestRequest http) {
    boolean open = http.header("accept", "").contains("application/openmetrics-text");
    String type =
        open
            ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
            : "text/plain; version=0.0.4; charset=utf-8";
    return RestResponse.of(200, type, registry.scrape(type).getBytes(StandardCharsets.UTF_8));
  }

  /** The liveness probe. A supervisor may restart a process that does not respond. */
  private RestResponse life(RestRequest http) {
    new Parameters(http, List.of());
    return Json.response(200, Json.object().put("status", "alive"));
  }

  /** The readiness probe. A node adds its own conditions. */
  private RestResponse readiness(RestRequest http) {
    new Parameters(http, List.of());
    return response(
        outage()
            .orElseGet(() ->
                process.ready().getAsBoolean()
                    ? coverage()
                    : notServing("cause", "the node is starting, stopping or repairing replicas")));
  }

  /**
   * Returns 200 while any query can be served, so that a write outage does not remove the
   * aggregator from a load balancer. A warning changes no status, as a restart would not fix it.
   */
  private RestResponse health(RestRequest http) {
    new Parameters(http, List.of());
    return response(outage().orElseGet(this::coverageWithWarning));
  }

  private static RestResponse response(ObjectNode health) {
    return Json.response(health.path("status").asText().equals("not_serving") ? 503 : 200, health);
  }

  private static ObjectNode notServing(String field, String text) {
    return Json.object().put("status", "not_serving").put(field, text);
  }

  private Optional<ObjectNode> outage() {
    return process.stopping().getAsBoolean()
        ? Optional.of(notServing("warning", "the aggregator is shutting down"))
        : process.outage().get().map(cause -> notServing("cause", cause));
  }

  private ObjectNode coverageWithWarning() {
    ObjectNode document = coverage();
    process.warning().get().ifPresent(warning -> document.put("warning", warning));
    return process.degraded().getAsBoolean() && document.path("status").asText().equals("serving")
        ? document.put("status", "degraded")
        : document;
  }

  private ObjectNode coverage() {
    Coverage coverage = rankings.coverage();
    boolean serving = !coverage.isEmpty();
    ObjectNode document = Json.object();
    TopologySnapshot topology = cluster.topology();
    long unwritable = topology.unwritableRanges();
    int underReplicated = topology.topology().getUnderReplicatedLedgers();
    boolean countFailed = topology.topology().getReplicaCountFailed();
    // Without ZooKeeper, shards cannot report an outage.
    boolean disconnected = topology.topology().getOutOfTouch();
    boolean degraded =
        unwritable > 0
            || underReplicated > 0
            || countFailed
            || disconnected
            || coverage.rangesIncluded() < coverage.rangesTotal();
    document.put("status", !serving ? "not_serving" : degraded ? "degraded" : "serving");
    if (!serving) {
      document.put(
          "cause",
          topology.isKnown()
              ? "no shard returns a range; check tally shards and tally ranges"
              : "no shard has responded yet; check that the shards run and reach ZooKeeper, and on a separate aggregator check aggregator.seeds");
    }
    document.put("shards", topology.addresses().size());
    document.put("ranges_total", coverage.rangesTotal());
    document.put("ranges_included", coverage.rangesIncluded());
    if (unwritable > 0) {
      document.put("ranges_unwritable", unwritable);
    }
    if (underReplicated > 0) {
      document.put("under_replicated_ledgers", underReplicated);
    }
    if (countFailed) {
      document.put("replica_count_failed", true);
    }
    if (disconnected) {
      document.put("out_of_touch", true);
    }
    return document;
  }
}
