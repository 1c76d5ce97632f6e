package org.tallyring.shardserver.history;

import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * The numbers of the storage formats. A format is a set of {@link Feature}s, so a range changes its
 * format only through a journal entry, and only once every live shard reads the new one.
 */
public final class StorageFormat {

  /** The format of a range that no entry has switched. Only earlier releases wrote it. */
  public static final int INITIAL = 2;

  /** The format of the previous release, and so that of a hold and of most backups. */
  public static final int OLDEST_WRITTEN = 10;

  /** The newest format that this release reads. */
  public static final int LATEST = 11;

  private StorageFormat() {}

  /** The format of a namespace's backup: the oldest that can hold it. */
  public static int ofBackup(NamespaceDefinition namespace) {
    return namespace.getAttributesCount() > 0 ? Feature.ATTRIBUTES.format() : OLDEST_WRITTEN;
  }
}
