package org.tallyring.rpc.authorization;

import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.ListIncrementsResponse;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.ListSnapshotsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Webhook;

/**
 * Removes from a response what its caller may not see. Every other response that embeds a namespace
 * definition requires the admin role.
 */
public final class ResponseFilter {
  private ResponseFilter() {}

  @SuppressWarnings("unchecked") // Each branch returns the type that it matched.
  public static <R> R visibleTo(Caller caller, R response) {
    if (response instanceof GetNamespaceResponse one) {
      return (R) one.toBuilder().setNamespace(redacted(caller, one.getNamespace())).build();
    }
    if (response instanceof ListNamespacesResponse all) {
      ListNamespacesResponse.Builder visible = all.toBuilder().clearNamespaces();
      all.getNamespacesList().stream()
          .filter(each -> caller.knows(each.getName()))
          .forEach(each -> visible.addNamespaces(redacted(caller, each)));
      return (R) visible.build();
    }
    if (response instanceof ListSnapshotsResponse all) {
      return (R)
          all.toBuilder()
              .clearSnapshots()
              .addAllSnapshots(SnapshotAccess.visibleTo(caller, all.getSnapshotsList()))
              .build();
    }
    if (response instanceof ListIncrementsResponse page
        && !caller.may(Role.ADMIN, Grant.EVERYWHERE)) {
      ListIncrementsResponse.Builder visible = page.toBuilder();
      visible.getIncrementsBuilderList().forEach(each -> each.clearUser().clearEventId());
      return (R) visible.build();
    }
    return response;
  }

  /** The whole URL is removed: some receivers put the secret in the host name. */
  private static NamespaceDefinition redacted(Caller caller, NamespaceDefinition namespace) {
    if (namespace.getWebhooksCount() == 0 || caller.may(Role.ADMIN, namespace.getName())) {
      return namespace;
    }
    NamespaceDefinition.Builder redacted = namespace.toBuilder();
    redacted.getWebhooksBuilderList().forEach(Webhook.Builder::clearUrl);
    return redacted.build();
  }
}
