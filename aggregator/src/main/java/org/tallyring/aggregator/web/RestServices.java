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
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.NamespaceDirectory;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.grpc.OpenStreams;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;

/** Registers the HTTP services other than gRPC. */
public final class RestServices {

  /** The maximum size of a request body. 10,000 events with typical keys take about 10% of it. */
  static final int MAX_BODY_BYTES = 8 << 20;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private RestServices() {}

  public static void addTo(
      ServerBuilder server,
      Queries queries,
      QueryWatches watches,
      NamespaceDirectory namespaces,
      DefinitionChanges changes,
      ShardCalls calls,
      Cluster cluster,
      CollectedRankings collected,
      PrometheusMeterRegistry registry,
      Set<String> sites,
      Authenticator authenticator,
      InFlightCalls inFlight,
      OpenStreams streams,
      DeniedCallLog denials) {
    StreamLifetime lifetime = new StreamLifetime(streams);
    RestErrors errors = new RestErrors();
    for (Object resource :
        List.of(
            new QueryResource(queries),
            new TopKStreamResource(queries, watches, lifetime),
            new EventsResource(calls, authenticator, registry),
            new EventStreamResource(cluster, calls, lifetime),
            new NamespacesResource(calls, changes, watches),
            new MetricsResource(calls, changes),
            new CorrectionsResource(calls, changes),
            new ThresholdsResource(calls, namespaces, changes),
            new WebhooksResource(calls, changes),
            new SnapshotsResource(calls, changes),
            new PlacementResource(cluster, calls),
            new BookiesResource(calls),
            new ClusterResource(cluster, collected, calls),
            new SessionResource(authenticator))) {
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
    RestLimit.guard(server, inFlight);
    RestAuthorizer.guard(server, authenticator);
    AllowedOrigins.guard(server, sites);
    if (!authenticator.isOpen()) {
      server.decorator(new DeniedRequests(denials));
    }
  }
}
