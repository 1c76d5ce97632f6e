package org.tallyring.access;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * What a caller needs for a call.
 *
 * @param where in what the role is needed
 * @param role the role
 */
public record RequiredPermission(Where where, Role role) {

  /** In what a role is needed. */
  public enum Where {
    /** In nothing: everybody may call, also without a name. */
    NOWHERE,
    /** In anything: whoever is known may call, and gets what he may see. */
    ANYWHERE,
    /** In the namespace that the call is about, whatever the role. */
    NAMESPACE_BY_ANY_ROLE,
    /** In the namespace that the call is about. */
    NAMESPACE,
    /** In the namespace that the call names; in all of them if it names none. */
    NAMESPACE_OR_ALL,
    /** In the cluster as a whole. */
    CLUSTER,
    /** In the cluster; an admin of some namespaces may also call, and is limited to those. */
    CLUSTER_OR_OWN_NAMESPACES
  }

  /** Nothing at all. */
  public static final RequiredPermission NOTHING = new RequiredPermission(Where.NOWHERE, Role.READ);

  /** To be known. */
  public static final RequiredPermission A_NAME = new RequiredPermission(Where.ANYWHERE, Role.READ);

  /** Any role in the namespace of the call. */
  public static final RequiredPermission A_ROLE =
      new RequiredPermission(Where.NAMESPACE_BY_ANY_ROLE, Role.READ);

  /** A role in the namespace of the call. */
  public static RequiredPermission of(Role role) {
    return new RequiredPermission(Where.NAMESPACE, role);
  }

  /** A role in the cluster. */
  public static RequiredPermission ofCluster(Role role) {
    return new RequiredPermission(Where.CLUSTER, role);
  }

  /** Whether the call's message has to be looked at. */
  public boolean dependsOnNamespace() {
    return where == Where.NAMESPACE
        || where == Where.NAMESPACE_OR_ALL
        || where == Where.NAMESPACE_BY_ANY_ROLE;
  }

  /**
   * Refuses a caller who lacks what is needed.
   *
   * @param namespace the one that the call is about; without meaning where none matters
   * @throws StatusRuntimeException PERMISSION_DENIED
   */
  public void require(Caller caller, String namespace) {
    switch (where) {
      case NOWHERE, ANYWHERE -> {}
      case NAMESPACE_BY_ANY_ROLE -> {
        if (!caller.knows(namespace)) {
          require(caller, role, namespace);
        }
      }
      case NAMESPACE, NAMESPACE_OR_ALL -> require(caller, role, namespace);
      case CLUSTER -> require(caller, role, Grant.EVERYWHERE);
      case CLUSTER_OR_OWN_NAMESPACES -> {
        if (caller.administered().isEmpty()) {
          require(caller, role, Grant.EVERYWHERE);
        }
      }
    }
  }

  /**
   * Refuses a caller who lacks the role.
   *
   * @param namespace where it is needed; {@code *} for the cluster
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
              + (role == Role.PEER ? role.text() : new Grant(role, namespace)));
    }
  }
}
