package org.tallyring.aggregator.web;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.prometheus.PrometheusExpositionService;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.tallyring.access.Authenticator;
import org.tallyring.access.DeniedCallLog;
import org.tallyring.access.InFlightCalls;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.access.overload.Entrance;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.collect.RecordCalls;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.grpc.OpenStreams;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.aggregator.web.http.Compression;
import org.tallyring.aggregator.web.http.DeniedRequests;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestAuthorizer;
import org.tallyring.aggregator.web.http.RestAuthorizer.ReadOnly;
import org.tallyring.aggregator.web.http.RestErrors;
import org.tallyring.aggregator.web.http.RestLimit;
import org.tallyring.aggregator.web.http.StreamLifetime;
import org.tallyring.aggregator.web.http.StreamedRequests;
import org.tallyring.aggregator.web.ingest.EventsResource;

/** Registers the HTTP services other than gRPC. */
public final class RestServices {

  static final Duration TIMEOUT = Duration.ofSeconds(10);

  private RestServices() {}

  public static void addTo(
      ServerBuilder server,
      Queries queries,
      QueryWatches watches,
      NamespaceCache namespaces,
      ForwardedAdminService admin,
      ShardCalls calls,
      RecordCalls writes,
      Cluster cluster,
      CollectedRankings collected,
      PrometheusMeterRegistry registry,
      InstantSource clock,
      Set<String> origins,
      Authenticator authenticator,
      InFlightCalls inFlight,
      Entrance entrance,
      OpenStreams streams,
      DeniedCallLog denials) {
    StreamLifetime lifetime = new StreamLifetime(streams);
    RestErrors errors = new RestErrors();
    RenderedResults rendered = new RenderedResults();
    QueryResource queryRoutes = new QueryResource(queries, rendered);
    add(
        server,
        queryRoutes,
        errors,
        routes ->
            new StreamedRequests(
                Compression.of(routes.decorate(queryRoutes::reuseOrServe)),
                QueryResource::mayStream));
    add(
        server,
        new EventsResource(cluster, writes, namespaces, admin, authenticator, registry, clock),
        errors,
        routes -> new StreamedRequests(Compression.of(routes), StreamedRequests::mayBeReset));
    for (Object resource :
        List.of(
            new TopKStreamResource(queries, watches, lifetime, rendered),
            new EventStreamResource(cluster, calls, lifetime),
            new NamespacesResource(admin),
            new MetricsResource(admin),
            new CorrectionsResource(admin),
            new ThresholdsResource(admin, namespaces),
            new WebhooksResource(admin),
            new IncidentsResource(admin),
            new SnapshotsResource(admin),
            new PlacementResource(cluster, admin),
            new BookiesResource(admin),
            new UpgradeResource(admin),
            new IncrementsResource(admin),
            new UsageResource(admin),
            new ClusterResource(cluster, collected, admin),
            new SessionResource(authenticator))) {
      add(server, resource, errors, Compression::of);
    }
    Pages.addTo(server);
    // Metrics reveal the namespaces' names and traffic.
    server.service(
        "/metrics",
        new ReadOnly(
            RequiredPermission.ofCluster(Role.METRICS),
            PrometheusExpositionService.of(registry.getPrometheusRegistry())));
    server.serviceUnder("/docs", new ReadOnly(RequiredPermission.ANONYMOUS, new LazyDocService()));
    server.errorHandler(errors);
    RestLimit.guard(server, inFlight, entrance, queryRoutes::isRepeated);
    RestAuthorizer.guard(server, authenticator);
    server.decorator(new UnknownGrpcMethods());
    AllowedOrigins.guard(server, origins);
    if (!authenticator.isOpen()) {
      server.decorator(new DeniedRequests(denials));
    }
  }

  private static void add(
      ServerBuilder server,
      Object resource,
      RestErrors errors,
      UnaryOperator<HttpService> decorator) {
    server
        .annotatedService()
        .requestTimeout(TIMEOUT)
        .maxRequestLength(RequestBody.MAX_BYTES)
        .exceptionHandlers(errors)
        .decorator(decorator)
        .build(resource);
  }
}
