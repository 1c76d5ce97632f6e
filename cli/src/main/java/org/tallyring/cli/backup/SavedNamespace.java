package org.tallyring.cli.backup;

import com.google.common.collect.Iterables;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * A namespace of a verified backup.
 *
 * @param secrets those of its webhooks; empty in a backup of an earlier release
 * @param upload stores it as a named snapshot of the cluster, and returns the name
 */
record SavedNamespace(
    NamespaceDefinition definition,
    List<WebhookSecrets> secrets,
    Function<SnapshotClient, String> upload) {

  static final int MAX_LISTED = 20;

  /**
   * Selects some of a backup's namespaces by name.
   *
   * @param selected empty for all
   * @throws CliException if the backup lacks one
   */
  static Set<String> select(Collection<String> names, List<String> selected) {
    Set<String> found = new LinkedHashSet<>(names);
    for (String namespace : selected) {
      if (!found.contains(namespace)) {
        throw CliException.usage("--namespace", namespace, "one of [" + abbreviate(names) + "]");
      }
    }
    if (!selected.isEmpty()) {
      found.retainAll(Set.copyOf(selected));
    }
    return found;
  }

  /** Lists the first names, for an error message. */
  static String abbreviate(Collection<String> names) {
    String first = String.join(", ", Iterables.limit(names, MAX_LISTED));
    return names.size() > MAX_LISTED
        ? first + " and " + (names.size() - MAX_LISTED) + " more"
        : first;
  }
}
