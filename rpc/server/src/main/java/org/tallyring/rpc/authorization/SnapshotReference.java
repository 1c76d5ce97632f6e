package org.tallyring.rpc.authorization;

import org.jspecify.annotations.Nullable;

/**
 * Identifies a named snapshot, as {@code NAME} or {@code NAMESPACE:NAME}.
 *
 * @param namespace the namespace that the snapshot was taken of; null for any
 * @param name the snapshot's name
 */
public record SnapshotReference(@Nullable String namespace, String name) {
  private static final char SEPARATOR = ':';

  /** Splits a reference without validating its parts. */
  public static SnapshotReference parse(String text) {
    int separator = text.indexOf(SEPARATOR);
    return separator < 0
        ? new SnapshotReference(null, text)
        : new SnapshotReference(text.substring(0, separator), text.substring(separator + 1));
  }

  @Override
  public String toString() {
    return namespace == null ? name : namespace + SEPARATOR + name;
  }
}
