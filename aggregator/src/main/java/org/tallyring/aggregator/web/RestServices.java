package org.tallyring.aggregator.web;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.InstantSource;
import org.tallyring.aggregator.collect.CollectedRankings;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.RecordCalls;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.web.admin.AdminRoutes;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.aggregator.web.ingest.AttributesResource;
import org.tallyring.aggregator.web.ingest.EventsResource;

/** Builds the table of REST routes. */
public final class RestServices {

  private RestServices() {}

  public static Routes routes(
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
      ProcessHealth health) {
    Routes routes = new Routes();
    RenderedResults rendered = new RenderedResults();
    new QueryResource(queries, rendered).addTo(routes);
    new EventsResource(cluster, writes, namespaces, admin, registry, clock).addTo(routes);
    new AttributesResource(calls).addTo(routes);
    new TopKStreamResource(queries, watches, rendered).addTo(routes);
    new EventStreamResource(cluster, calls).addTo(routes);
    AdminRoutes.addTo(routes, cluster, admin, namespaces);
    new ProbesResource(cluster, collected, health, registry).addTo(routes);
    new SessionResource().addTo(routes);
    Pages.addTo(routes);
    return routes;
  }
}
