package org.tallyring.shardserver.engine;

import org.tallyring.shardserver.engine.bucket.StateSize;

/**
 * The heap that a namespace is charged for in one range.
 *
 * @param requestBytes its part of the range's sessions and final rejections
 * @param quotaBytes what counts against {@code max_memory}: all that no flush frees; 0 without that
 *     limit
 * @param evictableBytes what an eviction would free
 */
public record NamespaceSize(
    String name, StateSize counts, long requestBytes, long quotaBytes, long evictableBytes) {

  public static final NamespaceSize NONE = new NamespaceSize("", StateSize.NONE, 0, 0, 0);

  public long bytes() {
    return counts.bytes() + requestBytes;
  }
}
