package org.tallyring.rpc.authorization;

import java.util.List;
import org.tallyring.proto.v1.GetUsageRequest;

/**
 * Limits a tenant's usage report to its namespaces. Like {@link SnapshotAccess}, it is applied by
 * the server that authenticated the caller.
 */
public final class UsageAccess {

  private UsageAccess() {}

  /** Returns a request whose whole response the caller may see, or throws PERMISSION_DENIED. */
  public static GetUsageRequest permitted(Caller caller, GetUsageRequest request) {
    if (request.getLocalOnly()) {
      RequiredPermission.require(caller, Role.PEER, Grant.EVERYWHERE);
    }
    if (request.getNamespacesCount() > 0) {
      request
          .getNamespacesList()
          .forEach(name -> RequiredPermission.require(caller, Role.READ, name));
      return request;
    }

    List<String> own =
        caller.grants().stream()
            .map(Grant::namespace)
            .filter(name -> caller.may(Role.READ, name))
            .toList();
    if (own.isEmpty() || own.contains(Grant.EVERYWHERE)) {
      RequiredPermission.require(caller, Role.READ, Grant.EVERYWHERE);
      return request;
    }
    return request.toBuilder().addAllNamespaces(own).build();
  }
}
