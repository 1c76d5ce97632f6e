package org.tallyring.shardserver.engine.bucket;

import java.util.List;
import java.util.function.Consumer;
import org.tallyring.shardserver.engine.counts.BucketCounts;

/**
 * The buckets that a metric had at one moment, by level and start. A bucket takes 50 times as much
 * heap outside its page, so work on a whole history visits the pages instead of emptying them.
 */
public record BucketList(List<BucketCounts> unpaged, List<FrozenPage> pages) {

  /** Visits both kinds in their common order. */
  public void forEach(Consumer<BucketCounts> onHeap, Consumer<FrozenPage> paged) {
    int next = 0;
    for (FrozenPage page : pages) {
      while (next < unpaged.size() && precedes(unpaged.get(next), page)) {
        onHeap.accept(unpaged.get(next++));
      }
      paged.accept(page);
    }
    unpaged.subList(next, unpaged.size()).forEach(onHeap);
  }

  private static boolean precedes(BucketCounts bucket, FrozenPage page) {
    return bucket.level() == page.level
        ? bucket.startMillis() < page.page.last
        : bucket.level().compareTo(page.level) < 0;
  }
}
