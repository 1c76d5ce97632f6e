package org.tallyring.rpc.authorization;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** The role that a call requires, and the scope in which the caller must have it. */
public record RequiredPermission(Scope scope, Role role) {

  /** The scope of a required role. */
  public enum Scope {
    /** No authentication is required. */
    ANONYMOUS,
    /** Any authenticated caller is allowed; the response is filtered by its roles. */
    AUTHENTICATED,
    /** Any role in the request's namespace. */
    NAMESPACE_BY_ANY_ROLE,
    /** The role in the request's namespace. */
    NAMESPACE,
    /** The role in the request's namespace, or in all namespaces if the request names none. */
    NAMESPACE_OR_ALL,
    /** The role in the whole cluster. */
    CLUSTER,
    /** The role in the whole cluster. An admin of some namespaces is allowed, limited to those. */
    CLUSTER_OR_OWN_NAMESPACES
  }

  /** Allows anonymous callers. */
  public static final RequiredPermission ANONYMOUS =
      new RequiredPermission(Scope.ANONYMOUS, Role.READ);

  /** Requires authentication, but no role. */
  public static final RequiredPermission AUTHENTICATED =
      new RequiredPermission(Scope.AUTHENTICATED, Role.READ);

  /** Requires any role in the request's namespace. */
  public static final RequiredPermission ANY_ROLE =
      new RequiredPermission(Scope.NAMESPACE_BY_ANY_ROLE, Role.READ);

  /** Requires a role in the request's namespace. */
  public static RequiredPermission of(Role role) {
    return new RequiredPermission(Scope.NAMESPACE, role);
  }

  /** Requires a role in the whole cluster. */
  public static RequiredPermission ofCluster(Role role) {
    return new RequiredPermission(Scope.CLUSTER, role);
  }

  /** Returns whether the check needs the request's namespace. */
  public boolean dependsOnNamespace() {
    return scope == Scope.NAMESPACE
        || scope == Scope.NAMESPACE_OR_ALL
        || scope == Scope.NAMESPACE_BY_ANY_ROLE;
  }

  /**
   * Checks that a caller has this permission.
   *
   * @param namespace the request's namespace; ignored unless {@link #dependsOnNamespace}
   * @throws StatusRuntimeException PERMISSION_DENIED
   */
  public void require(Caller caller, String namespace) {
    switch (scope) {
      case ANONYMOUS, AUTHENTICATED -> {}
      case NAMESPACE_BY_ANY_ROLE -> {
        if (!caller.knows(namespace)) {
          require(caller, role, namespace);
        }
      }
      case NAMESPACE, NAMESPACE_OR_ALL -> require(caller, role, namespace);
      case CLUSTER -> require(caller, role, Grant.EVERYWHERE);
      case CLUSTER_OR_OWN_NAMESPACES -> {
        if (caller.adminNamespaces().isEmpty()) {
          require(caller, role, Grant.EVERYWHERE);
        }
      }
    }
  }

  /**
   * Checks that a caller has a role.
   *
   * @param namespace the namespace, or {@code *} for the whole cluster
   * @throws StatusRuntimeException PERMISSION_DENIED
   */
  public static void require(Caller caller, Role role, String namespace) {
    if (!caller.may(role, namespace)) {
      throw Errors.of(
          Status.Code.PERMISSION_DENIED,
          ErrorReason.ERROR_REASON_NOT_PERMITTED,
          "caller "
              + caller.name()
              + " lacks the role "
              + (role == Role.INGEST ? new Grant(Role.WRITE, namespace) + " or " : "")
              + (role == Role.PEER ? role.text() : new Grant(role, namespace)));
    }
  }
}
