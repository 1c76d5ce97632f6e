package org.tallyring.access;

import java.time.Instant;
import java.util.List;

/**
 * Somebody who calls, and what he may do. What is not granted is not allowed.
 *
 * @param name who it is
 * @param grants what is allowed
 * @param until when he is not known any more
 */
public record Caller(String name, List<Grant> grants, Instant until) {

  /** Whoever it is, where nobody is asked who he is. */
  public static final Caller ANYBODY =
      new Caller("anybody", List.of(new Grant(Role.PEER, Grant.EVERYWHERE)), Instant.MAX);

  /** Keeps the grants as they are now. */
  public Caller {
    grants = List.copyOf(grants);
  }

  /** Whether a role's work is allowed in a namespace, or with {@code *} in all and the cluster. */
  public boolean may(Role role, String namespace) {
    for (Grant grant : grants) {
      if (grant.allows(role, namespace)) {
        return true;
      }
    }
    return false;
  }

  /** Whether there is anything that is allowed in a namespace. */
  public boolean knows(String namespace) {
    return may(Role.READ, namespace) || may(Role.WRITE, namespace);
  }

  /** The namespaces that its admin grants name. */
  List<String> administered() {
    return grants.stream()
        .filter(grant -> grant.role() == Role.ADMIN)
        .map(Grant::namespace)
        .distinct()
        .toList();
  }

  /** Whether it is a server of the cluster, which speaks for others. */
  public boolean isPeer() {
    return may(Role.PEER, Grant.EVERYWHERE);
  }
}
