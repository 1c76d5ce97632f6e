package org.tallyring.aggregator.web.admin;

import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.web.http.Routes;

/** Adds the admin routes to a table. */
public final class AdminRoutes {

  private AdminRoutes() {}

  public static void addTo(
      Routes routes, Cluster cluster, ForwardedAdminService admin, NamespaceCache namespaces) {
    new NamespacesResource(admin).addTo(routes);
    new MetricsResource(admin).addTo(routes);
    new CorrectionsResource(admin).addTo(routes);
    new ThresholdsResource(admin, namespaces).addTo(routes);
    new WebhooksResource(admin).addTo(routes);
    new IncidentsResource(admin).addTo(routes);
    new SnapshotsResource(admin).addTo(routes);
    new PlacementResource(cluster, admin).addTo(routes);
    new BookiesResource(admin).addTo(routes);
    new UpgradeResource(admin).addTo(routes);
    new IncrementsResource(admin).addTo(routes);
    new UsageResource(admin).addTo(routes);
    new ClusterResource(cluster, admin).addTo(routes);
  }
}
