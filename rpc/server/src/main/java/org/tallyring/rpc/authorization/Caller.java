package org.tallyring.rpc.authorization;

import java.time.Instant;
import java.util.List;
import org.tallyring.proto.namespace.Namespaces;

/**
 * An authenticated identity and its roles. Anything not granted is denied.
 *
 * @param until when the credential expires
 */
public record Caller(String name, List<Grant> grants, Instant until) {

  /** The caller of every request when authentication is disabled. */
  public static final Caller ANYBODY =
      new Caller("anybody", List.of(new Grant(Role.PEER, Grant.EVERYWHERE)), Instant.MAX);

  /** The caller of a request without a valid credential. */
  public static final Caller NOBODY = new Caller("", List.of(), Instant.MAX);

  public Caller {
    grants = List.copyOf(grants);
  }

  /** Returns whether the caller has a role in a namespace; {@code *} means the whole cluster. */
  public boolean may(Role role, String namespace) {
    for (Grant grant : grants) {
      if (grant.allows(role, namespace)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the caller has any role in a namespace. */
  public boolean knows(String namespace) {
    return may(Role.READ, namespace) || may(Role.INGEST, namespace);
  }

  /**
   * Returns whether the caller's writes must reveal no count. An empty namespace is the default
   * one.
   */
  public boolean writesBlind(String namespace) {
    return !may(Role.WRITE, namespace.isEmpty() ? Namespaces.DEFAULT : namespace);
  }

  /** Returns the namespaces of the caller's admin grants. */
  List<String> adminNamespaces() {
    return grants.stream()
        .filter(grant -> grant.role() == Role.ADMIN)
        .map(Grant::namespace)
        .distinct()
        .toList();
  }

  /** Returns whether the caller is a server of the cluster, which may forward others' calls. */
  public boolean isPeer() {
    return may(Role.PEER, Grant.EVERYWHERE);
  }
}
