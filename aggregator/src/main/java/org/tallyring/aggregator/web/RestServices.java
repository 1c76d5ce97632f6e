package org.tallyring.aggregator.web;

import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.prometheus.PrometheusExpositionService;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.tallyring.access.Authenticator;
import org.tallyring.access.DeniedCallLog;
import org.tallyring.access.InFlightCalls;
import org.tallyring.aggregator.answer.Queries;
import org.tallyring.aggregator.answer.QueryWatches;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.NamespaceDirectory;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.grpc.OpenStreams;

/** Everything that is served over plain HTTP. */
public final class RestServices {

  /** The largest body of a request; 10,000 events of ordinary keys take a tenth of it. */
  static final int MAX_BODY_BYTES = 8 << 20;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private RestServices() {}

  /** Adds the services to a server that is being built. */
  public static void addTo(
      ServerBuilder server,
      Queries queries,
      QueryWatches watches,
      NamespaceDirectory namespaces,
      DefinitionChanges changes,
      ShardCalls calls,
      Cluster cluster,
      CollectedRankings holdings,
      PrometheusMeterRegistry registry,
      Set<String> sites,
      Authenticator gate,
      InFlightCalls underWay,
      OpenStreams streams,
      DeniedCallLog denials) {
    StreamLifetime lifetime = new StreamLifetime(streams);
    RestErrors errors = new RestErrors();
    for (Object resource :
        List.of(
            new QueryResource(queries),
            new TopKStreamResource(queries, watches, lifetime),
            new EventsResource(calls, gate, registry),
            new EventStreamResource(cluster, calls, lifetime),
            new NamespacesResource(calls, changes, watches),
            new MetricsResource(calls, changes),
            new CorrectionsResource(calls, changes),
            new ThresholdsResource(calls, namespaces, changes),
            new WebhooksResource(calls, changes),
            new SnapshotsResource(calls, changes),
            new PlacementResource(cluster, calls),
            new BookiesResource(calls),
            new ClusterResource(cluster, holdings, calls),
            new SessionResource(gate))) {
      server
          .annotatedService()
          .requestTimeout(TIMEOUT)
          .maxRequestLength(MAX_BODY_BYTES)
          .exceptionHandlers(errors)
          .decorator(Compression::of)
          .build(resource);
    }
    Pages.addTo(server);
    server.service("/metrics", PrometheusExpositionService.of(registry.getPrometheusRegistry()));
    server.serviceUnder("/docs", new LazyDocService());
    server.errorHandler(errors);
    RestLimit.guard(server, underWay);
    RestAuthorizer.guard(server, gate);
    AllowedOrigins.guard(server, sites);
    if (!gate.isOpen()) {
      server.decorator(new DeniedRequests(denials));
    }
  }
}
