package org.tallyring.shardserver.engine.bucket;

import com.google.common.base.Preconditions;
import com.google.common.base.Suppliers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.deduplication.Varints;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.BlobTable;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The small closed buckets of one metric, at a few bytes each instead of hundreds. Recent pages are
 * inline: they are stored with their namespace. Older ones are in one blob, the <em>archive</em>,
 * which is fetched only when one of them is needed.
 *
 * <p>{@link MetricBuckets} takes buckets out of their pages before an access, or visits temporary
 * copies, so no result depends on paging. Pages overlap neither each other nor a bucket on the
 * heap, and refer to no file. A page can start with expired buckets.
 */
@SuppressWarnings("EnumOrdinal") // Ordinals only index the heap, and are never stored.
public final class BucketPages {

  /** Connects pages with their metric. */
  public interface Owner {
    History history();

    /** A codec for the metric's present state, whose buckets have the slots of its heads. */
    PageCodec codec();

    /** A codec that adds no label set to the metric, and that one other thread may use. */
    PageCodec detachedCodec();

    /** Reports that a read has taken heap. */
    void resized();
  }

  private static final WindowLevel[] LEVELS = {
    WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH
  };

  /** The archive is read and rewritten whole, so further buckets become layers. */
  private static final int MAX_BYTES = 1 << 20;

  /** Inline pages move to the archive once they exceed this size, and this part of the archive. */
  private static final int MIN_ARCHIVED_BYTES = 384;

  private static final int ARCHIVE_DIVISOR = 8;

  /** A search that skips more splits the page, so that the next one starts there. */
  private static final int MAX_SKIPPED_BYTES = 1_024;

  private static final int OBJECT_BYTES = 416;
  private static final int PAGE_BYTES = 128;

  private final MetricBuckets buckets;
  private final Owner owner;

  /** By level and first start. */
  private final List<NavigableMap<Long, BucketPage>> byLevel = new ArrayList<>();

  private @Nullable Blob archive;
  private byte @Nullable [] fetched;
  private long inlineBytes;
  private long archivedBytes;
  private long entries;
  private int count;

  /** By level, no page has a later start. Spares writes in time order a search. */
  private final long[] latestStarts = new long[LEVELS.length + 1];

  BucketPages(MetricBuckets buckets, Owner owner) {
    this.buckets = buckets;
    this.owner = owner;
    for (int level = 0; level <= WindowLevel.ALL.ordinal(); level++) {
      byLevel.add(new TreeMap<>());
      latestStarts[level] = Long.MIN_VALUE;
    }
  }

  /** Moves the small buckets of a level that end by a cutoff into pages; false if there is none. */
  boolean pageOut(WindowLevel level, long cutoff) {
    int before = count;
    PageCodec codec = owner.codec();
    BucketPage.Builder builder = new BucketPage.Builder();
    Consumer<BucketPage> add = page -> add(level, page);
    PageBuffer contents = new PageBuffer();
    // Usually all buckets are newer than all pages.
    long pagedUntil = latestStarts[level.ordinal()];
    long previous = Long.MIN_VALUE;
    for (Iterator<BucketCounts> closed = buckets.of(level).values().iterator();
        closed.hasNext(); ) {
      BucketCounts bucket = closed.next();
      if (bucket.endMillis() > cutoff) {
        break;
      }
      boolean isSmall = bucket.isSmall();
      if (!isSmall
          || (previous < pagedUntil && builder.isInterrupted(of(level), bucket.startMillis()))) {
        builder.end(add);
      }
      previous = bucket.startMillis();
      if (isSmall) {
        contents.clear();
        codec.write(bucket, contents);
        builder.add(bucket.startMillis(), bucket.size(), contents);
        closed.remove();
        if (buckets.running != null) {
          buckets.running.remove(bucket);
        }
        // Lets the compression queue drop it.
        bucket.release();
      }
    }
    builder.end(add);
    return count > before;
  }

  /** Moves the buckets that start in {@code [start, end)} to the heap. May fetch the archive. */
  void pageIn(WindowLevel level, long start, long end) {
    Map.Entry<Long, BucketPage> latest =
        start > latestStarts[level.ordinal()] ? null : of(level).lowerEntry(end);
    if (latest == null || latest.getValue().last < start) {
      return;
    }
    split(level, start);
    split(level, end);
    PageCodec codec = owner.codec();
    for (BucketPage page : List.copyOf(of(level).subMap(start, end).values())) {
      new FrozenPage(buckets, level, page, this::fetchArchive).forEach(codec, buckets::putBack);
      remove(level, page);
    }
    dropUnusedArchive();
    owner.resized();
  }

  /** A copy of a bucket; null if no page has it. Fast for buckets in time order. */
  @Nullable BucketCounts peek(Interval wanted) {
    WindowLevel level = wanted.level();
    long start = wanted.startMillis();
    Map.Entry<Long, BucketPage> found = of(level).floorEntry(start);
    if (found == null || start < buckets.edge(level)) {
      return null;
    }
    ByteBuffer contents = found.getValue().find(source(found.getValue()), start);
    if (contents == null) {
      return null;
    }
    if (contents.position() - found.getValue().offset > MAX_SKIPPED_BYTES) {
      split(level, start);
    }
    BucketCounts copy = new BucketCounts(wanted);
    owner.detachedCodec().read(contents, copy);
    return copy;
  }

  /** All pages, by level and start. Reads nothing. */
  List<FrozenPage> frozen() {
    byte[] bytes = fetched;
    Blob stored = archive;
    Supplier<byte[]> source =
        Suppliers.memoize(() -> bytes != null ? bytes : Objects.requireNonNull(stored).readAll());
    List<FrozenPage> all = new ArrayList<>();
    for (WindowLevel level : LEVELS) {
      of(level).values().forEach(page -> all.add(new FrozenPage(buckets, level, page, source)));
    }
    return all;
  }

  /**
   * Replaces a page with an inline one of its changed buckets. Even an unchanged page leaves the
   * archive, whose unused parts may have counts of deleted keys.
   */
  void rewrite(FrozenPage old, PageCodec codec, Consumer<BucketCounts> change) {
    BucketPage.Builder builder = new BucketPage.Builder();
    PageBuffer contents = new PageBuffer();
    old.forEach(
        codec,
        bucket -> {
          change.accept(bucket);
          contents.clear();
          codec.write(bucket, contents);
          builder.add(bucket.startMillis(), bucket.size(), contents);
        });
    remove(old.level, old.page);
    builder.end(page -> add(old.level, page));
    dropUnusedArchive();
  }

  /** The latest start before a time, which may have expired; {@link Long#MIN_VALUE} for none. */
  long startBefore(WindowLevel level, long startMillis) {
    split(level, startMillis);
    Map.Entry<Long, BucketPage> before = of(level).lowerEntry(startMillis);
    return before == null ? Long.MIN_VALUE : before.getValue().last;
  }

  /**
   * Visits the starts of the first and the last retained bucket, without taking any out of its
   * page.
   */
  void visitOuterStarts(WindowLevel level, LongConsumer visitor) {
    split(level, buckets.edge(level));
    Long first = of(level).ceilingKey(buckets.edge(level));
    if (first != null) {
      visitor.accept(first);
      visitor.accept(of(level).lastEntry().getValue().last);
    }
  }

  /** Splits the page that has buckets both before a time and from it on. */
  void split(WindowLevel level, long atMillis) {
    Map.Entry<Long, BucketPage> before = of(level).lowerEntry(atMillis);
    if (before != null && before.getValue().last >= atMillis) {
      BucketPage page = before.getValue();
      List<BucketPage> halves = page.split(source(page), atMillis);
      remove(level, page);
      halves.forEach(half -> add(level, half));
    }
  }

  /** Drops the pages whose buckets all start before a time. Reads nothing. */
  void dropBefore(WindowLevel level, long startMillis) {
    NavigableMap<Long, BucketPage> pages = of(level);
    while (!pages.isEmpty() && pages.firstEntry().getValue().last < startMillis) {
      remove(level, pages.firstEntry().getValue());
    }
    dropUnusedArchive();
  }

  /** Joins adjacent inline pages, and rewrites the archive if that is due and needs no read. */
  public void compact() {
    boolean archives = isArchiveDue() && unfetchedArchive() == null;
    PageBuffer rewritten = new PageBuffer();
    for (WindowLevel level : LEVELS) {
      join(
          level,
          archives,
          page -> {
            if (archives) {
              add(
                  level,
                  new BucketPage(
                      page.first, page.last, page.entries, null, rewritten.size(), page.length));
              rewritten.putBytes(source(page), page.offset, page.length);
            } else {
              add(level, page);
            }
          });
    }
    if (archives) {
      fetched = rewritten.toByteArray();
      archive = new Blob(owner.history().nextBlobId(), fetched);
    }
    dropUnusedArchive();
  }

  /**
   * Takes the inline pages of a level, or all, and emits them joined and without expired buckets.
   */
  private void join(WindowLevel level, boolean all, Consumer<BucketPage> joined) {
    if (of(level).isEmpty()) {
      return;
    }
    if (all || of(level).firstEntry().getValue().inline != null) {
      split(level, buckets.edge(level));
      dropBefore(level, buckets.edge(level));
    }
    BucketPage.Builder builder = new BucketPage.Builder();
    for (BucketPage page : List.copyOf(of(level).values())) {
      boolean taken = all || page.inline != null;
      if (!taken || builder.isInterrupted(buckets.of(level), page.first)) {
        builder.end(joined);
      }
      if (taken) {
        builder.add(page, source(page));
        remove(level, page);
      }
    }
    builder.end(joined);
  }

  /** Whether {@link #compact} should rewrite the archive, which must be fetched for that. */
  public boolean isArchiveDue() {
    return inlineBytes > Math.max(MIN_ARCHIVED_BYTES, archivedBytes / ARCHIVE_DIVISOR);
  }

  public @Nullable Blob archive() {
    return archive;
  }

  /** The archive, if an access to it would read a file. */
  public @Nullable Blob unfetchedArchive() {
    return fetched == null ? archive : null;
  }

  /** Keeps the archive on the heap while the namespace is loaded. See {@link History#fetch}. */
  public byte[] fetchArchive() {
    if (fetched == null) {
      fetched = owner.history().fetch(Objects.requireNonNull(archive));
      owner.resized();
    }
    return fetched;
  }

  /** The latest end of a bucket in the archive. */
  public long archivedUntilMillis() {
    long until = Long.MIN_VALUE;
    for (WindowLevel level : LEVELS) {
      for (BucketPage page : of(level).descendingMap().values()) {
        if (page.inline == null) {
          until = Math.max(until, buckets.width().end(level, page.last));
          break;
        }
      }
    }
    return until;
  }

  boolean isFull() {
    return inlineBytes + archivedBytes >= MAX_BYTES;
  }

  boolean isEmpty() {
    return count == 0;
  }

  /** The number of counts. */
  public long entries() {
    return entries;
  }

  public long diskBytes() {
    return archivedBytes;
  }

  public long heapBytes() {
    return OBJECT_BYTES
        + (long) PAGE_BYTES * count
        + inlineBytes
        + (fetched == null ? 0 : fetched.length);
  }

  /**
   * Serializes the archive's id, the page index and the inline pages. Part of the storage format.
   */
  public byte[] serialize() {
    PageBuffer out = new PageBuffer().putSigned(archive == null ? 0 : archive.id());
    for (WindowLevel level : LEVELS) {
      out.put(of(level).size());
      for (BucketPage page : of(level).values()) {
        out.putSigned(page.first).put(page.last - page.first).put(page.entries).put(page.length);
        if (page.inline == null) {
          out.putSigned(page.offset);
        } else {
          out.putSigned(-1).putBytes(page.inline, page.offset, page.length);
        }
      }
    }
    return out.toByteArray();
  }

  /** Reads a result of {@link #serialize}, and takes ownership of the array. */
  void restore(byte[] serialized, BlobTable blobs) {
    ByteBuffer in = ByteBuffer.wrap(serialized);
    long id = PageBuffer.getSigned(in);
    archive = id == 0 ? null : blobs.get(id);
    // The next flush must not turn an archive that needed no prefetch into one that does.
    fetched = archive == null || archive.location() != null ? null : archive.readAll();
    for (WindowLevel level : LEVELS) {
      for (long left = Varints.get(in); left > 0; left--) {
        long first = PageBuffer.getSigned(in);
        long last = first + Varints.get(in);
        long counts = Varints.get(in);
        int length = (int) Varints.get(in);
        int offset = (int) PageBuffer.getSigned(in);
        if (offset < 0) {
          add(level, new BucketPage(first, last, counts, serialized, in.position(), length));
          in.position(in.position() + length);
        } else {
          Preconditions.checkArgument(
              archive != null && length <= archive.length() - offset,
              "the snapshot has a page that lies outside its archive");
          add(level, new BucketPage(first, last, counts, null, offset, length));
        }
      }
    }
  }

  private byte[] source(BucketPage page) {
    return page.inline == null ? fetchArchive() : page.inline;
  }

  private void dropUnusedArchive() {
    if (archivedBytes == 0) {
      archive = null;
      fetched = null;
    }
  }

  private void add(WindowLevel level, BucketPage page) {
    of(level).put(page.first, page);
    latestStarts[level.ordinal()] = Math.max(latestStarts[level.ordinal()], page.last);
    account(page, 1);
  }

  private void remove(WindowLevel level, BucketPage page) {
    of(level).remove(page.first);
    account(page, -1);
  }

  private void account(BucketPage page, int sign) {
    count += sign;
    entries += sign * page.entries;
    if (page.inline == null) {
      archivedBytes += (long) sign * page.length;
    } else {
      inlineBytes += (long) sign * page.length;
    }
  }

  private NavigableMap<Long, BucketPage> of(WindowLevel level) {
    return byLevel.get(level.ordinal());
  }
}
