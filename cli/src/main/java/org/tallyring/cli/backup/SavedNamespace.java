package org.tallyring.cli.backup;

import com.google.common.collect.Iterables;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreSnapshotRequest;

/**
 * A namespace of a verified backup.
 *
 * @param clusterId that of the cluster that was backed up; empty if unknown
 * @param secrets those of its webhooks; empty in a backup of an earlier release
 * @param bytes its uncompressed size
 * @param inline builds a request that restores it without an upload, if it is small enough
 * @param upload stores it as a named snapshot of the cluster, and returns the name
 */
record SavedNamespace(
    NamespaceDefinition definition,
    String clusterId,
    List<WebhookSecrets> secrets,
    long bytes,
    Supplier<Optional<RestoreSnapshotRequest>> inline,
    Function<SnapshotClient, String> upload) {

  static final int MAX_LISTED = 20;

  private static final long LARGE_BYTES = 4 << 20;

  /** Whether it is restored alone, to bound the heap of this process and of the shards. */
  boolean isLarge() {
    return bytes > LARGE_BYTES;
  }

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
