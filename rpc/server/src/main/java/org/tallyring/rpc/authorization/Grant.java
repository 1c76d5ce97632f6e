package org.tallyring.rpc.authorization;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.tallyring.topology.name.NameRules;

/**
 * A role in a namespace, such as {@code write:shop}.
 *
 * @param namespace a namespace, or {@value #EVERYWHERE} for all namespaces and the cluster itself
 */
public record Grant(Role role, String namespace) {

  /** Matches all present and future namespaces, and the cluster itself. */
  public static final String EVERYWHERE = "*";

  /** The syntax of grants, for error messages. */
  public static final String RULE =
      "read, ingest, write or admin of a namespace or *, for example write:shop,read:*; metrics:*; or peer";

  /**
   * Parses comma-separated grants.
   *
   * @param name the field name for error messages
   * @throws IllegalArgumentException if the string is empty or a grant is invalid
   */
  public static List<Grant> parse(String name, String text) {
    return Arrays.stream(text.split(",", -1)).map(each -> parseOne(name, each.strip())).toList();
  }

  private static Grant parseOne(String name, String text) {
    if (text.equals(Role.PEER.text())) {
      return new Grant(Role.PEER, EVERYWHERE);
    }
    // With its scope, so that another system's word in a JWT's roles claim grants nothing.
    Grant metrics = new Grant(Role.METRICS, EVERYWHERE);
    if (text.equals(metrics.toString())) {
      return metrics;
    }
    int colon = text.indexOf(':');
    if (colon > 0) {
      String namespace = text.substring(colon + 1);
      for (Role role : List.of(Role.READ, Role.INGEST, Role.WRITE, Role.ADMIN)) {
        if (role.text().equals(text.substring(0, colon)) && isNamespace(namespace)) {
          return new Grant(role, namespace);
        }
      }
    }
    throw new IllegalArgumentException(name + ": " + text + " (expected: " + RULE + ")");
  }

  private static boolean isNamespace(String text) {
    return text.equals(EVERYWHERE) || NameRules.violation("namespace", text) == null;
  }

  /** Formats grants for {@link #parse}. */
  public static String text(List<Grant> grants) {
    return grants.stream().map(Grant::toString).collect(Collectors.joining(","));
  }

  boolean allows(Role required, String target) {
    return role.covers(required) && (namespace.equals(EVERYWHERE) || namespace.equals(target));
  }

  @Override
  public String toString() {
    return role == Role.PEER ? role.text() : role.text() + ":" + namespace;
  }
}
