package org.tallyring.shardserver.history;

/**
 * The numbers of the storage formats. A format fixes both what a range stores and what applying a
 * journal entry does, so a range changes its format only through a journal entry, and only once
 * every live shard reads the new one.
 */
public final class StorageFormat {

  /** The format of a range that no entry has switched. Only earlier releases wrote it. */
  public static final int INITIAL = 2;

  /** Adds history files, corrections and decimals. */
  public static final int V3 = 3;

  /** Changes how deletions, key TTLs and strategy swaps apply, and journals final rejections. */
  public static final int V4 = 4;

  /** Adds deletions of keys from one metric. */
  public static final int V5 = 5;

  /** Changes how retries, rejected batches and sliding quotas apply, and adds blobs. */
  public static final int V6 = 6;

  /** The oldest format that this release writes. Every supported live shard reads it. */
  public static final int OLDEST_WRITTEN = V4;

  /** The newest format that this release reads. */
  public static final int LATEST = V6;

  private StorageFormat() {}
}
