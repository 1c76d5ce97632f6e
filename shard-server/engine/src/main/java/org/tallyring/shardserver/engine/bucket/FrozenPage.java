package org.tallyring.shardserver.engine.bucket;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** A page that any thread can decode, one bucket at a time. Immutable. */
public final class FrozenPage {
  final WindowLevel level;
  final BucketPage page;
  private final BucketWidth width;
  private final long edge;
  private final Supplier<byte[]> archive;

  FrozenPage(MetricBuckets buckets, WindowLevel level, BucketPage page, Supplier<byte[]> archive) {
    this.level = level;
    this.page = page;
    this.width = buckets.width();
    this.edge = buckets.edge(level);
    this.archive = archive;
  }

  /** Visits a temporary copy of each retained bucket. Blocks unless the archive was fetched. */
  public void forEach(PageCodec codec, Consumer<BucketCounts> visitor) {
    page.forEach(
        page.inline == null ? archive.get() : page.inline,
        (contents, start) -> {
          if (start >= edge) {
            BucketCounts bucket =
                new BucketCounts(new Interval(level, width, start, width.end(level, start)));
            codec.read(contents, bucket);
            visitor.accept(bucket);
          }
        });
  }
}
